package work

import "time"

// Lapse is the former name of [ExpireLease].
//
// Deprecated: Use ExpireLease.
func Lapse(now time.Time, j Job) (Job, bool) { return ExpireLease(now, j) }
