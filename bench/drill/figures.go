//go:build linux

package main

import (
	"maps"
	"slices"
	"time"
)

// tooSlow is the duration above which a checkout is bad even if it succeeds.
const tooSlow = 3 * time.Second

func (c checkout) isBad() bool { return !c.paid || c.ended.Sub(c.began) > tooSlow }

// stalled names what has not got past a time: callers without a later sale, and the backlog.
func (r records) stalled(at time.Time) []string {
	callers := append([]string{direct}, balanced...)
	for _, c := range r.checkouts {
		if c.paid && c.began.After(at) {
			callers = slices.DeleteFunc(callers, func(name string) bool { return name == c.caller })
		}
	}
	return append(callers, r.backlog(at)...)
}

// backlog names the kinds of events that were due at a time, and are still missing.
func (r records) backlog(at time.Time) []string {
	kinds := map[string]bool{}
	for order, c := range r.checkouts {
		if c.paid && c.ended.Before(at) && r.events[order] == nil {
			kinds["events of commits"] = true
		}
	}
	for order, due := range r.due {
		if due.Before(at) && r.events[order] == nil {
			kinds["events of expiry"] = true
		}
	}
	return slices.Sorted(maps.Keys(kinds))
}

func (r records) allEnded() bool {
	for _, c := range r.checkouts {
		if c.ended.IsZero() {
			return false
		}
	}
	return true
}

// stall returns a caller's longest time without a sale since the fault began, and when its last bad checkout ended.
func (r records) stall(caller string, began time.Time) (gap, lastBad time.Duration) {
	sales := []time.Duration{0}
	for _, c := range r.checkouts {
		ended := c.ended.Sub(began)
		if c.caller != caller || ended < 0 {
			continue
		}

		if c.paid {
			sales = append(sales, ended)
		}
		if c.isBad() {
			lastBad = max(lastBad, ended)
		}
	}

	slices.Sort(sales)
	gap = max(0, lastBad-sales[len(sales)-1]) // the caller may never have sold again
	for i := 1; i < len(sales); i++ {
		gap = max(gap, sales[i]-sales[i-1])
	}
	return gap, lastBad
}

// countBad counts the checkouts that a caller began after a time.
func (r records) countBad(caller string, after time.Time) (bad, all int) {
	for _, c := range r.checkouts {
		if c.caller != caller || c.began.Before(after) {
			continue
		}

		all++
		if c.isBad() {
			bad++
		}
	}
	return bad, all
}

// failedCommits counts the checkouts whose cart was accepted, but not paid.
func (r records) failedCommits() (n int64) {
	for _, c := range r.checkouts {
		if c.held && !c.paid {
			n++
		}
	}
	return n
}

// delays returns the longest that an event took to arrive, and that a hold was overdue, since the fault began.
func (r records) delays(began time.Time) (delivery, expiry time.Duration) {
	for order, events := range r.events {
		e := events[0]
		if e.received.Before(began) {
			continue
		}

		delivery = max(delivery, e.received.Sub(e.happened))
		if due, ok := r.due[order]; ok {
			expiry = max(expiry, e.happened.Sub(due))
		}
	}
	return delivery, expiry
}

// compare counts the commits and events that were lost or doubled, given the cents that the ledger shows as spent by
// each order and by their budget. A checkout that failed may have been committed or not.
func (r records) compare(spent map[string]int64, total int64) (lost, doubled int64) {
	expect := func(got, want int64) {
		lost += max(0, want-got)
		doubled += max(0, got-want)
	}

	var sum int64
	for order, c := range r.checkouts {
		sum += spent[order]
		if c.paid || spent[order] > 0 {
			expect(spent[order], 1)
			expect(int64(len(r.events[order])), 1)
		}
	}
	for order := range r.due {
		expect(int64(len(r.events[order])), 1)
	}

	expect(total, sum)
	return lost, doubled
}
