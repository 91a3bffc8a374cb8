package db

import (
	"context"
	"sync"
	"time"

	"github.com/coffer-ledger/coffer/ledger/kv"
)

// maxRecentAge is how long the version of a commit serves as a read version. It exceeds the interval of a node's
// heartbeats, so an idle node always has one, and it leaves most of kv.MaxTxAge to the transaction.
const maxRecentAge = 2 * time.Second

// lastCommit is the latest commit of this process.
type lastCommit struct {
	mu      sync.Mutex
	version kv.Version
	at      time.Time
}

// observe records a commit. A lower version replaces an expired one, because versions may restart when a cluster is
// replaced.
func (l *lastCommit) observe(v kv.Version) {
	now := time.Now()
	l.mu.Lock()
	defer l.mu.Unlock()
	if v > l.version || v != 0 && now.Sub(l.at) > maxRecentAge {
		l.version, l.at = v, now
	}
}

// recent returns the version of the latest commit, or 0 if it is too old.
func (l *lastCommit) recent() kv.Version {
	l.mu.Lock()
	defer l.mu.Unlock()
	if time.Since(l.at) > maxRecentAge {
		return 0
	}
	return l.version
}

// RunRecent is like Run but may start from the version of this process's latest commit, which saves a round trip; see
// kv.Options.Recent. Use it for transactions that usually write, and whose rows other nodes rarely change.
func (s *DB) RunRecent(ctx context.Context, fn func(kv.Tx, kv.Attempt) error) error {
	return s.run(ctx, s.last.recent(), fn)
}

// Peek is like Read but may miss what other processes committed in the last few seconds. It saves a round trip for
// results that are only hints. stale reports whether it did.
func (s *DB) Peek(ctx context.Context, fn func(kv.Reader) error) (stale bool, err error) {
	if stale, err = kv.ReadAt(ctx, s.KV, s.Tx, s.last.recent(), fn); err != nil {
		return false, Rejection(err)
	}
	return stale, nil
}
