//go:build invariants || race

package invariant

import "fmt"

// Enabled reports whether this build checks invariants. Guard code that only prepares a check with "if
// invariant.Enabled".
const Enabled = true

// Check panics if holds is false. The message should give the expected and actual values.
func Check(holds bool, format string, args ...any) {
	if !holds {
		panic("invariant broken: " + fmt.Sprintf(format, args...))
	}
}

// Locked panics if l is not locked. The string names the function that requires the lock. Locked cannot tell which
// goroutine holds the lock, or a read lock from a write lock.
func Locked(l Locker, caller string) {
	if l.TryLock() {
		l.Unlock()
		Check(false, "%s without its lock", caller)
	}
}
