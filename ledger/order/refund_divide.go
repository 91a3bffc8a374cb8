package order

import (
	"cmp"
	"fmt"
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
	// spare and scope are the refund's new Spare and Scope.
	spare bool
	scope revision.Scope
	// plan is nil unless the refund is a reversal.
	plan *revision.ReversalPlan
	// goods is nil unless the refund is a return of priced lines.
	goods *revision.Return
	// abandoned lists the unpaid edits that the refund voids.
	abandoned []*revision.Revision

	shares   []revision.Share
	refusals refusalList
	// matched selects the requested lines that a quote has.
	matched revision.LineSet
	// returned holds the breakdown of each share by line, by benefit key.
	returned map[string][]ledger.QuoteLine
	// partial is set if money or quoted units remain after the refund.
	partial bool
	// The remaining fields become those of the refund with the same names.
	kept, unquoted []string
	postponed      bool
	requotes       []revision.Requote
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
		a := lastPaid(res)
		allocation, err := d.allocation(res, a)
		if err != nil {
			return err
		}
		d.addPriced(res, a, allocation)
		d.requoteWithoutPurchases(res.Key.Benefit, a, allocation)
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
	return d.refund.Request.Everything && !d.spare && d.scope != revision.OnePayment
}

// paidBenefits returns the benefits that can have a share: those that have cost money, and the zero-cost ones.
func (d *division) paidBenefits() (priced, free []*ledger.Reservation) {
	for _, res := range d.Benefits {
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

// addPriced adds the share of a benefit that has cost money. allocation is nil if it has no quote.
func (d *division) addPriced(res *ledger.Reservation, a *ledger.Attempt, allocation *ledger.Allocation) {
	request := &d.refund.Request
	lines, unitsRemain := matchLines(request.Lines, allocation)
	d.matched |= lines

	amount, named := request.Amounts[res.Key.Benefit]
	excluded := named && amount == 0
	switch {
	case d.ofWholeOrder():
		amount = revision.NetSpent(a)
	case d.plan != nil:
		amount = d.plan.Amounts[res.Key.Benefit]
	case request.Everything:
		amount = d.before.BoughtBy(request.Payment, res.Key.Benefit, a)
	}

	var returned int64
	switch {
	case d.refundedAlone(res):
		d.adopt(res)
	case len(request.Lines) > 0 && allocation == nil && !named && revision.NetSpent(a) > 0:
		d.unquoted = append(d.unquoted, res.Key.Benefit)
	case excluded, amount == 0 && lines == 0:
		// The benefit has no share.
	case d.progress(d.refund).IsCovered(res):
		d.postponed = true
	case lines == 0:
		returned, _ = d.add(res, revision.ShareOf(res, a, amount), allocation)
	default:
		returned = d.addLines(res, a, lines, allocation)
	}

	if returned < revision.NetSpent(a) || unitsRemain {
		d.partial = true
	}
}

// addLines adds a benefit's share of some lines, and returns its amount.
func (d *division) addLines(res *ledger.Reservation, a *ledger.Attempt, lines revision.LineSet, allocation *ledger.Allocation) int64 {
	request, key := &d.refund.Request, res.Key.Benefit
	if edit := d.History.Current(); edit.Exchanges(key, lines.Of(request.Lines), allocation) {
		if d.isOnOffer(edit) {
			d.refusals.add(key, errEditFirst("an unpaid edit has already taken units of these lines out of its quote"))
			return 0
		}
		d.abandoned = append(d.abandoned, edit)
	}

	share := revision.ShareOf(res, a, 0)
	share.Lines = lines
	price, fits := d.add(res, share, allocation)

	if amount, named := request.Amounts[key]; fits && named && amount != price {
		const message = "is not the share of the lines; refund another amount under its own ID"
		d.refusals.add(key, ledger.Invalid("amounts_minor", fmt.Sprint(amount), fmt.Sprint("0 or ", price), message))
	}
	return price
}

// addFree adds the share of a zero-cost benefit. Its use returns if it is named, or if the whole order comes back.
func (d *division) addFree(res *ledger.Reservation, a *ledger.Attempt) {
	request := &d.refund.Request
	amount, named := request.Amounts[res.Key.Benefit]
	lastLines := d.matched != 0 && !d.partial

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
	case named, d.ofWholeOrder(), (lastLines || withPurchase) && !isHeld(a):
		d.add(res, revision.ShareOf(res, a, amount), nil)
	}
}

func errEditFirst(message string) *ledger.Rejection {
	return &ledger.Rejection{Code: ledger.IllegalState, Message: message, Instead: "commit or release the edit first"}
}

// add prices a share and adds it, or its rejection.
func (d *division) add(res *ledger.Reservation, s revision.Share, allocation *ledger.Allocation) (amount int64, fits bool) {
	step := ledger.Command{Op: ledger.OpReverse, Attempt: s.Attempt, Amount: s.Amount, Lines: s.Lines.Of(d.refund.Request.Lines)}
	view := ledger.View{Row: res, Allocation: allocation}
	amount, returned, rejection := view.PriceRefund(&step)
	if rejection != nil {
		d.refusals.add(s.Benefit, rejection)
		return 0, false
	}

	s.Amount = amount
	d.shares = append(d.shares, s)
	d.returned[s.Benefit] = returned
	return amount, true
}

// refundedAlone reports whether a benefit has a refund with the same ID, such as that of a registered payment.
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

// matchLines returns the requested lines that a quote has, and whether any of its units remain without them.
func matchLines(requested []ledger.RefundLine, a *ledger.Allocation) (lines revision.LineSet, unitsRemain bool) {
	if a == nil {
		return 0, false
	}
	for i, quoted := range a.Quote.Lines {
		left := quoted.Quantity - a.Lines[i].Returned
		j := slices.IndexFunc(requested, func(l ledger.RefundLine) bool { return l.ID == quoted.ID })
		if j >= 0 && quoted.Quantity > 0 {
			lines |= 1 << j
			left -= requested[j].Quantity
		}
		unitsRemain = unitsRemain || left > 0
	}
	return lines, unitsRemain
}
