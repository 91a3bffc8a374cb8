package order

import (
	"cmp"
	"slices"

	"github.com/coffer-ledger/coffer/ledger"
	"github.com/coffer-ledger/coffer/ledger/internal/revision"
)

// call is one command on an order, within one transaction.
type call struct {
	*Order
	command *ledger.Command
	digest  string
	tx      Transaction
	// beginsRepair is set if the command is a repair, and no retry.
	beginsRepair bool
}

// Run first completes any earlier change and the work that payments have left, and then advances the command c as far as
// tx allows. If there is more to do, the result has Order.Pending set. The error is a *ledger.Rejection or an error of
// tx. Even if c is rejected, the caller must store o.Row and o.History, and call [Order.Mark] for each reservation.
func (o *Order) Run(c *ledger.Command, tx Transaction) (ledger.Result, error) {
	o.fitted = nil
	o.found = snapshot{}
	o.leaveOutExcess()
	if !o.Raised { // a node of the last release could not finish the edit, or recognize its retry
		c = c.WithoutReplaces()
	}

	earlier := len(o.Milestones)
	res, err := call{Order: o, command: o.interpret(c), digest: c.CartDigest(), tx: tx}.run()
	addVerdict(o, o.Milestones[earlier:], res.Order)

	if err == nil && c.Op != ledger.OpHoldOrder {
		o.recordForReconciliation(c, res.Replayed)
	}
	return res, err
}

// interpret returns c, or a copy that says what c means for this ID.
func (o *Order) interpret(c *ledger.Command) *ledger.Command {
	onlyTotal := c.Order.Total != nil && len(c.Order.Lines) == 0
	paysReservations := c.Order.Paid && o.IsReservations()
	if !onlyTotal && !paysReservations {
		return c
	}

	command, request := *c, *c.Order
	command.Order = &request
	if onlyTotal {
		request.Lines = []ledger.PricedLine{{ID: wholeOrderLine, Quantity: 1, Price: *request.Total}}
	}
	if paysReservations { // they compare no payment, so their commit can always be rejected
		request.Paid = false
	}
	return &command
}

// recordForReconciliation records what statements and order files need to know of an accepted command.
func (o *Order) recordForReconciliation(c *ledger.Command, replayed bool) {
	h := o.History
	if !h.IsOrder() && h.Started() {
		return
	}

	if p := h.Payment(c.ID); p != nil && p.Channel == "" && c.Order.Channel != "" {
		p.Channel, p.Indexed = c.Order.Channel, false
	}

	// A statement resumes the order, and must not keep the order file that follows from being compared.
	if !replayed && !c.Order.Resume && h.Funding().HasTotal() {
		h.Changed = o.Now
	}
}

func (c call) run() (ledger.Result, error) {
	if p := c.Pending; p != nil {
		own := p.requestedBy(c.command, c.digest)
		if c.bringsResults() {
			c.advance(c.command.Order.Refusals)
		}
		if own {
			return c.complete(p, true)
		}
	}

	elsewhere, err := c.catchUp()
	if elsewhere != nil || err != nil {
		return c.pending(elsewhere), err
	}
	if c.command.Order.Resume {
		return c.result(c.standing(), false), nil
	}

	if c.overfull {
		return ledger.Result{}, Overfull(c.ID)
	}
	if r := checkArchived(c.benefits()); r != nil {
		return ledger.Result{}, r
	}
	return c.execute()
}

// execute runs a new command. No change is pending, and no work is left.
func (c call) execute() (ledger.Result, error) {
	if c.command.RepairsOrder() {
		return runRepair(c)
	}
	if c.command.Op == ledger.OpCommitOrder && c.command.Order.CollectBy.IsZero() && c.IsReservations() {
		return c.perform(beginCommitOfReservations)
	}

	if r := cmp.Or(checkCartCommit(c), checkCollection(c), checkUndoneID(c), checkExpectedDue(c), checkOmitted(c)); r != nil {
		return ledger.Result{}, r
	}
	return c.dispatch()
}

