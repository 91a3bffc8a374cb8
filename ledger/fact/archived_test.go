package fact

import (
	"slices"
	"testing"

	"github.com/coffer-ledger/coffer/ledger"
	"github.com/coffer-ledger/coffer/ledger/internal/basket"
	"github.com/coffer-ledger/coffer/ledger/internal/revision"
)

// A failure that arrives after its charge was archived needs review only if it would have refunded the charge.
func TestFailureOfArchivedCharge(t *testing.T) {
	t.Parallel()
	for name, tc := range map[string]struct {
		view *View
		want State
	}{
		"delivered": {chargeView(ledger.StateCommitted, ledger.Receipt{Op: ledger.OpReclaimCharge}), Applied},
		"refunded":  {chargeView(ledger.StateReversed, ledger.Receipt{Op: ledger.OpRefund}), Applied},
		"charged":   {chargeView(ledger.StateCommitted), Exception},
	} {
		v := tc.view
		v.Facts, v.Archived = v.Facts[:1], slices.Clone(v.Reservations)
		v.Reservations[0] = ledger.Reservation{Key: v.Archived[0].Key, Archive: 1}
		if got := Plan(v)[0]; got.State != tc.want || len(got.Send) != 0 {
			t.Errorf("%s: %+v, want %s", name, got, tc.want)
		}
	}
}

// An edit raised a benefit from 200 to 1100, and its payment arrives after that benefit was archived.
func TestStakeOfAnArchivedBenefit(t *testing.T) {
	t.Parallel()
	key := ledger.OrderKey{Tenant: "t1", Order: "o", Benefit: "coupon"}
	paid := ledger.Attempt{Number: 1, State: ledger.StateCommitted, CommitSeq: 2, Leg: ledger.Leg{Committed: 200, Currency: "BRL"}}
	history := &revision.History{Accepted: 2, Decided: 2, Revisions: []revision.Revision{
		priced(2, revision.Cost{Benefit: "coupon", Attempt: 1, Amount: 1100, State: revision.Short}),
	}}
	edit := &history.Revisions[0]
	edit.Price.Total = 1200
	edit.Basket.Payers = []basket.Payer{{}, {Benefit: "coupon"}}
	edit.Basket.Lines[0].Shares = []int64{100, 1100}
	history.Payments = []revision.Payment{{
		ID: "p", Revision: 2, Outcome: revision.Succeeded, Bound: true, Tracked: true, Settled: true, Bought: true,
		Amount: revision.Amount{Stated: true, Minor: 100},
	}}
	got := Plan(&View{
		History: history, Facts: []Row{{Fact: OfGap("t1", "o", history), State: Pending}},
		Reservations: []ledger.Reservation{{Key: key, Archive: 1}},
		Archived:     []ledger.Reservation{{Key: key, InCart: true, Attempts: []ledger.Attempt{paid}}},
	})[0]
	if got.State != Exception || got.Stake != (Stake{Amount: 900, Currency: "BRL"}) {
		t.Errorf("got %s over %+v (%s), want an exception over 900", got.State, got.Stake, got.Reason)
	}
}

// A fact about an order that is archived as a whole is applied only if the archive has its effect.
func TestFactsOfAnArchivedOrder(t *testing.T) {
	t.Parallel()
	paid := ledger.Attempt{
		Number: 1, State: ledger.StateCommitted, CommitSeq: 2, Leg: ledger.Leg{Amount: 30, Committed: 30, Currency: "BRL"},
		Receipts: []ledger.Receipt{{Op: ledger.OpCommit, ID: "p"}},
	}
	expired := ledger.Attempt{Number: 1, State: ledger.StateExpired, Leg: ledger.Leg{Amount: 30, Lapsed: 30, Currency: "BRL"}}

	for name, tc := range map[string]struct {
		attempt ledger.Attempt
		fact    Fact
		want    State
		stake   int64
	}{
		"the payment again":       {paid, says(PaymentSucceeded, "p"), Applied, 0},
		"another payment":         {paid, says(PaymentSucceeded, "q"), Exception, 0},
		"a late payment":          {expired, says(PaymentSucceeded, "p"), Exception, 30},
		"paid, and cancelled":     {paid, says(OrderCancelled, ""), Exception, 30},
		"paid, and completed":     {paid, says(OrderCompleted, ""), Applied, 0},
		"expired, and cancelled":  {expired, says(OrderCancelled, ""), Applied, 0},
		"the payment fails after": {paid, says(PaymentFailed, "p"), Exception, 30},
	} {
		v := heldView(tc.fact, false)
		key := v.Reservations[0].Key
		v.Reservations[0] = ledger.Reservation{Key: key, Archive: 1}
		v.Archived = []ledger.Reservation{{Key: key, Archive: 1, Attempts: []ledger.Attempt{tc.attempt}}}

		if got := Plan(v)[0]; got.State != tc.want || got.Stake.Amount != tc.stake || len(got.Send) != 0 {
			t.Errorf("%s: %+v, want %s over %d", name, got, tc.want, tc.stake)
		}
	}
}
