//go:build !linux

package bench

import "time"

// newSleeper returns a sleep function for pacing arrivals, and a cleanup function.
func newSleeper() (sleep func(time.Duration), cleanup func()) { return time.Sleep, func() {} }
