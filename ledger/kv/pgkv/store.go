package pgkv

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"regexp"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"github.com/jackc/pgx/v5/pgconn"
	"github.com/jackc/puddle/v2"
	"golang.org/x/sync/semaphore"

	"github.com/coffer-ledger/coffer/internal/pause"
	"github.com/coffer-ledger/coffer/ledger/kv"
)

const (
	defaultConnections = 20
	// The pause between the attempts of Open.
	firstOpenPause, maxOpenPause = 250 * time.Millisecond, 5 * time.Second
)

// namePattern matches the names that need no escaping, and that fit into an identifier.
var namePattern = regexp.MustCompile(`^[A-Za-z0-9._/-]{1,56}$`)

// Options configures Open.
type Options struct {
	// URL is a connection string as libpq accepts it. Of several hosts, the first writable one is used.
	URL string
	// Name selects one of several stores in a database. Its schema is coffer_NAME; the default is coffer.
	Name string
	// MustExist makes Open fail with ErrNoSchema instead of creating the schema.
	MustExist bool
	// AllowReplica makes Open use a read-only server if no host is writable. Reads may then be out of date, and commits
	// that write fail.
	AllowReplica bool
	// Connections is the maximum number of connections. Transactions with kv.PriorityBatch use at most half of them.
	// The default is 20.
	Connections int
	// OnRestore, if set, is called when the database may have lost commits. Until it succeeds, only transactions that
	// begin with ctx can run. Several processes may call it with the same evidence, which is unique to the restore.
	OnRestore func(ctx context.Context, s kv.Store, evidence string) error
	// OnWait, if set, makes Open wait for a server that cannot be reached or accepts no commits yet. It receives the
	// error of each attempt.
	OnWait func(error)
}

// Store is a store in one schema of a PostgreSQL database.
type Store struct {
	opt        Options
	schema     string // quoted
	pool       *puddle.Pool[*pgconn.PgConn]
	background *semaphore.Weighted // the connections of transactions with batch priority
	adopting   *semaphore.Weighted
	confirming *semaphore.Weighted
	replica    bool
	now        func() time.Time

	seen        atomic.Int64 // the highest version that this process knows to be durable
	synchronous atomic.Bool  // whether the server had a synchronous standby configured at the last snapshot
	blocked     atomic.Bool  // see Blocked
	eras        eras
	hadRows     atomic.Bool // whether this process has read a durable row

	version  string
	warnings []string

	life context.Context // done once the store is closed
	stop context.CancelFunc

	mu      sync.Mutex
	watches map[*watch]struct{}

	commits, conflicts, tooOld, unknown, trips atomic.Uint64
}

// Open connects to the database, and creates the store's schema if it is missing.
func Open(ctx context.Context, opt Options) (*Store, error) {
	s, err := openServer(ctx, opt, false)
	if opt.AllowReplica && errors.Is(err, ErrReadOnly) {
		return openServer(ctx, opt, true)
	}
	return s, err
}

func openServer(ctx context.Context, opt Options, replica bool) (*Store, error) {
	schema := "coffer"
	if opt.Name != "" && opt.Name != schema {
		if !namePattern.MatchString(opt.Name) {
			return nil, fmt.Errorf("the prefix is %q (allowed: 1 to 56 letters, digits and . _ / -)", opt.Name)
		}
		schema += "_" + opt.Name
	}
	size := cmp.Or(opt.Connections, defaultConnections)
	pool, err := newPool(opt.URL, size, replica)
	if err != nil {
		return nil, err
	}
	s := &Store{
		opt: opt, schema: `"` + schema + `"`, pool: pool, now: time.Now, watches: map[*watch]struct{}{},
		background: semaphore.NewWeighted(int64(max(size/2, 1))), adopting: semaphore.NewWeighted(1),
		confirming: semaphore.NewWeighted(1), replica: replica,
	}
	s.life, s.stop = context.WithCancel(context.Background())

	if err := s.await(ctx); err != nil {
		return nil, errors.Join(err, s.Close())
	}

	go s.pollWatches()
	go s.watchStandby()
	return s, nil
}

