//go:build linux || darwin

package db

import (
	"runtime"
	"time"

	"golang.org/x/sys/unix"
)

// systemSuspendTime returns the total suspend time since boot: the difference between a clock that runs during suspend and
// the runtime's monotonic clock.
func systemSuspendTime() time.Duration {
	boot, awake := int32(7), int32(1) // CLOCK_BOOTTIME, CLOCK_MONOTONIC
	if runtime.GOOS == "darwin" {
		boot, awake = 6, 8 // CLOCK_MONOTONIC, CLOCK_UPTIME_RAW
	}
	var from, to unix.Timespec
	if unix.ClockGettime(awake, &from) != nil || unix.ClockGettime(boot, &to) != nil {
		return 0
	}
	return time.Duration(to.Nano() - from.Nano())
}
