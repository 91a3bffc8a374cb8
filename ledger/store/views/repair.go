package views

import (
	"context"
	"slices"

	"github.com/coffer-ledger/coffer/ledger"
	"github.com/coffer-ledger/coffer/ledger/casefile"
	"github.com/coffer-ledger/coffer/ledger/difference"
	"github.com/coffer-ledger/coffer/ledger/fact"
	"github.com/coffer-ledger/coffer/ledger/kv"
	"github.com/coffer-ledger/coffer/ledger/store/internal/history"
	"github.com/coffer-ledger/coffer/ledger/store/schema"
)

// Repair returns the command that fixes a case of the explained ID, with its description. That is a call on the whole order
// ([difference.Order.Repair]), or a command on one reservation or charge ([casefile.Case.Repair]).
func (ex *Explanation) Repair(c *casefile.Case) (cmd ledger.Command, text string, ok bool) {
	if cmd, text, ok = c.Repair(ex.Reservations); ok && !ex.whole.HasBenefit(cmd.Key) {
		return cmd, text, true
	}

	repair, text := ex.whole.Repair(c)
	if repair == nil {
		return ledger.Command{}, "", false
	}
	return *repair, text, true
}

// needsRecords reports whether the repair of a case depends on more than its order's reservations.
func needsRecords(c casefile.Case) bool {
	ofOrder := c.Kind.OfFact() || c.Kind == casefile.LateCommit || slices.Contains(difference.Kinds, c.Kind)
	return c.State == casefile.Open && ofOrder
}

// readRecords reads what [Explanation.Repair] needs for those cases.
func (s *Views) readRecords(ctx context.Context, ex *Explanation, tenant string, open []casefile.Case) error {
	return s.db.Read(ctx, func(r kv.Reader) (err error) {
		file := r.Get(s.keys.OrderFile(tenant, ex.Order))

		rows := history.ReadPlaces(s.keys, r, tenant, ex.Order)
		rows.Payments = s.keys.OrderPayments(r, tenant, ex.Order)
		rows.Facts = r.Range(s.keys.FactsOf(tenant, ex.Order).All(), kv.RangeOptions{Limit: fact.MaxPerOrder})

		o := &ex.whole
		*o = difference.Order{Tenant: tenant, ID: ex.Order, Open: open}
		if err := s.keys.DecodeOrder(o, rows); err != nil {
			return err
		}

		if !o.History.IsOrder() {
			return nil
		}
		if o.File, err = schema.AwaitOrderFile(file); err != nil {
			return err
		}
		return s.keys.ReadWallets(r, o, o.MeansOfPayment())
	})
}
