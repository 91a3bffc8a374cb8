package pause

import (
	"context"
	"slices"
	"testing"
	"testing/synctest"
	"time"
)

func TestFor(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		ctx, cancel := context.WithTimeout(t.Context(), time.Minute)
		defer cancel()
		start := time.Now()
		if !For(ctx, 59*time.Second) || time.Since(start) != 59*time.Second {
			t.Errorf("waited %s of a context that lasts, want 59s", time.Since(start))
		}
		if For(ctx, time.Hour) || time.Since(start) != time.Minute {
			t.Errorf("waited until %s, want the context's end after 1m", time.Since(start))
		}
		if For(ctx, 0) || For(ctx, -time.Second) {
			t.Error("an ended context still lasts")
		}
	})
}

func TestCeiling(t *testing.T) {
	var got []time.Duration
	for _, n := range []int{0, 1, 2, 3, 8, 9, 62, 63, 64, 1000, 1 << 30} {
		got = append(got, Ceiling(time.Second, 5*time.Minute, n))
	}
	if want := []time.Duration{
		time.Second, 2 * time.Second, 4 * time.Second, 8 * time.Second, 256 * time.Second,
		5 * time.Minute, 5 * time.Minute, 5 * time.Minute, 5 * time.Minute, 5 * time.Minute, 5 * time.Minute,
	}; !slices.Equal(got, want) {
		t.Errorf("ceilings %v, want %v", got, want)
	}
	if got := Ceiling(time.Second, time.Millisecond, 0); got != time.Millisecond {
		t.Errorf("a first wait above the limit is %s, want the limit", got)
	}
}

// Delays stay within the upper half of the ceiling and spread across that half.
func TestBackoffSpreads(t *testing.T) {
	const draws, parts = 4000, 4
	var hits [parts]int
	for range draws {
		d := Backoff(time.Second, time.Minute, 3)
		if d < 4*time.Second || d > 8*time.Second {
			t.Fatalf("waits %s after failure 3, want 4s to 8s", d)
		}
		hits[min(int((d-4*time.Second)/time.Second), parts-1)]++
	}
	for i, n := range hits {
		if n < draws/parts*3/4 || n > draws/parts*5/4 {
			t.Errorf("part %d has %d of %d waits", i, n, draws)
		}
	}
}
