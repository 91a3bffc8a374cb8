package migrate

import (
	"github.com/coffer-ledger/coffer/ledger"
	"github.com/coffer-ledger/coffer/ledger/kv"
	"github.com/coffer-ledger/coffer/ledger/store/internal/books"
	"github.com/coffer-ledger/coffer/ledger/store/schema"
)

// writer stands for a node's ID in the blocks that a step appends.
const writer = "migration"

// convertWallets gives lots to each wallet that has none. Releases 0.5.0 to 0.9.0 did that at a wallet's next change, so
// they read the result. What it cannot read is for the audit to report.
func (m *Migration) convertWallets(tx kv.Tx, rows []kv.KeyValue) error {
	var withoutLots []ledger.BucketID
	for _, b := range m.decodeBuckets(rows) {
		if b.Lots == nil {
			withoutLots = append(withoutLots, b.ID)
		}
	}

	return m.changeWallets(tx, withoutLots, func(budget *ledger.Budget, wallet *ledger.Bucket, apply func(*ledger.WalletChanges)) {
		apply(ledger.ConvertWallet(budget, wallet, m.db.Now()))
	})
}

// decodeBuckets returns the readable buckets of a page.
func (m *Migration) decodeBuckets(rows []kv.KeyValue) (buckets []ledger.Bucket) {
	for _, row := range rows {
		key := m.keys.Read(row.Key, schema.TableBucket)
		id := key.Bucket()
		if b, err := schema.DecodeBucket(id, row.Value); err == nil && key.End() == nil {
			buckets = append(buckets, b)
		}
	}
	return buckets
}

// walletChange decides on a wallet, and passes each change to apply, which also updates the wallet.
type walletChange func(budget *ledger.Budget, wallet *ledger.Bucket, apply func(*ledger.WalletChanges))

// changeWallets calls change for each of the buckets that is a wallet, and writes the changes. The transaction must have
// seen their rows readable. It reads the budgets first, so that it does not conflict with the orders of campaigns.
func (m *Migration) changeWallets(tx kv.Tx, ids []ledger.BucketID, change walletChange) error {
	if len(ids) == 0 {
		return nil
	}

	cache := books.New(tx, m.keys, m.db.Now(), writer)
	for _, id := range ids {
		cache.PrefetchBudget(id.Budget)
	}
	incarnation, err := m.db.Incarnation(tx)
	if err != nil {
		return err
	}

	var wallets []ledger.BucketID
	for _, id := range ids {
		budget, err := cache.Budget(id.Budget)
		if err != nil && !schema.IsCorrupt(err) {
			return err
		}
		if budget != nil && budget.Kind == ledger.KindWallet {
			cache.PrefetchBucket(id)
			wallets = append(wallets, id)
		}
	}

	for _, id := range wallets {
		row, err := cache.Bucket(id)
		if err != nil {
			return err
		}

		budget, _ := cache.Cached(id.Budget)
		change(budget, &row.Value, cache.Migrate)
	}

	cache.Flush(incarnation)
	return nil
}
