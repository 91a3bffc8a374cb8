package scan

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"sync"
	"time"

	"github.com/rs/zerolog"

	"github.com/coffer-ledger/coffer/internal/bounds"
	"github.com/coffer-ledger/coffer/ledger"
	"github.com/coffer-ledger/coffer/ledger/kv"
	"github.com/coffer-ledger/coffer/ledger/store/archiver"
	"github.com/coffer-ledger/coffer/ledger/store/db"
	"github.com/coffer-ledger/coffer/ledger/store/views"
)

// ArchiveConfig configures the scanner that moves old data to archive files.
type ArchiveConfig struct {
	// Files is the location of the archive. Empty disables archiving.
	Files string `yaml:"files"`
	// Retention is how long entries and settled orders stay in the store, unless their budget overrides it.
	Retention time.Duration `yaml:"retention"`
	// MinEntries is the minimum number of entries per file.
	MinEntries int `yaml:"min_entries"`
	// SmallWallets archives wallets with fewer than MinEntries entries in a store that a release before 0.5.0 created.
	// Later stores do, unless KeepSmallWallets is set.
	SmallWallets bool `yaml:"small_wallets"`
	// KeepSmallWallets leaves such wallets in any store, so that what they have paid can still be refunded.
	KeepSmallWallets bool `yaml:"keep_small_wallets"`
	// Interval is the time between passes. Rate is the maximum number of orders scanned per second, or 0 for no limit.
	Interval time.Duration `yaml:"interval"`
	Rate     int           `yaml:"rate"`
}

// DefaultArchiveConfig returns the defaults: archiving is off, and retention is 400 days once Files is set.
func DefaultArchiveConfig() ArchiveConfig {
	return ArchiveConfig{Retention: 400 * 24 * time.Hour, MinEntries: 1000, Interval: time.Minute}
}

// Validate reports every field that is out of range.
func (c ArchiveConfig) Validate() error {
	var contradiction error
	if c.SmallWallets && c.KeepSmallWallets {
		contradiction = errors.New("keep_small_wallets is true (allowed: false while small_wallets is true)")
	}

	return errors.Join(
		contradiction,
		bounds.Check("retention", c.Retention, ledger.MinRetention, ledger.MaxRetention),
		bounds.Check("min_entries", c.MinEntries, 2, archiver.MaxEntries/2),
		bounds.Check("interval", c.Interval, 10*time.Millisecond, 24*time.Hour),
		bounds.Check("rate", c.Rate, 0, 1<<20),
	)
}

// duplicateAges are the histogram bounds for the age of duplicate commands.
var duplicateAges = [...]time.Duration{time.Minute, time.Hour, 24 * time.Hour, 7 * 24 * time.Hour, 30 * 24 * time.Hour, 90 * 24 * time.Hour, 400 * 24 * time.Hour}

// ArchiveStatus holds the archive scanner's counters since the process started.
type ArchiveStatus struct {
	// Failed counts failed passes. Files and Entries count the archived files and entries.
	Failed, Files, Entries uint64
	// Repeats is a cumulative histogram of duplicate commands by the age of the original command. OldestRepeat is the
	// greatest such age.
	Repeats      map[time.Duration]uint64
	OldestRepeat time.Duration
	// Gone counts commands that arrived after their order was archived.
	Gone uint64
	// Orders counts the archived reservations.
	Orders uint64
	// Lag is how long data that is due may have waited for this node. It is zero unless the scanner runs.
	Lag time.Duration
}

