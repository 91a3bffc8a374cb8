package store

import (
	"cmp"
	"errors"

	"github.com/coffer-ledger/coffer/ledger"
	"github.com/coffer-ledger/coffer/ledger/fact"
	"github.com/coffer-ledger/coffer/ledger/internal/account"
	"github.com/coffer-ledger/coffer/ledger/internal/revision"
	"github.com/coffer-ledger/coffer/ledger/store/facts"
	"github.com/coffer-ledger/coffer/ledger/store/internal/rows"
)

// reportProblems stores a fact for each success that came with a CommitOrder and has not spent its revision. The fact
// waits for a revision that is still to come, and opens the case. So does that of an incomplete refund.
// runErr is the error of the command c.
func (b *batch) reportProblems(c *ledger.Command, o *rows.Order, runErr error) error {
	if o.Pending != nil || b.dryRun {
		return nil
	}
	var reports []fact.Fact
	switch archived := runErr != nil && errors.Is(runErr, &ledger.Rejection{Code: ledger.Gone}); {
	case archived && c.Order.Paid:
		reports = append(reports, fact.OfPaidCommit(o.Tenant, o.ID, c.ID, 0))
	case archived && reportsRefund(c):
		reports = append(reports, archivedRefundFact(c))
	}

	standing := o.History.Standing(o.Benefits)
	for _, p := range revision.ReportPayments(standing) {
		reports = append(reports, fact.OfPaidCommit(o.Tenant, o.ID, p.ID, p.Revision))
	}
	for _, r := range revision.ReportRefunds(standing) {
		reports = append(reports, fact.OfOrderRefund(o.Tenant, o.ID, r))
	}

	revision.ForgetAccepted(standing)
	if reports == nil {
		return nil
	}
	return b.s.Due.SubmitPlanned(b.tx, b.factView(o), reports)
}

// reportGaps brings the cases of the batch's orders in line with their verdicts, once all commands have run.
func (b *batch) reportGaps() error {
	var unbalanced []facts.Unbalanced
	for _, o := range b.rows.Orders() {
		if o.Unusable != nil || o.Pending != nil || !o.History.IsOrder() {
			continue
		}

		h := o.History
		hasDebt := h.HasLines() && o.AnnounceDebt() || h.Owing.Reported > 0
		standing := h.Standing(o.Benefits)
		hasGap := cmp.Or(h.Case.Reported, standing.OpenGap) != account.Gap{}
		if hasDebt || hasGap || h.Collecting.Differs(standing) {
			unbalanced = append(unbalanced, facts.Unbalanced{Tenant: o.Tenant, Order: o.ID, View: b.factView(o)})
		}
	}
	return b.s.Due.ReportGaps(b.tx, unbalanced)
}

// factView returns an order as its facts see it, but without them.
func (b *batch) factView(o *rows.Order) *fact.View {
	v := &fact.View{Now: b.now, History: o.History}
	for _, res := range o.Benefits {
		v.Reservations = append(v.Reservations, *res)
	}
	return v
}

// archivedRefundFact returns the fact that keeps a refund or undo of an archived order. Only that of a payout has an amount.
func archivedRefundFact(c *ledger.Command) fact.Fact {
	f := fact.OfArchivedRefund(c.Key.Tenant, c.Key.Order, c.ID, c.Op == ledger.OpUndoRefund)

	r := c.Order.Refund
	onlyMoney := c.Op == ledger.OpRefundOrder && !r.Everything && len(r.Lines)+len(r.Amounts) == 0
	if onlyMoney && r.PaymentAmount != nil {
		f.Payment, f.Amount = r.Payment, r.PaymentAmount
	}
	return f
}

// reportsRefund reports whether c passes on a provider's word that money has moved: a refund that names its payment, a
// chargeback, or an undo.
func reportsRefund(c *ledger.Command) bool {
	if c.Op == ledger.OpRefundOrder {
		return c.Order.Refund.Payment != "" || c.Order.Refund.KeepWallets
	}
	return c.Op == ledger.OpUndoRefund
}
