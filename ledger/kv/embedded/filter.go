package embedded

import (
	"bytes"
	"slices"
	"sync/atomic"
)

// filter tracks the keys written since its creation, with false positives but no false negatives. It supports one
// writer and concurrent readers.
type filter struct {
	keys, prefixes bloomSet
	ranges         atomic.Pointer[spanSet]
	// newKeys and newPrefixes are the writer's buffers for the hashes of one write set.
	newKeys, newPrefixes []uint64
}

// bloomSet is a blocked Bloom filter that sets two bits per key, both in the same word, so a lookup costs one memory
// access (Putze, Sanders, Singler: Cache-, Hash- and Space-Efficient Bloom Filters, 2007). It never fills up: more keys
// only raise the false positive rate. Its length is a power of two.
type bloomSet []atomic.Uint64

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
	return &filter{keys: make(bloomSet, n), prefixes: make(bloomSet, n)}
}

// at returns the word and bit mask for a key's hash.
func (s bloomSet) at(hash uint64) (word *atomic.Uint64, bits uint64) {
	return &s[hash>>12&uint64(len(s)-1)], 1<<(hash&63) | 1<<(hash>>6&63)
}

// add adds hashes. It loads all their words before it stores any, because an atomic store waits for its cache miss,
// whereas the misses of loads overlap.
func (s bloomSet) add(hashes ...uint64) {
	for _, hash := range hashes {
		word, _ := s.at(hash)
		word.Load()
	}
	for _, hash := range hashes {
		word, bits := s.at(hash)
		if old := word.Load(); old&bits != bits {
			word.Store(old | bits)
		}
	}
}

func (s bloomSet) has(hash uint64) bool {
	word, bits := s.at(hash)
	return word.Load()&bits == bits
}

// add adds the keys and ranges that w writes.
func (f *filter) add(w *writeSet) {
	var previous []byte
	keys, prefixes := f.newKeys[:0], f.newPrefixes[:0]
	w.eachPoint(func(p point) {
		keys, prefixes, previous = append(keys, p.hash), appendPrefixes(prefixes, p.key, previous), p.key
	})
	f.keys.add(keys...)
	f.prefixes.add(prefixes...)
	f.newKeys, f.newPrefixes = keys, prefixes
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
	if f.keys.has(hash) {
		return true
	}
	ranges := f.ranges.Load()
	return ranges != nil && ranges.contains(key)
}
