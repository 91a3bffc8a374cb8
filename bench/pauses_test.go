//go:build long

package bench

import (
	"testing"
	"testing/synctest"
	"time"

	"github.com/coffer-ledger/coffer/ledger"
)

// Each pause outlasts both the measured window and drainTimeout.
func TestShoppersPause(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		const callTime = time.Millisecond

		cfg := testConfig(t, "shopping", "executor")
		cfg.Rate, cfg.Arrivals, cfg.Callers, cfg.Tasks = 10, Constant, 1, 0
		cfg.Warmup, cfg.Duration, cfg.Pause = 0, 4*time.Second, time.Minute
		w, err := newWorkload(cfg, 0)
		if err != nil {
			t.Fatal(err)
		}

		start := time.Now()
		firstOrder := w.task(0)[0].commands[0].Key
		var calls []time.Duration
		r := newRunner(cfg, w, &fake{do: func(cmds []ledger.Command) []Reply {
			c := &cmds[0]
			if c.Key == firstOrder {
				calls = append(calls, time.Since(start))
			}
			if c.Op == ledger.OpHoldOrder && c.TTL <= cfg.Pause {
				t.Errorf("a hold of %s expires during the pause", c.TTL)
			}

			time.Sleep(callTime)
			return make([]Reply, len(cmds))
		}})
		rec, err := r.run(t.Context())
		if err != nil {
			t.Fatal(err)
		}

		near(t, "the number of calls of a paid cart", float64(len(calls)), 4)
		for i := range len(calls) - 1 {
			near(t, "the time between two calls", (calls[i+1] - calls[i]).Seconds(), (cfg.Pause + callTime).Seconds())
		}
		near(t, "the number of served tasks", float64(rec.fates[taskServed]), 40)
		near(t, "the number of tasks that end in the window", float64(rec.tasksInWindow), 40)
		near(t, "the longest task in ms", float64(rec.taskLatency.Max()/1000), 4)
		near(t, "the longest commit in ms", float64(rec.hist("commit").Max()/1000), 1)
	})
}
