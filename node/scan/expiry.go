package scan

import (
	"context"
	"fmt"
	"sync"
	"time"

	"github.com/rs/zerolog"

	"github.com/coffer-ledger/coffer/ledger"
	"github.com/coffer-ledger/coffer/ledger/store/schema"
)

// Executor runs commands. *shard.Executor implements it.
type Executor interface {
	DoAll(ctx context.Context, cmds []ledger.Command) []ledger.Reply
}

// Index is the expiry index. *store.Store implements it. Implementations must be safe for concurrent use.
type Index interface {
	// Now returns the time against which due times are compared.
	Now() time.Time
	// BlocksDueBy returns, for each cursor, up to limit rows of its slot (a shard of the index) that are due by the given
	// time, oldest first. Fewer than limit rows mean that the slot has no more.
	BlocksDueBy(ctx context.Context, by time.Time, cursors []schema.DueCursor, limit int) ([][]schema.DueBlock, error)
	// DropDue deletes rows, ignoring missing ones.
	DropDue(ctx context.Context, blocks []schema.DueBlock) error
	// OldestDue returns the earliest due time, or false if the index is empty.
	OldestDue(ctx context.Context) (time.Time, bool, error)
	// Locate returns the reservation for each key, nil if absent.
	Locate(ctx context.Context, keys []ledger.OrderKey) ([]*ledger.Reservation, error)
	// GrantsDue reports whether a wallet still holds grants that expired by the given time.
	GrantsDue(ctx context.Context, wallet ledger.BudgetID, by time.Time) (bool, error)
}

// Expiry is the scanner that releases expired holds. Call Run on the leader; the other methods are safe for
// concurrent use.
type Expiry struct {
	cfg  Config
	idx  Index
	exec Executor
	loop loop

	next         uint64 // first slot of the next pass
	cursors      [schema.ExpirySlots]slotCursor
	beforeExpire func(ctx context.Context, holds []schema.DueKey) error
	// lastCall is the duration of the last executor call. Unlike the store's round trip, it includes the time to sync a
	// commit and to forward a command, which bound the scanner's rate too.
	lastCall time.Duration
	// behind is set if the current pass has read a row that is overdue by more than Config.CatchUpAfter.
	behind bool

	mu           sync.Mutex
	oldest       time.Time // due time of the oldest row, as last read
	counters     Counters
	lastStuckLog time.Time // when stuck holds were last logged
}

// Counters holds the expiry scanner's totals since the process started.
type Counters struct {
	// Passes and Failed count completed and failed passes.
	Passes, Failed uint64
	// Expired, Skipped and Deferred count holds. Skipped holds were already settled or extended. Deferred holds are
	// retried later because the store or the queue rejected the command.
	Expired, Skipped, Deferred uint64
	// Rows counts the rows deleted from the index.
	Rows uint64
}

// Status is a snapshot of the expiry scanner's state.
type Status struct {
	Counters
	// Running reports whether Run is in progress.
	Running bool
	// SincePass is the time since the last completed pass began, or since Run began if there is none. It is zero when
	// not running.
	SincePass time.Duration
	// OldestOverdue is how long the oldest due reservation has waited. It stays current even if passes fail.
	OldestOverdue time.Duration
}

// statusTimeout limits the store read in Status.
const statusTimeout = time.Second

// New returns an expiry scanner.
func New(cfg Config, idx Index, exec Executor, log zerolog.Logger) (*Expiry, error) {
	if err := cfg.Validate(); err != nil {
		return nil, fmt.Errorf("expiry config: %w", err)
	}
	e := &Expiry{cfg: cfg, idx: idx, exec: exec, beforeExpire: func(context.Context, []schema.DueKey) error { return nil }}
	e.loop = newLoop("expiry", cfg.Interval, cfg.StallAfter, e.pass, log)
	e.loop.now = idx.Now
	return e, nil
}

// BeforeExpire registers a callback that may extend holds just before they expire. It must be called before Run.
func (e *Expiry) BeforeExpire(extend func(ctx context.Context, holds []schema.DueKey) error) {
	e.beforeExpire = extend
}

// Run runs passes until ctx is done and returns nil. Failed passes are logged and retried, and Ready reports them if
// they persist. If ctx carries a leader term (db.WithTerm), Run fails with FENCED once that term is superseded. Run may
// be called again.
func (e *Expiry) Run(ctx context.Context) error { return e.loop.run(ctx) }

// Pass runs a single pass, for tests and tools.
func (e *Expiry) Pass(ctx context.Context) error { return e.loop.once(ctx) }

// Status returns the scanner's state. If the index is unavailable, OldestOverdue is based on the last successful
// read.
func (e *Expiry) Status(ctx context.Context) Status {
	ctx, cancel := context.WithTimeout(ctx, statusTimeout)
	defer cancel()
	_ = e.refreshOldest(ctx)
	l := e.loop.status()
	e.mu.Lock()
	defer e.mu.Unlock()
	s := Status{Counters: e.counters, Running: l.running, SincePass: l.sincePass, OldestOverdue: e.overdue()}
	s.Passes, s.Failed = l.passes, l.failed
	return s
}

// refreshOldest reads the earliest due time from the index.
func (e *Expiry) refreshOldest(ctx context.Context) error {
	oldest, ok, err := e.idx.OldestDue(ctx)
	if err != nil {
		return err
	}
	if !ok {
		oldest = time.Time{}
	}
	e.mu.Lock()
	defer e.mu.Unlock()
	e.oldest = oldest
	return nil
}

// Ready returns an error if the scanner is running but has stalled.
func (e *Expiry) Ready() error { return e.loop.ready() }

// overdue returns how long the oldest row has been due. e.mu must be held.
func (e *Expiry) overdue() time.Duration {
	if e.oldest.IsZero() {
		return 0
	}
	return max(0, e.idx.Now().Sub(e.oldest))
}
