package facts

import (
	"slices"
	"time"

	"github.com/coffer-ledger/coffer/ledger"
	"github.com/coffer-ledger/coffer/ledger/approval"
	"github.com/coffer-ledger/coffer/ledger/casefile"
	"github.com/coffer-ledger/coffer/ledger/fact"
	"github.com/coffer-ledger/coffer/ledger/internal/account"
	"github.com/coffer-ledger/coffer/ledger/internal/revision"
	"github.com/coffer-ledger/coffer/ledger/kv"
	"github.com/coffer-ledger/coffer/ledger/store/approvals"
	"github.com/coffer-ledger/coffer/ledger/store/db"
	"github.com/coffer-ledger/coffer/ledger/store/internal/history"
	"github.com/coffer-ledger/coffer/ledger/store/schema"
)

// Unbalanced is an order that has a gap or a debt, or has had one until now. View lacks only its facts.
type Unbalanced struct {
	Tenant, Order string
	View          *fact.View
}

// factChange is the new state of a fact. old is nil if the fact is new.
type factChange struct {
	old  *fact.Row
	next fact.Row
}

// ReportGaps opens and closes the cases of orders that are underpaid, overpaid or unclear. One mistake in a shop can
// unbalance all of its orders, so they share their round trips. The caller must store their histories.
func (s *Store) ReportGaps(tx kv.Tx, orders []Unbalanced) error {
	stored, err := db.Gather(tx, orders, func(r kv.Reader, o Unbalanced) ([]fact.Row, error) {
		return schema.Facts.DecodeAll(s.keys, s.ReadFacts(r, o.Tenant, o.Order))
	})
	if err != nil {
		return err
	}

	var changes []factChange
	for i, o := range orders {
		changes = append(changes, s.planGap(o, stored[i])...)
		changes = append(changes, s.planDebt(o, stored[i])...)
		changes = append(changes, s.planCollection(o, stored[i])...)
	}

	var before, after []casefile.Case
	for _, c := range changes {
		if c.old != nil {
			before = append(before, c.old.Cases()...)
		}
		after = append(after, c.next.Cases()...)
	}
	if err := s.cases.Prefetch(tx, before, after); err != nil {
		return err
	}

	for _, c := range changes {
		if err := s.putFact(tx, c.old, &c.next); err != nil {
			return err
		}
	}
	return nil
}

// planGap returns the changes after which only the order's present gap has an open fact.
func (s *Store) planGap(o Unbalanced, stored []fact.Row) (changes []factChange) {
	v, h := o.View, o.View.History
	if !h.IsOrder() { // the case of reservations stays open until a person resolves it
		return nil
	}

	open := openFacts(stored, fact.OrderUnbalanced)
	gap := h.Standing(revision.BenefitsOf(v.Reservations)).OpenGap

	// Only the worker reads archived benefits, so it has the last word on such an order.
	archived := slices.ContainsFunc(v.Reservations, func(r ledger.Reservation) bool { return r.Archive != 0 })
	leaveToWorker := archived && gap.Verdict == ledger.VerdictReview
	if gap == h.Case.Reported && (len(open) > 0 || leaveToWorker) {
		return nil
	}

	h.Case.Reported = gap
	v.Facts = open
	if gap != (account.Gap{}) {
		h.Case.Reports++
		v.Facts = append(v.Facts, s.newInternal(v.Now, fact.OfGap(o.Tenant, o.Order, h)))
	}

	return s.planReports(v, len(open), !leaveToWorker)
}

func openFacts(stored []fact.Row, kind fact.Kind) []fact.Row {
	return slices.DeleteFunc(slices.Clone(stored), func(r fact.Row) bool { return r.Kind != kind || !r.State.Open() })
}

// planReports plans the facts of v, of which the given number are stored already. A new one stays as it is unless
// decidesNew is set.
func (s *Store) planReports(v *fact.View, stored int, decidesNew bool) (changes []factChange) {
	for _, verdict := range fact.Plan(v) {
		i := slices.IndexFunc(v.Facts, func(r fact.Row) bool { return r.ID == verdict.ID })
		change := factChange{next: v.Facts[i]}
		if i < stored {
			change.old = &v.Facts[i]
		}

		if change.old != nil || decidesNew {
			change.next, _ = fact.Mark(v.Now, change.next, &verdict, s.internalSchedule())
		}
		changes = append(changes, change)
	}
	return changes
}

// unblockReversal tells an order that a person has resolved the fact f, if that reports a reversal whose benefits may
// not return. The order would otherwise stay in review without a case.
func (s *Store) unblockReversal(tx kv.Tx, now time.Time, f *fact.Fact, person string) error {
	if f.Kind != fact.RefundSucceeded || f.Source != fact.SourcePayment {
		return nil
	}

	id := approval.IDOf(&ledger.Command{Op: ledger.OpRefundOrder, Key: ledger.OrderKey{Order: f.Order}, ID: f.Ref})
	requestRead := tx.Get(s.keys.Approval(f.Tenant, id))
	o := history.ReadToChange(s.db, tx, f.Tenant, f.Order)
	if err := o.Wait(); err != nil {
		return err
	}

	r := o.History.Refund(f.Ref)
	if r == nil || fact.OfOrderRefund(f.Tenant, f.Order, r).ID != f.ID {
		return nil
	}

	blocked, err := o.IsBlockedReversal(r)
	if err != nil || !blocked {
		return err
	}

	request, err := approvals.AwaitRequest(requestRead, f.Tenant, id)
	if err != nil {
		return err
	}

	// The order does not learn of a denial or an expiry, so the case must outlast the request.
	mayStillRun := request != nil && request.IsWaiting(now)
	if mayStillRun {
		return &ledger.Rejection{
			Code: ledger.FactIllegalState, State: fact.Exception.String(),
			Message: "reversal " + ledger.Excerpt(r.ID) + " still waits for approval",
			Instead: "approve or reject request " + id + " first",
		}
	}
	return o.KeepBenefits(tx, now, r, person)
}
