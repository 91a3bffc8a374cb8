package store

import (
	"bytes"
	"context"
	"time"

	"github.com/coffer-ledger/coffer/ledger/kv"
	"github.com/coffer-ledger/coffer/ledger/store/db"
	"github.com/coffer-ledger/coffer/ledger/store/schema"
)

const (
	// maxDuePages limits the pages that DueBlocks reads while skipping undecodable rows.
	maxDuePages = 16
)

// DueBlocks returns up to limit due rows of an expiry slot, oldest first. It starts after the given row, or at the
// beginning if the given row is the zero value. If it returns fewer than limit rows, no more are due. Undecodable rows
// are skipped so that they cannot block expiry; OldestDue keeps reporting them until RebuildExpiry removes them.
func (s *Store) DueBlocks(ctx context.Context, slot uint64, after schema.DueBlock, limit int) ([]schema.DueBlock, error) {
	return s.BlocksDueBy(ctx, s.db.Now(), slot, after, limit)
}

// BlocksDueBy is like DueBlocks, for the rows that are due by the given time.
func (s *Store) BlocksDueBy(
	ctx context.Context, by time.Time, slot uint64, after schema.DueBlock, limit int,
) ([]schema.DueBlock, error) {
	var blocks []schema.DueBlock
	err := s.db.Read(ctx, func(r kv.Reader) error {
		blocks = nil
		rng := s.keys.ExpiryDue(slot, by)
		if len(after.Key) > 0 {
			rng.Begin = kv.After(after.Key)
		}
		for range maxDuePages {
			if bytes.Compare(rng.Begin, rng.End) >= 0 { // the range is empty, as happens if the clock was set back
				return nil
			}
			rows, more, err := r.Range(rng, kv.RangeOptions{Limit: limit - len(blocks)}).Wait()
			if err != nil {
				return err
			}
			for _, row := range rows {
				if b, err := s.keys.DecodeDue(row.Key, row.Value); err == nil {
					blocks = append(blocks, b)
				}
				rng.Begin = kv.After(row.Key)
			}
			if !more || len(blocks) >= limit {
				return nil
			}
		}
		return nil
	})
	return blocks, err
}

// DropDue deletes rows returned by DueBlocks. Call it once all their items are settled. It is idempotent, because row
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
