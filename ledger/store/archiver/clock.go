package archiver

import (
	"context"
	"time"

	"github.com/coffer-ledger/coffer/ledger/kv"
	"github.com/coffer-ledger/coffer/ledger/store/schema"
)

const (
	// MaxStep is the longest interval between two clock readings that is not treated as a jump.
	MaxStep = time.Hour
	// ClockJumpPause is how long archiving pauses after a clock jump.
	ClockJumpPause = 24 * time.Hour
)

// CheckClock checks the ledger's clock for jumps. It returns the time at which archiving may resume, or zero if it may
// run now.
//
// A clock that is years ahead would make every order look old, and archiving is irreversible. A jump of more than
// maxStep in either direction between two calls therefore pauses archiving for ClockJumpPause, so that operators can
// fix the clock. Downtime longer than maxStep looks like a jump and also pauses archiving.
func (a *Archiver) CheckClock(ctx context.Context, maxStep time.Duration) (resumeAt time.Time, err error) {
	err = a.db.Transact(ctx, func(tx kv.Tx, _ kv.Attempt) error {
		resumeAt = time.Time{}
		now, record := a.db.Now(), schema.Steady{}
		raw, ok, err := tx.Get(a.keys.ArchiveSteady()).Wait()
		if err != nil {
			return err
		}
		if ok {
			if record, err = schema.DecodeSteady(raw); err != nil {
				return schema.Corrupt("archive clock record", err)
			}
			if now.Sub(record.Last).Abs() > maxStep {
				record.Since = now
			}
		}
		if end := record.Since.Add(ClockJumpPause); !record.Since.IsZero() && now.Before(end) {
			resumeAt = end
		}
		record.Last = now
		tx.Set(a.keys.ArchiveSteady(), schema.EncodeSteady(&record))
		return nil
	})
	return resumeAt, err
}
