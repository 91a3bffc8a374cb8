package charges

import (
	"cmp"
	"context"
	"errors"
	"slices"

	"github.com/coffer-ledger/coffer/ledger"
	"github.com/coffer-ledger/coffer/ledger/kv"
	"github.com/coffer-ledger/coffer/ledger/store/db"
	"github.com/coffer-ledger/coffer/ledger/store/schema"
)

const (
	// leavesPerRead is the number of leaves that share one read of their files. Their charges are held in memory.
	leavesPerRead = 64
	// archivedLeavesPerCall bounds how long TotalArchived keeps its caller from archiving.
	archivedLeavesPerCall = 512
)

var (
	errOutdated = errors.New("charges have changed since they were read from the archive")
	errEnough   = errors.New("enough leaves for one call")
)

// History is a range of a wallet's entries, which was read outside any transaction.
type History struct {
	Blocks []*ledger.Block
	// Archived holds the charges behind their costs that have left the store.
	Archived map[ledger.OrderKey]*ledger.Reservation
}

// HistoryReader reads the entries first through last.
type HistoryReader func(ctx context.Context, wallet ledger.BucketID, first, last uint64) (History, error)

// TotalArchived totals some of the leaves that wait for the archive, in the partitions of ctx.
func TotalArchived(ctx context.Context, d *db.DB, read HistoryReader) error {
	done := 0
	err := d.Scan(ctx, d.Keys.Sums().Uint(subArchived).All(), func(rows []kv.KeyValue) error {
		for _, row := range rows {
			leaf, ok := archivedLeaf(&d.Keys, row.Key)
			if !ok || !db.Owns(ctx, schema.PartitionOf(leaf.bucket())) {
				continue
			}

			// The audit reports what is missing or damaged, and the other wallets proceed.
			n, err := totalUpTo(ctx, d, leaf, read)
			staysQueued := errors.Is(err, errOutdated) || errors.Is(err, &ledger.Rejection{Code: ledger.Gone}) || schema.IsCorrupt(err)
			if err != nil && !staysQueued {
				return err
			}

			done += n
			if done >= archivedLeavesPerCall {
				return errEnough
			}
		}
		return nil
	})
	if errors.Is(err, errEnough) {
		return nil
	}
	return err
}

// totalUpTo totals a leaf and those shortly before it that have no rows. It returns for how many it has read the archive.
func totalUpTo(ctx context.Context, d *db.DB, newest span, read HistoryReader) (int, error) {
	var missing []span
	var edits int64
	err := d.Transact(ctx, func(tx kv.Tx, _ kv.Attempt) (err error) {
		missing, err = missingUpTo(tx, &d.Keys, newest)
		if err != nil || len(missing) == 0 {
			return err
		}
		edits, err = countEdits(tx.Snapshot(), d, newest.wallet.Tenant)
		return err
	})
	if err != nil || len(missing) == 0 {
		return 0, err
	}

	history, err := read(ctx, newest.bucket(), missing[0].first(), newest.last())
	if err != nil {
		return 0, err
	}

	for i := 0; err == nil && i < len(missing); i++ {
		err = d.Transact(ctx, func(tx kv.Tx, _ kv.Attempt) error {
			current, err := countEdits(tx, d, newest.wallet.Tenant)
			if err != nil || current != edits {
				return cmp.Or(err, errOutdated)
			}
			return totalLeaf(tx, d, missing[i], history)
		})
	}
	return len(missing), err
}

// missingUpTo returns the leaves to total for a queued one, ascending. If that has its row, it leaves the queue instead.
func missingUpTo(tx kv.Tx, k *schema.Keys, newest span) (missing []span, err error) {
	_, exists, err := tx.Get(newest.key(k)).Wait()
	if err != nil || exists {
		tx.Clear(newest.archivedKey(k))
		return nil, err
	}

	leaf := span{wallet: newest.wallet, index: newest.index - newest.index%leavesPerRead}
	rows, _, err := tx.Range(kv.Range{Begin: leaf.key(k), End: newest.key(k)}, kv.RangeOptions{}).Wait()
	for ; leaf.index <= newest.index; leaf.index++ {
		if !slices.ContainsFunc(rows, func(row kv.KeyValue) bool { return string(row.Key) == string(leaf.key(k)) }) {
			missing = append(missing, leaf)
		}
	}
	return missing, err
}

// countEdits returns the number of edits to archive files, or errOutdated during an edit of one of the tenant's.
func countEdits(r kv.Reader, d *db.DB, tenant string) (int64, error) {
	count := r.Get(d.Keys.FileEdits())
	marks, _, err := r.Range(editMarks(&d.Keys, tenant).All(), kv.RangeOptions{}).Wait()

	isCurrent := func(mark kv.KeyValue) bool { return schema.DecodeCount(mark.Value) > d.Now().Unix() }
	if err != nil || slices.ContainsFunc(marks, isCurrent) {
		return 0, cmp.Or(err, errOutdated)
	}

	raw, _, err := count.Wait()
	return schema.DecodeCount(raw), err
}
