package store

import (
	"errors"
	"slices"

	"github.com/coffer-ledger/coffer/ledger"
	"github.com/coffer-ledger/coffer/ledger/store/internal/redeem"
)

// orderTransaction implements order.Transaction. Through it, package order runs the steps of a command on a whole order
// inside the batch. A step is a command on one benefit.
type orderTransaction struct{ *batch }

// OwnsBuckets implements order.Transaction.
func (t orderTransaction) OwnsBuckets(steps []ledger.Command) (bool, error) {
	// A preview writes nothing, so it may use any bucket, unless it is confined to one budget.
	if t.dryRun {
		isElsewhere := func(c ledger.Command) bool { return c.Budget != *t.only }
		return t.only == nil || !slices.ContainsFunc(steps, isElsewhere), nil
	}

	for i := range steps {
		if !t.ownsBucketOf(&steps[i]) {
			return false, nil
		}
	}
	return true, nil
}

func (b *batch) ownsBucketOf(step *ledger.Command) bool {
	_, loaded := b.books.Cached(step.Budget)
	if !loaded {
		return false
	}

	// Any batch can reject a step whose budget does not exist.
	id, exists := b.bucketOfStep(step)
	return !exists || b.books.Owned(id) != nil
}

// bucketOfStep returns the bucket of a step, or false if its budget does not exist. The budget must be loaded.
func (b *batch) bucketOfStep(step *ledger.Command) (ledger.BucketID, bool) {
	a := b.rows.Reservation(step.Key).Attempt(step.Attempt)
	if hasBucket(a) {
		return a.Leg.Bucket, true
	}

	budget, _ := b.books.Cached(step.Budget)
	if budget == nil {
		return ledger.BucketID{}, false
	}
	return budget.Route(step.Key), true
}

// Run implements order.Transaction.
func (t orderTransaction) Run(steps []ledger.Command) (refusals []ledger.Refusal, err error) {
	if t.needsReads(steps) {
		if err := t.loadSteps(steps); err != nil {
			return nil, err
		}
	}

	for i := range steps {
		r, err := t.runStep(&steps[i])
		if err != nil {
			return nil, err
		}
		if r != nil {
			refusals = append(refusals, ledger.Refusal{Benefit: steps[i].Key.Benefit, Rejection: r})
		}
	}
	return refusals, nil
}

// needsReads reports whether a step may need rows that the batch has not read: its budget, its bucket, a code or
// limits.
func (b *batch) needsReads(steps []ledger.Command) bool {
	for i := range steps {
		step := &steps[i]
		budget, _ := b.books.Cached(step.Budget)
		if budget == nil {
			return true
		}

		mayUseCounters := len(budget.Limits) > 0 || step.CodeID != "" || step.Op == ledger.OpAdjust
		if mayUseCounters {
			return true
		}

		id, _ := b.bucketOfStep(step)
		if b.books.Owned(id) == nil {
			return true
		}
	}
	return false
}

// runStep decides and applies a step, and returns the ledger's decision against it, if any.
func (b *batch) runStep(step *ledger.Command) (*ledger.Rejection, error) {
	out := &b.stepResult
	*out = Applied{}

	// The row gets its new fence only after the phases of this transaction have run, so the step brings its own.
	err := b.decide(step, b.rows.Row(step.Key), step.Step.Fence, out)
	err = rejectOrAbort(err, out)
	if step.CodeID != "" {
		b.codeSteps = append(b.codeSteps, out.Reply)
	}
	if err != nil || out.Err == nil {
		return nil, err
	}

	var r *ledger.Rejection
	if !errors.As(out.Err, &r) {
		return nil, nil
	}

	// A failure of the ledger says nothing about the benefit, so it fails the whole command.
	if r.Code.Info().Class == ledger.ClassInternal {
		return nil, r
	}
	return r, nil
}

// AttributesRead returns, for each attempt, the names of the attributes that its limits, code, grants or region depend on.
func (t orderTransaction) AttributesRead(attempts []*ledger.Attempt) (names [][]string, err error) {
	budgets := make([]*ledger.Budget, len(attempts))
	if err := t.loadBudgetsOf(attempts, budgets); err != nil {
		return nil, err
	}

	for i, a := range attempts {
		read, err := t.attributesReadBy(a, budgets[i])
		if err != nil {
			return nil, err
		}
		names = append(names, read)
	}
	return names, nil
}

// loadBudgetsOf fills budgets with that of each attempt, and issues the reads of their codes and limits.
func (b *batch) loadBudgetsOf(attempts []*ledger.Attempt, budgets []*ledger.Budget) error {
	for _, a := range attempts {
		id := a.Leg.Bucket.Budget
		b.books.PrefetchBudget(id)
		b.codes.PrefetchHeld(id.Tenant, a)
	}

	for i, a := range attempts {
		id := a.Leg.Bucket.Budget
		budget, err := b.books.Budget(id)
		if err != nil {
			return err
		}
		if budget == nil {
			return ledger.BudgetMissing(id)
		}

		b.usage.PrefetchLimits(id.Tenant, budget.Limits...)
		budgets[i] = budget
	}
	return nil
}

func (b *batch) attributesReadBy(a *ledger.Attempt, budget *ledger.Budget) ([]string, error) {
	limits, err := b.usage.Active(budget)
	if err != nil {
		return nil, err
	}
	read := a.AttributesRead(budget, limits)

	id := a.RedeemedCode()
	if id == "" {
		return read, nil
	}

	code, err := b.codes.Code(redeem.Key{Tenant: budget.ID.Tenant, ID: id})
	if err != nil {
		return nil, err
	}

	dependsOnCustomer := code != nil && (code.Holder != "" || code.PerCustomer > 0)
	if dependsOnCustomer {
		read = append(read, ledger.CustomerAttribute)
	}
	return read, nil
}
