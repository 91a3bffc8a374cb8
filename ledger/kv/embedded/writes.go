package embedded

import (
	"bytes"
	"encoding/binary"
	"slices"
	"sync"

	"github.com/coffer-ledger/coffer/internal/invariant"
	"github.com/coffer-ledger/coffer/ledger/kv"
	"github.com/coffer-ledger/coffer/ledger/kv/internal/limits"
)

// opKind is the type of a buffered write.
type opKind uint8

const (
	opSet opKind = iota
	opClear
	opClearRange   // value holds the end of the range
	opAdd          // value holds the operand
	opStampedKey   // offset is into key
	opStampedValue // offset is into value
)

// op is one buffered write. Writes take effect in the order they were made.
type op struct {
	kind   opKind
	offset int32
	hash   uint64
	key    []byte
	value  []byte
}

// keyState is the state of a key that the transaction has written.
type keyState uint8

const (
	stateSet        keyState = iota // value holds the result
	stateAbsent                     // cleared
	stateAdds                       // only Adds, applied to a stored value that has not been read
	stateUnreadable                 // the value will contain the commit's stamp, which is not known yet
)

// writtenKey is the combined effect of a transaction's writes to one key.
type writtenKey struct {
	state keyState
	hash  uint64
	key   []byte
	value []byte
	// adds holds the indexes in ops of the Adds to apply to the stored value.
	adds []int32
}

// writeSet holds a transaction's writes in order, and an index by key for read-your-writes. Ownership passes from the
// transaction to the committer and then to the conflict history. The history needs only the keys, so keys and values
// use separate arenas.
type writeSet struct {
	keys    arena
	values  arena
	ops     []op
	written []writtenKey
	slots   []int32 // open-addressing hash table; a slot holds 1 + an index into written, or 0 if it is empty
	clears  spanSet
	// stamped holds the key ranges that stamped keys may resolve to.
	stamped []span
	// points and ranges are explicit write conflicts.
	points []point
	ranges []span
	sorted []int32 // indexes into written, in key order; stale if shorter than written
	bytes  int     // the size of the writes, as counted towards kv.MaxTxBytes
	idle   bool    // set while the write set is in the pool

	// resolved holds the stamped keys with their stamps filled in. Set by the committer.
	resolved []resolvedKey
	// version is the commit version. Set by the committer.
	version kv.Version
	// byKey holds the sorted point keys, built on demand for conflict checks.
	byKey [][]byte
}

// point is a key with its hash.
type point struct {
	hash uint64
	key  []byte
}

// resolvedKey is a stamped key with its stamp filled in, and the index of its operation.
type resolvedKey struct {
	point
	op    int
	value []byte
}

var writeSets = sync.Pool{New: func() any { return new(writeSet) }}

// release returns w to the pool. Its slices must not be used afterwards.
func (w *writeSet) release() {
	invariant.Check(!w.idle, "a write set is released twice")
	w.keys.reset()
	w.values.reset()
	clear(w.ops)
	clear(w.written)
	clear(w.slots)
	clear(w.resolved)
	clear(w.byKey)
	w.ops, w.written, w.sorted = w.ops[:0], w.written[:0], w.sorted[:0]
	w.clears, w.stamped, w.points, w.ranges = nil, nil, nil, nil
	w.resolved, w.byKey = w.resolved[:0], w.byKey[:0]
	w.bytes, w.version = 0, 0
	if len(w.slots) > 1<<14 {
		*w = writeSet{}
	}
	w.idle = true
	writeSets.Put(w)
}

// dropValues frees the values and keeps the keys.
func (w *writeSet) dropValues() {
	w.values = arena{}
	for i := range w.ops {
		if w.ops[i].kind != opClearRange {
			w.ops[i].value = nil
		}
	}
	for i := range w.written {
		w.written[i].value, w.written[i].adds = nil, nil
	}
	for i := range w.resolved {
		w.resolved[i].value = nil
	}
}

func (w *writeSet) empty() bool {
	return len(w.ops) == 0 && len(w.points) == 0 && len(w.ranges) == 0
}

