package facts

import (
	"cmp"
	"time"

	"github.com/coffer-ledger/coffer/ledger"
	"github.com/coffer-ledger/coffer/ledger/fact"
	"github.com/coffer-ledger/coffer/ledger/internal/revision"
	"github.com/coffer-ledger/coffer/ledger/kv"
	"github.com/coffer-ledger/coffer/ledger/order"
	"github.com/coffer-ledger/coffer/ledger/store/internal/history"
)

// planDebt returns the changes after which an order has one open fact for what it owes, or none.
func (s *Store) planDebt(o Unbalanced, stored []fact.Row) (changes []factChange) {
	v, h := o.View, o.View.History
	open := openFacts(stored, fact.OrderOwes)
	v.Facts = open

	owed := h.Standing(revision.BenefitsOf(v.Reservations)).Owed
	needsFact := owed > h.Owing.Reported || owed > 0 && len(open) == 0
	h.Owing.Reported = owed

	if needsFact {
		h.Owing.Reports++
		next := s.newInternal(v.Now, fact.OfDebt(o.Tenant, o.Order, h))
		next.Deadline = v.Now.Add(cmp.Or(s.internalSchedule().PayoutDeadline, fact.DefaultSchedule().PayoutDeadline))

		// A second return gives the shop no more time for the first.
		if len(open) > 0 {
			next.Received, next.Deadline = open[0].Received, open[0].Deadline
		}
		v.Facts = append(v.Facts, next)
	}
	return s.planReports(v, len(open), true)
}

// settleDebt tells an order that a person has resolved the fact f, if that reports its debt.
func (s *Store) settleDebt(tx kv.Tx, now time.Time, f *fact.Fact, person string) error {
	if f.Kind != fact.OrderOwes {
		return nil
	}

	o := history.ReadToChange(s.db, tx, f.Tenant, f.Order)
	if err := o.Wait(); err != nil || o.Overfull {
		return err
	}
	if o.Unsettled() { // the debt may be about to change
		return ledger.OrderIsPending(f.Order)
	}

	act := order.Act{Kind: order.SettledElsewhere, By: person, Amount: o.History.Owing.Reported}
	if paid := o.History.Funding(); paid.HasTotal() {
		act.Currency = paid.Paid.Price.Currency
	}

	// The order has yet to announce that it owes nothing.
	o.History.Owing.PaidElsewhere += act.Amount
	o.Store(tx, now, true, act)
	return nil
}
