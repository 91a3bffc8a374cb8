package order

import (
	"cmp"
	"slices"
	"strings"

	"github.com/coffer-ledger/coffer/ledger"
	"github.com/coffer-ledger/coffer/ledger/internal/revision"
)

// refunder prices the refunds of an order, and starts their steps.
type refunder struct {
	*Order
	tx Transaction
	// repair is that of the command which is being recorded, or nil.
	repair *ledger.Repair
}

func newRefunder(c call) refunder { return refunder{Order: c.Order, tx: c.tx} }

// refundIntake records the call of a refund or an undo in the history.
type refundIntake struct{ refunder }

// runRefund runs a RefundOrder or its undo. It records the request, and leaves the steps to startRefundWork.
func runRefund(c call) (ledger.Result, error) {
	f := newRefunder(c)

	f.repair = c.command.Order.Repair
	replayed, err := refundIntake{f}.record(c.command)
	if err != nil {
		return ledger.Result{}, err
	}

	elsewhere, err := c.catchUp()
	if elsewhere != nil || err != nil {
		return c.ownPending(elsewhere, 0, replayed), err
	}

	r, standing := c.History.Refund(c.command.ID), c.standing()
	res := c.result(standing, replayed)
	res.Order.Refund = refundView(c.Order, standing, r)
	res.Order.Refund.ID = c.command.ID // which may be that of a claim
	noteProposedAmount(res.Order.Refund, c.command, r)
	addNote(res.Order.Refund, c.History.IgnoredFee(c.command))
	return res, nil
}

// record records a refund or an undo. An undo is final, so a refund that arrives after it counts as a repeat.
func (f refundIntake) record(c *ledger.Command) (replayed bool, err error) {
	known := f.History.Refund(c.ID)
	if known == nil {
		known = f.claimable(c)
	}

	if isClaim := known != nil && known.ID != c.ID && c.Op == ledger.OpRefundOrder; isClaim {
		return true, f.recordClaim(c, known)
	}
	if known != nil && (c.Op == ledger.OpRefundOrder || known.Cancelled()) {
		return true, f.recordRepeat(c, known)
	}

	if known == nil {
		if r := cmp.Or(checkEverything(c), f.checkRoom(c)); r != nil {
			return false, r
		}
	}

	switch {
	case c.Op == ledger.OpRefundOrder:
		return false, f.recordRefund(c)
	case known != nil && known.Reversal != nil && f.History.IsOrder():
		err = f.cancelReversal(c, known)
	default:
		err = f.recordUndo(c, known)
	}

	if err == nil {
		f.undoRepair(c)
	}
	return false, err
}

// checkEverything rejects a caller's refund of everything that also speaks of money. Only a payout or a reversal says that
// money has gone back: of an order of 100, it would otherwise count 100 as repaid when the bank has paid out 40.
func checkEverything(c *ledger.Command) *ledger.Rejection {
	request := c.Order.Refund
	if c.Op != ledger.OpRefundOrder || !request.Everything || request.Reversal || c.RepairsOrder() {
		return nil
	}

	var r *ledger.Rejection
	switch {
	case request.KeepWallets:
		r = ledger.Invalid("keep_wallets", "true", "false", "cannot be combined with everything")
		r.Instead = "report a chargeback as a reversal of its payment (coffer order reverse-payment --wallets keep)"
	case request.Payment != "":
		r = ledger.Invalid("payment_id", ledger.Excerpt(request.Payment), "none", "cannot be combined with everything")
		r.Instead = "return everything without it, and report the payout under its own ID (coffer order refund --payment-amount)"
	}
	return r
}

// recordRepeat checks a repeated command, and has any steps that were rejected tried again.
func (f refundIntake) recordRepeat(c *ledger.Command, r *revision.Refund) error {
	requested := r.IsRequested()
	if c.Op == ledger.OpRefundOrder && requested {
		if fields := r.Request.Differing(c.Order.Refund); len(fields) > 0 {
			conflict := refundConflict(c.ID, fields...)
			if r.Reversal != nil && !c.Order.Refund.Everything {
				conflict.Instead += "; if this is the money of that reversal, undo the reversal first, or it counts twice"
			}
			return conflict
		}
		if rejection := f.addPaymentAmount(c, r); rejection != nil {
			return rejection
		}
	}

	if !requested {
		if err := f.undoRepairLate(c, r); err != nil {
			return err
		}
	}

	resent := c.Order.Via != "" // by the executor, which has just run the steps
	sameDirection := r.Cancelled() == (c.Op == ledger.OpUndoRefund)
	if !resent && sameDirection {
		f.retry(r)
		f.retry(f.History.Refunds.RepairFor(r.ID))
	}
	return nil
}

// retry has the rejected steps of r, which may be nil, tried again.
func (f refundIntake) retry(r *revision.Refund) {
	incomplete := r != nil && len(f.progress(r).Outstanding()) > 0 && f.standing().Problems().OfRefund(r) != nil
	if incomplete {
		r.Advance(revision.Retry)
	}
}

