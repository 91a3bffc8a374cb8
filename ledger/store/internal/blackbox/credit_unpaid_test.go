package blackbox

import (
	"testing"
	"time"

	"github.com/coffer-ledger/coffer/ledger"
	"github.com/coffer-ledger/coffer/ledger/approval"
	"github.com/coffer-ledger/coffer/ledger/casefile"
)

func partialSettlement(id string, amount int64) ledger.Command {
	c := job(ledger.OpSettle, "j", amount)
	c.ID, c.Partial = id, true
	return c
}

// endHold ends the hold of job j with a release or an expiry, and spends all of the wallet's credits on another job.
func (b *bench) endHold(op ledger.Op) {
	b.Clock.Advance(time.Hour)
	b.Must(job(op, "j", 0))
	b.Must(job(ledger.OpCharge, "other", b.Totals(budgetID("acme")).Available))
}

// wantUnpaid checks the case of job j and returns it. An amount of 0 requires it to be closed.
func (b *bench) wantUnpaid(t *testing.T, amount int64) *casefile.Case {
	t.Helper()
	c, err := b.Cases.Case(t.Context(), "t1", "UNPAID_WORK/j")
	if err != nil {
		t.Fatal(err)
	}

	unpaid := c.Amount
	if c.State != casefile.Open {
		unpaid = 0
	}
	if unpaid != amount {
		t.Errorf("the case has %d unpaid, want %d", unpaid, amount)
	}
	b.Audit()
	return c
}

func (b *bench) wantCost(t *testing.T, want int64) {
	t.Helper()
	res, err := b.Charge(t.Context(), "t1", "j")
	if err != nil {
		t.Fatal(err)
	}
	if got := res.Attempts[0].Leg.Committed; got != want {
		t.Errorf("the job has cost %d, want %d", got, want)
	}
}

// A hold of 80 ends, and the work then costs 60. Whoever collects that first, the customer pays it once.
func TestRejectedSettlementIsCollectedOnce(t *testing.T) {
	t.Parallel()
	final, reclaim := job(ledger.OpSettle, "j", 60), job(ledger.OpReclaimCharge, "j", 0)
	for _, tc := range []struct {
		name       string
		end        ledger.Op
		earlier    int64
		settlement ledger.Command
	}{
		{"released", ledger.OpRelease, 0, final},
		{"expired", ledger.OpExpire, 0, final},
		{"partial, released", ledger.OpRelease, 0, partialSettlement("s", 60)},
		{"partial, expired", ledger.OpExpire, 0, partialSettlement("s", 60)},
		{"after a part", ledger.OpExpire, 10, final},
	} {
		for _, first := range []string{"repair", "settlement"} {
			t.Run(tc.name+", "+first, func(t *testing.T) {
				b := newAcme(t)
				b.Must(job(ledger.OpHold, "j", 80))
				if tc.earlier > 0 {
					b.Must(partialSettlement("earlier", tc.earlier))
				}
				b.endHold(tc.end)

				b.Refused(ledger.DebtCapReached, tc.settlement)
				b.Refused(ledger.DebtCapReached, reclaim)
				c := b.wantUnpaid(t, 60)

				b.Must(onBudget(ledger.OpFund, "acme", "more", 100))
				collect := tc.settlement
				if first == "repair" {
					res, err := b.Charge(t.Context(), "t1", "j")
					if err != nil {
						t.Fatal(err)
					}
					collect, _, _ = c.Repair([]ledger.Reservation{*res})
				}
				b.Must(collect)
				b.wantCost(t, tc.earlier+60)
				b.wantUnpaid(t, 0)

				b.Must(tc.settlement, reclaim, collect)
				b.wantCost(t, tc.earlier+60)
				b.wantUnpaid(t, 0)
			})
		}
	}
}

func TestCorrectedSettlementChangesItsCase(t *testing.T) {
	t.Parallel()
	b := newAcme(t)
	b.Must(job(ledger.OpHold, "j", 80))
	b.endHold(ledger.OpExpire)

	b.Refused(ledger.DebtCapReached, job(ledger.OpReclaimCharge, "j", 0))
	b.wantUnpaid(t, 80)
	b.Refused(ledger.DebtCapReached, job(ledger.OpSettle, "j", 70))
	b.wantUnpaid(t, 70)

	smaller := job(ledger.OpSettle, "j", 20)
	smaller.ID = "corrected"
	b.Must(smaller, job(ledger.OpReclaimCharge, "j", 0))
	b.wantCost(t, 20)
	b.wantUnpaid(t, 0)
}

func TestReviewedSettlementIsCollectedAtItsCost(t *testing.T) {
	t.Parallel()
	b := newAcme(t)
	review := onBudget(ledger.OpUpdate, "acme", "review", 0)
	review.Policy.LateCommit, review.Changes = ledger.LateCase, ledger.ChangeLateCommit
	b.Must(review, job(ledger.OpHold, "j", 80))
	b.endHold(ledger.OpExpire)

	b.Refused(ledger.LateCommitCase, job(ledger.OpSettle, "j", 5))
	b.wantUnpaid(t, 5)

	b.Must(job(ledger.OpReclaimCharge, "j", 0))
	b.wantCost(t, 5)
	b.wantUnpaid(t, 0)
}

