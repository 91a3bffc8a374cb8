package store

import (
	"context"
	"errors"

	"github.com/coffer-ledger/coffer/ledger"
	"github.com/coffer-ledger/coffer/ledger/event"
	"github.com/coffer-ledger/coffer/ledger/kv"
	"github.com/coffer-ledger/coffer/ledger/store/db"
	"github.com/coffer-ledger/coffer/ledger/store/limits"
	"github.com/coffer-ledger/coffer/ledger/store/schema"
	"github.com/coffer-ledger/coffer/ledger/store/views"
)

// Preview is what a command would do now.
type Preview struct {
	ledger.Reply
	// Before and After are the budget that the command works on, without its buckets: as it is,
	// and as the command would leave it. Both are nil for an order that has no budget yet, and
	// Before for a budget that the command would make.
	Before, After *views.Budget
	// Limits are those that the command would take from or give back to.
	Limits []LimitChange
	// Events are those of the command's entries, without internal ones. They have no position yet.
	Events []event.Event
}

// LimitChange is what is taken of a limit before and after a command, in the period that the
// command's attempt belongs to.
type LimitChange struct {
	Before, After limits.Usage
	// Attributes are the attempt's. They say whose use it is.
	Attributes []ledger.Attribute
}

// errGivenUp ends the transaction of a preview.
var errGivenUp = errors.New("the transaction was for a preview")

// Preview says what a command would do, and writes nothing, not even the refusal that Apply
// would record. The same code decides on the same rows as in Apply, in a transaction that is
// then given up. Others may change the budget before the command itself comes.
func (s *Store) Preview(ctx context.Context, c ledger.Command) (p Preview, err error) {
	c = c.Normalize()
	if r := c.Validate(); r != nil {
		return Preview{Reply: ledger.Reply{Err: r}}, nil
	}
	err = s.db.Run(ctx, func(tx kv.Tx, _ kv.Attempt) error {
		if p, err = s.newBatch(tx, s.db.Now()).preview(&c); err != nil {
			return err
		}
		return errGivenUp
	})
	if !errors.Is(err, errGivenUp) {
		return Preview{}, db.Rejection(err)
	}
	return p, nil
}

func (b *batch) preview(c *ledger.Command) (p Preview, err error) {
	b.previews = true
	if err := b.load(nil, []*ledger.Command{c}); err != nil {
		return p, err
	}
	id, out := c.Budget, Applied{}
	if !c.Op.OnBudget() { // the batch has no bucket yet, so the command says which one it works on
		if err := b.run(c, &out); err != nil || out.Reroute == nil {
			return Preview{Reply: out.Reply}, err
		}
		home, err := b.bucket(*out.Reroute)
		if err != nil {
			return p, err
		}
		id, home.home, b.moved, out = out.Reroute.Budget, true, nil, Applied{}
	}
	if p.Before, err = b.view(id); err != nil {
		return p, err
	}
	if err := b.run(c, &out); err != nil {
		return p, err
	}
	p.Reply = out.Reply
	if p.After, err = b.view(id); err != nil || p.After == nil {
		return p, err
	}
	if !c.Op.OnBudget() {
		if p.Limits, err = b.limitChanges(id.Tenant, b.rows[c.Key].Attempt(c.Attempt)); err != nil {
			return p, err
		}
	}
	p.Events, err = b.events(p.After.Currency)
	return p, err
}

// limitChanges says what the batch would change of the limits that count an attempt, which may
// be nil. The batch must not have been flushed.
func (b *batch) limitChanges(tenant string, a *ledger.Attempt) (changes []LimitChange, err error) {
	if a == nil {
		return nil, nil
	}
	for i := range a.Uses {
		u := &a.Uses[i]
		count := b.count(u, schema.SubjectOf(u, a), tenant)
		if count.change == 0 {
			continue
		}
		l, err := b.limit(tenant, u.Limit).wait(tenant, u.Limit)
		if err != nil {
			return nil, err
		}
		if l == nil || !l.Created.Equal(u.Created) {
			continue // the limit was deleted
		}
		before, err := b.s.Limits.UsageIn(b.tx, l, u, a.Attributes)
		if err != nil {
			return nil, err
		}
		after := *before
		after.Taken += count.change
		changes = append(changes, LimitChange{Before: *before, After: after, Attributes: a.Attributes})
	}
	return changes, nil
}

// events seals the blocks that the batch would write and reads their events, as the outbox
// would. The batch cannot be flushed afterwards.
func (b *batch) events(currency string) (all []event.Event, err error) {
	for _, st := range b.order {
		for _, row := range b.seal(st) {
			block, err := b.s.keys.ReadBlock(row.key, row.value)
			if err != nil {
				return nil, schema.Corrupt("block of a preview", err)
			}
			for i := range block.Entries {
				e := event.Event{Bucket: st.ID, Currency: currency, Time: block.Time, Writer: block.Writer, Entry: block.Entries[i]}
				if !e.Internal() {
					all = append(all, e)
				}
			}
		}
	}
	return all, nil
}

// view is a budget as the commands so far have left it, nil where there is none.
func (b *batch) view(id ledger.BudgetID) (*views.Budget, error) {
	st, err := b.budget(id)
	if err != nil || st.budget == nil {
		return nil, err
	}
	all, err := b.wholeBudget(id, true)
	if err != nil {
		return nil, err
	}
	v := &views.Budget{Budget: *st.budget}
	for _, k := range all {
		v.Total, _ = v.Total.Add(k.Current(b.now).Balances) // their sums are bounded so that it fits
	}
	return v, nil
}
