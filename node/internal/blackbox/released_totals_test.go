package blackbox

import (
	"fmt"
	"strings"
	"time"

	"google.golang.org/protobuf/types/known/durationpb"

	cofferv1 "github.com/coffer-ledger/coffer/proto/gen/coffer/v1"
)

// The part of the story that needs format 6: totals, reversals, and voids that can be undone.

const pricedCard = "GIFT-3WRN-8FZC-6BJV"

// pricedOrder has a coupon of 10 and a gift card of 50, so a total of 100 leaves 40 to pay.
type pricedOrder struct {
	release
	id string
}

// pricedHistories leave an order in each state, named after it. Each begins with a total of 100 on hold.
var pricedHistories = []struct {
	name string
	// before runs in the release, and after in a later version. saved and final describe the order after each.
	before, after func(pricedOrder)
	saved, final  string
}{
	{
		name:   "total-held",
		before: func(pricedOrder) {},
		saved:  "UNPAID, total 100, due 40",
		after:  func(o pricedOrder) { o.commit("p-1", 40) },
		final:  "SHIP, total 100, due 0",
	},
	{
		name:   "total-paid",
		before: func(o pricedOrder) { o.commit("p-1", 40) },
		saved:  "SHIP, total 100, due 0",
		after: func(o pricedOrder) {
			o.wantReplay(o.commit("p-1", 40))
			o.refundPart()
		},
		final: "SHIP, total 60, due 0",
	},
	{
		name: "total-edited",
		before: func(o pricedOrder) {
			o.commit("p-1", 40)
			o.hold(2, 125)
		},
		saved: "SHIP, total 125, due 25",
		after: func(o pricedOrder) { o.commit("p-2", 25) },
		final: "SHIP, total 125, due 0",
	},
	{
		name: "total-returned",
		before: func(o pricedOrder) {
			o.commit("p-1", 40)
			o.refundPart()
		},
		saved: "SHIP, total 60, due 0",
		after: func(o pricedOrder) {
			o.wantReplay(o.refundPart())
			for _, id := range []string{"r-1", "goodwill"} {
				o.must(o.client.RefundOrder(o.Context(), &cofferv1.RefundOrderRequest{OrderId: o.id, RefundId: id, Undo: true}))
			}
		},
		final: "SHIP, total 100, due 0",
	},
	{
		name:   "total-refund-first",
		before: func(o pricedOrder) { o.refundShares() },
		saved:  "UNPAID, total 100, due 40",
		after: func(o pricedOrder) {
			o.commit("p-1", 40)
			o.refundPart()
		},
		final: "SHIP, total 60, due 0",
	},
	{
		name: "total-registered",
		before: func(o pricedOrder) {
			o.pay(o.paymentID("p-1"), o.id, func(r *cofferv1.StartPaymentRequest) { r.Revision, r.AmountMinor = 1, 40 })
			o.report(o.paymentID("p-1"), "", succeeded)
			o.refundPart()
		},
		saved: "SHIP, total 60, due 0",
		after: func(o pricedOrder) { o.wantReplay(o.refundPart()) },
		final: "SHIP, total 60, due 0",
	},
	{
		name:   "total-short",
		before: func(o pricedOrder) { o.commit("p-1", 30) },
		saved:  "UNDERPAID, total 100, due 10, case UNDERPAID",
		after:  func(o pricedOrder) { o.commit("p-2", 10) },
		final:  "SHIP, total 100, due 0",
	},
	{
		name: "total-twice",
		before: func(o pricedOrder) {
			o.commit("p-1", 40)
			o.commit("p-2", 40)
		},
		saved: "OVERPAID, total 100, due 0, case OVERPAID",
		after: func(o pricedOrder) { o.reverse("p-2", 40) },
		final: "SHIP, total 100, due 0",
	},
	{
		name: "total-disputed",
		before: func(o pricedOrder) {
			o.commit("p-1", 40)
			o.reverse("p-1", 15)
		},
		saved: "UNDERPAID, total 100, due 15, case UNDERPAID",
		after: pricedOrder.winDispute,
		final: "SHIP, total 100, due 0",
	},
	{
		name: "total-charged-back",
		before: func(o pricedOrder) {
			o.commit("p-1", 40)
			o.reverse("p-1", 40)
		},
		saved: "UNPAID, total 100, due 100", // the benefits have returned too
		after: func(o pricedOrder) {
			o.wantReplay(o.reverse("p-1", 40))
			o.winDispute()
		},
		final: "SHIP, total 100, due 0",
	},
}

func (w release) storyOfTotals() {
	w.budget("TOTALS", 1, 1000, nil)
	w.offerCode(&cofferv1.CreateCodeRequest{Budget: w.issueCard("gift", 5000, nil), Code: pricedCard})

	for _, h := range pricedHistories {
		o := pricedOrder{w, h.name}
		o.hold(1, 100)
		h.before(o)
		o.shows(h.saved)
	}
}

func (w release) finishTotals() {
	// Two orders are on hold and eight are paid. Of those, two have returned 40 %, and one has returned everything.
	w.expect("TOTALS", 1000, 918, 20, 80, 18)
	w.expect("gift", 5000, 4590, 100, 400, 90)

	for _, h := range pricedHistories {
		o := pricedOrder{w, h.name}
		o.shows(h.saved)
		h.after(o)
		o.shows(h.final)
	}

	// All ten orders are paid, and three have returned 40 %.
	w.wantAvailable("TOTALS", 1000-10*10+3*4)
	w.wantAvailable("gift", 5000-10*50+3*20)
}

