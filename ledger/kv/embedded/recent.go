package embedded

import (
	"bytes"
	"slices"

	"github.com/coffer-ledger/coffer/internal/invariant"
	"github.com/coffer-ledger/coffer/ledger/kv"
)

// recentWrites is the conflict history: all writes since the oldest live read version. Only the committer goroutine
// uses it.
//
// A map from key hash to last write version checks each point read with one lookup, regardless of the history's
// length. The hash has 64 bits and a per-process seed; a collision can cause a false conflict but never hide a real
// one. Range reads are rare and are checked against each write set's keys, which are sorted on demand.
type recentWrites struct {
	points map[uint64]kv.Version // the version of the last write, by key hash
	log    []*writeSet           // in version order
	ranges []rangeWrite          // cleared ranges and explicit write conflict ranges, in version order
	// floor is the highest version dropped from the history. A transaction with a lower read version is too old.
	floor kv.Version
}

// maxLoggedValues is the number of most recent write sets that keep their values; the values of older write sets are
// freed. It must be at least the size of a group, because an Add looks for its key's previous value in the earlier
// write sets of the same group.
const maxLoggedValues = 512

const _ = uint(maxLoggedValues - maxGroupTxs) // compile-time check: a full group must fit

// rangeWrite is a range that a commit wrote.
type rangeWrite struct {
	version kv.Version
	span
}

// conflicts reports whether any part of the read set was written after the version readAt.
func (l *recentWrites) conflicts(r *readSet, readAt kv.Version) bool {
	invariant.Check(readAt >= l.floor, "read version %d is below the conflict history floor %d", readAt, l.floor)
	for i := range r.points {
		if l.points[r.points[i].hash] > readAt {
			return true
		}
	}
	for i := len(l.ranges) - 1; i >= 0 && l.ranges[i].version > readAt; i-- {
		if r.touches(l.ranges[i].span) {
			return true
		}
	}
	if len(r.ranges) == 0 {
		return false
	}
	for i := len(l.log) - 1; i >= 0 && l.log[i].version > readAt; i-- {
		keys := l.log[i].writtenKeys()
		for _, sp := range r.ranges {
			n, _ := slices.BinarySearchFunc(keys, sp.begin, bytes.Compare)
			if n < len(keys) && bytes.Compare(keys[n], sp.end) < 0 {
				return true
			}
		}
	}
	return false
}

// record adds w to the history.
func (l *recentWrites) record(w *writeSet) {
	if n := len(l.log); n > 0 {
		invariant.Check(w.version >= l.log[n-1].version, "writes of version %d are logged after those of %d", w.version, l.log[n-1].version)
	}
	w.eachPoint(func(p point) { l.points[p.hash] = w.version })
	for i := range w.ops {
		if w.ops[i].kind == opClearRange {
			l.ranges = append(l.ranges, rangeWrite{w.version, span{w.ops[i].key, w.ops[i].value}})
		}
	}
	for _, sp := range w.ranges {
		l.ranges = append(l.ranges, rangeWrite{w.version, sp})
	}
	l.log = append(l.log, w)
	if n := len(l.log) - maxLoggedValues; n > 0 {
		l.log[n-1].dropValues()
	}
}

// forget drops the writes made at or before the oldest live read version. No live transaction can conflict with them.
func (l *recentWrites) forget(oldest kv.Version) {
	n := 0
	for n < len(l.ranges) && l.ranges[n].version <= oldest {
		n++
	}
	l.ranges = slices.Delete(l.ranges, 0, n)
	n = 0
	for ; n < len(l.log) && l.log[n].version <= oldest; n++ {
		w := l.log[n]
		w.eachPoint(func(p point) {
			if l.points[p.hash] == w.version {
				delete(l.points, p.hash)
			}
		})
		w.release()
	}
	l.log = slices.Delete(l.log, 0, n)
	l.floor = max(l.floor, oldest)
}

// eachPoint calls f for every point key that w wrote.
func (w *writeSet) eachPoint(f func(point)) {
	for i := range w.written {
		f(point{w.written[i].hash, w.written[i].key})
	}
	for i := range w.resolved {
		f(w.resolved[i].point)
	}
	for i := range w.points {
		f(w.points[i])
	}
}

// writtenKeys returns the sorted point keys that w wrote.
func (w *writeSet) writtenKeys() [][]byte {
	if len(w.byKey) == 0 {
		w.eachPoint(func(p point) { w.byKey = append(w.byKey, p.key) })
		slices.SortFunc(w.byKey, bytes.Compare)
	}
	return w.byKey
}
