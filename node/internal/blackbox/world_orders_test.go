package blackbox

import (
	"time"

	"google.golang.org/protobuf/types/known/durationpb"

	"github.com/coffer-ledger/coffer/ledger"
	cofferv1 "github.com/coffer-ledger/coffer/proto/gen/coffer/v1"
)

// usualDue is what most orders of these tests leave to pay after their benefits.
const usualDue = 100_00

// totalWith returns the total of which the benefits leave usualDue to pay.
func totalWith(benefits ...*cofferv1.CartBenefit) *int64 {
	total := int64(usualDue)
	for _, b := range benefits {
		total += b.GetAmountMinor()
	}
	return &total
}

// oneLine returns the lines of a command whose order has only a total.
func oneLine(price int64) []ledger.PricedLine {
	return []ledger.PricedLine{{ID: "hat", Quantity: 1, Price: price}}
}

// orderWith returns the first revision of an order of ten mugs. Each costs 10.00 after its tenth of the coupon.
func orderWith(budget, order string, coupon int64) *cofferv1.HoldOrderRequest {
	benefit := &cofferv1.CartBenefit{BenefitKey: "coupon:A", Budget: budget, AmountMinor: coupon}
	return &cofferv1.HoldOrderRequest{
		OrderId: order, Revision: 1, Currency: "BRL", Ttl: durationpb.New(15 * time.Minute),
		Lines:    []*cofferv1.PricedLine{{LineId: "mugs", Quantity: 10, PriceMinor: totalWith(benefit)}},
		Benefits: []*cofferv1.CartBenefit{benefit},
	}
}

// holdMugs holds the order of [orderWith].
func (w *world) holdMugs(budget, order string, coupon int64) {
	w.Helper()
	w.succeeds(w.client.HoldOrder(w.Context(), orderWith(budget, order, coupon)))
}

func returnOfMugs(order, refund string, mugs int64) *cofferv1.RefundOrderRequest {
	return &cofferv1.RefundOrderRequest{OrderId: order, RefundId: refund, Lines: []*cofferv1.RefundLine{{LineId: "mugs", Quantity: mugs}}}
}

// returnMugs returns their share of the coupon, and makes the order owe 10.00 for each.
func (w *world) returnMugs(order, refund string, mugs int64) {
	w.Helper()
	w.succeeds(w.client.RefundOrder(w.Context(), returnOfMugs(order, refund, mugs)))
}

// orderOf returns an order, or nil before its first hold.
func (w *world) orderOf(id string) *cofferv1.Order {
	res, _ := w.client.GetOrder(w.Context(), &cofferv1.GetOrderRequest{OrderId: id})
	return res.GetOrder()
}

// commitDue commits the current revision of an order with a payment of what is due.
func (w *world) commitDue(id, payment string) (*cofferv1.Order, error) {
	current := w.orderOf(id)
	return w.client.CommitOrder(w.Context(), &cofferv1.CommitOrderRequest{
		OrderId: id, Revision: current.GetRevision(), PaymentId: payment, AmountMinor: new(current.GetDueMinor()),
	})
}
