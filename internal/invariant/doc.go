// Package invariant provides assertions that panic when violated. It imports no other Coffer package.
//
// The checks are compiled in only with the race detector or the build tag invariants:
//
//	go test -race ./...
//	go test -tags invariants ./...
//
// Use an assertion only for conditions that a bug in Coffer would violate, such as lock or buffer ownership, state
// transitions and non-negative counters. Bad input from a caller, a disk or another node must return an error in
// every build.
package invariant

// Locker is a *sync.Mutex or *sync.RWMutex.
type Locker interface {
	TryLock() bool
	Unlock()
}
