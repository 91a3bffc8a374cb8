//go:build long && linux

package main

import (
	"slices"
	"testing"
	"time"
)

func TestCompare(t *testing.T) {
	for name, c := range map[string]struct {
		paid                 bool
		spent, total, events int64
		lost, doubled        int64
	}{
		"paid":                 {paid: true, spent: 1, total: 1, events: 1},
		"failed":               {},
		"failed but committed": {spent: 1, total: 1, events: 1},
		"commit lost":          {paid: true, events: 1, lost: 1},
		"event lost":           {spent: 1, total: 1, lost: 1},
		"commit doubled":       {paid: true, spent: 2, total: 2, events: 1, doubled: 1},
		"event doubled":        {paid: true, spent: 1, total: 1, events: 2, doubled: 1},
		"budget charged twice": {paid: true, spent: 1, total: 2, events: 1, doubled: 1},
	} {
		r := records{checkouts: map[string]checkout{"o": {paid: c.paid}}, events: map[string][]event{"o": make([]event, c.events)}}
		lost, doubled := r.compare(map[string]int64{"o": c.spent}, c.total)
		if lost != c.lost || doubled != c.doubled {
			t.Errorf("%s: %d lost and %d doubled, want %d and %d", name, lost, doubled, c.lost, c.doubled)
		}
	}
}

func TestFailedCommits(t *testing.T) {
	r := records{checkouts: map[string]checkout{"refused": {}, "unpaid": {held: true}, "paid": {held: true, paid: true}}}

	if got := r.failedCommits(); got != 1 {
		t.Errorf("%d commits failed, want 1", got)
	}
}

func TestStalls(t *testing.T) {
	at := func(second int64) time.Time { return time.Unix(second, 0) }
	r := records{
		checkouts: map[string]checkout{
			"early":  {"go", at(0), at(1), true, true},
			"slow":   {"go", at(2), at(9), true, true},
			"late":   {"go", at(5), at(6), true, true},
			"failed": {"python", at(5), at(47), false, false},
		},
		due:    map[string]time.Time{"abandoned": at(2)},
		events: map[string][]event{"early": {{}}},
	}

	if gap, lastBad := r.stall("go", at(0)); gap != 5*time.Second || lastBad != 9*time.Second {
		t.Errorf("go has a gap of %s and its last bad checkout at %s, want 5s and 9s", gap, lastBad)
	}
	if gap, _ := r.stall("python", at(0)); gap != 47*time.Second {
		t.Errorf("python has a gap of %s, want 47s", gap)
	}

	want := []string{direct, "python", "asyncio", "typescript", "events of expiry"}
	if got := r.stalled(at(3)); !slices.Equal(got, want) {
		t.Errorf("stalled: %q, want %q", got, want)
	}
}
