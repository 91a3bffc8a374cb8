//go:build !linux && !darwin

package db

import "time"

// machineSlept returns 0 on this platform, so resuming from suspend counts as a clock jump.
func machineSlept() time.Duration { return 0 }
