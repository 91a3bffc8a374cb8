//go:build long && linux

package main

import (
	"testing"
	"time"
)

func TestJudgeFlood(t *testing.T) {
	for name, c := range map[string]struct {
		seen floodResult
		want string
	}{
		"full rate":     {seen: floodResult{capacity: 200, sold: 210, offeredAfter: 1000, paidAfter: 1000}},
		"at the limits": {seen: floodResult{capacity: 200, sold: 140, holdTime: 1500 * time.Millisecond, offeredAfter: 1000, paidAfter: 950}},
		"sales fall": {
			floodResult{capacity: 200, sold: 138, offeredAfter: 1000, paidAfter: 1000},
			"sales in the flood were 0.69 of the capacity (required: 0.7)",
		},
		"the queue stands": {
			floodResult{capacity: 200, sold: 200, holdTime: 1501 * time.Millisecond, offeredAfter: 1000, paidAfter: 1000},
			"the median hold in the flood took 1.501s (allowed: 1.5s)",
		},
		"a commit fails": {
			floodResult{capacity: 200, sold: 200, offeredAfter: 1000, paidAfter: 1000, failedCommits: 1},
			"commits of accepted carts failed: 1",
		},
		"a probe fails": {
			floodResult{capacity: 200, sold: 200, offeredAfter: 1000, paidAfter: 1000, unready: 1},
			"probes began to fail: 1",
		},
		"no recovery": {
			floodResult{capacity: 200, sold: 200, offeredAfter: 1000, paidAfter: 940},
			"sales after the flood were 0.94 of the offer (required: 0.95)",
		},
		"collapse": {
			floodResult{capacity: 200, offeredAfter: 1000},
			"sales in the flood were 0.00 of the capacity (required: 0.7)\nsales after the flood were 0.00 of the offer (required: 0.95)",
		},
		"plain callers at the limits": {
			seen: floodResult{plain: true, capacity: 200, sold: 100, holdTime: time.Minute, offeredAfter: 1000, paidAfter: 950, failedCommits: 9},
		},
		"plain callers buy too little": {
			floodResult{plain: true, capacity: 200, sold: 98, offeredAfter: 1000, paidAfter: 1000},
			"sales in the flood were 0.49 of the capacity (required: 0.5)",
		},
		"no capacity": {want: "the cluster sold nothing before the flood"},
	} {
		var got string
		if err := c.seen.judge(); err != nil {
			got = err.Error()
		}

		if got != c.want {
			t.Errorf("%s: the judgement is %q, want %q", name, got, c.want)
		}
	}
}

func TestMedianHoldTime(t *testing.T) {
	w := &wave{}
	if got := w.medianHoldTime(); got != 0 {
		t.Errorf("the median of no holds is %s, want 0", got)
	}

	for _, seconds := range []int{2, 9, 1, 4, 3} {
		w.addHoldTime(time.Duration(seconds) * time.Second)
	}
	if got := w.medianHoldTime(); got != 3*time.Second {
		t.Errorf("the median is %s, want 3s", got)
	}
}

func TestCompareFlood(t *testing.T) {
	seen := floodResult{paid: 100, failedCommits: 2}

	for spent, want := range map[int64]struct{ lost, doubled int64 }{99: {lost: 1}, 100: {}, 102: {}, 103: {doubled: 1}} {
		lost, doubled := seen.compare(spent)
		if lost != want.lost || doubled != want.doubled {
			t.Errorf("%d spent: %d lost and %d doubled, want %d and %d", spent, lost, doubled, want.lost, want.doubled)
		}
	}
}
