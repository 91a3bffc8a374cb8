package terminal

import (
	"fmt"
	"strings"
	"time"

	"google.golang.org/protobuf/types/known/timestamppb"
)

// Timestamp formats a time in UTC with milliseconds, in the format that --cutoff accepts.
func Timestamp(t *timestamppb.Timestamp) string {
	if t == nil {
		return ""
	}
	return t.AsTime().UTC().Format("2006-01-02T15:04:05.000Z")
}

// Rounded formats a duration with reduced precision.
func Rounded(d time.Duration) string {
	if d > time.Second {
		return d.Round(10 * time.Millisecond).String()
	}
	return d.Round(10 * time.Microsecond).String()
}

// Duration formats a long duration, such as "7 days", "1 day 12 hours" or "1h30m".
func Duration(d time.Duration) string {
	const day = 24 * time.Hour
	if d < day || d%time.Hour != 0 {
		s := d.String()
		for _, zero := range []string{"m0s", "h0m"} { // shorten 1h0m0s to 1h
			if strings.HasSuffix(s, zero) {
				s = s[:len(s)-2]
			}
		}
		return s
	}
	out := Count(int64(d/day), "day")
	if h := d % day / time.Hour; h > 0 {
		out += " " + Count(int64(h), "hour")
	}
	return out
}

// Count formats n with noun, pluralized as needed.
func Count(n int64, noun string) string {
	if n == 1 {
		return "1 " + noun
	}
	if stem, ok := strings.CutSuffix(noun, "ry"); ok {
		noun = stem + "rie"
	}
	noun += "s"
	return fmt.Sprintf("%d %s", n, noun)
}

// Bytes formats a size, such as "1.5 GiB".
func Bytes(n int64) string {
	for _, unit := range []struct {
		name  string
		shift uint
	}{{"GiB", 30}, {"MiB", 20}, {"KiB", 10}} {
		if n >= 1<<unit.shift {
			return fmt.Sprintf("%.1f %s", float64(n)/float64(int64(1)<<unit.shift), unit.name)
		}
	}
	return Count(n, "byte")
}

// Enum returns the name of an enum value without its prefix.
func Enum(s fmt.Stringer, prefix string) string { return strings.TrimPrefix(s.String(), prefix) }

// Verdict returns "ok" or "FAILED". Scripts depend on these strings.
func Verdict(ok bool) string {
	if ok {
		return "ok"
	}
	return "FAILED"
}
