package views

import (
	"cmp"
	"context"
	"slices"

	"github.com/coffer-ledger/coffer/ledger"
	"github.com/coffer-ledger/coffer/ledger/casefile"
	"github.com/coffer-ledger/coffer/ledger/difference"
	"github.com/coffer-ledger/coffer/ledger/fact"
	"github.com/coffer-ledger/coffer/ledger/kv"
	"github.com/coffer-ledger/coffer/ledger/payment"
	"github.com/coffer-ledger/coffer/ledger/store/internal/history"
	"github.com/coffer-ledger/coffer/ledger/store/schema"
)

// Repair returns the command that fixes a case of the explained order, with its description; see [casefile.Case.Repair].
func (ex *Explanation) Repair(c *casefile.Case) (cmd ledger.Command, text string, ok bool) {
	cmd, text, ok = ex.repairBenefit(c)
	if !ex.whole.HasAccount() {
		return cmd, text, ok
	}

	var single *ledger.Command
	if ok {
		single = &cmd
	}

	repair, wholeText := ex.whole.Repair(c, single)
	if repair == nil {
		return ledger.Command{}, "", false
	}
	return *repair, cmp.Or(wholeText, text), true
}

// repairBenefit returns the repair of a case as a command on one benefit.
func (ex *Explanation) repairBenefit(c *casefile.Case) (cmd ledger.Command, text string, ok bool) {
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

// repeatsFact reports whether a fact may still move the amount that the repair of c moves. The two commands have
// different IDs, so both would take effect. A fact without an amount moves only what is left.
func (ex *Explanation) repeatsFact(c *casefile.Case, repair *ledger.Command) bool {
	if repair.Op == ledger.OpRelease {
		return false
	}

	statesAmount := func(l fact.Line) bool { return l.Benefit == repair.Key.Benefit && l.Amount > 0 }
	return slices.ContainsFunc(ex.payments.Facts, func(f fact.Row) bool {
		switch {
		case !slices.ContainsFunc(f.Lines, statesAmount):
			return false
		case f.Kind == fact.PaymentSucceeded:
			return c.Kind == casefile.PaidNotCommitted && isBeingTried(&f)
		case f.Kind == fact.RefundSucceeded:
			return c.Kind == casefile.RefundNotReversed && ex.awaitsRefund(&f, repair.Key)
		default:
			return false
		}
	})
}

// isBeingTried reports whether the command of a payment's fact may be on its way, or wait for approval. If it is sent
// only after the repair, the fact counts that repair as its own commit.
func isBeingTried(f *fact.Row) bool {
	return f.State == fact.Pending || f.State == fact.Exception && fact.Transient(f.Code)
}

// awaitsRefund reports whether the refund that f reports has yet to reach a benefit. No repair can stand in for it,
// because a later cancellation finds the refund by its ID.
func (ex *Explanation) awaitsRefund(f *fact.Row, key ledger.OrderKey) bool {
	stored := ex.payments.History.Refund(f.Ref)
	passedToOrder := stored != nil && !stored.Cancelled()
	if !f.State.Open() && !passedToOrder {
		return false
	}

	appliedOrVoid := func(r ledger.Receipt) bool { return r.Op == ledger.OpReverse && r.ID == f.Ref && r.Rejection == "" }
	reached := func(a ledger.Attempt) bool { return slices.ContainsFunc(a.Receipts, appliedOrVoid) }
	return !slices.ContainsFunc(ex.Reservations, func(r ledger.Reservation) bool {
		return r.Key == key && slices.ContainsFunc(r.Attempts, reached)
	})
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
		rows.Carts = r.Range(s.keys.CartsOf(tenant, ex.Order).All(), kv.RangeOptions{Limit: payment.MaxPerOrder})
		rows.Facts = r.Range(s.keys.FactsOf(tenant, ex.Order).All(), kv.RangeOptions{Limit: fact.MaxPerOrder})

		o := &ex.whole
		*o = difference.Order{Tenant: tenant, ID: ex.Order, Open: open}
		if err := s.keys.DecodeOrder(o, rows); err != nil {
			return err
		}
		ex.payments.Facts, ex.payments.History = o.Facts, o.History

		if !o.HasAccount() {
			return nil
		}
		if o.File, err = schema.AwaitOrderFile(file); err != nil {
			return err
		}
		return s.keys.ReadWallets(r, o, o.MeansOfPayment())
	})
}
