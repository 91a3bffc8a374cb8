package shedding

import (
	"maps"
	"time"
)

const (
	// reviewEvery is long enough for a node to finish several batches.
	reviewEvery = 500 * time.Millisecond
	// An excess lasts if the backlog has grown for lastsAfter, at minGrowths reviews or more. That leaves a burst time to
	// be read. A longer time would do harm: until a flood is refused, its arrivals take most of the processor.
	lastsAfter = 2 * time.Second
	minGrowths = 3
	// maxBurst is the backlog that a node works off rather than refusing it: three seconds, and a little for the error of
	// the estimate. Most callers wait for four seconds.
	maxBurst = 3050 * time.Millisecond
)

// backlog tells a burst from a lasting excess. It covers the time since the gate's queues were last empty.
//
// Its size is the items that wait or run, and those that were refused and may not return yet. An excess lasts if that size
// keeps passing its earlier peak, and is beyond maxBurst. On a node that starts 500 items a second:
//
//   - 1,500 items arrive at once. The size peaks at the first review.
//   - 3,000 callers each wait for their answer. Some are refused and return, but the size never passes 3,000.
//   - The store stalls. Only work that starts brings a review, so the whole stall counts as one.
//   - The store is distant, so the window needs seconds to open. Growth does not count while it does.
//   - 1,500 items arrive every second. Each review finds 500 more, and the fourth finds a flood.
type backlog struct {
	began, reviewed time.Time

	// started counts the items that have started since began, and startedAtReview those until reviewed.
	started, startedAtReview int
	// away counts the refused items by the Unix second from which they may return.
	away map[int64]int

	// peak and widest are the largest sizes of the backlog and of the window at a review.
	peak   int
	widest float64
	// growths is the number of reviews in a row that have found a new peak, and growingSince the time before the first.
	growths      int
	growingSince time.Time
}

// queue notes that an item has begun to wait.
func (b *backlog) queue() {
	if b.began.IsZero() {
		b.began = time.Now()
		b.reviewed = b.began
	}
}

// sendAway notes a refusal. Without it, short timeouts would keep the queues short, and hide a flood.
func (b *backlog) sendAway(items int, retryAfter time.Duration) {
	if b.away == nil {
		b.away = map[int64]int{}
	}

	b.forgetReturned()
	b.away[time.Now().Add(retryAfter).Unix()] += items
}

func (b *backlog) forgetReturned() {
	now := time.Now().Unix()
	maps.DeleteFunc(b.away, func(second int64, _ int) bool { return second <= now })
}

// start notes that items have left the queues to run, and that others still wait. It reports whether it has found a
// lasting excess.
func (b *backlog) start(items, unfinished int, window float64) (isLasting bool) {
	b.started += items
	if time.Since(b.reviewed) >= reviewEvery {
		b.review(b.size(unfinished), window)
	}

	keepsGrowing := b.growths >= minGrowths && b.reviewed.Sub(b.growingSince) >= lastsAfter
	if !keepsGrowing {
		return false
	}

	// This does not wait for the next review, until which each call would wait longer than the one before.
	perSecond := float64(b.started) / time.Since(b.began).Seconds()
	return float64(b.size(unfinished)) > perSecond*maxBurst.Seconds()
}

// size adds the items that may not return yet to those that wait or run.
func (b *backlog) size(unfinished int) int {
	b.forgetReturned()

	size := unfinished
	for _, n := range b.away {
		size += n
	}
	return size
}

func (b *backlog) review(size int, window float64) {
	// Even a fixed number of callers moves between the queue and their other calls, so a little growth is none.
	margin := (b.started - b.startedAtReview) / 20
	hasGrown := size > b.peak+margin

	isOpening := b.widest > 0 && window > 1.2*b.widest
	if b.growths == 0 {
		b.growingSince = b.reviewed
	}
	if hasGrown && !isOpening {
		b.growths++
	} else {
		b.growths = 0
	}

	b.peak = max(b.peak, size)
	b.widest = max(b.widest, window)
	b.reviewed = time.Now()
	b.startedAtReview = b.started
}
