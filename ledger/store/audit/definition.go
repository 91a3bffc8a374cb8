package audit

import (
	"context"
	"math/bits"
	"slices"

	"github.com/coffer-ledger/coffer/ledger"
	"github.com/coffer-ledger/coffer/ledger/kv"
	"github.com/coffer-ledger/coffer/ledger/store/schema"
	"github.com/coffer-ledger/coffer/ledger/store/views"
)

// change is the entry of a command that changed a budget's definition or state.
type change struct {
	kind ledger.EntryType
	key  string
}

// checkDefinition replays a budget's definition from its stored Create command through the receipts of all later
// changes, and compares the result with the budget's row. The changes and the bucket count are compared with the
// ledger later, by checkBudgets.
func (a *audit) checkDefinition(ctx context.Context, b *ledger.Budget) error {
	a.count(1, checkDefinition)
	ba := a.budgets[b.ID]
	ba.maxOverCommit = b.FirstOverCommit()
	changes, err := a.changesOf(ctx, b)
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
	ba.settledIntoDebt = settlesIntoDebt(texts)
	for _, c := range slices.Backward(changes) {
		requested, ok := c.RequestedTexts(texts)
		texts = c.Texts()
		if !ok || !slices.Equal(requested, texts) {
			a.report(checkDefinition, "the %s of budget %s of tenant %s with key %s resulted in %q, which does not match its request", c.Op, b.ID, b.ID.Tenant, c.Key, texts)
		}
		over := c.Policy.OverCommit
		ba.maxOverCommit = ledger.OverCommit{Percent: max(ba.maxOverCommit.Percent, over.Percent), Amount: max(ba.maxOverCommit.Amount, over.Amount)}
		ba.settledIntoDebt = ba.settledIntoDebt || c.Policy.SettleIntoDebt
		ba.changeKeys = append(ba.changeKeys, c.Key)
	}
	if err := b.CheckDefinition(texts); err != nil {
		a.report(checkDefinition, "in the row of budget %s of tenant %s: %v", b.ID, b.ID.Tenant, err)
	}
	return nil
}

// settlesIntoDebt returns Policy.SettleIntoDebt from fields in the form of [ledger.Budget.Texts].
func settlesIntoDebt(texts []string) bool {
	i := bits.TrailingZeros32(uint32(ledger.ChangeSettleIntoDebt))
	return i < len(texts) && texts[i] == "true"
}

// changesOf reads the receipts of a budget's changes, newest first. Each change has an entry in the first bucket, so
// that bucket's entry count bounds the loop.
func (a *audit) changesOf(ctx context.Context, b *ledger.Budget) (all []views.Changed, err error) {
	limit := 0
	if first := a.buckets[ledger.BucketID{Budget: b.ID}]; first != nil {
		limit = int(first.Seq)
	}
	for key := b.Changed; key != "" && len(all) <= limit; key = all[len(all)-1].Previous {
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
