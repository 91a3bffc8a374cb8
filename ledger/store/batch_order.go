package store

import (
	"errors"
	"slices"

	"github.com/coffer-ledger/coffer/ledger"
	"github.com/coffer-ledger/coffer/ledger/fact"
	"github.com/coffer-ledger/coffer/ledger/internal/revision"
	"github.com/coffer-ledger/coffer/ledger/store/internal/redeem"
	"github.com/coffer-ledger/coffer/ledger/store/internal/rows"
	"github.com/coffer-ledger/coffer/ledger/store/schema"
)

// runWholeOrder runs the next phase of a whole-order command.
func (b *batch) runWholeOrder(c *ledger.Command, out *Applied) error {
	if isAbandonedHold(c) {
		return &ledger.Rejection{Code: ledger.OutcomeUnknown, Message: "the call ended while the command was being committed"}
	}

	err := b.runOrderPhase(c, out)
	if err == nil || !c.Cart.Paid || !isOverfull(err) {
		return err
	}

	// The customer has paid, so the rejection also opens a case.
	if b.format >= schema.Format4 && !b.dryRun {
		report := fact.OfPaidCommit(c.Key.Tenant, c.Key.Order, c.ID, 0)
		if reportErr := b.s.Jobs.SubmitPlanned(b.tx, &fact.View{Now: b.now}, []fact.Fact{report}); reportErr != nil {
			b.applying = true // the order may have changed, so the attempt must abort
			return reportErr
		}
	}
	return err
}

// isAbandonedHold reports whether the sender of a hold without a revision has given up, and may have run it elsewhere. If
// that has held 8.80, and the shop has since cancelled the order, this copy would hold the 8.80 again.
func isAbandonedHold(c *ledger.Command) bool {
	isUnnumbered := c.Op == ledger.OpHoldOrder && c.Cart.Revision == 0 && !c.Cart.Resume
	return isUnnumbered && c.CallErr != nil && c.CallErr() != nil
}

// isOverfull reports whether err is that of [order.Overfull].
func isOverfull(err error) bool {
	var r *ledger.Rejection
	return errors.As(err, &r) && r.Code == ledger.OperationLimit && r.Field == "order_id"
}

func (b *batch) runOrderPhase(c *ledger.Command, out *Applied) (err error) {
	if err := b.require(schema.Format3, "a command on a whole order"); err != nil {
		return err
	}
	o := b.rows.Order(c.Key)
	if o.Unusable != nil {
		return o.Unusable
	}
	if err := b.checkCartFormat(c); err != nil {
		return err
	}
	if c.Op.RefundsOrder() {
		if err := b.require(schema.Format4, "a refund of a whole order"); err != nil {
			return err
		}
		b.s.db.MarkChanged(b.tx, b.now, o.Tenant, o.ID) // it can resolve a case without writing an entry
	}
	b.setFormat(o)
	o.Resent = o.Resent || c.By.Resent
	if !c.Budget.IsZero() {
		if out.Budget, err = b.books.Budget(c.Budget); err != nil {
			return err
		}
	}
	if c, err = b.withImpliedBudgets(c); err != nil {
		return err
	}
	if c, err = b.withoutMistypedCodes(c); err != nil {
		return err
	}
	counted := len(b.codeSteps)
	unusable := b.unusableRefunds(o)
	out.Result, err = o.Run(c, orderTransaction{b})
	if o.Pending != nil && o.Pending.Refusals == nil { // the phase goes on, and its rejected steps are decided again
		accepted := slices.DeleteFunc(b.codeSteps[counted:], func(r ledger.Reply) bool { return r.Err != nil })
		b.codeSteps = b.codeSteps[:counted+len(accepted)]
	}
	for _, res := range o.Benefits {
		if o.Mark(res) {
			b.rows.Row(res.Key).Dirty = true
		}
	}

	reportErr := b.reportProblems(c, o, err)
	if reportErr == nil {
		reportErr = b.s.Cases.Change(b.tx, b.now, unusable, b.unusableRefunds(o), "the refund was undone")
	}
	if reportErr != nil {
		b.applying = true // the order has changed, so the attempt must abort
		return reportErr
	}
	return err
}

// checkCartFormat rejects a command with a field that the store's format does not allow.
func (b *batch) checkCartFormat(c *ledger.Command) error {
	if c.Cart.Paid || c.Cart.Net || c.Cart.UpToTotal > 0 {
		if err := b.require(schema.Format4, "a cart with paid, net or up_to_total_minor"); err != nil {
			return err
		}
	}
	if statesMoney(c.Cart) {
		if err := b.require(schema.Format6, "an order's total, a payment's amount or a reversal"); err != nil {
			return err
		}
	}
	if c.Cart.Channel != "" || c.RepairsOrder() {
		if err := b.require(schema.Format7, "a commit with a channel, or the repair of a whole order"); err != nil {
			return err
		}
	}

	if c.Cart.FromCart || c.Cart.MinimumCharge > 0 {
		return b.require(schema.Format8, "HoldCart, or a minimum charge,")
	}
	if c.Cart.Refund != nil && c.Cart.Refund.GoodwillLine != "" {
		return b.require(schema.Format8, "goodwill for one line")
	}

	needsLines := c.Cart.Refund != nil && c.Cart.Refund.Fee+c.Cart.Refund.Goodwill > 0
	if len(c.Cart.Lines) > 0 || needsLines {
		return b.require(schema.Format7, "an order with priced lines")
	}
	return nil
}

