//go:build !invariants && !race

package invariant

// Enabled reports whether this build checks invariants. Guard code that only prepares a check with "if
// invariant.Enabled".
const Enabled = false

// Check does nothing in this build. Its arguments are still evaluated.
func Check(bool, string, ...any) {}

// Locked does nothing in this build.
func Locked(Locker, string) {}
