package store

import (
	"context"
	"time"

	"github.com/coffer-ledger/coffer/ledger"
	"github.com/coffer-ledger/coffer/ledger/kv"
	"github.com/coffer-ledger/coffer/ledger/store/schema"
)

// maxClockAhead limits the sum of all advances. A restore derives its incarnation from the time, which must therefore
// stay below schema.MaxIncarnation.
const maxClockAhead = 50 * 366 * 24 * time.Hour

// ClockAhead returns how far the test clock has moved the ledger's time beyond the machine's.
func (s *Store) ClockAhead() time.Duration { return time.Duration(s.db.Ahead.Load()) }

// SetClockAhead moves this process's test clock. To keep time from going back, ahead must lie between ClockAhead and
// the last result of RecordAdvance.
func (s *Store) SetClockAhead(ahead time.Duration) { s.db.Ahead.Store(int64(ahead)) }

// RecordAdvance stores that the test clock advances by d, once for each key, and returns the sum of all advances. The
// time changes with SetClockAhead, or when the store is next opened.
func (s *Store) RecordAdvance(ctx context.Context, d time.Duration, key string) (ahead time.Duration, replayed bool, err error) {
	d = d.Truncate(time.Millisecond)
	totalKey, receiptKey := s.keys.Meta(schema.MetaClock), s.keys.Meta(schema.MetaClock).Str(key)
	err = s.db.Transact(ctx, func(tx kv.Tx, _ kv.Attempt) error {
		total, receipt := tx.Get(totalKey), tx.Get(receiptKey)
		earlier, err := awaitDuration(receipt)
		if err != nil {
			return err
		}
		ahead, err = awaitDuration(total)
		replayed = earlier == d
		switch {
		case err != nil, replayed:
			return err
		case earlier != 0:
			return &ledger.Rejection{
				Code: ledger.IdempotencyConflict, Field: "duration", Value: d.String(), Limit: earlier.String(),
				Message: "differs from the earlier request with this key",
			}
		case d > maxClockAhead-ahead:
			return &ledger.Rejection{
				Code: ledger.InvalidArgument, Field: "duration", Value: d.String(), Limit: "50 years in all",
				Message: "would move the clock too far", Instead: "start again with an empty store",
			}
		}
		ahead += d
		tx.Set(totalKey, schema.Plus(ahead.Milliseconds()))
		tx.Set(receiptKey, schema.Plus(d.Milliseconds()))
		return nil
	})
	return ahead, replayed, err
}

// awaitDuration waits for a row of the test clock. A missing row is zero.
func awaitDuration(row kv.Value) (time.Duration, error) {
	raw, _, err := row.Wait()
	return time.Duration(schema.DecodeCount(raw)) * time.Millisecond, err
}
