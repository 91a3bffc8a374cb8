package bounds

import (
	"fmt"
	"math"
	"strings"
	"time"
)

// ParseDuration is like time.ParseDuration, but also accepts a leading number of 24-hour days: 500d, 1.5d, 1d12h.
func ParseDuration(s string) (time.Duration, error) {
	days, rest, hasDays := strings.Cut(s, "d")
	if !hasDays {
		return time.ParseDuration(s)
	}
	// time.ParseDuration has no unit for days, so parse them as hours and multiply by 24.
	daysAsHours, err := time.ParseDuration(days + "h")
	var restDuration time.Duration
	if err == nil && rest != "" {
		restDuration, err = time.ParseDuration(rest)
	}
	if err != nil || strings.Trim(days, "0123456789.") != "" || strings.ContainsAny(rest, "+-") || daysAsHours > (math.MaxInt64-restDuration)/24 {
		return 0, fmt.Errorf("invalid duration %.40q", s)
	}
	return 24*daysAsHours + restDuration, nil
}
