// Package stack prepares goroutines for deep calls.
package stack

// frameBytes makes the runtime choose a stack of 64 KiB, which is enough to decide a cart.
const frameBytes = 40 << 10

// Grow enlarges a new goroutine's stack while it is nearly empty. The runtime would otherwise double it several times, and
// adjust every frame each time. Unlike a pool of goroutines, this leaves nothing to stop.
func Grow() { reserve(false) }

// reserve needs room for its frame even if it does not use it. Clearing the frame would cost a third of the gain.
//
//go:noinline
func reserve(use bool) {
	if use {
		var frame [frameBytes]byte
		keep(&frame)
	}
}

//go:noinline
func keep(*[frameBytes]byte) {}
