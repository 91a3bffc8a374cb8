//go:build invariants || race

package invariant

import "fmt"

// Enabled reports whether this build checks invariants. Code whose only purpose is to prepare a check belongs inside an
// "if invariant.Enabled" block.
const Enabled = true

// Check panics if holds is false. The message should give the expected and actual values.
func Check(holds bool, format string, args ...any) {
	if !holds {
		panic("invariant broken: " + fmt.Sprintf(format, args...))
	}
}

// Locked panics if l is not locked. The argument caller names the function that requires the lock. Locked cannot tell
// which goroutine holds the lock, nor whether it is held for reading or writing.
func Locked(l Locker, caller string) {
	if l.TryLock() {
		l.Unlock()
		Check(false, "%s without its lock", caller)
	}
}
