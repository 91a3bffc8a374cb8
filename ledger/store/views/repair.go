package views

import (
	"context"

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
		return c.Repair(ex.Reservations)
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

// readPurchases reads what [Explanation.Repair] needs for the cases of facts.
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
