// Package books caches budgets and buckets within one transaction attempt, and writes their entries: blocks, outbox
// pointers and expiry rows.
package books

import (
	"iter"
	"time"

	"github.com/coffer-ledger/coffer/ledger"
	"github.com/coffer-ledger/coffer/ledger/internal/lots"
	"github.com/coffer-ledger/coffer/ledger/kv"
	"github.com/coffer-ledger/coffer/ledger/store/internal/cell"
	"github.com/coffer-ledger/coffer/ledger/store/schema"
)

// Books holds the budgets and buckets that a transaction has read, with its changes.
type Books struct {
	// Expected estimates the number of entries that the transaction appends.
	Expected int
	// Applying is set while a change of several entries is incomplete. A panic during that time must abort the attempt.
	Applying bool
	// Resent is set while a resent command runs, and marks the entries that it causes.
	Resent bool
	// Undated saves the read of the tenants' cutoffs, which only date blocks. It is for a dry run.
	Undated bool
	// Before, if not nil, collects the buckets as they were before their first change, for a preview.
	Before map[ledger.BucketID]ledger.Bucket

	tx     kv.Tx
	keys   *schema.Keys
	now    time.Time
	writer string

	budgets  cell.Map[ledger.BudgetID, budgetRow]
	buckets  cell.Map[ledger.BucketID, Bucket]
	modified []*Bucket // in order of first modification
	// due holds the new expiry rows. Flush adds walletHolds, those of carts, to them.
	due         []dueGroup
	walletHolds []dueHold
	// wallets holds the rows of lots by tenant, and rewritten the wallets that have changed without an entry.
	wallets   cell.Map[string, Wallets]
	rewritten []*Bucket
	// cutoffs holds the read of each tenant's final cutoff.
	cutoffs []tenantCutoff
	// lastBudget and lastBucket save a lookup, because consecutive commands usually use the same bucket.
	lastBudget *budgetRow
	lastBucket *Bucket
}

// New returns the Books of tx. writer is the node ID that its blocks record.
func New(tx kv.Tx, keys *schema.Keys, now time.Time, writer string) Books {
	return Books{tx: tx, keys: keys, now: now, writer: writer}
}

type budgetRow struct {
	cell.Cell[*ledger.Budget]
	id ledger.BudgetID
	// stored is the definition as it was read, and final the cutoff of its tenant.
	stored *ledger.Budget
	final  time.Time
	// allLoaded is set once all buckets of the budget are loaded. allPinned is set once the transaction has a read
	// conflict on the key range of those buckets, so that it also conflicts with the creation of a bucket.
	allLoaded, allPinned bool
	// all is the read that PrefetchAll has issued, until it is awaited.
	all kv.Rows
}

// Bucket is a cached bucket. Only Books changes it.
type Bucket struct {
	cell.Cell[ledger.Bucket]
	// owned is set if the batch's order commands may use the bucket.
	owned bool
	// unchecked is what has happened since the balance was last compared with the wallet's alert.
	unchecked ledger.AlertCheck
	// drawn is the amount that orders have taken from the available balance. Returns do not lower it.
	drawn int64
	// last is the stored timestamp of the bucket's last block.
	last time.Time
	// storedSeq is the sequence number with which the bucket was read, once it is Dirty.
	storedSeq uint64
	// storedBooks are the books of a wallet at that time.
	storedBooks *lots.Books
	// ended dates the breakage since then.
	ended lots.Endings
	// attributes lists the new attempts that have attributes, in entry order.
	attributes []schema.EntryAttributes
	writer     schema.BlockWriter
	full       []schema.BlockWriter // filled blocks that precede the one in writer
}

func (b *Books) budgetRow(id ledger.BudgetID) *budgetRow {
	if b.lastBudget == nil || b.lastBudget.id != id {
		b.lastBudget = b.budgets.Get(id, func() *budgetRow {
			return &budgetRow{Cell: cell.Cell[*ledger.Budget]{Key: b.keys.Budget(id)}, id: id}
		})
	}
	return b.lastBudget
}

