package store

import (
	"errors"
	"slices"

	"github.com/coffer-ledger/coffer/ledger"
	"github.com/coffer-ledger/coffer/ledger/fact"
	"github.com/coffer-ledger/coffer/ledger/store/internal/rows"
	"github.com/coffer-ledger/coffer/ledger/store/schema"
)

// runWholeOrder runs a command on a whole order, such as HoldOrder or CommitOrder, as far as the batch's buckets allow. If
// it needs others, its result has [ledger.Order.Pending] set, and package shard/orders continues it.
func (b *batch) runWholeOrder(c *ledger.Command, out *Applied) error {
	if isAbandonedHold(c) {
		return &ledger.Rejection{Code: ledger.OutcomeUnknown, Message: "the call ended while the command was being committed"}
	}

	runErr := b.runOrder(c, out)

	// The customer has paid 40 that no order records, so the rejection also opens a case.
	losesPayment := runErr != nil && c.Order.Paid && (isOverfull(runErr) || b.isRefusedByReservations(c, runErr))
	if losesPayment {
		if err := b.reportRejectedPayment(c); err != nil {
			return b.abort(err)
		}
	}
	return runErr
}

// isAbandonedHold reports whether the sender of a hold without a revision has given up, and may have run it elsewhere. If
// that has held 8.80, and the shop has since cancelled the order, this copy would hold the 8.80 again.
func isAbandonedHold(c *ledger.Command) bool {
	isUnnumbered := c.Op == ledger.OpHoldOrder && c.Order.Revision == 0 && !c.Order.Resume
	return isUnnumbered && c.CallErr != nil && c.CallErr() != nil
}

// runOrder has package order decide a command, and brings the order's rows and cases in line with the result.
func (b *batch) runOrder(c *ledger.Command, out *Applied) error {
	o, err := b.openOrder(c)
	if err != nil {
		return err
	}

	// The router learns the budget's definition from the result.
	if !c.Budget.IsZero() {
		out.Budget, err = b.books.Budget(c.Budget)
		if err != nil {
			return err
		}
	}

	c, err = b.resolveCodes(c)
	if err != nil {
		return err
	}

	if err := b.confirmTerms(c, o); err != nil {
		return err
	}

	firstStep := len(b.codeSteps)
	before := b.observeRefunds(o)

	// Package order turns the command into steps on single benefits, and calls orderTransaction.Run with them.
	result, runErr := o.Run(b.asStorable(c), orderTransaction{b})
	out.Result = result

	// A rejected command may have changed the order as well, so the rest does not depend on runErr.
	b.uncountRepeatedSteps(o, firstStep)
	b.markReservations(o)

	if err := b.reportProblems(c, o, runErr); err != nil {
		return b.abort(err)
	}
	if err := b.followRefunds(c, o, before); err != nil {
		return b.abort(err)
	}
	return runErr
}

// openOrder returns the order of c, ready to decide it, unless the order is unusable.
func (b *batch) openOrder(c *ledger.Command) (*rows.Order, error) {
	o := b.rows.Order(c.Key)
	if o.Unusable != nil {
		return nil, o.Unusable
	}

	if c.Op.RefundsOrder() {
		b.s.db.MarkChanged(b.tx, b.now, o.Tenant, o.ID) // it can resolve a case without writing an entry
	}

	o.Resent = o.Resent || c.By.Resent
	o.Raised = b.s.db.KnownFormat() >= schema.Format11
	o.Attribute(c)
	return o, nil
}

// resolveCodes returns c, or a copy in which each code has its budget, and a code of the wrong type is unknown.
func (b *batch) resolveCodes(c *ledger.Command) (*ledger.Command, error) {
	c, err := b.withImpliedBudgets(c)
	if err != nil {
		return nil, err
	}
	return b.withoutMistypedCodes(c)
}

// uncountRepeatedSteps removes the rejected steps from b.codeSteps[first:] if their phase goes on. They will be decided
// again, and counted then.
func (b *batch) uncountRepeatedSteps(o *rows.Order, first int) {
	phaseGoesOn := o.Pending != nil && o.Pending.Refusals == nil
	if !phaseGoesOn {
		return
	}

	isRejected := func(r ledger.Reply) bool { return r.Err != nil }
	accepted := slices.DeleteFunc(b.codeSteps[first:], isRejected)
	b.codeSteps = b.codeSteps[:first+len(accepted)]
}

// markReservations updates the fences and flags of an order's reservations, and marks those that change for the flush.
func (b *batch) markReservations(o *rows.Order) {
	for _, res := range o.Benefits {
		changed := o.Mark(res)
		if changed {
			b.rows.Row(res.Key).Dirty = true
		}
	}
}

// isOverfull reports whether err is that of [order.Overfull].
func isOverfull(err error) bool {
	var r *ledger.Rejection
	return errors.As(err, &r) && r.Code == ledger.OperationLimit && r.Field == "order_id"
}

// isRefusedByReservations reports whether err is the final answer of reservations to the commit c.
func (b *batch) isRefusedByReservations(c *ledger.Command, err error) bool {
	r, isRejection := errors.AsType[*ledger.Rejection](err)
	o := b.rows.Order(c.Key)
	return isRejection && !r.Code.Retryable() && o.Unusable == nil && o.IsReservations()
}

// reportRejectedPayment stores the fact that opens a case for a paid commit.
func (b *batch) reportRejectedPayment(c *ledger.Command) error {
	if b.dryRun {
		return nil
	}

	report := fact.OfPaidCommit(c.Key.Tenant, c.Key.Order, c.ID, 0)
	view := &fact.View{Now: b.now}
	if o := b.rows.Order(c.Key); o.Unusable == nil {
		view = b.factView(o)
	}
	return b.s.Due.SubmitPlanned(b.tx, view, []fact.Fact{report})
}

// abort returns err, and makes it abort the attempt even if it is a rejection. An order that has changed must not be
// stored without its cases.
func (b *batch) abort(err error) error {
	b.applying = true
	return err
}
