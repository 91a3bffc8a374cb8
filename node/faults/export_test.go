//go:build long

package faults

import "time"

// Hurry lowers the maximum response delay.
func (f *Faults) Hurry(limit time.Duration) { f.maxDelay = limit }
