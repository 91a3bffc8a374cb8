package bench

import (
	"fmt"
	"maps"
	"slices"
)

// fate is how a task ended.
type fate uint8

const (
	taskServed     fate = iota // every call was accepted
	taskRefused                // the target was overloaded or unavailable
	taskRejected               // the ledger's rules rejected a call, as when a budget is sold out
	taskDropped                // no caller became free within maxLateness
	taskUnfinished             // a call had no response after drainTimeout
	fateCount
)

// fateOf returns the fate of a task that ends with the given replies.
func fateOf(replies []Reply) fate {
	switch {
	case slices.ContainsFunc(replies, Reply.retryable):
		return taskRefused
	case slices.ContainsFunc(replies, func(r Reply) bool { return r.Code != "" }):
		return taskRejected
	}
	return taskServed
}

// demand counts the tasks that were due in the measured window by their fate. Offered is the sum.
type demand struct {
	Offered    uint64 `json:"offered"`
	Served     uint64 `json:"served"`
	Refused    uint64 `json:"refused"`
	Rejected   uint64 `json:"rejected"`
	Dropped    uint64 `json:"dropped"`
	Unfinished uint64 `json:"unfinished"`
	// ServedPerSecond counts the tasks that were completed within the window, whenever they were due.
	ServedPerSecond float64 `json:"served_per_second"`
	// Latency covers only served tasks, because quick refusals would flatter it.
	Latency Percentiles `json:"served_latency"`
	// RefusedCalls counts refused calls by operation, including those that the runner then retried with success.
	RefusedCalls map[string]uint64 `json:"refused_calls"`
	// FailedCommits counts the commits, releases, refunds and settles whose last attempt was refused or timed out. It
	// includes the warm-up, because the start of a flood is when they are most likely to fail.
	FailedCommits uint64 `json:"failed_commits"`
}

func (r *recorder) demand(seconds float64) demand {
	d := demand{
		Served: r.fates[taskServed], Refused: r.fates[taskRefused], Rejected: r.fates[taskRejected],
		Dropped: r.fates[taskDropped], Unfinished: r.fates[taskUnfinished],
		ServedPerSecond: float64(r.servedInWindow) / seconds, Latency: percentiles(r.servedLatency), RefusedCalls: r.refusedCalls,
		FailedCommits: r.failedCommits,
	}
	for _, n := range r.fates {
		d.Offered += n
	}

	return d
}

// shed returns the number of tasks for which the target had no capacity.
func (d *demand) shed() uint64 { return d.Refused + d.Dropped + d.Unfinished }

// demandRows formats the demand for a table. A closed loop that was served in full at once has no rows.
func (r *Result) demandRows() []tableRow {
	d := &r.Demand
	if r.Config.Rate == 0 && d.Served == d.Offered && len(d.RefusedCalls) == 0 {
		return nil
	}

	count := func(n uint64) string {
		return fmt.Sprintf("%d (%.1f %%)", n, 100*float64(n)/float64(max(d.Offered, 1)))
	}
	rows := []tableRow{
		{"tasks offered", fmt.Sprintf("%d, %.0f a second", d.Offered, float64(d.Offered)/r.Seconds)},
		{"tasks served", fmt.Sprintf("%s, %.0f a second, p99 %.1f ms", count(d.Served), d.ServedPerSecond, 1000*d.Latency.P99)},
		{"tasks refused", count(d.Refused)},
	}
	addAny := func(name string, n uint64) {
		if n > 0 {
			rows = append(rows, tableRow{name, count(n)})
		}
	}
	addAny("tasks rejected by the ledger", d.Rejected)
	addAny("tasks that found no caller", d.Dropped)
	addAny("tasks left unfinished", d.Unfinished)

	if r.Config.RealClient || d.FailedCommits > 0 {
		rows = append(rows, tableRow{"failed commits, with the warm-up", fmt.Sprint(d.FailedCommits)})
	}

	for _, op := range slices.Sorted(maps.Keys(r.Operations)) {
		p := r.Operations[op]
		rows = append(rows, tableRow{"step " + op, fmt.Sprintf("%d of %d refused, p99 %.1f ms", d.RefusedCalls[op], p.Count, 1000*p.P99)})
	}

	return rows
}