// PrefetchBudget issues the read of a budget.
func (b *Books) PrefetchBudget(id ledger.BudgetID) {
	b.budgetRow(id).Prefetch(b.tx, cell.Serializable)
	b.readCutoff(id.Tenant)
}

// Budget returns a budget, or nil if it does not exist.
func (b *Books) Budget(id ledger.BudgetID) (_ *ledger.Budget, err error) {
	row := b.budgetRow(id)
	if row.Loaded() {
		return row.Value, nil
	}

	b.PrefetchBudget(id)
	if row.final, err = schema.AwaitCutoff(b.readCutoff(id.Tenant)); err != nil {
		return nil, err
	}
	err = row.Load(b.tx, cell.Serializable, func(raw []byte) (*ledger.Budget, error) {
		budget, err := schema.DecodeBudget(id, raw)
		if err != nil {
			return nil, schema.Corrupt("budget "+id.String(), err)
		}
		return budget, nil
	})
	row.stored = row.Value
	return row.Value, err
}

// Cached is like Budget, but reads nothing. It reports whether the budget has been loaded.
func (b *Books) Cached(id ledger.BudgetID) (budget *ledger.Budget, loaded bool) {
	row := b.lastBudget
	if row == nil || row.id != id {
		row = b.budgets[id]
	}
	if row == nil {
		return nil, false
	}
	return row.Value, row.Loaded()
}

// Issued reports whether the read of a budget has been issued.
func (b *Books) Issued(id ledger.BudgetID) bool { return b.budgets[id] != nil }

// Budgets yields the result of Cached for each budget whose read has been issued.
func (b *Books) Budgets() iter.Seq2[ledger.BudgetID, *ledger.Budget] {
	return func(yield func(ledger.BudgetID, *ledger.Budget) bool) {
		for id, row := range b.budgets {
			if !yield(id, row.Value) {
				return
			}
		}
	}
}

func (b *Books) bucketRow(id ledger.BucketID) *Bucket {
	return b.buckets.Get(id, func() *Bucket {
		return &Bucket{Cell: cell.Cell[ledger.Bucket]{Key: b.keys.Bucket(id), Value: ledger.Bucket{ID: id}}}
	})
}

// PrefetchBucket issues the reads of a bucket and its budget.
func (b *Books) PrefetchBucket(id ledger.BucketID) {
	b.PrefetchBudget(id.Budget)
	if b.budgetRow(id.Budget).all == nil {
		b.bucketRow(id).Prefetch(b.tx, cell.Serializable)
	}
}

// PrefetchPeek is like PrefetchBucket for [Books.Peek].
func (b *Books) PrefetchPeek(id ledger.BucketID) {
	b.PrefetchBudget(id.Budget)
	if b.budgetRow(id.Budget).all == nil {
		b.bucketRow(id).Prefetch(b.tx, cell.Snapshot)
	}
}

// PrefetchAll issues the reads of a budget and all its buckets. It adds no conflict on buckets.
func (b *Books) PrefetchAll(id ledger.BudgetID) {
	b.PrefetchBudget(id)
	if row := b.budgetRow(id); row.all == nil && !row.allLoaded {
		row.all = b.tx.Snapshot().Range(b.keys.BucketsOf(id), kv.RangeOptions{})
	}
}

// NumBuckets returns the number of buckets whose read has been issued.
func (b *Books) NumBuckets() int { return len(b.buckets) }

// Bucket returns a bucket, which may not exist, with a read conflict.
func (b *Books) Bucket(id ledger.BucketID) (*Bucket, error) { return b.load(id, cell.Serializable) }

// Peek returns the sequence number of a bucket's last entry, without a read conflict.
func (b *Books) Peek(id ledger.BucketID) (seq uint64, err error) {
	k, err := b.load(id, cell.Snapshot)
	if err != nil {
		return 0, err
	}
	return k.Value.Seq, nil
}

// StoredSeq returns the sequence number with which a bucket was read, or false if it was not. It reads nothing, so it also
// works after the attempt has ended.
func (b *Books) StoredSeq(id ledger.BucketID) (seq uint64, ok bool) {
	switch k := b.buckets[id]; {
	case k == nil || !k.Loaded():
		return 0, false
	case k.Dirty:
		return k.storedSeq, true
	default:
		return k.Value.Seq, true
	}
}

