package bench

import (
	"os"
	"time"

	"golang.org/x/sys/unix"
)

// newSleeper returns a precise sleep function for pacing arrivals, and a cleanup function. The sleep function reads a
// timerfd through the network poller and is accurate to tens of microseconds; runtime timers can be a millisecond
// late on an idle machine or during garbage collection. The sleep function is not safe for concurrent use.
func newSleeper() (sleep func(time.Duration), cleanup func()) {
	fd, err := unix.TimerfdCreate(unix.CLOCK_MONOTONIC, unix.TFD_NONBLOCK|unix.TFD_CLOEXEC)
	if err != nil {
		return time.Sleep, func() {}
	}
	f := os.NewFile(uintptr(fd), "timerfd")
	ticks := make([]byte, 8)
	sleep = func(d time.Duration) {
		spec := unix.ItimerSpec{Value: unix.NsecToTimespec(max(1, d.Nanoseconds()))}
		if err := unix.TimerfdSettime(fd, 0, &spec, nil); err != nil {
			time.Sleep(d)
			return
		}
		if _, err := f.Read(ticks); err != nil {
			time.Sleep(d)
		}
	}
	return sleep, func() { _ = f.Close() } // a timer holds no data that a failed Close could lose
}
