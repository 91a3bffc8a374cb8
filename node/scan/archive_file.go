package scan

import (
	"context"
	"errors"
	"time"

	"github.com/coffer-ledger/coffer/ledger"
	"github.com/coffer-ledger/coffer/ledger/store/archiver"
	"github.com/coffer-ledger/coffer/ledger/store/schema"
)

// writeFile carries out a plan if it is large enough.
func (a *Archive) writeFile(ctx context.Context, p *archiver.Plan, retention time.Duration) (written bool, err error) {
	minSize := a.cfg.MinEntries
	if p.Shared != nil {
		minSize = a.minShared(ctx)
	}
	if p.Size() < minSize || a.left.paused {
		return false, nil
	}
	if stable, err := a.clockStable(ctx); err != nil || !stable { // the clock may have jumped during planning
		return false, err
	}

	a.warnLateRetries(p.Budget, retention)
	f, err := a.archiver.Start(ctx, p)
	if err != nil {
		return false, err
	}
	_, err = a.finishOrPark(ctx, f.Number, true)
	return err == nil, err
}

// warnLateRetries logs a warning if clients retry commands after a budget's retention period.
func (a *Archive) warnLateRetries(id ledger.BudgetID, retention time.Duration) {
	a.mu.Lock()
	oldest := a.status.OldestRepeat
	alreadyWarned := oldest <= max(retention, a.warnedAge)
	if !alreadyWarned {
		a.warnedAge = oldest
	}
	a.mu.Unlock()
	if !alreadyWarned {
		withBudget(a.log.Warn(), id, nil).Dur("retention_ms", retention).Dur("oldest_repeat_ms", oldest).
			Msg("clients retry commands after the retention period; such retries will be rejected with GONE")
	}
}

// pace returns a throttle that keeps to the configured rate from now on.
func (a *Archive) pace() archiver.Throttle {
	start, scanned := time.Now(), 0
	return func(ctx context.Context, rows int) error {
		if a.cfg.Rate == 0 {
			return ctx.Err()
		}

		scanned += rows
		return throttle(ctx, start, scanned, a.cfg.Rate)
	}
}

// finish runs the remaining steps of a file, unless it is another node's, and returns the file's row as last read. isNew
// says that the caller has just started the file.
func (a *Archive) finish(ctx context.Context, number uint64, isNew bool) (*schema.ArchiveFile, error) {
	pace := a.pace()
	for {
		f, err := a.archiver.Progress(ctx, number)
		if err != nil || f.Step == schema.ArchiveDone || !archiver.Assigned(ctx, f.Budget) {
			return f, err
		}
		switch f.Step {
		case schema.ArchivePlanned:
			err = a.archiver.Write(ctx, f, pace)
		case schema.ArchiveWritten:
			err = a.cut(ctx, f, isNew)
		default:
			if err = a.archiver.Clear(ctx, f, pace); err == nil {
				a.recordFile(f)
			}
		}
		if err != nil {
			a.left.paused = a.left.paused || errors.Is(err, archiver.ErrDeletionPaused)
			return f, err
		}
	}
}

// cut commits to a written file. The readers come first, so that the ledger has no digest of a file that is written again.
func (a *Archive) cut(ctx context.Context, f *schema.ArchiveFile, isNew bool) error {
	if err := a.awaitReaders(ctx, f, isNew); err != nil {
		return err
	}

	checkpoint := ledger.Checkpoint(f.Budget, f.Number, f.Name(), f.Digest)
	if err := a.exec.DoAll(ctx, []ledger.Command{checkpoint})[0].Err; err != nil {
		return err
	}
	return a.archiver.Cut(ctx, f)
}

func (a *Archive) recordFile(f *schema.ArchiveFile) {
	entries := f.Entries()
	withBudget(a.log.Info(), f.Budget, nil).Uint64("file", f.Number).Str("name", f.Name()).Int64("bytes", f.Size).Uint64("entries", entries).
		Time("until", f.Until).Msg("archived old entries")
	a.mu.Lock()
	defer a.mu.Unlock()
	a.status.Files++
	a.status.Entries += entries
}
