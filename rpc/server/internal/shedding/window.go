package shedding

import (
	"cmp"
	"time"
)

const (
	// minSize leaves enough to batch. Smaller batches would make a slow node slower still.
	minSize = 64
	maxSize = 16384

	// A commit waits behind the items that run. On a node that serves 50 a second, 64 of them would delay it by over a second
	// at each of its steps. So items that take longer than slowTarget narrow the window further, down to minSlowSize.
	slowTarget  = 500 * time.Millisecond
	minSlowSize = 16

	// Latency below minTarget is not worth any throughput.
	minTarget = 50 * time.Millisecond
	maxTarget = 2 * time.Second

	// A wider window may add maxQueueing and queueingTrips round trips to the best latency. A multiple of that latency would
	// not do, because a node that is overloaded from its first call has never measured a good one.
	maxQueueing   = 50 * time.Millisecond
	queueingTrips = 4

	// sampleItems is enough for a mean over both checks and holds.
	sampleItems = 64
	// relearnAfter is long enough for a window to shrink, and for some sample to find little of other nodes' work ahead.
	relearnAfter = 5 * time.Second
)

// window is the number of items that may run at once. It settles where they take a little longer than at best. With
// a distant store, more items take no longer, so it grows. On a saturated node, twice as many take twice as long, so it
// stays small.
type window struct {
	size    float64
	running int
	// distance is the round trip to the store without load.
	distance time.Duration

	// The sample in progress.
	sampled int
	total   time.Duration

	// These are mean latencies of samples, or 0 before the first.
	latest, best time.Duration
	recentBest   time.Duration
	recentSince  time.Time
}

func (w *window) hasRoom() bool { return w.running < int(w.size) }

// timeFor estimates how long it takes to make room for a number of items.
func (w *window) timeFor(items int) time.Duration {
	return w.latest * time.Duration(items) / time.Duration(w.size)
}

func (w *window) target() time.Duration {
	target := w.best + min(w.best, maxQueueing+queueingTrips*w.distance)
	return min(max(target, minTarget), maxTarget)
}

// leave removes finished items. Each widens the window if it beat the target, and narrows it otherwise, so one turnover
// of the window can at most double or halve it.
func (w *window) leave(items int, took time.Duration) {
	target, narrowest, widest := w.target(), float64(minSize), float64(maxSize)
	if slow := max(target, slowTarget); w.size < minSize || w.size == minSize && took > slow {
		target, narrowest, widest = slow, minSlowSize, minSize
	}

	step := 2 * (1 - float64(took)/float64(target))
	step = min(max(step, -0.5), 1)

	// A window that is mostly empty says nothing about a wider one. Nor do quick checks among slow holds.
	isInUse := 2*w.running >= int(w.size) || w.size < minSize
	if mayWiden := isInUse && w.latest <= target; mayWiden || step < 0 {
		w.size = min(max(w.size+step*float64(items), narrowest), widest)
	}
	w.running -= items

	w.sampled += items
	w.total += took * time.Duration(items)
	if w.sampled >= sampleItems {
		w.endSample()
	}
}

func (w *window) endSample() {
	w.latest = max(w.total/time.Duration(w.sampled), 1)
	w.sampled, w.total = 0, 0

	w.best = min(cmp.Or(w.best, w.latest), w.latest)
	w.recentBest = min(cmp.Or(w.recentBest, w.latest), w.latest)
	if time.Since(w.recentSince) < relearnAfter {
		return
	}

	// If even the narrowest window misses the target, the store has become slower or has moved away. Otherwise the best
	// latency must stand, or nodes that wait behind each other's work would raise their targets in turn.
	isNarrowest := w.size == minSlowSize || w.size == minSize && w.recentBest <= slowTarget
	if isNarrowest && w.recentBest > w.target() {
		w.best = w.recentBest
	}
	w.recentBest, w.recentSince = 0, time.Now()
}
