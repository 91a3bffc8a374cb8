package store

import (
	"cmp"
	"context"
	"crypto/rand"
	"slices"

	"github.com/coffer-ledger/coffer/ledger"
	"github.com/coffer-ledger/coffer/ledger/event"
	"github.com/coffer-ledger/coffer/ledger/kv"
	"github.com/coffer-ledger/coffer/ledger/store/db"
	"github.com/coffer-ledger/coffer/ledger/store/internal/books"
	"github.com/coffer-ledger/coffer/ledger/store/limits"
	"github.com/coffer-ledger/coffer/ledger/store/views"
)

// Preview describes the effect that a command would have now.
type Preview struct {
	ledger.Reply
	// Before and After are the command's budget, without buckets, before and after the command. Both are nil for an
	// order that has no budget yet, and Before is nil if the command creates the budget.
	Before, After *views.Budget
	// Wallets lists every wallet that would change, sorted by name.
	Wallets []WalletChange
	// Limits lists the limits whose usage would change.
	Limits []LimitChange
	// Events lists the command's non-internal events. They have no position.
	Events []event.Event
	// Approvals is the number of approvals that the command would wait for.
	Approvals int
}

// WalletChange is a wallet before and after a command. Before is nil if the command creates it.
type WalletChange struct{ Before, After *views.Budget }

// LimitChange is a limit's usage before and after a command, in the period of the command's attempt.
type LimitChange struct {
	Before, After limits.Usage
	// Attributes are the attempt's attributes, which identify the limit's subject.
	Attributes []ledger.Attribute
}

// Preview returns the effect that a command would have. It runs the same code as Apply but writes nothing
// except to record a failed coupon code guess. The budget may change before the real command runs.
func (s *Store) Preview(ctx context.Context, c ledger.Command) (p Preview, err error) {
	c = c.Normalize()
	if r := c.Validate(); r != nil {
		return Preview{Reply: ledger.Reply{Err: r}}, nil //nolint:nilerr // a rejection is the preview's result
	}
	reply, err := s.dryRun(ctx, &c, func(b *batch) (_ ledger.Reply, err error) {
		b.books.Before = map[ledger.BucketID]ledger.Bucket{}
		p, err = b.preview(&c)
		p.Approvals = b.review.Missing
		if err == nil && p.Err == nil {
			p.Wallets = b.walletChanges()
		}
		return p.Reply, err
	})
	if r := rejectionOf(&reply); err != nil || r != nil && (r.CodeReason != "" || r.Code == ledger.TooManyGuesses) {
		return Preview{Reply: reply}, err // omit the budget, which would reveal that the code exists
	}
	p.Reply = reply
	return p, nil
}

// PreviewFirstFunds returns the number of approvals that a person's first funds for a new campaign or wallet would wait
// for. Its error is a rejection if the approval policy rules them out.
func (s *Store) PreviewFirstFunds(ctx context.Context, tenant string, by ledger.Caller, currency string, amount int64) (approvals int, _ error) {
	unused := "preview-" + rand.Text()
	id := ledger.ParseBudget(tenant, unused)
	create := ledger.Command{Op: ledger.OpCreate, Budget: id, Currency: currency, Buckets: 1, By: by}.Normalize()
	fund := ledger.Command{Op: ledger.OpFund, Budget: id, Currency: currency, ID: unused, Amount: amount, By: by}.Normalize()
	if r := cmp.Or(create.Validate(), fund.Validate()); r != nil {
		return 0, r
	}

	reply, err := s.dryRun(ctx, &fund, func(b *batch) (ledger.Reply, error) {
		var created, funded Applied
		if err := b.loadDryRun(&create, &fund); err != nil {
			return ledger.Reply{}, err
		}
		if err := b.run(&create, &created); err != nil || created.Err != nil {
			return created.Reply, err
		}

		err := b.run(&fund, &funded)
		approvals = b.review.Missing
		return funded.Reply, err
	})
	return approvals, cmp.Or(err, reply.Err)
}

