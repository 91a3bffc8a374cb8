package order

import (
	"cmp"
	"maps"
	"slices"

	"github.com/coffer-ledger/coffer/ledger"
	"github.com/coffer-ledger/coffer/ledger/internal/revision"
)

// price fixes the shares of r. If the refund does not fit or lacks an approval, it returns a rejection and changes
// nothing.
func (f refunder) price(r *revision.Refund, by ledger.Caller) error {
	if rejection := cmp.Or(f.checkOfReservations(&r.Request), f.checkPaymentArrived(&r.Request), f.checkPaymentAmount(&r.Request)); rejection != nil {
		return rejection
	}

	d := division{refunder: f, refund: r, before: f.standing()}
	findShares := d.divide
	if d.before.IsReversal(&r.Request) {
		findShares = d.planReversal
	} else if d.isReturn() {
		findShares = d.planReturn
	}
	if err := findShares(); err != nil {
		return err
	}

	if err := f.tx.Admit(f.command(r, by), d.amountsToApprove()); err != nil {
		return err
	}
	if err := d.recordCircumstances(); err != nil {
		return err
	}
	if err := f.moveCards(f.command(r, by), d.goods); err != nil {
		return err
	}

	r.Advance(revision.Fits)
	r.Scope = d.scope
	r.Shares, r.Kept, r.Postponed = d.shares, d.kept, d.postponed
	r.Revision, _ = f.History.Payments.LastPurchase()
	r.Code, r.Reason = "", ""

	for _, edit := range d.abandoned {
		edit.End = revision.Void
	}
	return nil
}

// recordCircumstances records in the refund what could not be told from the order afterwards.
func (d *division) recordCircumstances() error {
	attempts := make([]*ledger.Attempt, len(d.shares))
	for i, s := range d.shares {
		attempts[i] = d.benefit(s.Benefit).Attempt(s.Attempt)
	}
	unusable, err := d.tx.AreUnusable(attempts)
	if err != nil {
		return err
	}

	r := d.refund
	r.Unusable = nil
	for i, s := range d.shares {
		if unusable[i] && s.Amount > 0 {
			r.Unusable = append(r.Unusable, s.Benefit)
		}
	}

	r.Excess = d.excess()

	if r.OnlyWallets, err = d.namesOnlyWallets(); err != nil {
		return err
	}

	switch {
	case d.plan != nil:
		revision.RecordReversal(d.before.Funding, r, d.plan)
	case d.goods != nil:
		d.before.Lines().RecordReturn(r, d.goods, d.shares)
	case d.ofWholeOrder() && d.scope == revision.WholeOrder:
		revision.RecordRepaid(d.before, r)
	}
	return nil
}

// checkPaymentArrived rejects a refund that has overtaken its payment. It would return what another payment bought.
func (f refunder) checkPaymentArrived(request *ledger.RefundRequest) *ledger.Rejection {
	if !f.History.Funding().Awaits(request) {
		return nil
	}
	return &ledger.Rejection{
		Code: ledger.IllegalState, Field: "payment_id", Value: ledger.Excerpt(request.Payment),
		Message: "has not paid for the order yet", Instead: "commit the order with this payment first",
	}
}

// checkRefundable rejects a refund of something that is not paid, or is archived.
func (f refunder) checkRefundable(request *ledger.RefundRequest) *ledger.Rejection {
	if !f.paid() {
		return &ledger.Rejection{
			Code: ledger.IllegalState, Field: "order_id", Value: ledger.Excerpt(f.ID), Message: "is not paid",
			Instead: "release it (coffer order release), or name the payment that the refund is to wait for",
		}
	}

	for _, res := range f.benefits() {
		if isArchived(res) && f.mayHaveShare(request, res.Key.Benefit) {
			return res.Archived()
		}
	}

	for _, key := range slices.Sorted(maps.Keys(request.Amounts)) {
		res := f.benefits().Get(key)
		if res == nil || request.Amounts[key] > 0 && lastPaid(res) == nil {
			return &ledger.Rejection{
				Code: ledger.ReservationNotFound, Field: "amounts_minor", Value: ledger.Excerpt(key),
				Message: "is not a paid benefit of the order", Instead: "list its benefits (coffer order get)",
			}
		}
	}
	return nil
}

// mayHaveShare reports, from the history alone, whether a refund may concern a benefit.
func (f refunder) mayHaveShare(request *ledger.RefundRequest, benefit string) bool {
	if amount, named := request.Amounts[benefit]; named {
		return amount > 0
	}

	number, _ := f.History.Payments.LastPurchase()
	bought := f.History.Revisions.Find(number)
	mayBeSpent := bought == nil || bought.Cost(benefit) != nil
	return mayBeSpent && (request.Everything || len(request.Lines) > 0)
}

// wallets returns the keys of the benefits that a wallet pays.
func (f refunder) wallets() (wallets []string, _ error) {
	var keys []string
	var budgets []ledger.BudgetID
	for _, res := range f.benefits() {
		if a := cmp.Or(lastPaid(res), revision.Latest(res)); a != nil && a.State.HasLeg() {
			keys = append(keys, res.Key.Benefit)
			budgets = append(budgets, a.Leg.Bucket.Budget)
		}
	}

	areWallets, err := f.tx.AreWallets(budgets)
	for i, isWallet := range areWallets {
		if isWallet {
			wallets = append(wallets, keys[i])
		}
	}
	return wallets, err
}