func (b *Books) load(id ledger.BucketID, level cell.Isolation) (*Bucket, error) {
	_, err := b.Budget(id.Budget)
	budget := b.budgetRow(id.Budget)
	if err == nil && budget.all != nil {
		err = b.readBuckets(budget)
	}
	if err != nil {
		return nil, err
	}
	k := b.bucketRow(id)
	wasLoaded := k.Loaded()
	err = k.Load(b.tx, level, func(raw []byte) (ledger.Bucket, error) { return decodeBucket(id, raw) })
	if err != nil {
		return nil, err
	}
	if !wasLoaded {
		k.setMinTimestamp(budget, b.now)
		if into := k.Value.MergedInto(); !into.IsZero() {
			b.PrefetchPeek(ledger.BucketID{Budget: into})
		}
	}
	return k, nil
}

func decodeBucket(id ledger.BucketID, raw []byte) (ledger.Bucket, error) {
	bucket, err := schema.DecodeBucket(id, raw)
	if err != nil {
		return bucket, schema.Corrupt("bucket "+id.String(), err)
	}
	return bucket, nil
}

// Own loads buckets with a read conflict, and lets the batch's order commands use them.
func (b *Books) Own(ids ...ledger.BucketID) error {
	for _, id := range ids {
		k, err := b.Bucket(id)
		if err != nil {
			return err
		}
		k.owned = true
	}
	return nil
}

// Owned returns a bucket that was passed to Own, or nil for any other bucket.
func (b *Books) Owned(id ledger.BucketID) *Bucket {
	if b.lastBucket == nil || b.lastBucket.Value.ID != id {
		k := b.buckets[id]
		if k == nil || !k.owned {
			return nil
		}
		b.lastBucket = k
	}
	return b.lastBucket
}

// allBuckets returns all buckets of a budget in index order. A snapshot is safe for two reasons: a rejection based on
// these rows is correct as of the transaction's read version, and cover pins a bucket before it takes funds from it.
func (b *Books) allBuckets(id ledger.BudgetID, level cell.Isolation) ([]*Bucket, error) {
	if _, err := b.Budget(id); err != nil {
		return nil, err
	}
	budget := b.budgetRow(id)
	if !budget.allLoaded {
		if err := b.readBuckets(budget); err != nil {
			return nil, err
		}
	}
	if level == cell.Serializable && !budget.allPinned {
		b.tx.AddReadConflict(b.keys.BucketsOf(id))
		budget.allPinned = true
	}
	var all []*Bucket
	for i := range uint16(ledger.MaxBuckets + 1) {
		if k := b.buckets[ledger.BucketID{Budget: id, Index: i}]; k != nil && k.Exists {
			all = append(all, k)
		}
	}
	return all, nil
}

// readBuckets loads the buckets of a budget that are not loaded yet, with one range read that adds no conflict.
func (b *Books) readBuckets(budget *budgetRow) error {
	b.PrefetchAll(budget.id)
	rows, _, err := budget.all.Wait()
	budget.all = nil
	if err != nil {
		return err
	}
	for _, row := range rows {
		r := b.keys.Read(row.Key, schema.TableBucket)
		id := r.Bucket()
		if err := r.End(); err != nil {
			return schema.Corrupt("bucket key", err)
		}
		k := b.bucketRow(id)
		if k.Loaded() {
			continue // the cached row is more recent
		}
		bucket, err := decodeBucket(id, row.Value)
		if err != nil {
			return err
		}
		k.Fill(bucket, cell.Snapshot)
		k.setMinTimestamp(budget, b.now)
	}
	budget.allLoaded = true
	return nil
}

// Total returns the current balances of a budget, including the transaction's changes. It adds no conflict on buckets.
func (b *Books) Total(id ledger.BudgetID) (total ledger.Balances, err error) {
	buckets, err := b.allBuckets(id, cell.Snapshot)
	for _, k := range buckets {
		total, _ = total.Add(k.Value.Current(b.now).Balances) // budget totals are bounded, so this cannot overflow
	}
	return total, err
}
