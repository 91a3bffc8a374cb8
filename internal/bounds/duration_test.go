package bounds

import (
	"testing"
	"time"
)

func TestParseDuration(t *testing.T) {
	t.Parallel()
	for s, want := range map[string]time.Duration{"500d": 12000 * time.Hour, "1.5d": 36 * time.Hour, "1d12h30m": 36*time.Hour + 30*time.Minute, "010d": 240 * time.Hour, "-5s": -5 * time.Second} {
		if got, err := ParseDuration(s); err != nil || got != want {
			t.Errorf("%s is %v, %v", s, got, err)
		}
	}
	for _, s := range []string{"d", "-1d", "1h1d", "1d1d", "1d-1h", "1days", "0x10d", "106752d", "106751d24h"} {
		if got, err := ParseDuration(s); err == nil {
			t.Errorf("%s is %v", s, got)
		}
	}
}