// setFormat tells an order by which rules to decide.
func (b *batch) setFormat(o *rows.Order) {
	if b.format < schema.Format4 {
		o.History = nil
	} else {
		o.History.Format5 = b.format >= schema.Format5
		o.History.Format6 = b.format >= schema.Format6
		o.History.Format7 = b.format >= schema.Format7
		o.History.Format8 = b.format >= schema.Format8
	}
}

// statesMoney reports whether a request has a part in the equation of its order's total.
func statesMoney(c *ledger.Cart) bool {
	ofPayment := c.Refund != nil && (c.Refund.Reversal || c.Refund.PaymentAmount != nil)
	return c.Total != nil || c.Amount != nil || ofPayment
}

// orderTransaction implements order.Transaction.
type orderTransaction struct{ *batch }

var (
	_ revision.AttributeReader   = orderTransaction{}
	_ revision.RefundTransaction = orderTransaction{}
)

// OwnsBuckets implements order.Transaction. A preview writes nothing, so it may use any bucket.
func (t orderTransaction) OwnsBuckets(steps []ledger.Command) (bool, error) {
	if t.dryRun {
		return t.only == nil || !slices.ContainsFunc(steps, func(c ledger.Command) bool { return c.Budget != *t.only }), nil
	}
	for i := range steps {
		if _, loaded := t.books.Cached(steps[i].Budget); !loaded {
			return false, nil
		}
		if id, ok := t.bucketOfStep(&steps[i]); ok && t.books.Owned(id) == nil {
			return false, nil
		}
	}
	return true, nil
}

// AttributesRead returns, for each attempt, the names of the attributes that its limits, code, grants or region depend on.
func (t orderTransaction) AttributesRead(attempts []*ledger.Attempt) (names [][]string, err error) {
	for _, a := range attempts {
		t.books.PrefetchBudget(a.Leg.Bucket.Budget)
		t.codes.PrefetchHeld(a.Leg.Bucket.Budget.Tenant, a)
	}
	budgets := make([]*ledger.Budget, len(attempts))
	for i, a := range attempts {
		id := a.Leg.Bucket.Budget
		if budgets[i], err = t.books.Budget(id); err != nil {
			return nil, err
		}
		if budgets[i] == nil {
			return nil, ledger.BudgetMissing(id)
		}
		t.usage.PrefetchLimits(id.Tenant, budgets[i].Limits...)
	}
	for i, a := range attempts {
		limits, err := t.usage.Active(budgets[i])
		if err != nil {
			return nil, err
		}
		read := a.AttributesRead(budgets[i], limits)
		if id := a.RedeemedCode(); id != "" {
			code, err := t.codes.Code(redeem.Key{Tenant: budgets[i].ID.Tenant, ID: id})
			if err != nil {
				return nil, err
			}
			if code != nil && (code.Holder != "" || code.PerCustomer > 0) {
				read = append(read, ledger.CustomerAttribute)
			}
		}
		names = append(names, read)
	}
	return names, nil
}

// bucketOfStep returns the bucket of a step (a per-benefit command of a cart change), or false if its budget does not
// exist. The budget must be loaded.
func (b *batch) bucketOfStep(c *ledger.Command) (ledger.BucketID, bool) {
	if a := b.rows.Reservation(c.Key).Attempt(c.Attempt); a != nil && a.State.HasLeg() {
		return a.Leg.Bucket, true
	}
	if budget, _ := b.books.Cached(c.Budget); budget != nil {
		return budget.Route(c.Key), true
	}
	return ledger.BucketID{}, false
}

// Run implements order.Transaction.
func (t orderTransaction) Run(steps []ledger.Command) (refusals []ledger.Refusal, err error) {
	if t.needsReads(steps) {
		if err := t.loadSteps(steps); err != nil {
			return nil, err
		}
	}
	for i := range steps {
		c, out := &steps[i], &t.stepResult
		*out = Applied{}
		// The row gets its new fence only after the phases of this transaction have run.
		err := rejectOrAbort(t.decide(c, t.rows.Row(c.Key), c.Step.Fence, out), out)
		if c.CodeID != "" {
			t.codeSteps = append(t.codeSteps, out.Reply)
		}
		var r *ledger.Rejection
		switch {
		case err != nil:
			return nil, err
		case !errors.As(out.Err, &r):
		case r.Code.Info().Class == ledger.ClassInternal:
			return nil, r
		default:
			refusals = append(refusals, ledger.Refusal{Benefit: c.Key.Benefit, Rejection: r})
		}
	}
	return refusals, nil
}

// needsReads reports whether a step may need rows that the batch has not read: its budget, its bucket, a code or
// limits.
func (b *batch) needsReads(steps []ledger.Command) bool {
	for i := range steps {
		c := &steps[i]
		budget, _ := b.books.Cached(c.Budget)
		if budget == nil || len(budget.Limits) > 0 || c.CodeID != "" || c.Op == ledger.OpAdjust {
			return true
		}
		if id, _ := b.bucketOfStep(c); b.books.Owned(id) == nil {
			return true
		}
	}
	return false
}