func refundConflict(id string, fields ...string) *ledger.Rejection {
	return &ledger.Rejection{
		Code: ledger.IdempotencyConflict, Field: "refund_id", Value: ledger.Excerpt(id), Fields: fields,
		Message: "was first sent with different values for " + strings.Join(fields, ", "),
		Instead: "give each refund its own ID",
	}
}

// recordRefund records a new refund. A provider's report is priced later, so that it waits instead of being rejected.
func (f refundIntake) recordRefund(c *ledger.Command) error {
	r := revision.Refund{ID: c.ID, Request: *c.Order.Refund}
	f.attribute(&r, c)

	if rejection := cmp.Or(f.checkOfReservations(&r.Request), f.checkExpectedOwed(c)); rejection != nil {
		return rejection
	}
	if c.IsEnteredReturn() {
		if err := f.tx.CheckEnteredReturn(c); err != nil {
			return err
		}
	}
	if r.Request.NeverReceived {
		return f.undoCollection(c, &r)
	}

	if c.RepairsOrder() {
		r.Repair = revision.NewRepair(f.standing().Money, r.Request.Payment)
	}

	mayWait := r.Request.Payment != "" && !c.By.Proposes && r.Repair == nil && f.History.Started()
	if !mayWait {
		if err := f.price(&r, c.By); err != nil {
			return err
		}
	}

	f.History.ClaimRepair(&r)
	if err := f.withdrawRepair(&r); err != nil {
		return err
	}

	f.History.Refunds = append(f.History.Refunds, r)
	return nil
}

// recordUndo marks a refund as undone. known is nil if the undo arrives before its refund.
func (f refundIntake) recordUndo(c *ledger.Command, known *revision.Refund) error {
	r := revision.Refund{ID: c.ID}
	if known != nil {
		r = *known
	}
	if r.Waits() {
		r.Revision, _ = f.History.Payments.LastPurchase()
	}

	if r.Reversal != nil { // it was stored for reservations, which no payment spends again
		r.Reversal = new(*r.Reversal)
		r.Reversal.Cancelled = true
	}
	r.BeginUndo()
	r.Shares = f.refunded(&r)
	f.attributeUndo(&r, c)

	if err := f.admitUndo(&r, c.By); err != nil {
		return err
	}
	if err := f.moveCards(c, r.Return); err != nil {
		return err
	}

	if known == nil {
		f.History.Refunds = append(f.History.Refunds, r)
	} else {
		*known = r
	}
	if r.Request.Everything {
		f.History.Refunds.Uncover()
	}
	return nil
}

// attribute records that c has requested r.
func (f refundIntake) attribute(r *revision.Refund, c *ledger.Command) {
	r.By, r.Correlation, r.Resent = c.By.Person, c.Correlation, c.By.Resent
	r.At = f.Now
}

// attributeUndo records that c has undone r.
func (f refundIntake) attributeUndo(r *revision.Refund, c *ledger.Command) {
	r.Made = new(r.LastAct())
	f.attribute(r, c)
}

// admitUndo checks the approval of an undo.
func (f refundIntake) admitUndo(r *revision.Refund, by ledger.Caller) error {
	shares := r.Shares
	if repair := f.repairToUndo(r.ID); repair != nil {
		shares = slices.Concat(repair.Shares, shares)
	}
	return f.tx.Admit(f.undoCommand(r, by), amountsOf(shares))
}

// refunded returns what the benefits have refunded under the ID of r, by whichever command.
func (f refundIntake) refunded(r *revision.Refund) (shares []revision.Share) {
	for _, res := range f.benefits() {
		a, rc := findRefund(res, r.ID)
		recorded := r.Share(res.Key.Benefit)

		switch {
		case rc != nil && !rc.Void:
			shares = append(shares, revision.ShareOf(res, a, rc.Outcome.Amount))
		case isArchived(res) && recorded != nil:
			share := *recorded
			share.Done = false
			shares = append(shares, share)
		}
	}
	return shares
}

// command returns the command that requests r, or its undo.
func (f refunder) command(r *revision.Refund, by ledger.Caller) *ledger.Command {
	c := f.undoCommand(r, by)
	if !r.Undone {
		c.Op = ledger.OpRefundOrder
		c.Order.Refund = new(r.Request)
	}
	return c
}

func (f refunder) undoCommand(r *revision.Refund, by ledger.Caller) *ledger.Command {
	return &ledger.Command{Op: ledger.OpUndoRefund, Key: f.key(), ID: r.ID, Correlation: r.Correlation, By: by, Order: &ledger.OrderCommand{Repair: f.repair}}
}

func amountsOf(shares []revision.Share) (amounts []ledger.BenefitAmount) {
	for _, s := range shares {
		amounts = append(amounts, s.BenefitAmount)
	}
	return amounts
}