func (c call) dispatch() (ledger.Result, error) {
	switch op := c.command.Op; {
	case op.RefundsOrder():
		return runRefund(c)
	case c.command.Order.Paid: // the usual CommitOrder of a checkout
		return reportSuccess(c)
	case op == ledger.OpHoldOrder:
		return c.perform(beginHold)
	case !c.command.Order.CollectBy.IsZero():
		return runDatedCommit(c)
	case op == ledger.OpCommitOrder: // before the payment, or without one
		return runCommit(c)
	default:
		return c.perform(beginRelease)
	}
}

// catchUp completes the pending change, if any, and the work that is left.
func (c call) catchUp() (*ledger.PendingSteps, error) {
	elsewhere, err := c.runPhases()
	if elsewhere != nil || err != nil {
		return elsewhere, err
	}
	return c.settle()
}

// perform runs a command that can be rejected. begin checks it and returns its change, or nil if it has already taken
// effect.
func (c call) perform(begin func(call) (*Change, error)) (ledger.Result, error) {
	fence := c.Fence
	p, err := begin(c)
	if err != nil {
		return ledger.Result{}, err
	}
	if p != nil {
		p.Digest = c.digest
		c.start(p)
		return c.complete(p, false)
	}

	// A payment for a total is news even if it spends no benefit.
	paidNow := c.Fence != fence && c.History.Started() && c.History.Funding().HasTotal()

	// A commit with nothing to spend can still end the pins of earlier revisions.
	elsewhere, err := c.catchUp()
	if elsewhere != nil || err != nil {
		return c.pending(elsewhere), err
	}
	return c.result(c.standing(), !paidNow), nil
}

// complete advances the command's own change p, and then does the work that was waiting for it. replayed is set if an
// earlier transaction has started p, so that only one of several duplicates is answered as the first.
func (c call) complete(p *Change, replayed bool) (ledger.Result, error) {
	elsewhere, err := c.runPhases()
	if elsewhere != nil || err != nil {
		return c.ownPending(elsewhere, p.Revision, replayed), err
	}

	// The rejection of a commit is not stored, so the caller must get it from this transaction.
	if len(p.Refusals) > 0 {
		startPaymentWork(c.Order) // which is left to the scanner
		return ledger.Result{}, p.rejection()
	}

	elsewhere, err = c.catchUp()
	if elsewhere != nil || err != nil {
		return c.ownPending(elsewhere, p.Revision, replayed), err
	}

	if !replayed {
		c.Scratch.completed = p
	}
	return c.result(c.standing(), replayed), nil
}

// checkArchived rejects a command if the whole order is archived, including its row, because a duplicate could not be
// told from a new command.
func checkArchived(benefits []*ledger.Reservation) *ledger.Rejection {
	archived := slices.IndexFunc(benefits, isArchived)
	if archived < 0 || slices.ContainsFunc(benefits, hasAttempts) {
		return nil
	}
	return benefits[archived].Archived()
}

// pending returns the result for a command that must be sent again after the steps of another command's change.
func (c call) pending(steps *ledger.PendingSteps) ledger.Result {
	if steps == nil {
		return ledger.Result{}
	}
	return ledger.Result{Key: c.key(), Order: &ledger.Order{Pending: steps}}
}

// ownPending is like pending for the command's own change, which is that of the given revision.
func (c call) ownPending(steps *ledger.PendingSteps, number uint64, replayed bool) ledger.Result {
	if steps == nil {
		return ledger.Result{}
	}
	steps.Own = true

	res := c.pending(steps)
	res.Replayed = replayed
	res.Order.Revision = number // a command that names its revision cannot be taken for a new one
	return res
}

func (c call) result(standing revision.Standing, replayed bool) ledger.Result {
	view := viewOf(c.Order, standing)
	view.Note = cmp.Or(grossNote(c), commitNote(c, standing), foreignNote(standing))
	if c.command.RepairsOrder() {
		view.Repair = repairOutcome(c)
	}
	return ledger.Result{Key: c.key(), Order: view, Replayed: replayed}
}
