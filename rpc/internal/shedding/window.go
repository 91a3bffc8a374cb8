package shedding

import (
	"cmp"
	"time"
)

const (
	// minSize is enough items to fill batches.
	minSize = 32
	// quietSize is the most items that run on a quiet node.
	quietSize = 64
	// firstSize lets a burst into a quiet node.
	firstSize = 256
	maxSize   = 16384

	// Latency below minTarget is not worth any throughput.
	minTarget = 25 * time.Millisecond
	maxTarget = 2 * time.Second
)

// window is the number of items that may run at once. It is resized in rounds, so that they take twice as long as they
// do when few run. With a distant store, more items take no longer, so it grows. On a saturated node, twice as
// many take twice as long, so it stays small.
type window struct {
	size, running int
	// unloaded is the mean latency of a quiet round, or of one of minSize.
	unloaded time.Duration
	// perItem is the mean time between two results of the last round.
	perItem time.Duration
	// opening is set if the last round showed that the node can do much more.
	opening bool
	// settling is set during the first round of a probe, which still competes with the work of the larger window.
	settling bool
	round    round
}

// round measures the items that have entered since the last resize.
type round struct {
	number   int
	peak     int // of running items
	finished int
	total    time.Duration
}

// pass stands for items that are running.
type pass struct {
	items, round int
	began        time.Time
}

func (w *window) hasRoom() bool { return w.running < w.size }

// timeFor estimates how long it takes to make room for a number of items.
func (w *window) timeFor(items int) time.Duration {
	return w.perItem * time.Duration(items)
}

func (w *window) target() time.Duration { return min(max(2*w.unloaded, minTarget), maxTarget) }

func (w *window) enter(items int) pass {
	w.running += items
	w.round.peak = max(w.round.peak, w.running)
	return pass{items: items, round: w.round.number, began: time.Now()}
}

func (w *window) leave(p pass) {
	w.running -= p.items
	if p.round != w.round.number {
		return
	}

	took := max(time.Since(p.began), 1)
	w.unloaded = cmp.Or(w.unloaded, took)
	w.round.finished += p.items
	w.round.total += took * time.Duration(p.items)

	if w.round.finished >= w.size {
		w.resize()
		w.round = round{number: w.round.number + 1}
	}
}

// probe measures the unloaded latency again, which a cold start or a stall may have inflated. It leaves a large window
// alone, since that would take long to grow back.
func (w *window) probe() {
	if w.size > 2*firstSize {
		return
	}

	w.size, w.settling = minSize, true
	w.round = round{number: w.round.number + 1}
}

func (w *window) resize() {
	filled := w.round.peak >= w.size
	quiet := !filled && w.round.peak <= quietSize

	latency := w.round.total / time.Duration(w.round.finished)
	if !w.settling {
		w.perItem = latency / time.Duration(w.size)
	}
	if quiet || w.size == minSize || latency < w.unloaded {
		w.unloaded = min(latency, w.target()) // one stalled round can only double it
	}

	factor := min(max(float64(w.target())/float64(latency), 0.5), 2)
	w.opening = factor > 1.5 && w.size >= firstSize && w.size < maxSize

	switch {
	case w.settling:
		w.settling = false
	case quiet:
		w.size = firstSize
	case filled || factor < 1:
		w.size = min(max(int(float64(w.size)*factor), minSize), maxSize)
	}
}
