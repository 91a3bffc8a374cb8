//go:build linux || darwin

package db

import (
	"runtime"
	"time"

	"golang.org/x/sys/unix"
)

// systemSuspendTime returns the total suspend time since boot: the difference between a clock that runs during suspend
// and the runtime's monotonic clock.
func systemSuspendTime() time.Duration {
	bootClock, awakeClock := int32(7), int32(1) // CLOCK_BOOTTIME, CLOCK_MONOTONIC
	if runtime.GOOS == "darwin" {
		bootClock, awakeClock = 6, 8 // CLOCK_MONOTONIC, CLOCK_UPTIME_RAW
	}
	var awakeTime, sinceBoot unix.Timespec
	if unix.ClockGettime(awakeClock, &awakeTime) != nil || unix.ClockGettime(bootClock, &sinceBoot) != nil {
		return 0
	}
	return time.Duration(sinceBoot.Nano() - awakeTime.Nano())
}
