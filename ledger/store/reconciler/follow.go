package reconciler

import (
	"context"
	"errors"
	"slices"
	"time"

	"github.com/coffer-ledger/coffer/ledger"
	"github.com/coffer-ledger/coffer/ledger/casefile"
	"github.com/coffer-ledger/coffer/ledger/difference"
	"github.com/coffer-ledger/coffer/ledger/event"
	"github.com/coffer-ledger/coffer/ledger/kv"
	"github.com/coffer-ledger/coffer/ledger/store/db"
	"github.com/coffer-ledger/coffer/ledger/store/outbox"
	"github.com/coffer-ledger/coffer/ledger/store/schema"
)

const (
	// pageEntries is the maximum number of a partition's entries in a Part, unless a single block has more.
	pageEntries = 1024
	// pageOrders is the maximum number of orders that [Reconciler.Open] returns. It also limits the change markers that
	// [Reconciler.Changed] reads in each of their two key layouts.
	pageOrders = 1024
)

// Part is a batch of changed orders that are due for comparison.
type Part struct {
	// Orders lists the orders to compare, without duplicates.
	Orders []Key
	// Due is the time of the first change after this batch, or zero if unknown. Asking for the changes before that time
	// returns no further orders.
	Due time.Time
	// More reports whether another batch is already available.
	More bool
	// Lost reports that earlier events were trimmed before their orders were compared.
	Lost bool
	// causes holds the entries that make each order due. It is nil if the orders come from change markers.
	causes map[Key][]entryID
	// done saves the progress after the orders have been compared.
	done func(tx kv.Tx) error
}

// Done acknowledges a batch after its orders have been compared, so that it is not returned again.
func (r *Reconciler) Done(ctx context.Context, p *Part) error {
	if p.done == nil {
		return nil
	}
	return r.db.Transact(ctx, func(tx kv.Tx, _ kv.Attempt) error { return p.done(tx) })
}

// Entries reads a partition's next ledger entries, up to the given time, and returns the orders that they belong to.
func (r *Reconciler) Entries(ctx context.Context, partition uint64, before time.Time) (p Part, err error) {
	p, due, err := r.EntriesOf(ctx, []uint64{partition}, before)
	if err == nil {
		p.Due = due[0]
	}
	return p, err
}

// EntriesOf is like Entries for several partitions, which share their transactions. It returns each one's Part.Due in due.
// It fails if one of several is damaged or has lost events; ask for each alone then.
func (r *Reconciler) EntriesOf(ctx context.Context, partitions []uint64, before time.Time) (p Part, due []time.Time, err error) {
	stored, err := db.ReadEach(ctx, r.db, partitions, schema.Partitions, r.readCursor)
	if err != nil {
		return p, nil, err
	}

	cursors := slices.Clone(stored)
	for i, partition := range partitions {
		if cursors[i].IsZero() {
			cursors[i] = outbox.StartOfEvents(partition)
		}
	}

	limit := db.BatchSize(ctx, pageEntries)
	pages, err := r.outbox.ReadPages(ctx, cursors, limit, before)
	lost := len(partitions) == 1 && errors.Is(err, &ledger.Rejection{Code: ledger.EventsTrimmed})
	if lost {
		pages, err = r.outbox.ReadPages(ctx, []event.Position{outbox.StartOfEvents(partitions[0])}, limit, before)
	}
	p.Lost = lost
	if err != nil {
		return p, nil, err
	}

	var moves []move
	var blocks []*ledger.Block
	for i := range pages {
		page := &pages[i]
		due = append(due, cutPage(page, cursors[i], before))
		p.More = p.More || page.More
		if page.Next != stored[i] {
			moves = append(moves, move{partitions[i], stored[i], page.Next, page.Blocks})
			blocks = append(blocks, page.Blocks...)
		}
	}

	if len(moves) > 0 {
		p.addOrders(blocks)
		p.done = func(tx kv.Tx) error { return r.advance(tx, moves, lost) }
	}
	return p, due, nil
}