func (w release) wantAvailable(budget string, want int64) {
	w.Helper()
	if got := w.balances(budget).GetAvailableMinor(); got != want {
		w.Errorf("budget %s has %d available, want %d", budget, got, want)
	}
}

// paymentID makes a payment's name unique among all orders, as a provider's IDs are.
func (o pricedOrder) paymentID(name string) string { return o.id + "-" + name }

func (o pricedOrder) hold(revision uint64, total int64) {
	o.Helper()
	o.must(o.client.HoldOrder(o.Context(), &cofferv1.HoldOrderRequest{
		OrderId: o.id, Revision: revision, TotalMinor: &total, Currency: "BRL", Ttl: durationpb.New(48 * time.Hour),
		Attributes: map[string]string{"customer": o.id},
		Benefits: []*cofferv1.CartBenefit{
			{BenefitKey: "coupon", Budget: "TOTALS", AmountMinor: 10},
			cardBenefit("gift", pricedCard, 50),
		},
	}))
}

func (o pricedOrder) commit(payment string, amount int64) *cofferv1.Order {
	o.Helper()
	current, err := o.client.GetOrder(o.Context(), &cofferv1.GetOrderRequest{OrderId: o.id})
	o.must(nil, err)

	res, err := o.client.CommitOrder(o.Context(), &cofferv1.CommitOrderRequest{
		OrderId: o.id, Revision: current.GetOrder().GetRevision(), PaymentId: o.paymentID(payment), Paid: true, AmountMinor: &amount,
	})
	o.must(nil, err)
	return res
}

// refundPart takes 40 % off the order. Money alone would be a payout, so it needs its goodwill.
func (o pricedOrder) refundPart() *cofferv1.Order {
	o.Helper()
	o.must(o.client.RefundOrder(o.Context(), &cofferv1.RefundOrderRequest{OrderId: o.id, RefundId: "goodwill", GoodwillMinor: 16}))
	return o.refundShares()
}

// refundShares returns 40 % of each benefit and of the first payment.
func (o pricedOrder) refundShares() *cofferv1.Order {
	o.Helper()
	res, err := o.client.RefundOrder(o.Context(), &cofferv1.RefundOrderRequest{
		OrderId: o.id, RefundId: "r-1", AmountsMinor: map[string]int64{"coupon": 4, "gift": 20},
		PaymentId: o.paymentID("p-1"), PaymentAmountMinor: new(int64(16)),
	})
	o.must(nil, err)
	return res
}

func (o pricedOrder) reverse(payment string, amount int64) *cofferv1.Order {
	o.Helper()
	res, err := o.client.ReversePayment(o.Context(), &cofferv1.ReversePaymentRequest{
		OrderId: o.id, ReversalId: "d-1", PaymentId: o.paymentID(payment), AmountMinor: &amount,
		Wallets: cofferv1.ReversalWallets_REVERSAL_WALLETS_RETURN,
	})
	o.must(nil, err)
	return res
}

func (o pricedOrder) winDispute() {
	o.Helper()
	o.must(o.client.ReversePayment(o.Context(), &cofferv1.ReversePaymentRequest{OrderId: o.id, ReversalId: "d-1", Undo: true}))
}

func (o pricedOrder) wantReplay(res *cofferv1.Order) {
	o.Helper()
	if !res.GetReplayed() {
		o.Errorf("a repeated call is not recognized: %v", res)
	}
}

// shows checks the order's verdict, amounts and open cases.
func (o pricedOrder) shows(want string) {
	o.Helper()
	res, err := o.client.GetOrder(o.Context(), &cofferv1.GetOrderRequest{OrderId: o.id})
	o.must(nil, err)
	explained, err := o.client.ExplainOrder(o.Context(), o.id, "")
	o.must(nil, err)

	order := res.GetOrder()
	verdict := strings.TrimPrefix(order.GetVerdict().String(), "ORDER_VERDICT_")
	parts := []string{verdict, fmt.Sprint("total ", order.GetTotalMinor()), fmt.Sprint("due ", order.GetDueMinor())}
	for _, id := range explained.GetOpenCaseIds() {
		open, err := o.client.GetCase(o.Context(), id)
		o.must(nil, err)
		parts = append(parts, "case "+open.GetCase().GetKind())
	}

	if got := strings.Join(parts, ", "); got != want {
		o.Errorf("order %s is %q, want %q", o.id, got, want)
	}
}

// storyOfVoids leaves a pack of 100 credits that was voided after 30 were spent.
func (w release) storyOfVoids() {
	ctx := w.Context()
	w.must(w.client.CreateWallet(ctx, &cofferv1.CreateWalletRequest{Wallet: "disputed", Currency: "CREDIT"}))
	w.must(w.client.Grant(ctx, &cofferv1.GrantRequest{Wallet: "disputed", IdempotencyKey: "pack", AmountMinor: 100, Currency: "CREDIT"}))

	use := charge("from-pack", 30)
	use.Wallet = "disputed"
	w.ok(w.client.Charge(ctx, use))
	w.must(w.client.VoidGrant(ctx, &cofferv1.VoidGrantRequest{Wallet: "disputed", IdempotencyKey: "dispute", Grant: "pack"}))
}

func (w release) finishVoids() {
	w.wantAvailable("disputed", -30)
	w.must(w.client.UndoVoid(w.Context(), &cofferv1.UndoVoidRequest{Wallet: "disputed", IdempotencyKey: "won", Grant: "pack"}))
	w.wantAvailable("disputed", 70)
}
