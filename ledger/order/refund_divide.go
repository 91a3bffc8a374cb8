package order

import (
	"cmp"
	"slices"

	"github.com/coffer-ledger/coffer/ledger"
	"github.com/coffer-ledger/coffer/ledger/internal/revision"
)

// division divides one refund over an order's benefits.
type division struct {
	refunder
	refund *revision.Refund
	// before is the order's standing without the refund.
	before revision.Standing
	// scope is the refund's new Scope.
	scope revision.Scope
	// plan is nil unless the refund is a reversal.
	plan *revision.ReversalPlan
	// goods is nil unless the refund is a return of priced lines.
	goods *revision.Return
	// abandoned lists the unpaid edits that the refund voids.
	abandoned []*revision.Revision

	shares   []revision.Share
	refusals refusalList
	// lastGoods is set if a return of lines takes back the order's last goods.
	lastGoods bool

	// The remaining fields become those of the refund with the same names.
	kept      []string
	postponed bool
}

// divide finds every benefit's share. If one does not fit, the whole refund is rejected.
func (d *division) divide() error {
	if r := d.checkRefundable(&d.refund.Request); r != nil {
		return r
	}
	if d.scope == revision.OnePayment && !d.History.RemembersPurchases() {
		return &ledger.Rejection{
			Code: ledger.OperationLimit, Message: "the order has too many paid revisions to tell what this payment bought",
			Instead: "refund amounts of its benefits",
		}
	}

	if err := d.keepWallets(); err != nil {
		return err
	}

	priced, free := d.paidBenefits()
	for _, res := range priced {
		d.addPriced(res, lastPaid(res))
	}
	return d.finish(free)
}

// finish adds the zero-cost benefits, which depend on whether anything else remains.
func (d *division) finish(free []*ledger.Reservation) error {
	for _, res := range free {
		d.addFree(res, lastPaid(res))
	}

	if len(d.refusals) > 0 {
		return ledger.RefuseCart(d.refusals, "")
	}
	slices.SortFunc(d.shares, func(x, y revision.Share) int { return cmp.Compare(x.Benefit, y.Benefit) })
	return nil
}

// keepWallets finds the benefits that stay spent. A wallet is a means of payment, so the chargeback of a bank card does
// not return it.
func (d *division) keepWallets() (err error) {
	if d.refund.Request.KeepWallets {
		d.kept, err = d.wallets()
	}
	return err
}

// ofWholeOrder reports whether all that is spent comes back.
func (d *division) ofWholeOrder() bool {
	return d.refund.Request.Everything && d.scope != revision.OnePayment
}

// paidBenefits returns the benefits that can have a share: those that have cost money, and the zero-cost ones.
func (d *division) paidBenefits() (priced, free []*ledger.Reservation) {
	for _, res := range d.benefits() {
		a := lastPaid(res)
		if a == nil || slices.Contains(d.kept, res.Key.Benefit) {
			continue
		}

		if a.Leg.Committed == 0 {
			free = append(free, res)
		} else {
			priced = append(priced, res)
		}
	}
	return priced, free
}

// addPriced adds the share of a benefit that has cost money.
func (d *division) addPriced(res *ledger.Reservation, a *ledger.Attempt) {
	amount := d.refund.Request.Amounts[res.Key.Benefit]
	switch {
	case d.ofWholeOrder():
		amount = revision.NetSpent(a)
	case d.plan != nil:
		amount = d.plan.Amounts[res.Key.Benefit]
	}

	switch {
	case d.refundedAlone(res):
		d.adopt(res)
	case amount == 0:
		// The benefit has no share.
	case d.progress(d.refund).IsCovered(res):
		d.postponed = true
	default:
		d.add(res, revision.ShareOf(res, a, amount))
	}
}

// addFree adds the share of a zero-cost benefit. Its use returns if it is named, or if the whole order comes back.
func (d *division) addFree(res *ledger.Reservation, a *ledger.Attempt) {
	request := &d.refund.Request
	amount, named := request.Amounts[res.Key.Benefit]

	withPurchase := false
	if d.plan != nil {
		_, withPurchase = d.plan.Amounts[res.Key.Benefit]
	}

	switch {
	case d.refundedAlone(res):
		d.adopt(res)
	case d.progress(d.refund).IsCovered(res):
		d.postponed = d.postponed || named
	case a.State == ledger.StateReversed && amount == 0:
		// The use has already returned.
	case named && isHeld(a):
		d.refusals.add(res.Key.Benefit, errEditFirst("a held edit needs its use"))
	case named, d.ofWholeOrder(), (d.lastGoods || withPurchase) && !isHeld(a):
		d.add(res, revision.ShareOf(res, a, amount))
	}
}

func errEditFirst(message string) *ledger.Rejection {
	return &ledger.Rejection{Code: ledger.IllegalState, Message: message, Instead: "commit or release the edit first"}
}

// add adds a share, or the reason why it does not fit.
func (d *division) add(res *ledger.Reservation, s revision.Share) {
	if rejection := res.CheckRefund(s.Attempt, s.Amount); rejection != nil {
		d.refusals.add(s.Benefit, rejection)
		return
	}
	d.shares = append(d.shares, s)
}

// refundedAlone reports whether a benefit has a refund with the same ID, such as a reservation that was reversed.
func (d *division) refundedAlone(res *ledger.Reservation) bool {
	_, rc := findRefund(res, d.refund.ID)
	return rc != nil
}

// adopt makes that refund the benefit's share, because one event counts once.
func (d *division) adopt(res *ledger.Reservation) {
	request, key := &d.refund.Request, res.Key.Benefit
	a, rc := findRefund(res, d.refund.ID)
	amount, named := request.Amounts[key]

	switch {
	case rc.Void || hasReceipt(a, ledger.OpReinstate, rc.ID):
		d.refusals.add(key, &ledger.Rejection{Code: ledger.Voided, Message: "its refund under this ID was cancelled"})
	case named && amount != rc.Outcome.Amount, d.ofWholeOrder() && revision.NetSpent(a) > 0:
		d.refusals.add(key, refundConflict(rc.ID, "amounts_minor"))
	default:
		share := revision.ShareOf(res, a, rc.Outcome.Amount)
		share.Done = d.refund.Share(key) != nil // a postponed refund is priced twice, and announces each share once
		d.shares = append(d.shares, share)
	}
}
