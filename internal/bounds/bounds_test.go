package bounds

import (
	"errors"
	"math"
	"testing"
	"time"
)

func TestFaults(t *testing.T) {
	err := errors.Join(
		Check("tries", 1, 1, 9),
		Check("tries", 9, 1, 9),
		Check("tries", 0, 1, 9),
		Check("wait", 2*time.Hour, time.Millisecond, time.Hour),
		Check("share", math.NaN(), 0, 1),
		Must(true, "low", 3, "at least 3"),
		Must(false, "low", 2, "at least 3"),
	)
	const want = "tries is 0 (allowed: 1 to 9)\n" +
		"wait is 2h0m0s (allowed: 1ms to 1h0m0s)\n" +
		"share is NaN (allowed: 0 to 1)\n" +
		"low is 2 (allowed: at least 3)"
	if err == nil || err.Error() != want {
		t.Errorf("faults are\n%v\nwant\n%s", err, want)
	}
}