// Archive is the scanner that archives data older than its retention period, one file at a time. Call Run on the
// leader, or each node with its partitions. The other methods are safe for concurrent use.
// Every step is idempotent, so two scanners may overlap.
type Archive struct {
	cfg ArchiveConfig
	// eventRetention is how long events stay available for replay.
	eventRetention time.Duration
	indexers       archiver.Followers // selects the scanners that must have read an event before it is trimmed
	archiver       *archiver.Archiver
	readers        archiveReaders // nil if no other process uses the store
	exec           Executor
	log            zerolog.Logger
	walker         budgetWalker
	loop           loop
	// minRetention is the shortest retention of any budget seen. sweepCursor is where the search for expired
	// rejection records resumes.
	minRetention time.Duration
	sweepCursor  []byte
	// pausedUntil is when archiving resumes after a clock jump.
	pausedUntil time.Time
	// filling holds what each queue of wallets waits for. A new process waits for nothing.
	filling map[walletQueue]fillingFile
	// left describes what the current pass could not archive.
	left leftover
	// lagAtStop is the lag when Run last returned.
	lagAtStop time.Duration

	mu        sync.Mutex
	status    ArchiveStatus
	caughtUp  time.Time                      // what was due by then is archived
	repeats   [len(duplicateAges) + 1]uint64 // numbers of duplicates, by range of duplicateAges
	warnedAge time.Duration                  // greatest age of a duplicate that warnLateRetries has logged
}

// NewArchive returns an archive scanner.
func NewArchive(cfg ArchiveConfig, eventRetention time.Duration, indexers archiver.Followers, arch *archiver.Archiver, exec Executor, log zerolog.Logger) (*Archive, error) {
	if err := cfg.Validate(); err != nil {
		return nil, fmt.Errorf("archive config: %w", err)
	}
	a := &Archive{cfg: cfg, eventRetention: eventRetention, indexers: indexers, archiver: arch, exec: exec, log: log, minRetention: cfg.Retention}
	a.filling = map[walletQueue]fillingFile{}
	a.walker = budgetWalker{read: a.unqueuedBudgets, limit: archivePassLimit, rate: archivePassLimit, page: views.MaxBudgetPage}
	a.loop = newLoop("archive", cfg.Interval, noStall, a.pass, log)
	a.loop.priority = kv.PriorityBatch
	return a, nil
}

// archivePassLimit is the maximum number of budgets scanned per pass and per second.
const archivePassLimit = 1024

// Run runs passes until ctx is done, then returns nil. If no archive is configured, it returns nil at once. If ctx
// carries a leader term (db.WithTerm), Run fails with FENCED once that term is superseded. Run may be called again.
func (a *Archive) Run(ctx context.Context) error {
	if a.archiver.Archive() == nil {
		return nil
	}

	// The scanner restarts whenever partitions move, which must not hide a backlog.
	a.setCaughtUp(time.Now().Add(-a.lagAtStop))
	defer func() { a.lagAtStop = time.Since(a.caughtUp) }()

	return a.loop.run(ctx)
}

// Pass runs a single pass, for tests and tools.
func (a *Archive) Pass(ctx context.Context) error { return a.loop.once(ctx) }

// Observe counts a command if it is a duplicate or was rejected with GONE. The age of duplicates shows how long orders
// must be retained.
func (a *Archive) Observe(_ *ledger.Command, reply *ledger.Reply) {
	gone := errors.Is(reply.Err, &ledger.Rejection{Code: ledger.Gone})
	if !gone && (reply.Err != nil || reply.Result.Outcome.At.IsZero()) {
		return
	}
	age := a.archiver.Now().Sub(reply.Result.Outcome.At)
	a.mu.Lock()
	defer a.mu.Unlock()
	if gone {
		a.status.Gone++
		return
	}
	i := 0
	for i < len(duplicateAges) && age > duplicateAges[i] {
		i++
	}
	a.repeats[i]++
	a.status.OldestRepeat = max(a.status.OldestRepeat, age)
}

// Status returns the scanner's counters and the ages of duplicate commands.
func (a *Archive) Status() ArchiveStatus {
	l := a.loop.status()
	a.mu.Lock()
	defer a.mu.Unlock()
	out := a.status
	out.Orders = a.archiver.Cleared()
	if l.running {
		out.Lag = time.Since(a.caughtUp)
	}
	out.Failed, out.Repeats = l.failed, make(map[time.Duration]uint64, len(duplicateAges))
	sum := uint64(0)
	for i, age := range duplicateAges {
		sum += a.repeats[i]
		out.Repeats[age] = sum
	}
	return out
}

