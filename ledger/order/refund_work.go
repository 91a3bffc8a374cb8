package order

import (
	"errors"
	"slices"

	"github.com/coffer-ledger/coffer/ledger"
	"github.com/coffer-ledger/coffer/ledger/internal/revision"
)

// maxRefundReason is the maximum length in bytes of the stored reason why a refund waits.
const maxRefundReason = 512

// startRefundWork starts the next change that the order's refunds call for, if any. No change may be pending.
func startRefundWork(c call) error {
	if len(c.History.Refunds) == 0 {
		return nil
	}
	f := newRefunder(c)

	// Undos go before the refunds that wait, which may fit afterwards.
	r := c.History.Refunds.Last((*revision.Refund).Ready)
	var err error
	if r == nil {
		r, err = f.priceWaiting()
	}
	if r == nil && err == nil && c.History.IsOrder() && c.History.ReopenReversal() {
		r, err = f.priceWaiting()
	}

	if r == nil {
		return err
	}

	if r.Undone {
		return f.startUndo(r)
	}
	f.startRefund(r)
	return nil
}

// startUndo starts the steps of an undo, with its stand-ins.
func (f refunder) startUndo(r *revision.Refund) error {
	standIns, err := f.planStandIns(r)
	if err != nil {
		return err
	}

	command := f.undoCommand(r, ledger.Caller{Person: r.By, Resent: r.Resent})
	command.Order.Benefits = standIns
	f.tx.AddBenefits(command)

	f.start(&Change{Command: *command, Revision: r.Revision, Phase: Refund})
	return nil
}

// priceWaiting prices and returns the first waiting refund that fits by now, or nil. It records why earlier ones do not.
func (f refunder) priceWaiting() (*revision.Refund, error) {
	for i := range f.History.Refunds {
		r := &f.History.Refunds[i]
		if !r.Waits() {
			continue
		}

		r.Code = "" // it is priced as if it were new
		err := f.price(r, ledger.Caller{Person: r.By})
		if err == nil {
			return r, nil
		}

		var rejection *ledger.Rejection
		if !errors.As(err, &rejection) {
			return nil, err
		}
		r.Code = rejection.Code
		r.Reason = ledger.Truncate(rejection.Reason(), maxRefundReason)
	}
	return nil, nil
}

// startRefund starts the steps of r. If r refunds the whole order, it first starts the release of an unpaid edit, which
// has nothing left to add to.
func (f refunder) startRefund(r *revision.Refund) {
	command := f.command(r, ledger.Caller{Person: r.By, Resent: r.Resent})
	command.Order.Refund = nil // the history has it

	if r.Whole() && !r.Released {
		r.Released = true
		release, _ := beginRelease(call{Order: f.Order, command: command}) // rejected if there is nothing to release
		if release != nil && f.hasUnpaid() {
			f.start(release)
			return
		}
	}

	f.start(&Change{Command: *command, Revision: r.Revision, Phase: Refund})
}

// hasUnpaid reports whether the order has a hold, or a revision that is not paid.
func (f refunder) hasUnpaid() bool {
	if r := f.History.Current(); r != nil && f.History.Payments.Unpaid(r.Number) {
		return true
	}
	return slices.ContainsFunc(f.benefits(), func(res *ledger.Reservation) bool { return isHeld(revision.Active(res)) })
}

func refundSteps(o *Order) (steps []ledger.Command) {
	r := o.History.Refund(o.Pending.Command.ID)
	for _, s := range o.progress(r).Outstanding() {
		res := o.benefit(s.Benefit)
		a := res.Attempt(s.Attempt)
		if a == nil { // archived
			continue
		}

		step := o.step(r.Op(), res, a)
		step.ID = r.ID

		standIn := o.Pending.requested(s.StandIn())
		home, heir := o.benefits().Heir(&s)
		switch {
		case standIn != nil:
			step = standInStep(o, r, standIn, a)
		case r.Undone && heir != nil:
			step = o.step(ledger.OpCommit, home, heir)
			step.ID, step.Amount, step.Increase = o.History.Refunds.StepID(r), s.Amount, true
		case r.Undone: // the refund's receipt has the amount and the lines
			step.Step.Retake = !r.Cancelled()
		case s.Lines != 0:
			step.Lines = s.Lines.Of(r.Request.Lines)
		default:
			setAmount(&step, s.Amount)
		}
		steps = append(steps, step)
	}
	return steps
}

// endRefund records which shares have moved. The others become the refund's problem, and reject nothing.
func endRefund(o *Order, refusals []ledger.Refusal) outcome {
	if holdsStandIn(o, refusals) {
		return needsCommit
	}

	r := o.History.Refund(o.Pending.Command.ID)
	r.Advance(revision.StepsRan)

	r.Code = ledger.Gone // only an archived share is left over without a rejection
	if len(refusals) > 0 {
		r.Code = refusals[0].Rejection.Code
	}

	announceRefund(o, r, o.progress(r).MarkMoved())

	return passed
}
