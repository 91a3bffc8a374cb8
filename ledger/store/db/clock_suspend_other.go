//go:build !linux && !darwin

package db

import "time"

// systemSuspendTime returns 0 on this platform, so resuming from suspend counts as a clock jump.
func systemSuspendTime() time.Duration { return 0 }
