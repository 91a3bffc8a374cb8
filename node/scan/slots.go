package scan

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	"github.com/coffer-ledger/coffer/ledger/store/db"
	"github.com/coffer-ledger/coffer/ledger/store/schema"
)

const (
	// maxReads is the number of concurrent transactions in which the expiry scanner checks its rows.
	maxReads = 32
	// minPageRows is the number of rows that a slot may read even if it shares PageRows with many others.
	minPageRows = 8
)

// slotCursor is the scanner's position in one slot of the expiry index. Rows that failed or were kept are retried only
// after the cursor wraps around, so they cannot block later rows.
type slotCursor struct {
	after  schema.DueBlock // last row tried; zero to start over
	failed bool            // a row before the cursor has failed
}

// slotPage holds the due rows that one round has read from a slot.
type slotPage struct {
	slot    uint64
	rows    []schema.DueBlock
	last    bool // the slot has no further due rows
	untried int
	err     error
}

// dueRow is a row of a slotPage.
type dueRow struct {
	schema.DueBlock
	page *slotPage
}

// pass works in rounds until it has processed PassLimit reservations. A round reads a page from each slot that may have
// due rows, and expires the rows of all slots together, so its round trips do not depend on the number of slots. more
// reports whether due rows may remain.
func (e *Expiry) pass(ctx context.Context) (more bool, err error) {
	e.behind = false
	var slots []uint64
	for i := range uint64(schema.ExpirySlots) {
		slots = append(slots, (e.next+i)%schema.ExpirySlots)
	}

	// A batch grows only after completed passes, so a pass of small batches must end as soon as any other.
	for remaining := db.BatchSize(ctx, e.cfg.PassLimit); remaining > 0 && len(slots) > 0; {
		pages := e.readPages(ctx, slots)
		remaining -= e.expirePages(ctx, pages, remaining)
		slots = nil
		for _, page := range pages {
			switch {
			case ctx.Err() != nil || isFenced(page.err): // no row is at fault, so the next pass skips none
				clear(e.cursors[:])
				return false, errors.Join(ctx.Err(), page.err)
			case page.err == nil && e.finishPage(page):
				slots = append(slots, page.slot)
			case page.err != nil && !errors.Is(err, page.err):
				err = errors.Join(err, fmt.Errorf("expiry slot %d: %w", page.slot, page.err))
			}
		}
		if batchTooLarge(err) {
			break // further rounds would time out too, so continue with smaller batches
		}
	}
	return len(slots) > 0, err
}

// readPages reads the next due rows of each slot, in one transaction unless that fails. The pages hold the errors.
func (e *Expiry) readPages(ctx context.Context, slots []uint64) []*slotPage {
	share := max(e.cfg.PageRows/len(slots), minPageRows)
	limit := db.BatchSize(ctx, min(share, e.cfg.PageRows))
	pages := make([]*slotPage, len(slots))
	for i, slot := range slots {
		pages[i] = &slotPage{slot: slot}
	}

	now := e.idx.Now()
	_ = db.Together(ctx, pages, func(pages []*slotPage) error {
		err := db.Safely(func() error { return e.fillPages(ctx, now, pages, limit) })
		for _, p := range pages {
			p.err = err
		}
		return err
	})

	isLate := func(p *slotPage) bool { return len(p.rows) > 0 && now.Sub(p.rows[0].Due) > e.cfg.CatchUpAfter }
	e.behind = e.behind || slices.ContainsFunc(pages, isLate)
	return pages
}

func (e *Expiry) fillPages(ctx context.Context, now time.Time, pages []*slotPage, limit int) error {
	cursors := make([]schema.DueCursor, len(pages))
	for i, p := range pages {
		cursors[i] = schema.DueCursor{Slot: p.slot, After: e.cursors[p.slot].after}
	}

	bySlot, err := e.idx.BlocksDueBy(ctx, now, cursors, limit)
	if err != nil {
		return err
	}
	for i, p := range pages {
		p.rows = bySlot[i]
		p.untried, p.last = len(p.rows), len(p.rows) < limit
	}
	return nil
}

// expirePages expires the rows of pages in groups, until it has processed limit reservations, and returns their number.
// The next pass starts after the last slot that had its turn, so that an overloaded slot cannot starve the others.
func (e *Expiry) expirePages(ctx context.Context, pages []*slotPage, limit int) (done int) {
	var rows []dueRow
	for _, page := range pages {
		for _, b := range page.rows {
			rows = append(rows, dueRow{b, page})
		}
	}
	for done < limit {
		rows = slices.DeleteFunc(rows, func(row dueRow) bool { return row.page.err != nil })
		if len(rows) == 0 {
			break
		}
		group := firstGroup(rows, db.BatchSize(ctx, maxCommands))
		rows = rows[len(group):]
		for _, row := range group {
			row.page.untried--
			e.cursors[row.page.slot].after = row.DueBlock
			e.next = row.page.slot + 1
			done += len(row.Keys)
		}
		if !e.expireGroup(ctx, group) {
			break
		}
	}
	return done
}

// firstGroup returns the leading rows that have at most size reservations in all, and at least one row.
func firstGroup(rows []dueRow, size int) []dueRow {
	for i, row := range rows {
		size -= len(row.Keys)
		if size < 0 {
			return rows[:max(i, 1)]
		}
	}
	return rows
}

// expireGroup expires rows, and records a failure in their pages. If rows of several slots fail together, it halves
// them until the failure is confined to the slots that cause it. It reports whether the round can continue.
func (e *Expiry) expireGroup(ctx context.Context, rows []dueRow) bool {
	var blocks []schema.DueBlock
	var starts []int // where the rows of each slot begin
	for i, row := range rows {
		blocks = append(blocks, row.DueBlock)
		if i == 0 || row.page != rows[i-1].page {
			starts = append(starts, i)
		}
	}
	err := db.Safely(func() error { return e.expire(ctx, blocks) })
	if err == nil {
		return true
	}
	proceed := ctx.Err() == nil && !isFenced(err) && !batchTooLarge(err)
	if proceed && len(starts) > 1 {
		middle := starts[len(starts)/2]
		return e.expireGroup(ctx, rows[:middle]) && e.expireGroup(ctx, rows[middle:])
	}
	for _, row := range rows {
		row.page.err = err
		e.cursors[row.page.slot].failed = true
	}
	return proceed
}

// finishPage wraps the slot's cursor around after its last page, and reports whether the slot needs another round. If a
// row has failed, the slot starts over at once, so that a pass cannot report success while that row still fails.
func (e *Expiry) finishPage(page *slotPage) (again bool) {
	if page.untried > 0 || !page.last {
		return true
	}
	again = e.cursors[page.slot].failed
	e.cursors[page.slot] = slotCursor{}
	return again
}
