package demo

import (
	"context"
	"fmt"

	cofferv1 "github.com/coffer-ledger/coffer/proto/gen/coffer/v1"
)

// unitsPerCart is the quantity of a full cart's only line.
const unitsPerCart = 4

// sharedCodes maps a budget to its code, which each customer may use once.
var sharedCodes = map[string]string{flashBudget: "SPRING", couponBudget: "SPRING-APP"}

func (d *runner) createSharedCodes(ctx context.Context) error {
	for budget, code := range sharedCodes {
		req := &cofferv1.CreateCodeRequest{Budget: budget, Code: code, Terms: &cofferv1.CodeTerms{UsesPerCustomer: 1, Payload: `{"percent":10}`}}
		if _, err := d.client.CreateCode(ctx, req); err != nil {
			return fmt.Errorf("create code %s: %w", code, err)
		}
	}
	return nil
}

// cart returns the request for some units of the order's goods, with its budget's code.
func (o *order) cart(units int64) *cofferv1.HoldCartRequest {
	return &cofferv1.HoldCartRequest{
		OrderId: o.id, Currency: currency, Customer: "c-" + o.id, Codes: []string{sharedCodes[o.budget]},
		Lines: []*cofferv1.CartLine{{LineId: "shirt", Quantity: units, PriceMinor: new(units * o.unitPrice())}},
	}
}

// unitPrice is a whole number of reais, so that all units of a cart get the same discount.
func (o *order) unitPrice() int64 { return o.amount / 50 * 100 }

// priceCart shows the customer some units of the order's goods, and returns what is due for them.
func (d *runner) priceCart(ctx context.Context, o *order, units int64) (int64, error) {
	price, err := d.client.PriceCart(ctx, o.cart(units))
	if err != nil {
		return 0, err
	}

	d.tally.inc("carts_priced")
	return price.GetDueMinor(), nil
}

// holdCart keeps the response with the order.
func (d *runner) holdCart(ctx context.Context, o *order, req *cofferv1.HoldCartRequest) (err error) {
	o.offer, err = d.client.HoldCart(ctx, req)
	return err
}

func (o *order) payment() *cofferv1.CommitOrderRequest {
	return &cofferv1.CommitOrderRequest{OrderId: o.id, Revision: o.offer.GetRevision(), PaymentId: "pay-" + o.id, AmountMinor: new(o.offer.GetDueMinor()), Paid: true}
}

func (o *order) cancellation() *cofferv1.ReleaseOrderRequest {
	return &cofferv1.ReleaseOrderRequest{OrderId: o.id, Revision: o.offer.GetRevision()}
}

func (o *order) refund(id string, units int64) *cofferv1.RefundOrderRequest {
	return &cofferv1.RefundOrderRequest{OrderId: o.id, RefundId: id, Lines: []*cofferv1.RefundLine{{LineId: "shirt", Quantity: units}}}
}

// fillCart prices the cart at each view, and holds its discount when the customer goes to pay. Every third customer has
// been to the payment page before, with a smaller cart.
func (d *runner) fillCart(ctx context.Context, o *order) error {
	d.tally.expectRow()
	comesBack := o.rnd.IntN(3) == 0
	if comesBack {
		// A delayed copy of the first hold can shrink the second. Only this budget then lets the payment reclaim the rest.
		o.budget = flashBudget
	}

	if _, err := d.priceCart(ctx, o, 1); err != nil {
		return err
	}
	if comesBack {
		if err := d.holdCart(ctx, o, o.cart(1)); err != nil {
			return err
		}
		d.tally.inc("carts_changed")
	}

	shown, err := d.priceCart(ctx, o, unitsPerCart)
	if err != nil {
		return err
	}
	if err := d.holdCart(ctx, o, o.cart(unitsPerCart)); err != nil {
		return err
	}
	if refused := o.offer.GetRefused(); len(refused) > 0 {
		return fmt.Errorf("the code was refused: %s", refused[0].GetReason())
	}
	if due := o.offer.GetDueMinor(); due != shown {
		return fmt.Errorf("%d are due, but the cart has shown %d", due, shown)
	}

	o.amount = o.offer.GetDiscountMinor()
	d.tally.move(o.budget, o.amount, 0, 0)
	d.tally.inc("carts_held")
	return nil
}

// checkout fills a cart and pays.
func (d *runner) checkout(ctx context.Context, o *order) error {
	if err := d.fillCart(ctx, o); err != nil {
		return err
	}
	if _, err := d.client.CommitOrder(ctx, o.payment()); err != nil {
		return err
	}
	d.tally.move(o.budget, -o.amount, o.amount, 0)
	d.tally.inc("carts_paid")
	d.tally.inc("paid")
	return nil
}

// cancelled fills a cart and cancels the order.
func (d *runner) cancelled(ctx context.Context, o *order) error {
	if err := d.fillCart(ctx, o); err != nil {
		return err
	}
	if _, err := d.client.ReleaseOrder(ctx, o.cancellation()); err != nil {
		return err
	}
	d.tally.move(o.budget, -o.amount, 0, 0)
	d.tally.inc("cancelled_after_reserve")
	return nil
}
