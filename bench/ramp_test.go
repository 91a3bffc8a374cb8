//go:build long

package bench

import (
	"strings"
	"testing"
	"testing/synctest"
	"time"
)

func TestRampStopsAtEachLimit(t *testing.T) {
	for failure, overload := range map[string]func(*Result){
		"2 of 1000 tasks were not served":       func(r *Result) { r.Demand.Refused = 2 },
		"too few samples to judge the backlogs": func(r *Result) { r.Course.Samples = nil },
		"the p99 is too high":                   func(r *Result) { r.Demand.Latency.P99 = 1.1 },
		"growing index lag":                     func(r *Result) { r.Course.Backlogs = []trend{{Name: "index lag", Grows: true}} },
	} {
		for limit, want := range map[float64]float64{0: 0, 520: 500, 1200: 1176} {
			r, err := runRamp(Config{Ramp: time.Second}, Deps{}, func(cfg Config) (*Result, error) {
				r := &Result{Config: cfg, TasksPerSecond: 1000, Demand: demand{Offered: 1000}, Course: &course{Samples: make([]sample, minSamples)}}
				if cfg.Rate > limit {
					overload(r)
				}
				return r, nil
			})
			if err != nil {
				t.Fatal(err)
			}

			steps := r.Ramp.Steps
			wantEqual(t, "capacity", r.Ramp.Capacity, want)
			wantEqual(t, "reported rate", r.Config.Rate, max(want, steps[0].Rate))
			wantEqual(t, "failure of the highest rate", steps[len(steps)-1].Failure, failure)
		}
	}
}

// One caller whose calls take 10 ms serves 100 tasks a second.
func TestRampFindsAndPlotsTheCapacity(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		cfg := testConfig(t, "hot", "executor")
		cfg.Rate, cfg.Arrivals, cfg.Callers, cfg.Tasks = 70, Constant, 1, 0
		cfg.Ramp, cfg.Duration, cfg.Interval = 50*time.Millisecond, 3*time.Second, time.Second

		r, err := runRamp(cfg, Deps{}, func(cfg Config) (*Result, error) { return drive(t, cfg, slowTarget(10*time.Millisecond)) })
		if err != nil {
			t.Fatal(err)
		}

		var page strings.Builder
		if err := WriteReport(&page, r); err != nil {
			t.Fatal(err)
		}

		wantEqual(t, "capacity", r.Ramp.Capacity, 98)
		wantEqual(t, "plotted steps", strings.Count(page.String(), "<circle"), len(r.Ramp.Steps))
		wantEqual(t, "invalid coordinates", strings.Count(page.String(), "NaN"), 0)
	})
}
