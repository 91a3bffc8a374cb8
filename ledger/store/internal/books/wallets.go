package books

import (
	"cmp"
	"errors"
	"slices"

	"github.com/coffer-ledger/coffer/ledger"
	"github.com/coffer-ledger/coffer/ledger/internal/lots"
	"github.com/coffer-ledger/coffer/ledger/kv"
	"github.com/coffer-ledger/coffer/ledger/store/schema"
)

// Wallets implements ledger.Wallets for one tenant.
type Wallets struct {
	lotRows
	books *Books
	// wanted lists the wallets that a decision has asked for in vain.
	wanted []ledger.BucketID
}

// WalletsFor returns the Wallets of a view of a budget, or nil unless the budget is a wallet.
func (b *Books) WalletsFor(budget *ledger.Budget) ledger.Wallets {
	if budget.Kind != ledger.KindWallet {
		return nil
	}
	return b.walletsOf(budget.ID.Tenant)
}

func (b *Books) walletsOf(tenant string) *Wallets {
	return b.wallets.Get(tenant, func() *Wallets {
		return &Wallets{books: b, lotRows: lotRows{
			tx: b.tx, keys: b.keys, tenant: tenant,
			read: map[string][]kv.KeyValue{}, issued: map[string]func() ([]kv.KeyValue, error){}, written: map[string][]byte{},
		}}
	})
}

// Wallet implements ledger.Wallets.
func (w *Wallets) Wallet(name string) (*ledger.Budget, *ledger.Bucket, bool) {
	b, id := w.books, ledger.BucketID{Budget: w.budget(name)}
	b.PrefetchBucket(id)

	k := b.bucketRow(id)
	budget, _ := b.Cached(id.Budget)
	if budget != nil && k.Pinned() && k.Exists && !k.Value.RefreshDue(b.now) {
		return budget, &k.Value, true
	}

	w.wanted = append(w.wanted, id)
	return nil, nil, false
}

var _ ledger.Wallets = (*Wallets)(nil)

// flows returns how the transaction has changed the books of a modified bucket.
func (k *Bucket) flows() lots.Flows {
	f := k.Value.Books().Totals
	for i, stored := range k.storedBooks.Totals {
		f[i] -= stored
	}
	return f
}

// WithLots calls decide until it has found all the wallets and lots that it has asked for. Each pass costs one round trip,
// however many rows it lacks.
func (b *Books) WithLots(decide func()) error {
	for {
		decide()

		complete := true
		for _, w := range b.wallets {
			complete = complete && len(w.wanted) == 0 && len(w.issued) == 0
			if err := w.load(); err != nil {
				return err
			}
		}
		if complete {
			return nil
		}
	}
}

// load waits for what decisions have asked for.
func (w *Wallets) load() error {
	wanted, unreadable := w.wanted, w.unreadable
	w.wanted, w.unreadable = nil, nil
	if err := cmp.Or(w.await(), unreadable); err != nil {
		return err
	}

	for _, id := range wanted {
		k, err := w.books.Bucket(id)
		if err != nil {
			return err
		}
		if budget, _ := w.books.Cached(id.Budget); budget == nil || !k.Exists {
			return schema.Corrupt("bucket "+id.String(), errors.New("row is missing, but another wallet refers to it"))
		}
		if err := w.books.Refresh(&k.Value); err != nil {
			return err
		}
	}
	return nil
}

// Refresh brings a wallet's plans and expiries up to date before a command is decided. It does nothing for other buckets.
func (b *Books) Refresh(wallet *ledger.Bucket) error {
	if !wallet.RefreshDue(b.now) {
		return nil
	}

	var changes *ledger.WalletChanges
	var r *ledger.Rejection
	budget, _ := b.Cached(wallet.ID.Budget)
	err := b.WithLots(func() { changes, r = ledger.RefreshWallet(b.walletsOf(budget.ID.Tenant), budget, wallet, b.now) })
	switch {
	case err != nil:
		return err
	case r != nil:
		return r
	}

	b.Applying = true
	b.applyLots(changes, "") // a renewal has no actor, whichever command triggers it
	b.Applying = false
	return nil
}

func (b *Books) applyLots(c *ledger.WalletChanges, actor string) {
	for i := range c.Entries {
		en := &c.Entries[i]
		b.appendEntry(b.buckets[en.Bucket], &en.Entry, actor)
	}

	for _, changed := range c.Buckets {
		k := b.buckets[changed.ID]
		b.remember(k)
		alreadyIndexed := k.Value.DueTimes()
		k.Value.Grants, k.Value.Lapsed = changed.Grants, changed.Lapsed
		k.Value.Wallet, k.Value.Lots = changed.Wallet, changed.Lots
		b.indexDueTimes(&k.Value, alreadyIndexed)

		switch {
		case k.Dirty:
			k.unchecked.SpentByMerged = c.SpentOutside(changed.ID)
			b.alert(k)
		case !slices.Contains(b.rewritten, k):
			b.rewritten = append(b.rewritten, k)
		}
	}

	home := c.Buckets[0].ID
	b.walletsOf(home.Budget.Tenant).apply(&c.Rows)
	for _, e := range c.Rows.Ended {
		b.buckets[home].ended.Add(e)
	}
}

func (b *Books) flushLots() {
	for _, w := range b.wallets {
		w.flush()
	}

	for _, k := range b.rewritten {
		if !k.Dirty {
			k.Value.Time = k.last // it has no new block
			b.tx.Set(k.Key, schema.EncodeBucket(&k.Value))
		}
	}
}

// MayNeedLots reports whether WalletWithRows returns any wallet.
func (b *Books) MayNeedLots() bool {
	for id := range b.budgets {
		if _, wallet := b.WalletWithRows(id); wallet != nil {
			return true
		}
	}
	return false
}

// WalletWithRows returns a wallet whose read has been issued, if its commands may need more than its own row.
func (b *Books) WalletWithRows(id ledger.BudgetID) (*ledger.Budget, *ledger.Bucket) {
	row, bucket := b.budgets[id], ledger.BucketID{Budget: id}
	if row != nil && row.all != nil {
		if budget, _ := b.Budget(id); budget != nil {
			_, _ = b.Peek(bucket) // the command meets any error again
		}
	}

	k := b.buckets[bucket]
	if k == nil || !k.Exists || row.Value == nil {
		return nil, nil
	}

	inRows := k.Value.Lots != nil && (k.Value.Lots.HasRows || len(k.Value.Lots.Debts) > 1)
	if !inRows && k.Value.MergedInto().IsZero() {
		return nil, nil
	}
	return row.Value, &k.Value
}
