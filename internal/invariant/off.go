//go:build !invariants && !race

package invariant

// Enabled reports whether this build checks invariants. Code whose only purpose is to prepare a check belongs inside an
// "if invariant.Enabled" block.
const Enabled = false

// Check does nothing in this build. Its arguments are still evaluated.
func Check(bool, string, ...any) {}

// Locked does nothing in this build.
func Locked(Locker, string) {}
