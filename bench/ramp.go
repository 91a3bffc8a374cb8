package bench

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"math"
	"slices"
	"time"
)

const (
	// rampStart is the first rate of a ramp, as a share of the peak, unless the Config has a rate.
	rampStart = 0.7
	// rampFactor is the ratio between steps until one rate has held and another has failed.
	rampFactor = 1.4
	// rampPrecision is the ratio between those two rates at which the search ends.
	rampPrecision = 1.1
	maxRampSteps  = 12
	// rampShedShare is the share of its tasks that a step may shed. It is too small to move the p99 much.
	rampShedShare = 0.001
)

// ramp is a search for the highest rate at which the p99 stays within Config.Ramp and no backlog grows.
type ramp struct {
	// Capacity is the highest rate that held, and Ceiling the lowest that failed. Each is 0 if there was none.
	Capacity float64    `json:"capacity_per_second"`
	Ceiling  float64    `json:"ceiling_per_second"`
	Steps    []rampStep `json:"steps"`
}

// rampStep is one audited run at a fixed rate.
type rampStep struct {
	Rate   float64 `json:"rate_per_second"`
	Served float64 `json:"served_per_second"`
	P99    float64 `json:"p99_seconds"`
	// Failure says why the rate did not hold, or is empty.
	Failure string `json:"failure,omitempty"`
}

// runRamp searches for the capacity, and calls run for each step. It returns the result of the highest rate that held,
// or of the lowest rate if none did.
func runRamp(cfg Config, deps Deps, run func(Config) (*Result, error)) (*Result, error) {
	peak := 0.0
	if cfg.Rate == 0 {
		res, err := run(cfg)
		if err != nil {
			return nil, err
		}

		peak = res.TasksPerSecond
		cfg.Rate = max(1, math.Round(peak*cmp.Or(cfg.PeakShare, rampStart)))
		cfg.PeakShare, cfg.Callers = 0, max(cfg.Callers, PeakCallers)
	}

	var best *Result
	search := &ramp{}
	for ; cfg.Rate > 0; cfg.Rate = search.next() {
		res, err := run(cfg)
		if err != nil {
			return nil, err
		}

		step := judgeStep(res, cfg.Ramp)
		search.add(step)
		deps.note(fmt.Sprintf("at %.0f a second: %s", step.Rate, step))
		if step.Failure == "" || search.Capacity == 0 {
			best = res
		}
	}

	slices.SortFunc(search.Steps, func(a, b rampStep) int { return cmp.Compare(a.Rate, b.Rate) })
	best.Ramp, best.PeakTasksPerSecond = search, peak

	return best, nil
}

// runAlone runs and audits one round on a target of its own, so that it inherits no backlog.
func runAlone(ctx context.Context, cfg Config, deps Deps) (res *Result, err error) {
	b, err := Open(ctx, cfg, deps)
	if err != nil {
		return nil, err
	}
	defer func() { err = errors.Join(err, b.Close()) }()

	res, err = b.Drive(ctx)
	if err != nil {
		return nil, err
	}

	res.Audit, err = b.Audit(ctx)

	return res, err
}

func judgeStep(res *Result, p99 time.Duration) rampStep {
	d := &res.Demand
	s := rampStep{Rate: res.Config.Rate, Served: d.ServedPerSecond, P99: d.Latency.P99}
	backlogs := growing(res.Course.Backlogs)

	switch {
	case float64(d.shed()) > rampShedShare*float64(d.Offered):
		s.Failure = fmt.Sprintf("%d of %d tasks were not served", d.shed(), d.Offered)
	case s.P99 > p99.Seconds():
		s.Failure = "the p99 is too high"
	case backlogs != "":
		s.Failure = "growing " + backlogs
	case len(res.Course.Samples) < minSamples:
		s.Failure = "too few samples to judge the backlogs"
	}

	return s
}

func (r *ramp) add(s rampStep) {
	r.Steps = append(r.Steps, s)
	if s.Failure == "" {
		r.Capacity = s.Rate
	} else {
		r.Ceiling = s.Rate
	}
}

// next returns the rate of the next step, or 0 if the search is over.
func (r *ramp) next() float64 {
	switch {
	case len(r.Steps) == maxRampSteps:
		return 0
	case r.Ceiling == 0:
		return min(math.Ceil(r.Capacity*rampFactor), maxRate)
	case r.Capacity == 0:
		return math.Floor(r.Ceiling / rampFactor)
	case r.Ceiling <= r.Capacity*rampPrecision+1:
		return 0
	}
	return math.Round((r.Capacity + r.Ceiling) / 2)
}

// String formats the step's outcome.
func (s rampStep) String() string {
	return fmt.Sprintf("%.0f served, p99 %.1f ms: %s", s.Served, 1000*s.P99, cmp.Or(s.Failure, "holds"))
}

// rows formats the search for a table.
func (r *ramp) rows(p99 time.Duration) []tableRow {
	if r == nil {
		return nil
	}

	capacity := fmt.Sprintf("%.0f tasks/s", r.Capacity)
	switch {
	case r.Capacity == 0:
		capacity = "none of the rates held"
	case r.Ceiling == 0:
		capacity = "at least " + capacity
	}

	rows := []tableRow{{"capacity at a p99 of " + p99.String(), capacity}}
	for _, s := range r.Steps {
		rows = append(rows, tableRow{fmt.Sprintf("at %.0f a second", s.Rate), s.String()})
	}

	return rows
}
