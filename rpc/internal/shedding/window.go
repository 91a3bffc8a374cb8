package shedding

import (
	"cmp"
	"time"
)

const (
	// minSize is small, because every node of a cluster runs that many. The followers of the outbox keep up only while
	// round trips to the store stay short.
	minSize = 8
	// firstSize lets a burst into a quiet node.
	firstSize = 64
	maxSize   = 16384

	// minRound is enough items for a mean over both checks and holds.
	minRound = 32
	// A probe divides the window, which takes three rounds to grow back.
	probeDivisor   = 8
	roundsPerProbe = 16

	// Latency below minTarget is not worth any throughput.
	minTarget = 50 * time.Millisecond
	maxTarget = 2 * time.Second

	// relearnAfter is long enough for some hold to find little work ahead of it.
	relearnAfter = 2 * time.Second
)

// window is the number of items that may run at once. It is resized in rounds, so that they take twice as long as they
// do when few run. With a distant store, more items take no longer, so it grows. On a saturated node, twice as
// many take twice as long, so it stays small.
type window struct {
	size, running int
	// unloaded is the lowest mean latency of a round since the last quiet one; see also relearn.
	unloaded time.Duration
	// perItem is the mean time between two results of the last round.
	perItem time.Duration
	// growing is set if the last round was well below the target.
	growing bool
	// settling is set during the first round of a probe, which still competes with the work of the larger window.
	settling  bool
	round     round
	nextProbe int // the number of a round

	// fastest is the lowest latency of each kind since smallSince. The window has had minSize for that long.
	fastest    [kinds]time.Duration
	smallSince time.Time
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
	kind         Kind
	items, round int
	began        time.Time
}

func (w *window) hasRoom() bool { return w.running < w.size }

// timeFor estimates how long it takes to make room for a number of items.
func (w *window) timeFor(items int) time.Duration {
	return w.perItem * time.Duration(items)
}

func (w *window) target() time.Duration { return min(max(2*w.unloaded, minTarget), maxTarget) }

func (w *window) enter(kind Kind, items int) pass {
	w.running += items
	w.round.peak = max(w.round.peak, w.running)
	return pass{kind: kind, items: items, round: w.round.number, began: time.Now()}
}

func (w *window) leave(p pass) {
	w.running -= p.items
	if p.round != w.round.number {
		return
	}

	took := max(time.Since(p.began), 1)
	w.unloaded = cmp.Or(w.unloaded, took)
	w.relearn(p.kind, took)

	w.round.finished += p.items
	w.round.total += took * time.Duration(p.items)

	if w.round.finished >= max(w.size, minRound) {
		w.resize()
		w.round = round{number: w.round.number + 1}
	}
}

// relearn raises the unloaded latency if even the fastest hold of the smallest window takes longer, as when the store has
// moved away. The mean would not do: it includes the wait behind other nodes' work, so the nodes would raise each other's
// targets without end.
func (w *window) relearn(kind Kind, took time.Duration) {
	if w.size == minSize {
		w.fastest[kind] = min(cmp.Or(w.fastest[kind], took), took)
		if time.Since(w.smallSince) < relearnAfter {
			return
		}
		w.unloaded = max(w.unloaded, w.fastest[Hold], w.fastest[Check])
	}

	w.fastest, w.smallSince = [kinds]time.Duration{}, time.Now()
}

// probe measures the unloaded latency again, which a cold start or a stall may have inflated. It does nothing while the
// window grows quickly, or soon after the last probe.
func (w *window) probe() {
	if w.growing || w.round.number < w.nextProbe {
		return
	}

	w.size, w.settling = max(w.size/probeDivisor, minSize), true
	w.round = round{number: w.round.number + 1}
	w.nextProbe = w.round.number + roundsPerProbe
}

// opening reports whether the node can do much more, and soon will.
func (w *window) opening() bool { return w.growing && w.size > firstSize }

func (w *window) resize() {
	filled := w.round.peak >= w.size
	quiet := w.round.peak < minSize

	latency := w.round.total / time.Duration(w.round.finished)
	if !w.settling {
		w.perItem = latency / time.Duration(w.size)
	}
	if quiet || latency < w.unloaded {
		w.unloaded = min(latency, w.target()) // one stalled round can only double it
	}

	factor := min(max(float64(w.target())/float64(latency), 0.5), 2)
	w.growing = factor > 1.5 && w.size < maxSize

	switch {
	case w.settling:
		w.settling = false
	case quiet:
		w.size = firstSize
	case filled || factor < 1:
		w.size = min(max(int(float64(w.size)*factor), minSize), maxSize)
	}
}