// retention returns the effective retention period of b.
func (a *Archive) retention(b *ledger.Budget) time.Duration {
	if b.Policy.Retention != 0 {
		return b.Policy.Retention
	}
	return a.cfg.Retention
}

// cutoff returns the time before which b's data may be archived. Blocks are not archived while their events must stay
// available for replay.
func (a *Archive) cutoff(b *ledger.Budget) time.Time {
	return a.cutoffFor(b.Policy.Retention)
}

// cutoffFor is like cutoff, given the retention in a policy.
func (a *Archive) cutoffFor(retention time.Duration) time.Time {
	return a.archiver.Now().Add(-max(cmp.Or(retention, a.cfg.Retention), a.eventRetention))
}

func (a *Archive) hasOldData(b *ledger.Budget) bool {
	return a.archiver.Now().Sub(b.Created) > a.retention(b)
}

// archiveDue finishes the file in progress and this node's parked files, and starts new ones.
// It does nothing while the store is a restored copy in standby.
func (a *Archive) archiveDue(ctx context.Context) error {
	if standby, err := a.archiver.Quiet(ctx); err != nil || standby {
		return err
	}
	if err := a.finishNewest(ctx); err != nil {
		return ignoreTransient(err)
	}
	stuck, retryErr := a.retryParked(ctx)
	if ctx.Err() != nil || isFenced(retryErr) || a.left.paused {
		return retryErr
	}
	return errors.Join(retryErr, a.startFiles(ctx, stuck), a.archiver.IndexFiles(ctx), a.archiver.TotalArchived(ctx))
}

// finishNewest finishes the file in progress. If the file fails and is parked, finishNewest returns nil;
// retryParked reports the error instead.
func (a *Archive) finishNewest(ctx context.Context) error {
	f, err := a.archiver.InProgress(ctx)
	if err != nil || f == nil {
		return err
	}
	if parked, err := a.archiver.Parked(ctx); err != nil || slices.Contains(parked, f.Number) {
		return err
	}
	if !archiver.Assigned(ctx, f.Budget) { // the leader started it before the nodes divided the work
		return a.archiver.Park(ctx, f.Number)
	}
	if parked, err := a.finishOrPark(ctx, f.Number, false); !parked {
		return err
	}
	return nil
}

// retryParked tries to finish this node's parked files, and returns the budgets of those that fail again.
func (a *Archive) retryParked(ctx context.Context) (stuck map[ledger.BudgetID]bool, err error) {
	parked, err := a.archiver.Parked(ctx)
	stuck, errs := map[ledger.BudgetID]bool{}, []error{err}
	for _, number := range parked {
		f, err := a.finish(ctx, number, false)
		if ctx.Err() != nil || isFenced(err) {
			return nil, errors.Join(err, ctx.Err())
		}
		if err != nil && f != nil {
			stuck[f.Owner()] = true
		}
		errs = append(errs, ignoreTransient(err))
	}
	return stuck, errors.Join(errs...)
}

// finishOrPark finishes a file. After a lasting failure, it parks the file so that other files can proceed.
func (a *Archive) finishOrPark(ctx context.Context, number uint64, isNew bool) (parked bool, err error) {
	if _, err = a.finish(ctx, number, isNew); ignoreTransient(err) == nil || ctx.Err() != nil || isFenced(err) {
		return false, err
	}
	opErr := a.archiver.Park(ctx, number)
	return opErr == nil, errors.Join(err, opErr)
}

