package store

import (
	"bytes"
	"context"
	"time"

	"github.com/coffer-ledger/coffer/ledger/kv"
	"github.com/coffer-ledger/coffer/ledger/store/db"
	"github.com/coffer-ledger/coffer/ledger/store/schema"
)

// maxDuePages limits the pages of a slot that BlocksDueBy reads while skipping undecodable rows.
const maxDuePages = 16

// BlocksDueBy returns, for each cursor, up to limit rows of its slot that are due by the given time, oldest first. It takes
// one transaction. If a slot has fewer than limit rows, no more are due. Undecodable rows are skipped so that they cannot
// block expiry; OldestDue keeps reporting them until RebuildExpiry removes them.
func (s *Store) BlocksDueBy(ctx context.Context, by time.Time, cursors []schema.DueCursor, limit int) ([][]schema.DueBlock, error) {
	var bySlot [][]schema.DueBlock
	err := s.db.Read(ctx, func(r kv.Reader) error {
		bySlot = make([][]schema.DueBlock, len(cursors))

		// The index of an idle store is often empty, which one read tells for all slots.
		first, _, err := r.Range(s.keys.Table(schema.TableExpiry).All(), kv.RangeOptions{Limit: 1}).Wait()
		if err != nil || len(first) == 0 {
			return err
		}

		return db.Interleave(r, len(cursors), func(r kv.Reader, i int) (err error) {
			bySlot[i], err = s.readDue(r, by, cursors[i], limit)
			return err
		})
	})
	return bySlot, err
}

func (s *Store) readDue(r kv.Reader, by time.Time, cursor schema.DueCursor, limit int) (blocks []schema.DueBlock, _ error) {
	rng := s.keys.ExpiryDue(cursor.Slot, by)
	if len(cursor.After.Key) > 0 {
		rng.Begin = kv.After(cursor.After.Key)
	}

	for range maxDuePages {
		if bytes.Compare(rng.Begin, rng.End) >= 0 { // the range is empty, as happens if the clock was set back
			break
		}
		rows, more, err := r.Range(rng, kv.RangeOptions{Limit: limit - len(blocks)}).Wait()
		if err != nil {
			return nil, err
		}

		for _, row := range rows {
			if b, err := s.keys.DecodeDue(row.Key, row.Value); err == nil {
				blocks = append(blocks, b)
			}
			rng.Begin = kv.After(row.Key)
		}
		if !more || len(blocks) >= limit {
			break
		}
	}
	return blocks, nil
}

// DropDue deletes rows returned by BlocksDueBy. Call it once all their items are settled. It is idempotent, because row
// keys are never reused.
func (s *Store) DropDue(ctx context.Context, blocks []schema.DueBlock) error {
	for len(blocks) > 0 {
		n := min(len(blocks), db.MaxClears)
		err := s.db.Transact(ctx, func(tx kv.Tx, _ kv.Attempt) error {
			for i := range blocks[:n] {
				tx.Clear(blocks[i].Key)
			}
			return nil
		})
		if err != nil {
			return err
		}
		blocks = blocks[n:]
	}
	return nil
}

// OldestDue returns the earliest due time in the expiry index, or false if the index is empty. A future time means
// that nothing is overdue.
func (s *Store) OldestDue(ctx context.Context) (time.Time, bool, error) {
	return s.Views.OldestDue(ctx)
}
