package backup

import (
	"context"
	"errors"
	"math"
	"os"
	"path/filepath"
	"sync/atomic"
	"time"

	"github.com/rs/zerolog"

	"github.com/coffer-ledger/coffer/internal/pause"
)

// Files holds the uploaded snapshots and commits of stores, by the stores' IDs.
type Files interface {
	// Newest returns the time of the newest complete snapshot, or the zero time.
	Newest(ctx context.Context, store string) (time.Time, error)
	// Add uploads the snapshot in dir.
	Add(ctx context.Context, store string, taken time.Time, dir string) error
	// Prune deletes all but the newest keep complete snapshots, and the commits that no snapshot needs.
	Prune(ctx context.Context, store string, keep int) error
	// PruneExtra deletes snapshots that were taken ahead of the interval, while there are more than keep.
	PruneExtra(ctx context.Context, store string, keep int, interval time.Duration) error
	// Commits returns a store's commits between its snapshots.
	Commits(store string) Commits
	// Location returns a reader of the records that say which store owns the files.
	Location() *Location
}

// Engine takes a snapshot in a new subdirectory of dir.
type Engine interface {
	Snapshot(ctx context.Context, dir string, progress func(done, total int64)) (path string, size int64, err error)
}

// firstRetry is the delay after a failure. It doubles up to the interval.
const firstRetry = 10 * time.Second

// recheckInterval is how often a continuous backup looks for its snapshot. It also bounds the delay after a failure.
const recheckInterval = time.Minute

// Schedule keeps a store's uploaded snapshots current. Set its exported fields before Run.
type Schedule struct {
	Engine    Engine
	History   History
	Files     Files
	Store     string // the store's ID
	Snapshots string // a local directory, in which the schedule stages its uploads
	Interval  time.Duration
	Keep      int
	Log       zerolog.Logger
	// Stream, if not nil, gets a snapshot whenever its chain breaks.
	Stream *Stream

	newest   atomic.Pointer[time.Time] // nil until Files has answered
	failures atomic.Uint64
	failure  Failure
	// covered is a kv.Version that the last snapshot of this run has, or 0.
	covered atomic.Uint64
}

func (s *Schedule) staging() string { return filepath.Join(s.Snapshots, ".uploading-"+s.Store) }

// Err returns the reason why the last snapshot was not uploaded, or the old ones not deleted.
func (s *Schedule) Err() error { return s.failure.Err() }

// AgeSeconds returns the age of the newest uploaded snapshot, or infinity if none is known.
func (s *Schedule) AgeSeconds() float64 {
	newest := s.newest.Load()
	if newest == nil || newest.IsZero() {
		return math.Inf(1)
	}
	return time.Since(*newest).Seconds()
}

// Failures returns the number of failed passes.
func (s *Schedule) Failures() uint64 { return s.failures.Load() }

// Run follows the schedule until ctx is done. Failures are logged and retried.
func (s *Schedule) Run(ctx context.Context) {
	lastRetry := s.Interval
	if s.Stream != nil {
		lastRetry = min(lastRetry, recheckInterval)
	}

	for failed := 0; ctx.Err() == nil; {
		err := s.pass(ctx)
		if err == nil || ctx.Err() != nil {
			failed = 0
			continue
		}
		s.failures.Add(1)
		s.Log.Error().Err(err).Msg("could not upload a snapshot or delete old ones")
		pause.For(ctx, pause.Backoff(firstRetry, lastRetry, failed))
		failed++
	}
}

// pass waits until a snapshot is due, uploads it and prunes. The uploads themselves say when one is due, so restarts
// neither delay snapshots nor crowd out older ones.
func (s *Schedule) pass(ctx context.Context) error {
	if s.newest.Load() == nil {
		newest, err := s.Files.Newest(ctx, s.Store)
		if err == nil && s.Stream != nil && !newest.IsZero() {
			err = s.Stream.resume(ctx)
		}
		if err != nil {
			return err
		}
		s.newest.Store(&newest)
	}
	wait := time.Until(s.newest.Load().Add(s.Interval))
	if err := s.await(ctx, min(wait, s.Interval)); err != nil { // the clock may have been set back
		return err
	}
	err := s.upload(ctx)
	// Prune after a failure too: the partial upload may have filled the destination.
	err = errors.Join(err, os.RemoveAll(s.staging()), s.prune(ctx))
	s.failure.Set(err)
	return err
}

// await waits for the given time, or until the chain of commits needs a snapshot.
func (s *Schedule) await(ctx context.Context, wait time.Duration) error {
	if s.Stream == nil {
		pause.For(ctx, wait)
		return ctx.Err()
	}

	due, checked := time.Now().Add(max(wait, 0)), time.Now()
	for time.Now().Before(due) && ctx.Err() == nil {
		if _, broken := s.Stream.chain(); broken {
			s.Log.Warn().Msg("the backup lacks commits, and starts again from a new snapshot")
			return nil
		}
		pause.For(ctx, min(uploadInterval, time.Until(due)))

		if time.Since(checked) >= recheckInterval {
			checked = time.Now()
			if err := s.recheck(ctx); err != nil {
				return err
			}
		}
	}
	return ctx.Err()
}

// recheck notices a destination that was emptied or replaced. It accepts commits, but no restore could use them.
func (s *Schedule) recheck(ctx context.Context) error {
	newest, err := s.Files.Newest(ctx, s.Store)
	if err == nil && newest.Before(s.newest.Load().Truncate(time.Millisecond)) {
		s.newest.Store(&newest)
		s.Stream.lose()
	}
	return err
}

func (s *Schedule) prune(ctx context.Context) error {
	if s.Stream != nil {
		if err := s.Files.PruneExtra(ctx, s.Store, s.Keep, s.Interval); err != nil {
			return err
		}
	}
	return s.Files.Prune(ctx, s.Store, s.Keep)
}

func (s *Schedule) upload(ctx context.Context) error {
	if err := os.RemoveAll(s.staging()); err != nil { // left by a crash
		return err
	}

	var breaks int // the snapshot covers no break that happens during its upload
	if s.Stream != nil {
		breaks, _ = s.Stream.chain()
	}

	taken, covered := time.Now(), s.History.LastCommit()
	dir, size, err := s.Engine.Snapshot(ctx, s.staging(), nil)
	if err != nil {
		return err
	}
	if err := s.Files.Add(ctx, s.Store, taken, dir); err != nil {
		return err
	}
	s.newest.Store(&taken)
	s.covered.Store(uint64(covered))
	if s.Stream != nil {
		s.Stream.heal(breaks)
	}
	s.Log.Info().Str("store_id", s.Store).Int64("size_bytes", size).Msg("snapshot uploaded")
	return nil
}