// startFiles archives each budget that has enough old entries. It skips stuckBudgets, which have a parked file.
func (a *Archive) startFiles(ctx context.Context, stuckBudgets map[ledger.BudgetID]bool) error {
	if stable, err := a.clockStable(ctx); err != nil || !stable {
		return err
	}
	if err := a.archiver.QueueWallets(ctx); err != nil {
		return err
	}
	due, err := a.dueWallets(ctx)
	if err != nil {
		return err
	}
	for _, head := range due {
		a.minRetention = min(a.minRetention, cmp.Or(head.Retention, a.cfg.Retention))
	}

	// The sweep waits until minRetention is known, and the outbox is trimmed only if some budget has old data.
	sweep := sync.OnceValue(func() error { return a.sweep(ctx) })
	prepare := sync.OnceValue(func() error {
		if err := sweep(); err != nil {
			return err
		}
		return a.archiver.Trim(ctx, a.cutoffFor(a.minRetention), a.indexers)
	})
	filter := func(b *ledger.Budget) bool {
		a.minRetention = min(a.minRetention, a.retention(b))
		return a.hasOldData(b) && !stuckBudgets[b.ID] && archiver.Assigned(ctx, b.ID)
	}
	err = a.walker.pass(ctx, filter, func(ctx context.Context, v *views.Budget) (int, error) {
		if err := prepare(); err != nil {
			return 0, err
		}
		files, err := a.archiveBudget(ctx, &v.Budget, a.cutoff(&v.Budget))
		return files, ignoreTransient(err)
	}, func(int, bool) {})
	if ctx.Err() != nil || isFenced(err) {
		return err
	}

	return errors.Join(err, sweep(), a.deleteCarts(ctx), db.Overlap(ctx, len(due), 1, func(i int) error {
		if err := prepare(); err != nil {
			return err
		}
		return a.archiveWallets(ctx, due[i])
	}))
}

// clockStable reports whether the clock can be trusted to compute the age of data. It logs each
// jump once.
func (a *Archive) clockStable(ctx context.Context) (bool, error) {
	resumeAt, err := a.archiver.CheckClock(ctx, max(archiver.MaxStep, 2*a.cfg.Interval))
	if err == nil && !resumeAt.Equal(a.pausedUntil) {
		if a.pausedUntil = resumeAt; !resumeAt.IsZero() {
			a.log.Warn().Time("from", resumeAt).Msg("the clock jumped or no node ran for a long time; archiving is paused until the clock has been stable for a day")
		}
	}

	a.left.paused = a.left.paused || !resumeAt.IsZero()
	return err == nil && resumeAt.IsZero(), err
}

// sweepsPerPass is the maximum number of pages of rows that one pass sweeps.
const sweepsPerPass = 64

// sweep continues the search for expired records of rejected orders. For the rate limit, 16 scanned rows count as one
// order.
func (a *Archive) sweep(ctx context.Context) error {
	if !db.OwnsRest(ctx) {
		return nil
	}

	pace := a.pace()
	for range sweepsPerPass {
		next, n, err := a.archiver.SweepBefore(ctx, a.sweepCursor, a.cutoffFor(a.minRetention), a.cutoff)
		if err != nil {
			return err
		}
		if a.sweepCursor = next; next == nil {
			return nil
		}
		if err := pace(ctx, n/16); err != nil {
			return err
		}
	}
	return nil
}

// ignoreTransient returns nil for errors that resolve without intervention.
func ignoreTransient(err error) error {
	if errors.Is(err, archiver.ErrDeletionPaused) || errors.Is(err, archiver.ErrBusy) {
		return nil
	}
	return err
}

// archiveBudget writes files for b while it has enough to archive. The cutoff stands still, so that a busy budget cannot keep
// the others waiting.
func (a *Archive) archiveBudget(ctx context.Context, b *ledger.Budget, cutoff time.Time) (files int, err error) {
	for {
		p, err := a.archiver.Plan(ctx, b.ID, cutoff, true)
		if err != nil {
			return files, err
		}

		written := false
		if !isFilling(p, cutoff, a.retention(b)) {
			written, err = a.writeFile(ctx, p, a.retention(b))
		}
		if !written {
			a.left.note(p, a.cutoff(b))
			return files, err
		}
		files++
	}
}
