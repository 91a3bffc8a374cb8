package reconciler

import (
	"context"
	"errors"
	"fmt"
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
	// pageEntries is the maximum number of entries per Entries call, unless a single block has more.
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
	var cursor event.Position
	err = r.db.Read(ctx, func(tx kv.Reader) (err error) {
		cursor, err = r.keys.AwaitPosition(tx.Get(r.keys.ReconcileCursor(partition)), partition)
		return err
	})
	if err != nil {
		return p, err
	}
	from := cursor
	if from.IsZero() {
		from = outbox.StartOfEvents(partition)
	}
	page, err := r.outbox.ReadBlocksUntil(ctx, from, db.BatchSize(ctx, pageEntries), before)
	if errors.Is(err, &ledger.Rejection{Code: ledger.EventsTrimmed}) {
		p.Lost = true
		page, err = r.outbox.ReadBlocks(ctx, outbox.StartOfEvents(partition), pageEntries)
	}
	if err != nil {
		return p, err
	}
	n := slices.IndexFunc(page.Blocks, func(b *ledger.Block) bool { return b.Time.After(before) })
	next := page.Next
	if p.More = page.More && n < 0; n >= 0 {
		p.Due = page.Blocks[n].Time
		page.Blocks = page.Blocks[:n]
		next = from
		if n > 0 {
			next = page.Ends[n-1]
		}
	}
	if next == cursor {
		return p, nil
	}
	p.addOrders(page.Blocks)
	blocks := slices.DeleteFunc(page.Blocks, func(b *ledger.Block) bool { return b.First == 0 }) // rows of milestones
	trimmed := p.Lost
	p.done = func(tx kv.Tx) error {
		stored, err := r.keys.AwaitPosition(tx.Get(r.keys.ReconcileCursor(partition)), partition)
		if err != nil || stored != cursor {
			return err // if another process has advanced the cursor, there is nothing to save
		}
		tx.Set(r.keys.ReconcileCursor(partition), schema.EncodePosition(next))
		return r.checkSequence(tx, blocks, trimmed)
	}
	return p, nil
}

// needsComparison reports whether an entry makes its order due for comparison. Entries that open or extend a hold do
// not: the order is compared when a later entry ends the hold. Of a charge's entries only a reclaim does, because it
// may resolve a fact in state EXCEPTION.
func needsComparison(en *ledger.Entry) bool {
	if en.Benefit == ledger.JobBenefit {
		return en.Type == ledger.EntryReclaim
	}
	keepsHolding := en.Type.Opens() || en.Type == ledger.EntryExtend || en.Type == ledger.EntryAdjust && en.Delta.Reserved >= 0
	return en.Order != "" && !keepsHolding
}

// checkSequence records each bucket's last seen entry and opens a case for every gap. If trimmed is true, events were
// deleted before they were read, so a gap after a bucket's previously recorded entry is expected and opens no case.
func (r *Reconciler) checkSequence(tx kv.Tx, blocks []*ledger.Block, trimmed bool) error {
	lastSeq, markerReads := map[ledger.BucketID]uint64{}, map[ledger.BucketID]kv.Value{}
	for _, b := range blocks {
		if markerReads[b.Bucket] == nil && !trimmed {
			markerReads[b.Bucket] = tx.Get(r.keys.SeenEvents(b.Bucket))
		}
	}
	var gaps []gap
	for _, b := range blocks {
		prevSeq, known := lastSeq[b.Bucket]
		if !known && !trimmed {
			var err error
			if prevSeq, err = lastSeen(markerReads[b.Bucket]); err != nil {
				return err
			}
		}
		if prevSeq > 0 && b.First > prevSeq+1 {
			gaps = append(gaps, gap{b.Bucket, prevSeq + 1, b.First - 1})
		}
		lastSeq[b.Bucket] = 0 // 0 means unknown; it stays if the block is unreadable and so has no entries
		if n := len(b.Entries); n > 0 {
			lastSeq[b.Bucket] = max(prevSeq, b.Entries[n-1].Seq)
		}
	}
	for id, seq := range lastSeq {
		tx.Set(r.keys.SeenEvents(id), schema.EncodeSeen(seq))
	}
	found, err := db.Gather(tx.Snapshot(), gaps, r.gapCase)
	if err != nil {
		return err
	}
	return r.cases.Change(tx, r.db.Now(), nil, slices.Concat(found...), "")
}

// lastSeen decodes a bucket's marker: the sequence number of the last entry whose event was seen, or 0 if unknown.
func lastSeen(marker kv.Value) (uint64, error) {
	raw, _, err := marker.Wait()
	if err != nil {
		return 0, err
	}
	n, err := schema.DecodeSeen(raw)
	if err != nil {
		return 0, schema.Corrupt("last seen event marker", err)
	}
	return n, nil
}

// gap is an inclusive range of a bucket's entries that have no events.
type gap struct {
	bucket   ledger.BucketID
	from, to uint64
}

// gapCase returns the case for a gap, unless its budget is unreadable. The case's amount is the total that the gap's
// entries moved.
func (r *Reconciler) gapCase(tx kv.Reader, g gap) ([]casefile.Case, error) {
	id, from, to := g.bucket, g.from, g.to
	budgetRow, ok, err := tx.Get(r.keys.Budget(id.Budget)).Wait()
	if err != nil || !ok {
		return nil, err
	}
	budget, err := schema.DecodeBudget(id.Budget, budgetRow)
	if err != nil {
		return nil, nil //nolint:nilerr // the audit reports corrupt budgets
	}
	moved := int64(0)
	rows, _, err := tx.Range(kv.Range{Begin: r.keys.Block(id, from), End: r.keys.Block(id, to+1)}, kv.RangeOptions{Limit: outbox.BlockReadAhead}).Wait()
	if err != nil {
		return nil, err
	}
	for _, row := range rows {
		if b, err := r.keys.ReadBlock(row.Key, row.Value); err == nil {
			for i := range b.Entries {
				d := &b.Entries[i].Delta
				moved += max(d.Available, -d.Available, d.Committed, -d.Committed)
			}
		}
	}
	c := casefile.Case{
		Tenant: id.Budget.Tenant, Kind: casefile.EventGap, Subject: fmt.Sprintf("%s/%d", id, from), Budget: id.Budget, Amount: moved, Currency: budget.Currency,
		Evidence: fmt.Sprintf("entries %d to %d of bucket %s have no event, so no consumer received them", from, to, id),
	}
	return []casefile.Case{c}, nil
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
