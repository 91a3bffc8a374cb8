package history

import (
	"context"
	"fmt"
	"slices"
	"time"

	"google.golang.org/protobuf/types/known/durationpb"
	"google.golang.org/protobuf/types/known/timestamppb"

	"github.com/coffer-ledger/coffer/internal/pause"
	cofferv1 "github.com/coffer-ledger/coffer/proto/gen/coffer/v1"
	"github.com/coffer-ledger/coffer/rpc/client"
)

const (
	taxPercent    = 8
	shippingPrice = 6_90
	invoiceTerm   = 14 * day
	caseTimeout   = 2 * time.Minute
	// returnEvery is the distance between the numbers of orders of which something comes back.
	returnEvery = 11
)

var products = []struct {
	sku, category string
	price         int64
}{
	{"rain-jacket", "outerwear", 129_00},
	{"fleece-vest", "outerwear", 64_00},
	{"trail-shoes", "shoes", 118_00},
	{"camp-sandals", "shoes", 49_00},
	{"wool-socks", "socks", 14_00},
	{"merino-shirt", "shirts", 58_00},
	{"daypack-22l", "gear", 79_00},
	{"steel-bottle", "gear", 24_00},
	{"headlamp", "gear", 36_00},
}

// shop sells outdoor goods.
type shop struct {
	*timeline
	api *client.Client

	orders, customers int
	singleUse         []string // the codes that nobody has entered yet
}

func (s *shop) plan() {
	s.at(s.first, s.launch)
	s.daily([7]float64{15, 11, 9, 10, 11, 12, 17}, func(ctx context.Context) error { return s.sell(ctx) })

	for date := s.first.Add(15 * time.Hour); date.Before(s.last); date = date.Add(3 * day) {
		s.at(date.Add(s.upTo(day)), s.sellGiftCard)
		s.at(date.Add(s.upTo(day)), s.sellOnInvoice)
	}

	// The shop's only case is an invoice that was due two days ago.
	s.at(s.last.Add(-invoiceTerm-2*day), func(ctx context.Context) error {
		s.after(invoiceTerm+time.Minute, s.awaitCase)
		_, err := s.invoice(ctx)
		return err
	})
}

// awaitCase waits for the scanner to open the case. Were it to open later, the flash sale would count it as its own.
func (s *shop) awaitCase(ctx context.Context) error {
	ctx, cancel := context.WithTimeout(ctx, caseTimeout)
	defer cancel()

	for pause.For(ctx, scanInterval) {
		res, err := s.api.ListCases(ctx, &cofferv1.ListCasesRequest{})
		if err != nil || len(res.Cases) > 0 {
			return err
		}
	}
	return fmt.Errorf("wait for the case of the overdue invoice: %w", ctx.Err())
}

// newCart returns the empty cart of a guest, a new customer or a returning one.
func (s *shop) newCart() *cofferv1.HoldCartRequest {
	s.orders++
	cart := &cofferv1.HoldCartRequest{OrderId: fmt.Sprint(1000 + s.orders), Currency: currency}

	switch {
	case s.chance(25):
		cart.Attributes = map[string]string{"email": fmt.Sprintf("guest%s@example.com", cart.OrderId)}
	case s.customers < 20 || s.chance(45):
		s.customers++
		cart.Customer, cart.Tags = fmt.Sprint("c-", 200+s.customers), []string{"first-order"}
	default:
		cart.Customer = fmt.Sprint("c-", 201+s.rnd.IntN(s.customers))
	}
	return cart
}

// fill puts up to three products into the cart, and the shipping.
func (s *shop) fill(cart *cofferv1.HoldCartRequest, units int64) {
	kinds := 1 + s.rnd.IntN(2) + s.rnd.IntN(3)/2
	for _, i := range s.rnd.Perm(len(products))[:kinds] {
		p, quantity := products[i], units
		if p.category == "socks" {
			quantity *= 2 + s.rnd.Int64N(2)
		}
		cart.Lines = append(cart.Lines, &cofferv1.CartLine{
			LineId: p.sku, Quantity: quantity, PriceMinor: new(quantity * p.price), Tags: []string{p.category}, TaxPercent: taxPercent,
		})
	}
	cart.Lines = append(cart.Lines, &cofferv1.CartLine{LineId: "shipping", PriceMinor: new(int64(shippingPrice)), Shipping: true})
}

