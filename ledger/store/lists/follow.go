package lists

import (
	"context"
	"errors"

	"github.com/coffer-ledger/coffer/ledger"
	"github.com/coffer-ledger/coffer/ledger/event"
	"github.com/coffer-ledger/coffer/ledger/kv"
	"github.com/coffer-ledger/coffer/ledger/store/calls"
	"github.com/coffer-ledger/coffer/ledger/store/db"
	"github.com/coffer-ledger/coffer/ledger/store/outbox"
	"github.com/coffer-ledger/coffer/ledger/store/schema"
	"github.com/coffer-ledger/coffer/ledger/store/views"
)

const (
	// pageEntries is the most that one transaction indexes, unless a single block has more. Their
	// rows fit with the longest names and attributes, of which 485 fill a transaction, and the
	// commands that commit behind them do not wait long.
	pageEntries = 400
	// pagesInTurn is how many such transactions a busy partition gets before the others are looked at.
	pagesInTurn = 16
	// backfillBlocks is how many blocks are read at once of those that were there before;
	// a block has up to 64 KiB.
	backfillBlocks = 8
)

// Lists follow the ledger and tell what they met. They are safe for concurrent use.
type Lists struct {
	db     *db.DB
	keys   *schema.Keys
	views  *views.Views
	outbox *outbox.Outbox
	calls  *calls.Calls
}

// New makes the lists of a store.
func New(d *db.DB, v *views.Views, o *outbox.Outbox, c *calls.Calls) *Lists {
	return &Lists{db: d, keys: &d.Keys, views: v, outbox: o, calls: c}
}

// errMoved says that another one has followed the ledger meanwhile.
var errMoved = errors.New("the index was followed by another process")

// Follow indexes a part of what is new in the ledger, and tells how many entries that were,
// and whether there is more already. Of several that follow at once all but one do nothing.
func (x *Lists) Follow(ctx context.Context) (entries int, more bool, err error) {
	at, err := x.cursors(ctx)
	if err != nil {
		return 0, false, err
	}
	if at == nil {
		return 0, true, x.begin(ctx)
	}
	for p := range at {
		n, rest, err := x.partition(ctx, at[p])
		if trimmed := (*ledger.Rejection)(nil); errors.As(err, &trimmed) && trimmed.Code == ledger.EventsTrimmed {
			return entries, true, x.Drop(ctx) // nobody followed for longer than events are kept
		}
		if err != nil {
			return entries, false, err
		}
		entries, more = entries+n, more || rest
	}
	n, rest, err := x.backfill(ctx, backfillBlocks)
	return entries + n, more || rest, err
}

// Drop removes the index. Follow makes it again.
func (x *Lists) Drop(ctx context.Context) error {
	return x.db.Transact(ctx, func(tx kv.Tx, _ kv.Attempt) error {
		tx.ClearRange(x.keys.IndexAll())
		return nil
	})
}

// cursors are how far the partitions were followed, nil where there is no index.
func (x *Lists) cursors(ctx context.Context) (at []event.Position, err error) {
	err = x.db.Read(ctx, func(r kv.Reader) error {
		at = make([]event.Position, schema.Partitions)
		rows := make([]kv.Value, schema.Partitions)
		for p := range rows {
			rows[p] = r.Get(x.keys.IndexCursor(uint64(p)))
		}
		for p, v := range rows {
			if _, ok, err := v.Wait(); err != nil || !ok {
				at = nil
				return err
			}
			if at[p], err = x.keys.PositionIn(v, uint64(p)); err != nil {
				return err
			}
		}
		return nil
	})
	return at, err
}

// begin has events followed from now on, and the blocks that are there already read from the
// first one on.
func (x *Lists) begin(ctx context.Context) error {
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
		for p := range ends {
			tx.Set(x.keys.IndexCursor(uint64(p)), schema.EncodePosition(ends[p]))
		}
		tx.Set(x.keys.IndexBackfill(), x.keys.Relative(x.keys.Table(schema.TableBlock).All().Begin))
		return nil
	})
}

// partition indexes what comes after a position, for one turn.
func (x *Lists) partition(ctx context.Context, at event.Position) (entries int, more bool, err error) {
	for range pagesInTurn {
		page, err := x.outbox.ReadBlocks(ctx, at, pageEntries)
		if err != nil || page.Next == at {
			return entries, false, err
		}
		n, err := x.advance(ctx, at, &page)
		if errors.Is(err, errMoved) {
			return entries, false, nil
		}
		if err != nil {
			return entries, false, err
		}
		if entries += n; !page.More {
			return entries, false, nil
		}
		at = page.Next
	}
	return entries, true, nil
}

// advance indexes the page that comes after a position, and moves the cursor past it.
func (x *Lists) advance(ctx context.Context, from event.Position, page *outbox.BlockPage) (entries int, err error) {
	cursor := x.keys.IndexCursor(from.Partition)
	err = x.db.Transact(ctx, func(tx kv.Tx, _ kv.Attempt) error {
		now, err := x.keys.PositionIn(tx.Get(cursor), from.Partition)
		if err != nil {
			return err
		}
		if now != from {
			return errMoved
		}
		tx.Set(cursor, schema.EncodePosition(page.Next))
		// A reservation that changes meanwhile is no conflict: the change is an event that comes later.
		entries, err = x.add(tx, tx.Snapshot(), page.Blocks, page.Plain)
		return err
	})
	return entries, err
}

// backfill indexes the next of the blocks that were there when the index began: up to limit
// of them, and fewer where their rows do not fit into a transaction.
func (x *Lists) backfill(ctx context.Context, limit int) (entries int, more bool, err error) {
	err = x.db.Transact(ctx, func(tx kv.Tx, _ kv.Attempt) error {
		from, ok, err := tx.Get(x.keys.IndexBackfill()).Wait()
		if err != nil || !ok {
			return err
		}
		rest := kv.Range{Begin: x.keys.Absolute(from), End: x.keys.Table(schema.TableBlock).All().End}
		rows, cut, err := tx.Snapshot().Range(rest, kv.RangeOptions{Limit: limit}).Wait()
		if err != nil {
			return err
		}
		blocks := make([]*ledger.Block, 0, len(rows))
		for _, row := range rows {
			if b, err := x.keys.ReadBlock(row.Key, row.Value); err == nil { // the audit names those that cannot be read
				blocks = append(blocks, b)
			}
		}
		if more = cut; more {
			tx.Set(x.keys.IndexBackfill(), x.keys.Relative(kv.After(rows[len(rows)-1].Key)))
		} else {
			tx.Clear(x.keys.IndexBackfill())
		}
		// No block is known to be plain here. A reservation that changes meanwhile makes the transaction run again.
		entries, err = x.add(tx, tx, blocks, make([]bool, len(blocks)))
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
