package blackbox

import (
	"slices"
	"strings"
	"time"

	"github.com/coffer-ledger/coffer/ledger"
	cofferv1 "github.com/coffer-ledger/coffer/proto/gen/coffer/v1"
)

// firstMinorWithOnlyLines is the first release whose orders all have lines. The story of earlier ones has facts, payments,
// totals and carts without any. Those are reservations: they keep their figures and lose their verdict, nothing moves
// their money by itself, and calls can still spend, release and return it.
const firstMinorWithOnlyLines = 11

func (w release) finishReservations(minor int) {
	w.finishFactsOfReservations()
	if minor >= 2 {
		w.finishPaymentsOfReservations()
	}
	if minor >= 3 {
		w.finishCartsWithoutLines()
	}
	if minor >= 7 {
		w.wantRecordsOfAReturn()
	}
	if minor >= 6 {
		w.finishTotalsWithoutLines()
	}
}

func (w release) commitAll(id, payment string) *cofferv1.Order {
	w.Helper()
	res, err := w.client.CommitOrder(w.Context(), &cofferv1.CommitOrderRequest{OrderId: id, PaymentId: payment})
	w.must(nil, err)
	return res
}

func (w release) releaseAll(id string) {
	w.Helper()
	w.must(w.client.ReleaseOrder(w.Context(), &cofferv1.ReleaseOrderRequest{OrderId: id, Revision: w.orderOf(id).GetRevision()}))
}

func (w release) refundAll(id string) {
	w.Helper()
	w.must(w.client.RefundOrder(w.Context(), &cofferv1.RefundOrderRequest{OrderId: id, RefundId: "all", Everything: true}))
}

// wantCaseOfFact checks that an ID has an open case about a fact.
func (w release) wantCaseOfFact(ids ...string) {
	w.Helper()
	for _, id := range ids {
		explained, err := w.client.ExplainOrder(w.Context(), id, "")
		w.must(nil, err)

		isOfFact := func(id string) bool { return strings.HasPrefix(id, "FACT_EXCEPTION/") }
		if open := explained.GetOpenCaseIds(); !slices.ContainsFunc(open, isOfFact) {
			w.Errorf("%s has the cases %q, want one of a fact", id, open)
		}
	}
}

// The ID "stored" holds 100, and "refund-first" 200. The refund and the payment of "paid-first" list their benefits.
func (w release) finishFactsOfReservations() {
	w.pass(time.Minute)
	w.expect("FACTS", 10000, 9700, 300, 0, 0)

	facts := []*cofferv1.NewFact{says(paid, "stored", "p-1"), says(refunded, "refund-first", "r-1"), says(paid, "paid-first", "p-1")}
	w.wantFacts(cofferv1.FactState_FACT_STATE_EXCEPTION, facts...)
	w.wantCaseOfFact("stored", "refund-first")

	w.ok(w.client.Commit(w.Context(), commit("stored")))
	w.ok(w.client.Commit(w.Context(), commit("refund-first")))
	w.ok(w.client.Reverse(w.Context(), refund("refund-first", "r-1", 50)))
	for _, f := range facts {
		w.must(w.client.ResolveFact(w.Context(), f.GetSource(), f.GetEventId(), "made by a call"))
	}
	w.expect("FACTS", 10000, 9750, 0, 300, 50)
}

// The IDs "pending", "unknown", "lost" and "unapplied" hold 100, 200, 400 and 800. "settled" has spent 1600, and a refund
// of 300 of them is in flight.
func (w release) finishPaymentsOfReservations() {
	w.payment("pending", "PROCESSING")
	w.payment("unknown", "UNKNOWN")
	w.payment("unapplied", "SUCCEEDED")
	w.wantCaseOfFact("unapplied")
	w.commitAll("unapplied", "unapplied")

	w.expire(20 * time.Minute) // the open payments keep their holds
	w.expect("PAY", 10000, 6900, 700, 2400, 0)

	w.report("pending", "", succeeded)
	w.report("unknown", "", succeeded)
	w.report("lost", "", failed)
	w.report("settled", "r-1", succeeded)
	w.wantCaseOfFact("pending", "unknown", "lost", "settled")
	w.expect("PAY", 10000, 6900, 700, 2400, 0)

	w.commitAll("pending", "pending")
	w.ok(w.client.Commit(w.Context(), commit("unknown")))
	w.releaseAll("lost")
	w.ok(w.client.Reverse(w.Context(), refund("settled", "r-1", 300)))
	w.expect("PAY", 10000, 7600, 0, 2700, 300)
}

