package charges

import (
	"cmp"
	"context"
	"slices"
	"time"

	"github.com/coffer-ledger/coffer/ledger"
	"github.com/coffer-ledger/coffer/ledger/kv"
	"github.com/coffer-ledger/coffer/ledger/store/db"
	"github.com/coffer-ledger/coffer/ledger/store/schema"
)

const (
	// leavesPerRound is the number of one partition's leaves that are totalled before the other partitions have their turn.
	leavesPerRound = 4
	// spareLeaves is the number of leaves that a call of Work totals without new entries. It paces the work on history.
	spareLeaves = 16
)

// Follow queues the leaves that new blocks complete. It reads nothing. A leaf that it misses is queued by the next one.
func Follow(tx kv.Tx, d *db.DB, blocks []*ledger.Block) {
	for _, b := range blocks {
		for i := range b.Entries {
			en := &b.Entries[i]
			inWallet := b.Wallet.Known || en.Benefit == ledger.ChargeBenefit
			if inWallet && en.Seq > 0 && en.Seq%LeafEntries == 0 {
				enqueue(tx, &d.Keys, spanAt(b.Bucket.Budget, 0, en.Seq), time.Time{})
			}
		}
	}
}

// Backlog says whether [Work] and [Backfill] have something to do.
type Backlog struct{ Queued, Backfill bool }

// ReadBacklog issues the reads of the backlog, and returns a function that waits for them.
func ReadBacklog(r kv.Reader, d *db.DB) func() (Backlog, error) {
	first := r.Range(d.Keys.Sums().Uint(subQueue).All(), kv.RangeOptions{Limit: 1})
	cursor := r.Get(backfillCursor(&d.Keys))

	return func() (Backlog, error) {
		rows, _, queueErr := first.Wait()
		_, pending, cursorErr := awaitBackfill(cursor)

		return Backlog{Queued: len(rows) > 0, Backfill: pending}, cmp.Or(queueErr, cursorErr)
	}
}

// Work totals some of the queued leaves in the partitions of ctx. followed is the number of entries that the caller has
// just indexed. Work allows itself twice as many, so it keeps up at any rate, and history never holds up the index.
func Work(ctx context.Context, d *db.DB, followed int) error {
	for allowed := spareLeaves + 2*followed/LeafEntries; allowed > 0; {
		queues, err := readDue(ctx, d)
		due := len(slices.Concat(queues...))
		if err != nil || due == 0 {
			return err
		}

		// The leaves of one wallet share their longer spans, so they would conflict if they ran together.
		err = db.Overlap(ctx, len(queues), db.ScanWidth(ctx), func(i int) error { return totalQueued(ctx, d, queues[i]) })
		if err != nil {
			return err
		}
		allowed -= due
	}
	return nil
}

// readDue returns the first keys that are due in each partition's queue.
func readDue(ctx context.Context, d *db.DB) ([][]schema.Key, error) {
	end := d.Now().Add(time.Millisecond)
	return db.ReadEach(ctx, d, db.Owned(ctx), schema.Partitions, func(r kv.Reader, partition uint64) (keys []schema.Key, err error) {
		due := kv.Range{Begin: queueOf(&d.Keys, partition), End: queueOf(&d.Keys, partition).Since(end)}
		rows, _, err := r.Range(due, kv.RangeOptions{Limit: leavesPerRound}).Wait()
		for _, row := range rows {
			keys = append(keys, slices.Clone(row.Key))
		}
		return keys, err
	})
}

func totalQueued(ctx context.Context, d *db.DB, queue []schema.Key) error {
	for _, key := range queue {
		err := d.Transact(ctx, func(tx kv.Tx, _ kv.Attempt) error {
			tx.Clear(key)

			leaf, ok := queuedLeaf(&d.Keys, key)
			if !ok {
				return nil
			}
			return totalLeaf(tx, d, leaf, History{})
		})
		if err != nil {
			return err
		}
	}
	return nil
}
