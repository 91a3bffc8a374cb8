package embedded

import (
	"bytes"
	"hash/maphash"

	"github.com/cockroachdb/pebble/v2"

	"github.com/coffer-ledger/coffer/internal/invariant"
	"github.com/coffer-ledger/coffer/ledger/kv"
)

// prefixSeed seeds the hashes of key prefixes.
var prefixSeed = maphash.MakeSeed()

// appendPrefixes appends the hash of each proper prefix of key that ends in a zero byte. (A zero byte terminates each
// string in a tuple-encoded key.) To save work, it skips the prefixes that key shares with previousKey, so the caller
// must already have called appendPrefixes for previousKey.
func appendPrefixes(hashes []uint64, key, previousKey []byte) []uint64 {
	for end := len(key) - 1; ; end-- {
		if end = bytes.LastIndexByte(key[:max(0, end)], 0) + 1; end == 0 || len(previousKey) > end && bytes.HasPrefix(previousKey, key[:end]) {
			return hashes
		}
		hashes = append(hashes, maphash.Bytes(prefixSeed, key[:end]))
	}
}

// prefixOf returns the longest prefix that ends in a zero byte and is a proper prefix of every key in r. The result is
// empty if there is no such prefix.
func prefixOf(r kv.Range) []byte {
	n := 0
	for n < len(r.Begin)-1 && n < len(r.End) && r.Begin[n] == r.End[n] {
		n++
	}
	return r.Begin[:bytes.LastIndexByte(r.Begin[:n], 0)+1]
}

// coversRange reports whether the rows in r at the given version can be read from the tables, without the memtable.
func (f *flushed) coversRange(version kv.Version, r kv.Range) bool {
	prefix := prefixOf(r)
	if version < f.through || len(prefix) == 0 {
		return false
	}
	hash := maphash.Bytes(prefixSeed, prefix)
	for _, w := range f.written {
		if w.prefixes.has(hash) {
			return false
		}
		if cleared := w.ranges.Load(); cleared != nil {
			if i := cleared.find(r.Begin); i < len(*cleared) && (*cleared)[i].overlaps(span{r.Begin, r.End}) {
				return false
			}
		}
	}
	return true
}

// knownEmpty reports whether the filters and the tables prove that r has no stored row. The caller must hold a read
// lock on the transaction's version. If the result is false, the caller must read the range from the snapshot. An I/O
// error also yields false; reporting it is left to that snapshot read.
func (t *tx) knownEmpty(r kv.Range) bool {
	f := t.store.flushed.Load()
	if f == nil || !f.coversRange(t.version.version, r) {
		return false
	}
	it, err := f.tables.take()
	if err != nil || it == nil {
		return false
	}
	defer f.tables.put(it)
	if it.SeekGEWithLimit(r.Begin, r.End) == pebble.IterValid && bytes.Compare(it.Key(), r.End) < 0 || it.Error() != nil {
		return false
	}
	if invariant.Enabled {
		checkEmpty(t.version, r)
	}
	return true
}

// checkEmpty asserts that the snapshot has no row in r.
func checkEmpty(v *readVersion, r kv.Range) {
	if it, err := v.snap.NewIter(&pebble.IterOptions{LowerBound: r.Begin, UpperBound: r.End}); err == nil {
		invariant.Check(!it.First(), "tables lack a row from %q to %q at version %d", r.Begin, r.End, v.version)
		_ = it.Close()
	}
}
