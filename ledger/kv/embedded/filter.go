package embedded

import (
	"bytes"
	"slices"
	"sync/atomic"
)

// filter tracks the keys written since its creation, with false positives but no false negatives. It supports one
// writer and concurrent readers.
//
// Point keys use a blocked Bloom filter with two bits in one word (Putze, Sanders, Singler: Cache-, Hash- and
// Space-Efficient Bloom Filters, 2007), so a lookup costs one memory access. Adding more keys only raises the false
// positive rate.
type filter struct {
	words  []atomic.Uint64 // the length is a power of two
	ranges atomic.Pointer[spanSet]
}

// filterDivisor is the ratio of memtable size to filter size. A row takes at least 100 bytes of memtable, which gives
// at least 25 bits per key and a false positive rate of at most 1%.
const filterDivisor = 32

const _ = uint(minMemTableBytes/filterDivisor/8 - 1) // compile-time check: a filter has at least one word

// maxFilterRanges is the maximum number of cleared ranges in a filter. Beyond that, they are merged into one covering
// range.
const maxFilterRanges = 256

// newFilter returns a filter for a memtable of the given size in bytes.
func newFilter(memTableBytes uint64) *filter {
	n := uint64(1)
	for n < memTableBytes/filterDivisor/8 {
		n *= 2
	}
	return &filter{words: make([]atomic.Uint64, n)}
}

// at returns the word and bit mask for a key's hash.
func (f *filter) at(hash uint64) (word *atomic.Uint64, bits uint64) {
	return &f.words[hash>>12&uint64(len(f.words)-1)], 1<<(hash&63) | 1<<(hash>>6&63)
}

// add adds the keys and ranges that w writes.
func (f *filter) add(w *writeSet) {
	w.eachPoint(func(p point) {
		word, bits := f.at(p.hash)
		if old := word.Load(); old&bits != bits {
			word.Store(old | bits)
		}
	})
	for i := range w.ops {
		if o := &w.ops[i]; o.kind == opClearRange {
			f.addRange(span{o.key, o.value})
		}
	}
}

// addRange adds a cleared range. It copies the set, because readers may be using it.
func (f *filter) addRange(sp span) {
	var old spanSet
	if p := f.ranges.Load(); p != nil {
		old = *p
	}
	next := slices.Clone(old).add(span{bytes.Clone(sp.begin), bytes.Clone(sp.end)})
	if len(next) > maxFilterRanges {
		next = spanSet{{next[0].begin, next[len(next)-1].end}}
	}
	f.ranges.Store(&next)
}

// mayContain reports whether key may have been written.
func (f *filter) mayContain(hash uint64, key []byte) bool {
	word, bits := f.at(hash)
	if word.Load()&bits == bits {
		return true
	}
	ranges := f.ranges.Load()
	return ranges != nil && ranges.contains(key)
}
