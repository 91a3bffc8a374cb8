package pgkv

import (
	"sync"
	"sync/atomic"
)

// eras counts the adoptions that this process has noticed, whichever process made them.
type eras struct {
	current atomic.Uint64

	mu     sync.Mutex
	latest int64 // the highest version of a snapshot
}

// advance records the version of a snapshot, and returns the current era.
func (e *eras) advance(version int64) uint64 {
	e.mu.Lock()
	defer e.mu.Unlock()

	if e.latest != 0 && version-e.latest >= sameServerWithin {
		e.current.Add(1)
	}
	e.latest = max(e.latest, version)
	return e.current.Load()
}

// Era returns a number that changes with each restart, failover or restore. A row that was read in an earlier era may be
// gone, so a cache must drop it. A transaction that began in an earlier era fails at its first read, and can be retried.
func (s *Store) Era() uint64 { return s.eras.current.Load() }