// preview loads and runs c, and describes its effect.
func (b *batch) preview(c *ledger.Command) (p Preview, err error) {
	if err := b.loadDryRun(c); err != nil {
		return p, err
	}
	if c.Op.OnOrder() {
		return b.previewWholeOrder(c)
	}
	if !c.Op.OnBudget() {
		b.prefetchBudgetsOf(b.rows.Reservation(c.Key))
		c = b.rows.Reservation(c.Key).Retarget(c)
	}
	budgetID, out := c.Budget, Applied{}
	if !c.Op.OnBudget() { // the batch has no buckets yet, so the first run only finds the command's bucket
		if err := b.run(c, &out); err != nil || out.Reroute == nil {
			return Preview{Reply: out.Reply}, err
		}
		if err := b.books.Own(*out.Reroute); err != nil {
			return p, err
		}
		budgetID, b.rerouted, out = out.Reroute.Budget, nil, Applied{}
	}
	if p.Before, err = b.view(budgetID); err != nil {
		return p, err
	}
	if err := b.run(c, &out); err != nil {
		return p, err
	}
	p.Reply = out.Reply
	if p.After, err = b.view(budgetID); err != nil || p.After == nil {
		return p, err
	}
	if !c.Op.OnBudget() {
		if p.Limits, err = b.limitChanges(budgetID.Tenant, b.rows.Reservation(c.Key).Attempt(c.Attempt)); err != nil {
			return p, err
		}
	}
	p.Events, err = b.books.Events()
	return p, err
}

// previewWholeOrder implements preview for a whole-order command.
func (b *batch) previewWholeOrder(c *ledger.Command) (p Preview, err error) {
	benefits := b.rows.Order(c.Key).Benefits
	b.prefetchBudgetsOf(benefits...)
	var out Applied
	if err := b.run(c, &out); err != nil || out.Err != nil {
		return Preview{Reply: out.Reply}, err
	}
	p.Reply = out.Reply
	var attempts []*ledger.Attempt
	for _, res := range benefits {
		for i := range res.Attempts {
			attempts = append(attempts, &res.Attempts[i])
		}
	}
	if p.Limits, err = b.limitChanges(c.Key.Tenant, attempts...); err != nil {
		return p, err
	}
	p.Events, err = b.books.Events()
	return p, err
}

// walletChanges returns the wallets that the batch has changed.
func (b *batch) walletChanges() (changes []WalletChange) {
	viewOf := func(w books.WalletState) *views.Budget {
		if w.Budget == nil {
			return nil
		}
		return &views.Budget{Budget: *w.Budget, Total: w.Bucket.Balances, Grants: w.Bucket.Grants, Buckets: []ledger.Bucket{w.Bucket}}
	}

	for _, c := range b.books.WalletChanges() {
		changes = append(changes, WalletChange{Before: viewOf(c.Before), After: viewOf(c.After)})
	}
	return changes
}

// prefetchBudgetsOf issues the reads of the budgets and buckets that reservations use.
func (b *batch) prefetchBudgetsOf(reservations ...*ledger.Reservation) {
	for _, res := range reservations {
		for i := range res.Attempts {
			if a := &res.Attempts[i]; a.State.HasLeg() {
				b.books.PrefetchAll(a.Leg.Bucket.Budget)
			}
		}
	}
}

// limitChanges returns the batch's changes to the limits of attempts, which may be nil. It discards those changes, so
// that a counter that two benefits share is reported only once.
func (b *batch) limitChanges(tenant string, attempts ...*ledger.Attempt) (_ []LimitChange, err error) {
	type change struct {
		use        *ledger.Use
		attributes []ledger.Attribute
		amount     int64
		limit      *ledger.Limit
	}
	var changes []change
	for _, a := range attempts {
		for i := 0; a != nil && i < len(a.Uses); i++ {
			u := &a.Uses[i]
			amount := b.usage.TakeChange(tenant, u, a)
			if amount != 0 && u.CodeID() == "" {
				b.usage.PrefetchLimits(tenant, u.Limit)
				changes = append(changes, change{use: u, attributes: a.Attributes, amount: amount})
			}
		}
	}
	for i := range changes {
		if changes[i].limit, err = b.usage.LimitOf(tenant, changes[i].use); err != nil {
			return nil, err
		}
	}
	changes = slices.DeleteFunc(changes, func(c change) bool { return c.limit == nil }) // the limit was deleted
	return db.Gather(b.tx, changes, func(r kv.Reader, c change) (LimitChange, error) {
		before, err := b.s.Limits.UsageIn(r, c.limit, c.use, c.attributes)
		if err != nil {
			return LimitChange{}, err
		}
		after := *before
		after.Taken += c.amount
		return LimitChange{Before: *before, After: after, Attributes: c.attributes}, nil
	})
}

// view returns a budget's state including the batch's changes, or nil if the budget does not exist.
func (b *batch) view(id ledger.BudgetID) (*views.Budget, error) {
	budget, err := b.books.Budget(id)
	if budget == nil {
		return nil, err
	}
	total, err := b.books.Total(id)
	if err != nil {
		return nil, err
	}
	return &views.Budget{Budget: *budget, Total: total}, nil
}
