package sums

import "slices"

const (
	// longestPeriod exceeds the length of every month.
	longestPeriod = 32 * day
	maxRests      = 64
)

// presence lets a report count the wallets that have a figure in a period, although such a count is not a sum over time.
//
// A wallet has a figure if it is occupied at the period's end: it has a balance, a hold or a debt. That is a running total.
// An empty wallet has one if its flows have changed during the period. So the block that empties a wallet adds 1 to the
// figure emptied. A later block takes that back, but only for the periods that contain both blocks.
//
// For example, a wallet is spent on March 3 and refilled on April 2. March counts it as emptied, and April as occupied. A
// period from March 2 to April 2 would count it twice, but contains both blocks.
type presence struct {
	// changed is when the flows last changed.
	changed int64
	// rests lists the recent times without a balance to whose flows the wallet can still return, as it does if a grant is
	// voided unspent. A period that begins in a rest and ends with the same flows has no figure.
	rests []rest
}

type rest struct {
	interval interval
	flows    flows
}

// flows are the totals whose changes a roll-forward shows.
type flows [5]int64

func (f *figures) flows() flows {
	return flows{f[funded], f[spent], f[refunded], f[expired], f[imported]}
}

// advance sets the figures occupied and emptied after a block. It calls pair to add n to emptied for the periods that
// contain both the block and the time since. It returns the rests that it has no room for.
func (p *presence) advance(at int64, before, after *figures, pair func(since, n int64)) (forgotten []interval) {
	after[occupied] = 0
	if after.balance() != 0 || after[reserved] != 0 || after[debt] != 0 {
		after[occupied] = 1
	}
	flowed := before.flows() != after.flows()
	if !flowed && before[occupied] == after[occupied] {
		return nil
	}

	add := func(since, n int64) {
		switch {
		case since >= at:
			after[emptied] += n
		case since > max(0, at-longestPeriod):
			pair(since, n)
		}
	}
	p.countIfEmpty(before, -1, add)
	if flowed {
		forgotten = p.recordFlow(at, before, after)
	}
	p.countIfEmpty(after, 1, add)
	return forgotten
}

// countIfEmpty adds n for the periods at whose beginning an empty wallet had other flows than now.
func (p *presence) countIfEmpty(now *figures, n int64, add func(since, n int64)) {
	if now[occupied] != 0 {
		return
	}

	add(p.changed, n)
	for _, r := range p.rests {
		if r.flows == now.flows() {
			add(r.interval[1], -n)
			add(r.interval[0], n)
		}
	}
}

func (p *presence) recordFlow(at int64, before, after *figures) (forgotten []interval) {
	if before.balance() == 0 && p.changed < at {
		p.rests = append(p.rests, rest{interval{p.changed, at}, before.flows()})
	}
	p.changed = at

	// The amount spent never decreases, so there is no way back from a payment.
	p.rests = slices.DeleteFunc(p.rests, func(r rest) bool {
		return after[spent] != before[spent] || r.interval[1] <= at-longestPeriod
	})
	if len(p.rests) <= maxRests {
		return nil
	}

	oldest := p.rests[0].interval
	p.rests = p.rests[1:]
	return []interval{{max(oldest[0], at-longestPeriod), oldest[1]}}
}
