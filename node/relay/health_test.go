package relay

import (
	"errors"
	"testing"
	"testing/synctest"
	"time"

	"github.com/coffer-ledger/coffer/node/relay/sink"
)

// A sink backs off when several keys in a row fail and nothing succeeds for a second. Each failed probe extends the
// backoff, and any success ends it.
func TestHealth(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		h := newHealth(sink.Limits{Failures: 3}, 10*time.Second)
		down := errors.New("connection refused")
		healthy := func() bool { return h.snapshot(time.Now()).healthy }
		for range 10 { // repeated failures of one key count once
			h.recordFailure("a", time.Now(), down)
		}
		time.Sleep(time.Hour)
		if !healthy() {
			t.Fatal("the failures of one key are taken for the sink's")
		}
		h.recordFailure("b", time.Now(), down)
		h.recordSuccess()
		for _, k := range []string{"a", "b", "c"} {
			h.recordFailure(k, time.Now(), down)
		}
		if time.Sleep(failureGracePeriod - 1); !healthy() {
			t.Fatal("the sink is judged before a second is over")
		}
		time.Sleep(time.Nanosecond)
		c := h.snapshot(time.Now())
		if c.healthy || c.lastErr != "connection refused" || time.Until(c.until) > firstBackoff {
			t.Fatalf("three keys failed for a second: %+v", c)
		}
		longest := firstBackoff
		for range 20 {
			h.recordFailure("late", c.until.Add(-1), down) // sent before the backoff ended, so it does not extend it
			if got := h.snapshot(time.Now()); got.until != c.until {
				t.Fatalf("an old failure moved the end of the rest from %s to %s", c.until, got.until)
			}
			time.Sleep(time.Until(c.until))
			h.recordFailure("a", time.Now(), down)
			c = h.snapshot(time.Now())

			longest = min(2*longest, 10*time.Second)
			if rest := time.Until(c.until); rest < longest/2 || rest > longest {
				t.Errorf("the next try is in %s, want %s to %s", rest, longest/2, longest)
			}
		}
		h.recordSuccess()
		select {
		case <-c.recovered:
		default:
			t.Error("those who wait are not told that the sink is back")
		}
		if !healthy() {
			t.Error("the sink still rests after it took an event")
		}
	})
}