// sell takes an order that is paid at once, partly with the given gift cards.
func (s *shop) sell(ctx context.Context, giftCards ...string) error {
	cart := s.newCart()
	s.fill(cart, 1)
	s.enterCodes(cart)
	cart.Codes = append(cart.Codes, giftCards...)

	// A return would give the campaign that has run out new funds.
	if s.orders%returnEvery == 0 && !slices.Contains(cart.Codes, soldOutCode) {
		s.after(3*day+s.upTo(4*day), func(ctx context.Context) error { return s.takeBack(ctx, cart) })
	}
	return s.checkOut(ctx, cart)
}

func (s *shop) checkOut(ctx context.Context, cart *cofferv1.HoldCartRequest) error {
	offer, err := s.api.HoldCart(ctx, cart)
	if err != nil {
		return err
	}
	return s.pay(ctx, offer)
}

func (s *shop) pay(ctx context.Context, offer *cofferv1.HoldCartResponse) error {
	req := &cofferv1.CommitOrderRequest{OrderId: offer.OrderId, Revision: offer.Revision, AmountMinor: &offer.DueMinor}
	if offer.DueMinor > 0 {
		req.PaymentId, req.Paid = "pay-"+offer.OrderId, true
	}
	_, err := s.api.CommitOrder(ctx, req)
	return err
}

// takeBack takes one unit of an order back, and refunds it three days later.
func (s *shop) takeBack(ctx context.Context, cart *cofferv1.HoldCartRequest) error {
	id := cart.OrderId
	reasons := []string{"Did not fit", "Arrived damaged", "No longer needed"}
	order, err := s.api.RefundOrder(ctx, &cofferv1.RefundOrderRequest{
		OrderId: id, RefundId: "return-" + id, Reason: reasons[s.rnd.IntN(len(reasons))],
		Lines: []*cofferv1.RefundLine{{LineId: cart.Lines[0].LineId, Quantity: 1}},
	})
	owed := order.GetRefund().GetReturned().GetOwedMinor()
	if err != nil || owed == 0 {
		return err
	}

	s.after(3*day, func(ctx context.Context) error {
		_, err := s.api.RefundOrder(ctx, &cofferv1.RefundOrderRequest{OrderId: id, RefundId: "refund-" + id, PaymentId: "pay-" + id, PaymentAmountMinor: &owed})
		return err
	})
	return nil
}

// sellGiftCard sells a card, which pays for an order within two weeks.
func (s *shop) sellGiftCard(ctx context.Context) error {
	cart, code := s.newCart(), s.newCode("GIFT")
	amount := []int64{50_00, 100_00, 150_00, 250_00}[s.orders%4]
	cart.Lines = []*cofferv1.CartLine{{LineId: "gift-card", PriceMinor: new(amount), GiftCard: true}}
	if err := s.checkOut(ctx, cart); err != nil {
		return err
	}

	s.after(day+s.upTo(13*day), func(ctx context.Context) error { return s.sell(ctx, code) })
	_, err := s.api.SellGiftCard(ctx, &cofferv1.SellGiftCardRequest{
		IdempotencyKey: "order-" + cart.OrderId, Code: code, AmountMinor: amount, Currency: currency, ExpiresIn: durationpb.New(5 * 365 * day),
		OrderId: cart.OrderId,
	})
	return err
}

// sellOnInvoice takes an order that is paid in time.
func (s *shop) sellOnInvoice(ctx context.Context) error {
	offer, err := s.invoice(ctx)
	s.after(8*day+s.upTo(4*day), func(ctx context.Context) error { return s.pay(ctx, offer) })
	return err
}

// invoice ships a larger order to a club, which has invoiceTerm to pay.
func (s *shop) invoice(ctx context.Context) (*cofferv1.HoldCartResponse, error) {
	cart := s.newCart()
	cart.Customer, cart.Attributes, cart.Tags = fmt.Sprint("club-", 11+s.rnd.IntN(6)), nil, nil
	s.fill(cart, 3)
	offer, err := s.api.HoldCart(ctx, cart)
	if err != nil {
		return nil, err
	}

	_, err = s.api.CommitOrder(ctx, &cofferv1.CommitOrderRequest{
		OrderId: cart.OrderId, Revision: offer.Revision, AmountMinor: new(int64(0)), CollectByTime: timestamppb.New(s.now.Add(invoiceTerm)),
	})
	return offer, err
}