// find returns the state of key, or nil if no point operation wrote it.
func (w *writeSet) find(hash uint64, key []byte) *writtenKey {
	if len(w.written) == 0 {
		return nil
	}
	mask := uint64(len(w.slots) - 1)
	for i := hash & mask; ; i = (i + 1) & mask {
		n := w.slots[i]
		if n == 0 {
			return nil
		}
		if o := &w.written[n-1]; o.hash == hash && bytes.Equal(o.key, key) {
			return o
		}
	}
}

// findOrAdd returns the state of key and reports whether it was just created. It retains key, so key must be a copy in
// w.keys.
func (w *writeSet) findOrAdd(hash uint64, key []byte) (o *writtenKey, isNew bool) {
	if o := w.find(hash, key); o != nil {
		return o, false
	}
	if 2*(len(w.written)+1) > len(w.slots) {
		w.rehash()
	}
	w.written = append(w.written, writtenKey{hash: hash, key: key})
	w.place(len(w.written) - 1)
	return &w.written[len(w.written)-1], true
}

func (w *writeSet) rehash() {
	w.slots = make([]int32, max(2*len(w.slots), 512))
	for i := range w.written {
		w.place(i)
	}
}

// place inserts the index n of a written key into the hash table.
func (w *writeSet) place(n int) {
	mask := uint64(len(w.slots) - 1)
	i := w.written[n].hash & mask
	for w.slots[i] != 0 {
		i = (i + 1) & mask
	}
	w.slots[i] = int32(n + 1)
}

func (w *writeSet) set(hash uint64, key, value []byte) {
	k, v := w.keys.copy(key), w.values.copy(value)
	w.ops = append(w.ops, op{kind: opSet, hash: hash, key: k, value: v})
	w.bytes += opBytes(key, value)
	o, _ := w.findOrAdd(hash, k)
	if o.state == stateUnreadable {
		return
	}
	o.state, o.value, o.adds = stateSet, v, nil
}

func (w *writeSet) clear(hash uint64, key []byte) {
	k := w.keys.copy(key)
	w.ops = append(w.ops, op{kind: opClear, hash: hash, key: k})
	w.bytes += opBytes(key, nil) + len(key) + 1 // FoundationDB counts a clear as a range, so add the end key
	o, _ := w.findOrAdd(hash, k)
	o.state, o.value, o.adds = stateAbsent, nil, nil
}

func (w *writeSet) clearRange(begin, end []byte) {
	sp := span{w.keys.copy(begin), w.keys.copy(end)}
	w.ops = append(w.ops, op{kind: opClearRange, key: sp.begin, value: sp.end})
	w.bytes += limits.MutationBytes + limits.ConflictBytes + 2*(len(begin)+len(end))
	for i := range w.written {
		if o := &w.written[i]; sp.contains(o.key) {
			o.state, o.value, o.adds = stateAbsent, nil, nil
		}
	}
	w.clears = w.clears.add(sp)
}

// add buffers an Add, or a Set if the transaction already knows the value.
func (w *writeSet) add(hash uint64, key, operand []byte) {
	k, v := w.keys.copy(key), w.values.copy(operand)
	w.bytes += opBytes(key, operand)
	o, isNew := w.findOrAdd(hash, k)
	if isNew {
		o.state = stateAdds
		if w.clears.contains(k) {
			o.state = stateAbsent
		}
	}
	switch o.state {
	case stateSet, stateAbsent:
		sum := addLittleEndian(w.values.grow(len(v)), o.value, v)
		o.state, o.value = stateSet, sum
		w.ops = append(w.ops, op{kind: opSet, hash: hash, key: k, value: sum})
	case stateAdds:
		// Adds of the same width are combined, so that a counter that many rows change is stored once.
		if n := len(o.adds); n > 0 && !w.unreadable(k) {
			if last := w.ops[o.adds[n-1]].value; len(last) == len(v) {
				addLittleEndian(last, v, last)
				return
			}
		}
		o.adds = append(o.adds, int32(len(w.ops)))
		w.ops = append(w.ops, op{kind: opAdd, hash: hash, key: k, value: v})
	case stateUnreadable:
		w.ops = append(w.ops, op{kind: opAdd, hash: hash, key: k, value: v})
	}
}

