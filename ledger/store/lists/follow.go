package lists

import (
	"context"
	"errors"

	"github.com/coffer-ledger/coffer/ledger"
	"github.com/coffer-ledger/coffer/ledger/event"
	"github.com/coffer-ledger/coffer/ledger/kv"
	"github.com/coffer-ledger/coffer/ledger/store/calls"
	"github.com/coffer-ledger/coffer/ledger/store/db"
	"github.com/coffer-ledger/coffer/ledger/store/internal/charges"
	"github.com/coffer-ledger/coffer/ledger/store/internal/sums"
	"github.com/coffer-ledger/coffer/ledger/store/outbox"
	"github.com/coffer-ledger/coffer/ledger/store/schema"
	"github.com/coffer-ledger/coffer/ledger/store/views"
)

const (
	// pageEntries is the maximum number of entries indexed per transaction, unless a single block has more. With
	// fields of the maximum size, 485 entries would fill a transaction. The limit also bounds how long other commits
	// wait for this one.
	pageEntries = 400
	// remotePageEntries replaces it on a remote store, where each read and write counts. An order whose entries are in
	// several transactions is read in each, and changes its rows again.
	remotePageEntries = 8 * pageEntries
	// maxPagesPerCall is the maximum number of transactions per partition in one Follow call.
	maxPagesPerCall = 16
	// backfillBlocks is the number of blocks, of up to 64 KiB each, per backfill transaction.
	backfillBlocks = 8
)

// Lists maintains and queries the order index. It is safe for concurrent use.
type Lists struct {
	db     *db.DB
	keys   *schema.Keys
	views  *views.Views
	outbox *outbox.Outbox
	calls  *calls.Calls
	sums   *sums.Store
}

// New returns the order index of a store, and registers it with o.
func New(d *db.DB, v *views.Views, o *outbox.Outbox, c *calls.Calls) *Lists {
	x := &Lists{db: d, keys: &d.Keys, views: v, outbox: o, calls: c, sums: sums.New(d, v)}
	o.UseIndexer(x)
	return x
}

// Follow indexes a batch of new entries. It returns the number indexed and whether more are waiting. If several calls
// run concurrently, only one makes progress in each partition; see [db.WithPartitions].
func (x *Lists) Follow(ctx context.Context) (entries int, more bool, err error) {
	b, err := x.backlog(ctx)
	if schema.IsCorrupt(err) && !b.missing {
		entries, _, othersErr := x.followPartitions(ctx, b.cursors, db.ScanWidth(ctx))
		return entries, false, errors.Join(err, othersErr)
	}
	if err != nil {
		return 0, false, err
	}
	if b.missing {
		return 0, true, x.initIndex(ctx)
	}

	entries, more, err = x.followPartitions(ctx, b.cursors, db.ScanWidth(ctx))
	if errors.Is(err, &ledger.Rejection{Code: ledger.EventsTrimmed}) {
		return entries, true, x.Drop(ctx) // the index was disabled, or a node of 0.4.0 has trimmed
	}
	if err != nil {
		return entries, false, err
	}

	if b.charges.Queued {
		if err := charges.Work(ctx, x.db, entries); err != nil {
			return entries, false, err
		}
	}

	if !db.OwnsRest(ctx) {
		return entries, more, nil
	}
	for _, step := range x.buildSteps(&b) {
		hasMore, err := step(ctx)
		if err != nil {
			return entries, false, err
		}
		more = more || hasMore
	}
	if !b.backfill {
		return entries, more, nil
	}
	n, hasMore, err := x.backfill(ctx, db.BatchSize(ctx, backfillBlocks))
	return entries + n, more || hasMore, err
}

// Drop deletes the index. Follow rebuilds it.
func (x *Lists) Drop(ctx context.Context) error {
	return x.db.Transact(ctx, func(tx kv.Tx, _ kv.Attempt) error {
		tx.ClearRange(x.keys.IndexAll())
		return nil
	})
}

// DropTotals deletes the sums of reports and the totals of large wallets, and starts the indexes of budgets over. Follow
// rebuilds them.
func (x *Lists) DropTotals(ctx context.Context) error {
	return x.db.Transact(ctx, func(tx kv.Tx, _ kv.Attempt) error {
		tx.ClearRange(x.keys.Sums().All())
		tx.Clear(x.keys.CatalogBackfill())
		return nil
	})
}

// initIndex sets the cursors to the end of the outbox and schedules a backfill of all existing blocks.
func (x *Lists) initIndex(ctx context.Context) error {
	ends := make([]event.Position, schema.Partitions)
	for p := range ends {
		var err error
		if ends[p], err = x.outbox.EndOfEvents(ctx, uint64(p)); err != nil {
			return err
		}
	}
	return x.db.Transact(ctx, func(tx kv.Tx, _ kv.Attempt) error {
		if _, ok, err := tx.Get(x.keys.IndexCursor(0)).Wait(); err != nil || ok {
			return err
		}
		tx.ClearRange(x.keys.Sums().All()) // they would miss the blocks that the cursors skip
		for p := range ends {
			tx.Set(x.keys.IndexCursor(uint64(p)), schema.EncodePosition(ends[p]))
		}
		tx.Set(x.keys.IndexBackfill(), x.keys.Relative(x.keys.Table(schema.TableBlock).All().Begin))
		return nil
	})
}

// backfill indexes up to limit of the blocks that predate the index, or fewer if their index rows do not fit in one
// transaction.
func (x *Lists) backfill(ctx context.Context, limit int) (entries int, more bool, err error) {
	err = x.db.Transact(ctx, func(tx kv.Tx, _ kv.Attempt) error {
		from, ok, err := tx.Get(x.keys.IndexBackfill()).Wait()
		if err != nil || !ok {
			return err
		}
		remaining := kv.Range{Begin: x.keys.Absolute(from), End: x.keys.Table(schema.TableBlock).All().End}
		rows, truncated, err := tx.Snapshot().Range(remaining, kv.RangeOptions{Limit: limit}).Wait()
		if err != nil {
			return err
		}
		blocks := make([]*ledger.Block, 0, len(rows))
		for _, row := range rows {
			if b, err := x.keys.ReadBlock(row.Key, row.Value); err == nil { // the audit reports unreadable blocks
				blocks = append(blocks, b)
			}
		}
		if more = truncated; more {
			tx.Set(x.keys.IndexBackfill(), x.keys.Relative(kv.After(rows[len(rows)-1].Key)))
		} else {
			tx.Clear(x.keys.IndexBackfill())
		}
		// The blocks' outbox pointers are unknown here, so every reservation is read. A concurrent change to one of
		// the reservations makes the transaction retry.
		entries, err = x.indexBlocks(tx, newReservationReads(tx), blocks, make([][]byte, len(blocks)))
		return err
	})
	if errors.Is(err, kv.ErrTxTooLarge) && limit > 1 {
		return x.backfill(ctx, limit/2)
	}
	if err != nil {
		return 0, false, err
	}
	return entries, more, nil
}

// Reindex indexes one block. If there is no index, it does nothing, because the backfill of a new index covers every
// block.
func (x *Lists) Reindex(ctx context.Context, b *ledger.Block) error {
	return x.db.Transact(ctx, func(tx kv.Tx, _ kv.Attempt) error {
		_, exists, err := tx.Get(x.keys.IndexCursor(0)).Wait()
		if err != nil || !exists {
			return err
		}
		if _, err = x.indexBlocks(tx, newReservationReads(tx), []*ledger.Block{b}, [][]byte{nil}); err != nil {
			return err
		}
		return x.sums.Follow(tx, tx.Snapshot(), []*ledger.Block{b})
	})
}
