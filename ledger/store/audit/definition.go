package audit

import (
	"context"
	"slices"

	"github.com/coffer-ledger/coffer/ledger"
	"github.com/coffer-ledger/coffer/ledger/kv"
	"github.com/coffer-ledger/coffer/ledger/store/db"
	"github.com/coffer-ledger/coffer/ledger/store/schema"
	"github.com/coffer-ledger/coffer/ledger/store/views"
)

// change is the entry of a command that changed a budget's definition or state.
type change struct {
	kind ledger.EntryType
	key  string
}

// checkDefinitions checks the definitions of a page of budgets, which share the reads of their latest changes.
func (a *audit) checkDefinitions(ctx context.Context, budgets []*budgetAudit) error {
	if a.exact {
		return nil
	}

	var changed []*budgetAudit
	for _, b := range budgets {
		if b.Changed != "" {
			changed = append(changed, b)
		} else if err := a.checkDefinition(ctx, b, nil); err != nil {
			return err
		}
	}

	latest, err := db.ReadEach(ctx, a.s.db, changed, rowsPerTx, func(r kv.Reader, b *budgetAudit) ([]views.Changed, error) {
		changes, err := a.s.ChangeReceipts(r, b.ID.Tenant, b.Changed, views.ChangesPerTx)
		if schema.IsCorrupt(err) {
			return nil, nil // checkDefinition reads them again, and reports it
		}
		return changes, err
	})
	for i := 0; i < len(changed) && err == nil; i++ {
		err = a.checkDefinition(ctx, changed[i], latest[i])
	}
	return err
}

// checkDefinition replays a budget's definition from its stored Create command through the receipts of all later
// changes, and compares the result with the budget's row. The changes and the bucket count are compared with the
// ledger later, by checkBudget.
func (a *audit) checkDefinition(ctx context.Context, b *budgetAudit, latest []views.Changed) error {
	a.count(1, checkDefinition)
	changes, err := a.changesOf(ctx, b, latest)
	if schema.IsCorrupt(err) {
		a.report(checkDefinition, "the change history of budget %s of tenant %s cannot be read: %v: %v", b.ID, b.ID.Tenant, err, schema.Unwrapped(err))
		return nil
	}
	if err != nil {
		return err
	}
	if uint64(len(changes)) != b.Version {
		a.report(checkDefinition, "budget %s of tenant %s has version %d but %d recorded changes", b.ID, b.ID.Tenant, b.Version, len(changes))
	}
	texts := b.FirstTexts() // the budget's updatable fields as strings, starting with their values at creation
	b.notePolicy(&ledger.Policy{OverCommit: b.FirstOverCommit(), Zeros: b.FirstZeros()})
	for _, c := range slices.Backward(changes) {
		requested, ok := c.RequestedTexts(texts)
		texts = c.Texts()
		if !ok || !slices.Equal(requested, texts) {
			a.report(checkDefinition, "the %s of budget %s of tenant %s with key %s resulted in %q, which does not match its request", c.Op, b.ID, b.ID.Tenant, c.Key, texts)
		}
		b.notePolicy(&c.Policy)
		b.changeKeys = append(b.changeKeys, c.Key)
	}
	if err := b.CheckDefinition(texts); err != nil {
		a.report(checkDefinition, "in the row of budget %s of tenant %s: %v", b.ID, b.ID.Tenant, err)
	}
	return nil
}

// notePolicy widens what the budget's commits and settlements may have taken to what one of its policies allows.
func (b *budgetAudit) notePolicy(p *ledger.Policy) {
	b.maxOverCommit.Percent = max(b.maxOverCommit.Percent, p.OverCommit.Percent)
	b.maxOverCommit.Amount = max(b.maxOverCommit.Amount, p.OverCommit.Amount)

	b.settledIntoDebt = b.settledIntoDebt || p.SettlesIntoDebt()
	b.settledAnyAmount = b.settledAnyAmount || !p.BoundsSettlements()
}

// changesOf completes the receipts of a budget's changes, newest first. Each change has an entry in the first bucket, so
// that bucket's entry count bounds the loop.
func (a *audit) changesOf(ctx context.Context, b *budgetAudit, all []views.Changed) ([]views.Changed, error) {
	limit := 0
	if first := b.bucket(0); first != nil {
		limit = int(first.Seq)
	}

	key := b.Changed
	if len(all) > 0 {
		key = all[len(all)-1].Previous
	}

	for ; key != "" && len(all) <= limit; key = all[len(all)-1].Previous {
		var page []views.Changed
		err := a.s.db.Read(ctx, func(r kv.Reader) (err error) {
			page, err = a.s.ChangeReceipts(r, b.ID.Tenant, key, views.ChangesPerTx)
			return err
		})
		if err != nil {
			return all, err
		}
		all = append(all, page...)
	}
	return all, nil
}

// changesMatch reports whether the chain of changes that starts at the budget's row matches the budget's entries. The
// oldest entries may be missing from the chain, because releases that predate the UPDATE command did not link changes.
func (b *budgetAudit) changesMatch() bool {
	if archived := len(b.changeKeys) - len(b.changes); !b.until.IsZero() && archived > 0 {
		return slices.EqualFunc(b.changes, b.changeKeys[archived:], func(c change, key string) bool { return c.key == key })
	}
	unlinked := len(b.changes) - len(b.changeKeys)
	if unlinked < 0 || slices.ContainsFunc(b.changes[:unlinked], func(c change) bool { return c.kind == ledger.EntryUpdate }) {
		return false
	}
	return slices.EqualFunc(b.changes[unlinked:], b.changeKeys, func(c change, key string) bool { return c.key == key })
}