// stampedKey buffers a SetStampedKey and records the range of keys that the stamped key may resolve to. readAt is the
// transaction's read version, or 0 if it has none. The commit's stamp cannot be lower than that version.
func (w *writeSet) stampedKey(key []byte, offset int, value []byte, readAt kv.Version) {
	k, v := w.keys.copy(key), w.values.copy(value)
	w.ops = append(w.ops, op{kind: opStampedKey, offset: int32(offset), key: k, value: v})
	// Unlike opBytes, this counts no write conflict range, because the final key is not known until the commit.
	w.bytes += limits.MutationBytes + len(key) + kv.StampOffsetBytes + len(value)
	low, high := w.keys.copy(key), w.keys.grow(len(key)+1)
	var stamp [limits.StampLen]byte
	binary.BigEndian.PutUint64(stamp[:], uint64(readAt))
	copy(low[offset:], stamp[:])
	copy(high, key)
	for i := range stamp {
		high[offset+i] = 0xFF
	}
	high[len(key)] = 0
	w.stamped = append(w.stamped, span{low, high})
}

func (w *writeSet) stampedValue(hash uint64, key, value []byte, offset int) {
	k, v := w.keys.copy(key), w.values.copy(value)
	w.ops = append(w.ops, op{kind: opStampedValue, offset: int32(offset), hash: hash, key: k, value: v})
	w.bytes += opBytes(key, value) + kv.StampOffsetBytes
	o, _ := w.findOrAdd(hash, k)
	o.state, o.value, o.adds = stateUnreadable, nil, nil
}

// unreadable reports whether the transaction cannot read key, because one of its stamped keys may resolve to it.
func (w *writeSet) unreadable(key []byte) bool {
	return slices.ContainsFunc(w.stamped, func(sp span) bool { return sp.contains(key) })
}

// inOrder returns the indexes of written in key order.
func (w *writeSet) inOrder() []int32 {
	if len(w.sorted) == len(w.written) {
		return w.sorted
	}
	for i := len(w.sorted); i < len(w.written); i++ {
		w.sorted = append(w.sorted, int32(i))
	}
	slices.SortFunc(w.sorted, func(a, b int32) int { return bytes.Compare(w.written[a].key, w.written[b].key) })
	return w.sorted
}

// opBytes returns the size that a point write adds to a transaction: the mutation and both ends of its write conflict
// range.
func opBytes(key, value []byte) int {
	return limits.MutationBytes + limits.ConflictBytes + 3*len(key) + len(value) + 1
}

// addLittleEndian stores base+operand in sum and returns it. sum must have the length of operand and may alias it.
// base is truncated or zero-extended to that length, and overflow wraps.
func addLittleEndian(sum, base, operand []byte) []byte {
	carry := uint16(0)
	for i := range operand {
		t := uint16(operand[i]) + carry
		if i < len(base) {
			t += uint16(base[i])
		}
		sum[i] = byte(t)
		carry = t >> 8
	}
	return sum
}

// effectAt returns the value that key has after the operations w.ops[:limit]. The result known is false if those
// operations do not determine the value. A linear scan is acceptable, because only Add needs this and Adds are rare.
func (w *writeSet) effectAt(hash uint64, key []byte, limit int) (value []byte, known bool) {
	if w.find(hash, key) == nil && !w.clears.contains(key) && len(w.resolved) == 0 {
		return nil, false
	}
	for i := limit - 1; i >= 0; i-- {
		o := &w.ops[i]
		switch o.kind {
		case opSet, opStampedValue, opAdd:
			// The committer has already filled in the stamp or the sum.
			if o.hash == hash && bytes.Equal(o.key, key) {
				return o.value, true
			}
		case opClear:
			if o.hash == hash && bytes.Equal(o.key, key) {
				return nil, true
			}
		case opClearRange:
			if (span{o.key, o.value}).contains(key) {
				return nil, true
			}
		case opStampedKey:
			for _, l := range w.resolved {
				if l.op == i && l.hash == hash && bytes.Equal(l.key, key) {
					return l.value, true
				}
			}
		}
	}
	return nil, false
}
