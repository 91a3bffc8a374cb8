package views

import (
	"context"
	"slices"

	"github.com/coffer-ledger/coffer/ledger"
	"github.com/coffer-ledger/coffer/ledger/casefile"
	"github.com/coffer-ledger/coffer/ledger/fact"
	"github.com/coffer-ledger/coffer/ledger/kv"
	"github.com/coffer-ledger/coffer/ledger/store/internal/history"
	"github.com/coffer-ledger/coffer/ledger/store/schema"
)

// Repair returns the command that fixes a case of the explained order, with its description; see [casefile.Case.Repair].
func (ex *Explanation) Repair(c *casefile.Case) (cmd ledger.Command, text string, ok bool) {
	if !c.Kind.OfFact() {
		cmd, text, ok = c.Repair(ex.Reservations)
		if ok && ex.repeatsFact(c, &cmd) {
			return ledger.Command{}, "", false
		}
		return cmd, text, ok
	}

	ex.payments.Reservations = ex.Reservations
	for i := range ex.payments.Facts {
		f := &ex.payments.Facts[i]
		if f.ID.String() != c.Subject {
			continue
		}
		for _, m := range ex.payments.Missing(&f.Fact) {
			if m.Attempt != nil {
				key := ledger.OrderKey{Tenant: c.Tenant, Order: c.Order, Benefit: m.Benefit}
				return c.RepairMissing(key, m.Attempt, m.Amount)
			}
		}
	}
	return cmd, "", false
}

// causingFacts maps a kind of case to the kind of fact that causes it by not being applied yet.
var causingFacts = map[casefile.Kind]fact.Kind{
	casefile.PaidNotCommitted:  fact.PaymentSucceeded,
	casefile.RefundNotReversed: fact.RefundSucceeded,
}

// repeatsFact reports whether a fact may still move the amount that the repair of c moves. The two commands have
// different IDs, so both would take effect. A fact without an amount moves only what is left.
func (ex *Explanation) repeatsFact(c *casefile.Case, repair *ledger.Command) bool {
	kind, causedByFact := causingFacts[c.Kind]
	if !causedByFact || repair.Op == ledger.OpRelease {
		return false
	}

	statesAmount := func(l fact.Line) bool { return l.Benefit == repair.Key.Benefit && l.Amount > 0 }
	return slices.ContainsFunc(ex.payments.Facts, func(f fact.Row) bool {
		mayApply := f.State == fact.Pending || f.State == fact.Exception && fact.Transient(f.Code)
		return f.Kind == kind && mayApply && slices.ContainsFunc(f.Lines, statesAmount)
	})
}

// needsFacts reports whether the repair of a case depends on its order's facts.
func needsFacts(c casefile.Case) bool {
	_, causedByFact := causingFacts[c.Kind]
	return c.State == casefile.Open && (c.Kind.OfFact() || causedByFact)
}

// readPurchases reads what [Explanation.Repair] needs for those cases.
func (s *Views) readPurchases(ctx context.Context, ex *Explanation, tenant string) error {
	return s.db.Read(ctx, func(r kv.Reader) (err error) {
		awaitHistory := history.Read(s.keys, r, tenant, ex.Order)
		facts := r.Range(s.keys.FactsOf(tenant, ex.Order).All(), kv.RangeOptions{Limit: fact.MaxPerOrder})
		if ex.payments.Facts, err = schema.Facts.DecodeAll(s.keys, facts); err != nil {
			return err
		}
		ex.payments.History, err = awaitHistory()
		return err
	})
}
