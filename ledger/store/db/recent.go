package db

import (
	"context"
	"sync"
	"sync/atomic"
	"time"

	"github.com/coffer-ledger/coffer/ledger/kv"
)

// maxRecentAge is how long a commit's version may be reused as a read version. It is longer than the heartbeat
// interval, so even an idle node has a usable version, and well below kv.MaxTxAge.
const maxRecentAge = 2 * time.Second

// maxViewAge is the same for [DB.RunView].
const maxViewAge = 100 * time.Millisecond

// lastCommit is the latest commit of this process.
type lastCommit struct {
	mu      sync.Mutex
	version kv.Version
	at      time.Time
}

// observe records a commit with version v. Normally the highest version is kept. Once the recorded commit is older
// than maxRecentAge, even a lower version replaces it, because versions may restart when a cluster is replaced.
func (l *lastCommit) observe(v kv.Version) {
	now := time.Now()
	l.mu.Lock()
	defer l.mu.Unlock()
	if v > l.version || v != 0 && now.Sub(l.at) > maxRecentAge {
		l.version, l.at = v, now
	}
}

// recent returns the version of the latest commit, or 0 if it is older than maxAge.
func (l *lastCommit) recent(maxAge time.Duration) kv.Version {
	l.mu.Lock()
	defer l.mu.Unlock()
	if time.Since(l.at) > maxAge {
		return 0
	}
	return l.version
}

// RunRecent is like Run but may start from the version of this process's latest commit, which saves a round trip; see
// kv.Options.Recent. Use it for transactions that usually write, and whose rows other nodes rarely change.
func (s *DB) RunRecent(ctx context.Context, fn func(kv.Tx, kv.Attempt) error) error {
	_, err := s.run(ctx, s.last.recent(maxRecentAge), fn)
	return err
}

// RunView is like Run but may read at the version of this process's latest commit, if that is at most a tenth of a second
// old. It then saves a round trip, and can miss what other processes have committed since. Use it only for answers that
// promise nothing.
func (s *DB) RunView(ctx context.Context, fn func(kv.Tx, kv.Attempt) error) error {
	opt := s.Tx
	opt.Recent, opt.Unvalidated = s.last.recent(maxViewAge), true

	_, err := kv.Transact(ctx, s.KV, opt, fn)
	return err
}

// ReadStale is like Read but may reuse the version of this process's latest commit, which saves a round trip but can
// miss other processes' commits of the last few seconds. Use it only for hints. stale reports whether it reused the
// version.
func (s *DB) ReadStale(ctx context.Context, fn func(kv.Reader) error) (stale bool, err error) {
	if stale, err = kv.ReadAt(ctx, s.KV, s.Tx, s.last.recent(maxRecentAge), fn); err != nil {
		return false, Rejection(err)
	}
	return stale, nil
}

// TransactRecent is like Transact but, like RunRecent, may start from the version of this process's latest commit. If
// ctx comes from [WithFollowUp], TransactRecent stores the version of its own commit in ctx.
func (s *DB) TransactRecent(ctx context.Context, fn func(kv.Tx, kv.Attempt) error) error {
	committed, err := s.run(ctx, s.last.recent(maxRecentAge), s.fence(ctx, fn))
	followUpVersion(ctx).Store(uint64(committed))
	if err != nil {
		return Rejection(err)
	}
	return nil
}

type followUpKey struct{}

// WithFollowUp returns a context in which [DB.TransactRecent] stores its commit version, so that the next
// [DB.ReadFollowUp] can read at that version. Use the context for one sequence of calls.
func WithFollowUp(ctx context.Context) context.Context {
	return context.WithValue(ctx, followUpKey{}, new(atomic.Uint64))
}

// followUpVersion returns the commit version stored in ctx, or a new zero value if ctx has none.
func followUpVersion(ctx context.Context) *atomic.Uint64 {
	if v, ok := ctx.Value(followUpKey{}).(*atomic.Uint64); ok {
		return v
	}
	return new(atomic.Uint64)
}

// ReadFollowUp is like Read. If it is the first such read after a TransactRecent that committed with the same
// [WithFollowUp] context, it may read at that commit's version. This saves a round trip, and is equivalent to reading
// at the instant of the commit.
func (s *DB) ReadFollowUp(ctx context.Context, fn func(kv.Reader) error) error {
	if _, err := kv.ReadAt(ctx, s.KV, s.Tx, kv.Version(followUpVersion(ctx).Swap(0)), fn); err != nil {
		return Rejection(err)
	}
	return nil
}
