package lists

import (
	"context"
	"errors"
	"time"

	"github.com/coffer-ledger/coffer/ledger"
	"github.com/coffer-ledger/coffer/ledger/event"
	"github.com/coffer-ledger/coffer/ledger/kv"
	"github.com/coffer-ledger/coffer/ledger/store/db"
	"github.com/coffer-ledger/coffer/ledger/store/internal/charges"
	"github.com/coffer-ledger/coffer/ledger/store/outbox"
	"github.com/coffer-ledger/coffer/ledger/store/schema"
)

// blockPage is the page that follows the index's cursor in one partition.
type blockPage struct {
	outbox.BlockPage
	from event.Position
	// era is the engine's before the page was read; see [kv.EraOf].
	era uint64
	// indexed is not set if the page is empty or outdated, or if its transaction failed.
	indexed bool
}

func (p *blockPage) entries() (n int) {
	for _, b := range p.Blocks {
		n += len(b.Entries)
	}
	return n
}

// followPartitions indexes up to maxPagesPerCall pages of each of several partitions, in width transactions at a time.
// Other nodes follow other partitions meanwhile, so a row that two partitions derive from snapshot reads needs a conflict
// of its own.
func (x *Lists) followPartitions(ctx context.Context, cursors []event.Position, width int) (entries int, more bool, err error) {
	if db.IsRemote(ctx) {
		entries, more, err = x.followPages(ctx, cursors, width, db.BatchSize(ctx, remotePageEntries))
		if !errors.Is(err, kv.ErrTxTooLarge) {
			return entries, more, err
		}
		more = true // the cursors that have moved wait for the next call
	}

	n, pagesLeft, err := x.followPages(ctx, cursors, width, db.BatchSize(ctx, pageEntries))
	return entries + n, more || pagesLeft, err
}

// followPages implements followPartitions with pages of limit entries. A partition that fails does not stop the others.
func (x *Lists) followPages(ctx context.Context, cursors []event.Position, width, limit int) (entries int, more bool, err error) {
	for round := 0; round < maxPagesPerCall && len(cursors) > 0; round++ {
		pages, readErr := x.readPages(ctx, cursors, limit)

		groups := groupPages(pages, limit)
		writeErr := db.Overlap(ctx, len(groups), width, func(i int) error {
			return db.Together(ctx, groups[i], func(pages []*blockPage) error { return x.advance(ctx, pages) })
		})
		err = errors.Join(err, readErr, writeErr)

		cursors = nil
		for _, p := range pages {
			if p.indexed {
				entries += p.entries()
			}
			if p.indexed && p.More {
				cursors = append(cursors, p.Next)
			}
		}
	}
	return entries, len(cursors) > 0, err
}

// readPages returns the page after each cursor. One that cannot be read is empty.
func (x *Lists) readPages(ctx context.Context, cursors []event.Position, limit int) ([]blockPage, error) {
	var pages [schema.Partitions]blockPage
	era := kv.EraOf(x.db.KV)

	err := db.Together(ctx, cursors, func(cursors []event.Position) error {
		read, err := x.outbox.ReadPages(ctx, cursors, limit, time.Time{})
		if err != nil {
			return err
		}

		for i, from := range cursors {
			pages[from.Partition] = blockPage{BlockPage: read[i], from: from, era: era}
		}
		return nil
	})
	return pages[:], err
}

// groupPages divides pages among transactions of up to limit entries. The wallets of one batch are in many partitions, and
// share the rows of their sums if they are indexed together.
func groupPages(pages []blockPage, limit int) (groups [][]*blockPage) {
	room := 0
	for i := range pages {
		p := &pages[i]
		if p.Next == p.from {
			continue
		}

		if len(groups) == 0 || p.entries() > room {
			groups, room = append(groups, nil), limit
		}
		last := len(groups) - 1
		groups[last] = append(groups[last], p)
		room -= p.entries()
	}
	return groups
}

// advance indexes pages in one transaction, and moves the cursors past them.
func (x *Lists) advance(ctx context.Context, pages []*blockPage) error {
	var moved []*blockPage
	err := x.db.Transact(ctx, func(tx kv.Tx, _ kv.Attempt) error {
		moved = nil
		cursors, strips := make([]kv.Value, len(pages)), make([]func() error, len(pages))
		for i, p := range pages {
			cursors[i] = tx.Get(x.keys.IndexCursor(p.from.Partition))
			strips[i] = x.stripPointers(tx, &p.BlockPage)
		}

		var blocks []*ledger.Block
		var pointers [][]byte
		for i, p := range pages {
			stored, err := x.keys.AwaitPosition(cursors[i], p.from.Partition)
			if err != nil {
				return err
			}

			// Another process has advanced the cursor, or a restore may have removed the page's entries.
			isOutdated := stored != p.from || p.era != kv.EraOf(x.db.KV)
			if isOutdated {
				continue
			}
			if err := strips[i](); err != nil {
				return err
			}

			tx.Set(x.keys.IndexCursor(p.from.Partition), schema.EncodePosition(p.Next))
			moved = append(moved, p)
			blocks = append(blocks, p.Blocks...)
			pointers = append(pointers, p.Pointers...)
		}

		charges.Follow(tx, x.db, blocks)

		// Snapshot reads suffice, because a concurrent change produces a later event.
		reads := newReservationReads(tx.Snapshot())
		if _, err := x.indexBlocks(tx, reads, blocks, pointers); err != nil {
			return err
		}
		return x.sums.Follow(tx, reads, blocks)
	})

	for _, p := range moved {
		p.indexed = err == nil
	}
	return err
}

// guardAcrossPartitions makes tx conflict with a change of an attempt that was refunded into another bucket. Two nodes
// index such an attempt, and the one with the older snapshot must not commit last.
func (x *Lists) guardAcrossPartitions(tx kv.Tx, key ledger.OrderKey, a *ledger.Attempt) {
	for i := range a.Receipts {
		if a.Receipts[i].Sink != nil {
			tx.AddReadConflict(kv.KeyRange(x.keys.Reservation(key)))
		}
	}
}