// await prepares the store. All attempts share one pool, and so its limit of connections.
func (s *Store) await(ctx context.Context) error {
	for attempt := 0; ; attempt++ {
		err := s.prepare(ctx)
		if err == nil {
			return nil
		}
		if s.standbyExplains(ctx, err) {
			err = ErrNoStandby
		}
		err = diagnose(err)
		if s.opt.OnWait == nil || !mayPass(err) {
			return err
		}

		s.opt.OnWait(err)
		if !pause.For(ctx, pause.Backoff(firstOpenPause, maxOpenPause, attempt)) {
			return ctx.Err()
		}
	}
}

func (s *Store) prepare(ctx context.Context) error {
	s.warnings = nil // of an earlier attempt
	if err := s.inspectServer(ctx); err != nil {
		return err
	}
	if err := s.prepareSchema(ctx); err != nil {
		return err
	}
	if s.replica {
		return s.checkReplica(ctx)
	}

	if err := s.adoptAtStart(ctx); err != nil {
		return err
	}
	return s.inspectRoutines(ctx)
}

// qualify points the names in sql to the store's schema.
func (s *Store) qualify(sql string) string { return strings.ReplaceAll(sql, "coffer.", s.schema+".") }

func (s *Store) inspectServer(ctx context.Context) error {
	row, err := s.query(ctx, `SELECT current_setting('server_version'), current_setting('server_version_num')::int >= 140000,
		current_setting('synchronous_standby_names'), current_setting('fsync')`)
	if err != nil {
		return err
	}
	version, supported, standbys, fsync := string(row[0]), string(row[1]), string(row[2]), string(row[3])
	if supported != "t" {
		return fmt.Errorf("%w: PostgreSQL has version %s (allowed: 14 or later)", ErrUnsuitable, version)
	}
	s.version = "PostgreSQL " + version
	s.synchronous.Store(standbys != "" && !s.replica)
	if standbys == "" {
		s.warnings = append(s.warnings,
			"PostgreSQL has no synchronous standby: unless its disk is replicated, a failover loses acknowledged commands")
	}
	if fsync != "on" {
		s.warnings = append(s.warnings, "PostgreSQL runs with fsync off: a power loss can destroy the store")
	}
	return nil
}

// Begin implements kv.Store. The transaction takes a connection with its first round trip.
func (s *Store) Begin(ctx context.Context) (kv.Tx, error) {
	if err := s.usable(ctx, "begin"); err != nil {
		return nil, err
	}
	kv.UpgradeReadVersion(ctx)
	return s.newTx(ctx), nil
}

func (s *Store) newTx(ctx context.Context) *tx {
	t := &tx{s: s, ctx: ctx, era: s.Era(), writes: map[string]write{}, cells: map[string]*cell{}, pages: map[pageID]*page{}}
	t.reader = reader{t: t}
	return t
}

func (s *Store) usable(ctx context.Context, op string) error {
	if s.life.Err() != nil {
		return &kv.Error{Code: kv.CodeClosed, Op: op}
	}
	if ctx.Err() != nil {
		return kv.ContextError(ctx, op)
	}
	return nil
}

// Close implements kv.Store. The connection of a transaction that is still open closes when that transaction ends.
func (s *Store) Close() error {
	s.stop()
	closed := make(chan struct{})
	go func() {
		s.pool.Close()
		close(closed)
	}()
	select {
	case <-closed:
	case <-time.After(cleanupTimeout):
	}
	return nil
}

// Version returns the server's name and version.
func (s *Store) Version() string { return s.version }

// Warnings describes the settings that put commits at risk, as of Open.
func (s *Store) Warnings() []string { return s.warnings }

// Stats holds counters since the store was opened, and current gauges.
type Stats struct {
	Commits, Conflicts, TooOld, Unknown uint64 // write transactions by outcome
	RoundTrips                          uint64 // those of transactions
	InFlight, Watches                   int
}

// Stats returns the store's statistics.
func (s *Store) Stats() Stats {
	s.mu.Lock()
	defer s.mu.Unlock()
	return Stats{
		Commits: s.commits.Load(), Conflicts: s.conflicts.Load(), TooOld: s.tooOld.Load(), Unknown: s.unknown.Load(),
		RoundTrips: s.trips.Load(), InFlight: int(s.pool.Stat().AcquiredResources()), Watches: len(s.watches),
	}
}