func TestProposedReclaimShowsTheSettlement(t *testing.T) {
	t.Parallel()
	b := newAcme(t)
	b.Must(job(ledger.OpHold, "j", 80))
	b.endHold(ledger.OpExpire)
	b.Refused(ledger.DebtCapReached, partialSettlement("a", 60))
	b.Refused(ledger.DebtCapReached, job(ledger.OpSettle, "j", 55))
	b.Must(onBudget(ledger.OpFund, "acme", "more", 100))

	reclaim := job(ledger.OpReclaimCharge, "j", 0)
	reclaim.By = ledger.Caller{Person: "assistant", Proposes: true}
	b.Refused(ledger.ApprovalRequired, reclaim)

	reclaim = reclaim.Normalize()
	request, err := b.Approvals.Get(t.Context(), "t1", approval.IDOf(&reclaim))
	if err != nil {
		t.Fatal(err)
	}
	if request.Amount != 115 {
		t.Errorf("the request is for %d, want 115", request.Amount)
	}
	b.wantCost(t, 0)
	b.wantUnpaid(t, 115)
}

func TestReclaimCollectsASettlementAboveALimit(t *testing.T) {
	t.Parallel()
	w := withLimits(t, ledger.Limit{Name: "each", By: []string{"customer"}, Currency: "BRL", Max: 200})
	acme := wallet("acme", ledger.Policy{LateCommit: ledger.LateReclaim})
	acme.Limits = []string{"each"}
	forAnn := func(op ledger.Op, id string, amount int64) ledger.Command {
		c := job(op, id, amount)
		c.Attributes = []ledger.Attribute{{Name: "customer", Value: "ann"}}
		return c
	}

	b := &bench{Store: w.Store}
	b.Must(acme, onBudget(ledger.OpFund, "acme", "grant", 100))
	b.Must(forAnn(ledger.OpHold, "j", 80), job(ledger.OpRelease, "j", 0), forAnn(ledger.OpCharge, "second", 100))
	b.Refused(ledger.DebtCapReached, job(ledger.OpSettle, "j", 60))

	b.Must(onBudget(ledger.OpFund, "acme", "more", 200), forAnn(ledger.OpCharge, "third", 100))
	b.Refused(ledger.LimitReachedCode, forAnn(ledger.OpCharge, "fourth", 1))

	b.Must(job(ledger.OpReclaimCharge, "j", 0))
	if got := w.taken("each", "ann"); got != 260 {
		t.Errorf("%d of the limit are taken, want 260", got)
	}
	b.wantUnpaid(t, 0)
}

func TestReclaimCollectsAPriceAboveItsHoldAndALimit(t *testing.T) {
	t.Parallel()
	w := withLimits(t, ledger.Limit{Name: "each", By: []string{"customer"}, Currency: "BRL", Max: 100})
	acme := wallet("acme", ledger.Policy{LateCommit: ledger.LateReclaim, Zeros: ledger.ZeroOverCommit})
	acme.Limits = []string{"each"}
	hold := job(ledger.OpHold, "j", 80)
	hold.Attributes = []ledger.Attribute{{Name: "customer", Value: "ann"}}

	b := &bench{Store: w.Store}
	b.Must(acme, onBudget(ledger.OpFund, "acme", "grant", 200), hold, job(ledger.OpRelease, "j", 0))
	b.Refused(ledger.OverCommitRefused, job(ledger.OpSettle, "j", 120))

	b.Must(job(ledger.OpReclaimCharge, "j", 0))
	if got := w.taken("each", "ann"); got != 120 {
		t.Errorf("%d of the limit are taken, want 120", got)
	}
	b.wantUnpaid(t, 0)
}

// A later part has left less than the rejected settlement asks for.
func TestReclaimCollectsASettlementThatNoLongerFits(t *testing.T) {
	t.Parallel()
	b := newAcme(t)
	b.Must(job(ledger.OpHold, "j", 80))
	b.endHold(ledger.OpExpire)
	b.Refused(ledger.DebtCapReached, partialSettlement("large", 60))

	b.Must(partialSettlement("small", 30))
	b.Refused(ledger.DebtCapReached, job(ledger.OpReclaimCharge, "j", 0))
	b.wantCost(t, 30)
	b.wantUnpaid(t, 60)

	b.Must(onBudget(ledger.OpFund, "acme", "more", 100), job(ledger.OpReclaimCharge, "j", 0))
	b.wantCost(t, 90)
	b.wantUnpaid(t, 0)
}

func TestVoidedSettlementIsForgottenWithItsHold(t *testing.T) {
	t.Parallel()
	b := newAcme(t)
	b.Must(job(ledger.OpHold, "j", 80))
	b.Refused(ledger.OverCommitRefused, job(ledger.OpSettle, "j", 500))

	resolve := job(ledger.OpResolve, "j", 0)
	resolve.Target = ledger.OpSettle
	b.Must(resolve)
	b.endHold(ledger.OpRelease)

	b.Refused(ledger.DebtCapReached, job(ledger.OpReclaimCharge, "j", 0))
	b.wantUnpaid(t, 80)
}

// In the saved store, a hold of 80 has expired, the wallet is empty, and format 4 has rejected a settlement of 60. That
// format recorded no price, so the case has the hold's amount.
func TestRetryRecordsAnOldRejectedSettlement(t *testing.T) {
	t.Parallel()
	b := &bench{Store: openSaved(t, "unrecorded-settlement")}
	b.wantUnpaid(t, 80)

	b.Refused(ledger.DebtCapReached, job(ledger.OpSettle, "j", 60))
	b.wantUnpaid(t, 60)
}
