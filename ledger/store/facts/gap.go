package facts

import (
	"slices"
	"time"

	"github.com/coffer-ledger/coffer/ledger"
	"github.com/coffer-ledger/coffer/ledger/fact"
	"github.com/coffer-ledger/coffer/ledger/internal/revision"
	"github.com/coffer-ledger/coffer/ledger/kv"
	"github.com/coffer-ledger/coffer/ledger/store/internal/history"
	"github.com/coffer-ledger/coffer/ledger/store/schema"
)

// ReportGap opens and closes the case of an order that is underpaid, overpaid or unclear. v lacks only the order's facts.
// The caller must store v.History.
func (s *Store) ReportGap(tx kv.Tx, v *fact.View, tenant, order string) error {
	stored, err := schema.Facts.DecodeAll(s.keys, s.ReadFacts(tx, tenant, order))
	if err != nil {
		return err
	}
	stored = slices.DeleteFunc(stored, func(r fact.Row) bool { return r.Kind != fact.OrderUnbalanced || !r.State.Open() })

	h := v.History
	gap := h.OpenGap(revision.BenefitsOf(v.Reservations))

	// Only the worker reads archived benefits, so it has the last word on such an order.
	archived := slices.ContainsFunc(v.Reservations, func(r ledger.Reservation) bool { return r.Archive != 0 })
	leaveToWorker := archived && gap.Verdict == ledger.VerdictReview
	if gap == h.Case.Reported && (len(stored) > 0 || leaveToWorker) {
		return nil
	}

	h.Case.Reported = gap
	v.Facts = stored
	if gap != (revision.Gap{}) {
		h.Case.Reports++
		v.Facts = append(v.Facts, s.newInternal(v.Now, fact.OfGap(tenant, order, h)))
	}

	for _, verdict := range fact.Plan(v) {
		i := slices.IndexFunc(v.Facts, func(r fact.Row) bool { return r.ID == verdict.ID })

		var old *fact.Row
		if i < len(stored) {
			old = &stored[i]
		}

		next := v.Facts[i]
		if old != nil || !leaveToWorker {
			next, _ = fact.Mark(v.Now, next, &verdict, s.internalSchedule())
		}
		if err := s.putFact(tx, old, &next); err != nil {
			return err
		}
	}
	return nil
}

// acceptGap tells an order that a person has resolved the fact f, if that reports its gap.
func (s *Store) acceptGap(tx kv.Tx, now time.Time, f *fact.Fact) error {
	if f.Kind != fact.OrderUnbalanced {
		return nil
	}

	o := history.ReadOrder(s.keys, tx, f.Tenant, f.Order)
	if err := o.Wait(); err != nil {
		return err
	}
	return o.AcceptGap(tx, now)
}
