package distant

import (
	"cmp"
	"context"
	"sync/atomic"
	"time"

	"github.com/coffer-ledger/coffer/internal/pause"
	"github.com/coffer-ledger/coffer/ledger/kv"
)

// Options configures a Store.
type Options struct {
	// RoundTrip is the time of one round trip. With 0, trips are only counted.
	RoundTrip time.Duration
	// Timeout is the lifetime of a transaction. The default is 4 s.
	Timeout time.Duration
	// MaxOpen is the maximum number of open transactions. The default is 128.
	MaxOpen int
	// IgnoreRecent disables the simulation of kv.Options.Recent, leaving it to the wrapped engine.
	IgnoreRecent bool
	// OnRound, if set, is called on a transaction's goroutine when it waits for its nth round of reads.
	OnRound func(n int)
}

// Counts holds the number of transactions and of their round trips.
type Counts struct {
	Transactions int // attempts begun
	Versions     int // read versions fetched
	Rounds       int // rounds of reads
	Commits      int // commits sent, regardless of outcome
}

// Trips returns the total number of round trips.
func (c Counts) Trips() int { return c.Versions + c.Rounds + c.Commits }

// Sub returns the difference c - o.
func (c Counts) Sub(o Counts) Counts {
	return Counts{c.Transactions - o.Transactions, c.Versions - o.Versions, c.Rounds - o.Rounds, c.Commits - o.Commits}
}

// Store is one client's connection to a simulated remote engine. Use one Store per simulated node. It is safe for
// concurrent use.
type Store struct {
	kv.Store
	opt     Options
	trip    atomic.Int64
	slots   chan struct{}
	history history

	transactions, versions, rounds, commits atomic.Int64
}

// New returns a Store that wraps engine. Closing it closes engine.
func New(engine kv.Store, opt Options) *Store {
	opt.Timeout = cmp.Or(opt.Timeout, 4*time.Second)
	s := &Store{Store: engine, opt: opt, slots: make(chan struct{}, cmp.Or(opt.MaxOpen, 128))}
	s.SetRoundTrip(opt.RoundTrip)
	return s
}

// SetRoundTrip changes the round trip time of transactions that begin afterwards, so that a test can load its data
// without delays.
func (s *Store) SetRoundTrip(d time.Duration) { s.trip.Store(int64(d)) }

// Counts returns the totals since New.
func (s *Store) Counts() Counts {
	return Counts{int(s.transactions.Load()), int(s.versions.Load()), int(s.rounds.Load()), int(s.commits.Load())}
}

// Measure returns the counts for all use of the store while fn runs.
func (s *Store) Measure(fn func()) Counts {
	before := s.Counts()
	fn()
	return s.Counts().Sub(before)
}

// Begin implements kv.Store. It waits until fewer than Options.MaxOpen transactions are open.
func (s *Store) Begin(ctx context.Context) (kv.Tx, error) {
	select {
	case s.slots <- struct{}{}:
	case <-ctx.Done():
		return nil, kv.ContextError(ctx, "begin")
	}
	now := time.Now()
	t := &tx{store: s, ctx: ctx, trip: time.Duration(s.trip.Load()), deadline: now.Add(s.opt.Timeout)}
	if !s.opt.IgnoreRecent && ctx.Err() == nil {
		if version, ok := kv.AcceptReadVersion(ctx); ok {
			t.Tx, t.expires = s.history.take(version)
			t.versionAt = now
		}
	}
	if s.opt.RoundTrip > 0 || !s.opt.IgnoreRecent {
		ctx = kv.WithOverlap(ctx, nil) // a cluster does not overlap transactions
	}
	if t.Tx == nil {
		var err error
		if t.Tx, err = s.Store.Begin(ctx); err != nil {
			<-s.slots
			return nil, err
		}
	}
	s.transactions.Add(1)
	return t, nil
}

// Watch implements kv.Store. Setting a watch costs a read version and a round of reads.
func (s *Store) Watch(ctx context.Context, key []byte) (kv.Watch, error) {
	s.versions.Add(1)
	s.rounds.Add(1)
	if trip := time.Duration(s.trip.Load()); trip > 0 && !pause.For(ctx, 2*trip) {
		return nil, kv.ContextError(ctx, "watch")
	}
	return s.Store.Watch(ctx, key)
}