// The carts have the amounts of storyOfCarts.
func (w release) finishCartsWithoutLines() {
	w.expect("SHOP", 10000, 6900, 2900, 200, 0) // a pass has completed the change
	w.refused(w.holdStory("cart-held", 3, 50, 0), ledger.IllegalState)
	pricedOrder{w, "cart-paid"}.wantReplay(w.commitAll("cart-paid", "first"))
	w.expect("card", 5000, 4850, 150, 0, 0)

	w.commitAll("cart-held", "")
	w.commitAll("cart-paid", "second")
	w.commitAll("cart-changing", "")

	w.report("cart-paying", "", succeeded)
	w.report("cart-waiting", "", failed)
	w.wantCaseOfFact("cart-paying", "cart-waiting")
	w.commitAll("cart-paying", "cart-paying")
	w.releaseAll("cart-waiting")

	w.expect("SHOP", 10000, 7700, 0, 2300, 0)
	w.expect("SHIP", 1000, 993, 0, 7, 0)
	w.expect("card", 5000, 4930, 0, 70, 0)
}

// The order has cost 100, and 40 % of its coupon of 10, its gift card of 50 and its payment of 40 have gone back.
func (w release) wantRecordsOfAReturn() {
	const id = "total-returned"
	var entries []string
	for _, row := range w.exported(w.client, cofferv1.ExportDataset_EXPORT_DATASET_ENTRIES, "order_id", "benefit_key", "type") {
		if entry, found := strings.CutPrefix(row, id+" "); found {
			entries = append(entries, entry)
		}
	}
	slices.Sort(entries)
	w.wantRows(entries, "coupon COMMIT", "coupon RESERVE", "coupon REVERSE", "gift COMMIT", "gift RESERVE", "gift REVERSE")

	explained, err := w.client.ExplainOrder(w.Context(), id, "")
	w.must(nil, err)
	isRefund := func(e *cofferv1.OrderHistoryEvent) bool { return e.GetRefundId() == "r-1" }
	if !slices.ContainsFunc(explained.GetHistory(), isRefund) {
		w.Errorf("the history lacks the refund: %v", explained.GetHistory())
	}

	page, err := w.client.ListOrders(w.Context(), &cofferv1.ListOrdersRequest{})
	w.must(nil, err)
	isListed := func(o *cofferv1.PaidOrder) bool { return o.GetOrderId() == id && o.GetTotalMinor() == 60 }
	if !slices.ContainsFunc(page.GetOrders(), isListed) {
		w.Errorf("the list lacks the order with its total of 60: %v", page.GetOrders())
	}
}

// The orders are those of pricedHistories.
func (w release) finishTotalsWithoutLines() {
	w.expect("TOTALS", 1000, 918, 20, 80, 18)
	w.expect("gift", 5000, 4590, 100, 400, 90)

	for _, h := range pricedHistories {
		_, figures, _ := strings.Cut(h.saved, ", ")
		pricedOrder{w, h.name}.shows("UNSPECIFIED, " + figures)
	}

	held, paid, returned := pricedOrder{w, "total-held"}, pricedOrder{w, "total-paid"}, pricedOrder{w, "total-returned"}
	paid.wantReplay(paid.commit("p-1", 40))
	returned.wantReplay(returned.refundShares())
	w.refused(lastError(w.client.ReversePayment(w.Context(), &cofferv1.ReversePaymentRequest{
		OrderId: paid.id, ReversalId: "d-1", PaymentId: paid.paymentID("p-1"), Wallets: cofferv1.ReversalWallets_REVERSAL_WALLETS_RETURN,
	})), ledger.IllegalState)

	// One hold is spent, the other is released, and a refund of 40 % is undone.
	held.commit("p-1", 40)
	w.releaseAll("total-refund-first")
	w.must(w.client.RefundOrder(w.Context(), &cofferv1.RefundOrderRequest{OrderId: returned.id, RefundId: "r-1", Undo: true}))
	w.wantAvailable("TOTALS", 918+10-4)
	w.wantAvailable("gift", 4590+50-20)

	for _, h := range pricedHistories {
		if h.name != "total-refund-first" && h.name != "total-charged-back" {
			w.refundAll(h.name)
		}
	}
	w.wantAvailable("TOTALS", 1000)
	w.wantAvailable("gift", 5000)
}