func (r *Reconciler) readCursor(tx kv.Reader, partition uint64) (event.Position, error) {
	return r.keys.AwaitPosition(tx.Get(r.keys.ReconcileCursor(partition)), partition)
}

// cutPage ends the page of a cursor before its first block after a time. It returns that block's time, if there is one.
func cutPage(page *outbox.BlockPage, cursor event.Position, before time.Time) (due time.Time) {
	n := slices.IndexFunc(page.Blocks, func(b *ledger.Block) bool { return b.Time.After(before) })
	if n < 0 {
		return time.Time{}
	}

	due = page.Blocks[n].Time
	page.Blocks, page.Next, page.More = page.Blocks[:n], cursor, false
	if n > 0 {
		page.Next = page.Ends[n-1]
	}
	return due
}

// A move takes a partition's cursor past some blocks.
type move struct {
	partition uint64
	from, to  event.Position
	blocks    []*ledger.Block
}

// advance moves cursors, except those that another process has moved first.
func (r *Reconciler) advance(tx kv.Tx, moves []move, trimmed bool) error {
	stored, err := db.Gather(tx, moves, func(tx kv.Reader, m move) (event.Position, error) { return r.readCursor(tx, m.partition) })
	if err != nil {
		return err
	}

	var blocks []*ledger.Block
	for i, m := range moves {
		if stored[i] == m.from {
			tx.Set(r.keys.ReconcileCursor(m.partition), schema.EncodePosition(m.to))
			blocks = append(blocks, m.blocks...)
		}
	}

	blocks = slices.DeleteFunc(blocks, func(b *ledger.Block) bool { return b.First == 0 }) // rows of milestones
	return r.checkSequence(tx, blocks, trimmed)
}

// needsComparison reports whether an entry makes its order due for comparison. Entries that open or extend a hold do
// not: the order is compared when a later entry ends the hold. Of a charge's entries only a reclaim does, because it
// may resolve a fact in state EXCEPTION.
func needsComparison(en *ledger.Entry) bool {
	if en.Benefit == ledger.ChargeBenefit {
		return en.Type == ledger.EntryReclaim
	}
	keepsHolding := en.Type.Opens() || en.Type == ledger.EntryExtend || en.Type == ledger.EntryAdjust && en.Delta.Reserved >= 0
	return en.Order != "" && !keepsHolding
}

// Open lists the orders that have open cases; it opens nothing. It returns one page and the next cursor. Pass an empty
// cursor for the first page. After the last page, the returned cursor is empty.
func (r *Reconciler) Open(ctx context.Context, cursor []byte) (orders []Key, next []byte, err error) {
	var ranges []kv.Range
	for _, kind := range difference.Kinds {
		ranges = appendFrom(ranges, r.keys.OpenCases(kind), cursor)
	}
	var open []casefile.Case
	err = r.db.Read(ctx, func(tx kv.Reader) (err error) {
		open, next, err = r.readOpenCases(tx, ranges...)
		return err
	})
	seen := map[Key]bool{}
	for _, c := range open {
		if k := (Key{c.Tenant, c.Order}); !seen[k] {
			seen[k] = true
			orders = append(orders, k)
		}
	}
	return orders, next, err
}

// readOpenCases reads up to pageOrders cases from ascending ranges of the OpenCases index. The result next is the
// cursor of the next page, or nil after the last page.
func (r *Reconciler) readOpenCases(tx kv.Reader, ranges ...kv.Range) (open []casefile.Case, next []byte, err error) {
	pages, err := db.Gather(tx, ranges, func(tx kv.Reader, rng kv.Range) ([]kv.KeyValue, error) {
		rows, _, err := tx.Range(rng, kv.RangeOptions{Limit: pageOrders}).Wait()
		return rows, err
	})
	if err != nil {
		return nil, nil, err
	}
	rows := slices.Concat(pages...)
	if len(rows) >= pageOrders {
		rows, next = rows[:pageOrders], kv.After(rows[pageOrders-1].Key)
	}
	open, err = schema.Cases.ResolveAll(r.keys, tx, rows)
	return open, next, err
}
