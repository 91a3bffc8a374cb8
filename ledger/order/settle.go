package order

import (
	"time"

	"github.com/coffer-ledger/coffer/ledger"
	"github.com/coffer-ledger/coffer/ledger/internal/revision"
)

// settle does the work that payments and refunds have left, or returns what needs another transaction. Payments go first,
// because a refund may be waiting for one.
func (c call) settle() (*ledger.PendingSteps, error) {
	for {
		startPaymentWork(c.Order)
		if c.Pending == nil {
			if err := startRefundWork(c); err != nil {
				return nil, err
			}
		}
		if c.Pending == nil {
			return nil, nil
		}

		elsewhere, err := c.runPhases()
		if elsewhere != nil || err != nil {
			return elsewhere, err
		}
	}
}

// startPaymentWork starts the next change that the order's payments call for, if any. No change may be pending.
func startPaymentWork(o *Order) {
	h := o.History
	h.Accepted, h.Decided = o.Accepted, o.Revision
	if o.IsReservations() {
		o.Due = time.Time{}
		return
	}
	h.ForgetWithoutLines()
	o.settlement().FollowAmended()

	switch work := o.settlement().Next(); {
	case work.Spend != nil:
		command := workCommand(o, ledger.OpCommitOrder, work.Spend.ID)
		command.Order.Paid = true
		o.start(&Change{Command: command, Revision: work.Spend.Revision, Phase: Retake, Recorded: true})

	case work.Lower != nil:
		command := workCommand(o, ledger.OpReleaseOrder, o.History.Cause.Failure)
		o.start(&Change{Command: command, Revision: o.Accepted, Phase: Trim, Recorded: true, Targets: work.Lower})

	default:
		o.Due = time.Time{}
	}
}

// workCommand returns a command on behalf of whoever sent the latest message about a payment.
func workCommand(o *Order, op ledger.Op, id string) ledger.Command {
	sender := o.History.Cause
	return ledger.Command{
		Op: op, Key: o.key(), ID: id, Order: &ledger.OrderCommand{},
		Correlation: sender.Correlation, By: ledger.Caller{Person: sender.By, Resent: sender.Resent},
	}
}

// trimSteps returns the steps that bring holds down to the change's targets.
func trimSteps(o *Order) (steps []ledger.Command) {
	p := o.Pending
	for _, t := range p.Targets {
		res := o.benefit(t.Benefit)
		a := res.Attempt(t.Attempt)
		reached := !isHeld(a) || t.Keep && revision.Taken(a) <= t.Amount
		if reached {
			continue
		}

		step := o.step(ledger.OpAdjust, res, a)
		step.Step.Undo = p.Phase == Untake
		switch {
		case t.Keep:
			setAmount(&step, t.Amount)
			step.Step.Expires = a.Expires
		case p.cause() == byFailure && !hasReceipt(a, ledger.OpRelease, p.Command.ID):
			step.Op, step.ID = ledger.OpRelease, p.Command.ID // consumers see a failed payment as a release
		}
		steps = append(steps, step)
	}
	return steps
}

// endTrim has nothing to record: a decrease cannot be rejected, and the history already says why it ran.
func endTrim(*Order, []ledger.Refusal) outcome { return passed }
