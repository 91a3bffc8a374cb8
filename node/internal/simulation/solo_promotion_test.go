package simulation

import (
	"fmt"
	"time"

	"google.golang.org/protobuf/types/known/durationpb"

	cofferv1 "github.com/coffer-ledger/coffer/proto/gen/coffer/v1"
)

// promotionSale is a sale whose campaigns combine, and have funds for only some of its shoppers.
type promotionSale struct {
	// tag keeps the automatic campaigns to the carts of this sale.
	tag string
	// funds is by campaign, and campaigns by benefit key.
	funds     map[string]int64
	campaigns map[string]string

	// changes is odd while some node may have the old terms and another the new ones. final is set after the last change.
	changes int
	final   bool
}

// sellOutPromotions lets shoppers reload their carts while two automatic campaigns and a code run out, and marketing lowers
// and raises a percentage. They then pay, and some return their socks.
func sellOutPromotions(s *solo) {
	const shoppers = 6

	sale := &promotionSale{tag: s.topic, funds: map[string]int64{}, campaigns: map[string]string{}}
	launch := func(kind, suffix string, funds int64, d *cofferv1.Discount) string {
		d.Combines, d.Requires, d.Automatic = true, []string{sale.tag}, kind == "discount"
		name := s.ownBudget(suffix, funds, &cofferv1.CreateBudgetRequest{Discount: d, Buckets: pick[uint32](s.agent, 1, 3)})
		sale.funds[name], sale.campaigns[kind+":"+name] = funds, name
		return name
	}
	sitewide := launch("discount", "sitewide", 700, &cofferv1.Discount{Percent: 20})
	launch("discount", "shipping", 120, &cofferv1.Discount{FreeShipping: true})
	ten := launch("coupon", "ten", 300, &cofferv1.Discount{Percent: 10, Except: []string{"sale"}})
	must(s.operator, (*api).CreateCode, &cofferv1.CreateCodeRequest{Budget: ten, Code: "TEN-" + s.topic})

	done := 0
	for i := range shoppers {
		shopper := s.another(fmt.Sprint("shopper", i))
		s.spawn(shopper.id, s.home, roleShop, func(a *agent) {
			shopper.agent = a
			sale.checkOut(shopper, sale.browse(shopper))
			done++
		})
	}

	for _, percent := range []float64{10, 25} {
		s.pause(4*time.Second, 8*time.Second)
		sale.changes++
		approved(s.operator, (*api).UpdateBudget, &cofferv1.UpdateBudgetRequest{
			Budget: sitewide, IdempotencyKey: s.key(fmt.Sprint(percent)),
			Discount: &cofferv1.Discount{Percent: percent, Combines: true, Automatic: true, Requires: []string{sale.tag}},
		})
		s.sleep(2 * time.Second)
		sale.changes++
	}
	sale.final = true

	s.until("all shoppers", func() bool { return done == shoppers })
	for name, funds := range sale.funds {
		if b := s.balances(name); b.GetAvailableMinor() < 0 || b.GetCommittedMinor()-b.GetReversedMinor() > funds || b.GetCommittedMinor() == 0 {
			s.abort("%s has %v, want that it has paid some of its %d", name, b, funds)
		}
	}
}

// browse reloads a cart until the terms are final, and returns its last page.
func (sale *promotionSale) browse(s *solo) (page *cofferv1.HoldCartResponse) {
	cart := &cofferv1.HoldCartRequest{
		OrderId: s.id, Customer: s.id, Currency: currency, Automatic: new(true), Tags: []string{sale.tag}, Ttl: durationpb.New(longHold),
		Codes: []string{"TEN-" + sale.tag},
		Lines: []*cofferv1.CartLine{
			{LineId: "shoes", PriceMinor: new(int64(800))},
			{LineId: "socks", PriceMinor: new(int64(200)), Tags: []string{"sale"}},
			{LineId: "post", PriceMinor: new(int64(50)), Shipping: true},
		},
	}

	for last, pricedAt := false, 0; !last; s.pause(0, 3*time.Second) {
		last = sale.final
		earlier, began := page, sale.changes
		page, _ = sendOnce(s.agent, (*api).HoldCart, cart)

		sameTerms := pricedAt == sale.changes && pricedAt%2 == 0
		if lost := missingBenefit(earlier, page); sameTerms && lost != "" {
			s.abort("a reload has lost %s: %v became %v", lost, earlier.GetApplied(), page.GetApplied())
		}
		pricedAt = began
	}
	return page
}

// missingBenefit returns the key of a benefit that a page has and the next one lacks, or "".
func missingBenefit(page, next *cofferv1.HoldCartResponse) string {
	kept := map[string]bool{}
	for _, b := range next.GetApplied() {
		kept[b.GetBenefitKey()] = true
	}

	for _, b := range page.GetApplied() {
		if !kept[b.GetBenefitKey()] {
			return b.GetBenefitKey()
		}
	}
	return ""
}

// checkOut pays for a page, and sometimes returns the socks.
func (sale *promotionSale) checkOut(s *solo, page *cofferv1.HoldCartResponse) {
	if order := must(s.agent, (*api).CommitOrder, paymentOf(page)); order.GetVerdict() != cofferv1.OrderVerdict_ORDER_VERDICT_SHIP {
		s.abort("the order is %v, want that it ships", order)
	}

	returnsSocks, owed := s.chance(50), int64(200)
	for _, b := range page.GetHold().GetBenefits() {
		for _, share := range b.GetQuote().GetLines() {
			if returnsSocks && share.GetLineId() == "socks" {
				owed -= share.GetAmountMinor()
			} else {
				s.received[sale.campaigns[b.GetBenefitKey()]] += share.GetAmountMinor()
			}
		}
	}
	if !returnsSocks {
		return
	}

	socks := []*cofferv1.RefundLine{{LineId: "socks", Quantity: 1}}
	approved(s.agent, (*api).RefundOrder, &cofferv1.RefundOrderRequest{OrderId: s.id, RefundId: "socks", Lines: socks})
	s.expectOwed(owed)

	payout := &cofferv1.RefundOrderRequest{OrderId: s.id, RefundId: "payout", PaymentId: s.id, PaymentAmountMinor: &owed}
	approved(s.agent, (*api).RefundOrder, payout)
	s.expectOwed(0)
}
