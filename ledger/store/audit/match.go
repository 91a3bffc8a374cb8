package audit

import (
	"encoding/binary"
	"hash/maphash"
	"slices"

	"github.com/coffer-ledger/coffer/ledger"
)

// fingerprint is a 128-bit hash or a sum of such hashes. Each audit uses random seeds, so collisions cannot be
// crafted.
type fingerprint [2]uint64

func (f *fingerprint) add(g fingerprint) {
	f[0] += g[0]
	f[1] += g[1]
}

// addTimes adds g multiplied by times, which may be negative. Because the sum is linear, the parts of an amount add
// up to the fingerprint of the whole.
func (f *fingerprint) addTimes(g fingerprint, times int64) {
	f[0] += g[0] * uint64(times)
	f[1] += g[1] * uint64(times)
}

// short returns 64 bits of a fingerprint or sum. Those of a single fingerprint are odd, so that no multiple vanishes.
func (f fingerprint) short() uint64 { return f[1] }

// shard returns the shard that a row with this fingerprint counts in.
func (f fingerprint) shard() int { return int(f[0] % matchShards) }

// fingerprinter builds hash input in a reusable buffer.
type fingerprinter struct {
	seeds [2]maphash.Seed
	buf   []byte
}

func (f *fingerprinter) start(kind byte) *fingerprinter {
	f.buf = append(f.buf[:0], kind)
	return f
}

func (f *fingerprinter) num(v uint64) *fingerprinter {
	f.buf = binary.LittleEndian.AppendUint64(f.buf, v)
	return f
}

func (f *fingerprinter) balances(b *ledger.Balances) *fingerprinter {
	return f.num(uint64(b.Funded)).num(uint64(b.Available)).num(uint64(b.Reserved)).num(uint64(b.Committed)).num(uint64(b.Reversed))
}

func (f *fingerprinter) bytes(b []byte) *fingerprinter {
	f.buf = binary.AppendUvarint(f.buf, uint64(len(b)))
	f.buf = append(f.buf, b...)
	return f
}

func (f *fingerprinter) str(s string) *fingerprinter {
	f.buf = binary.AppendUvarint(f.buf, uint64(len(s)))
	f.buf = append(f.buf, s...)
	return f
}

func (f *fingerprinter) sum() fingerprint {
	return fingerprint{maphash.Bytes(f.seeds[0], f.buf), maphash.Bytes(f.seeds[1], f.buf) | 1}
}

// Matcher limits.
const (
	matchShards = 4096
	// maxCollected is the maximum number of items that an exact pass keeps.
	maxCollected = 1 << 18
	// maxExactPasses limits how often the store is reread to find examples.
	maxExactPasses = 4
)

// side is one of the two sets that a matcher compares.
type side int

const (
	left side = iota
	right
)

// matcher compares two unordered sets of rows. Each row goes to a shard chosen by its fingerprint, and a shard keeps
// only the sum and count of its rows per side. Different sets have equal sums with a probability of about 2⁻¹²⁸
// per shard.
//
// An exact pass then rereads both sources and keeps the rows of the shards that differ, to identify the unmatched
// ones.
type matcher struct {
	shards [matchShards]struct {
		sum [2]fingerprint
		n   [2]uint64
	}
	picked map[int]bool               // the shards that the exact pass examines; nil before the first exact pass
	items  map[fingerprint]*matchItem // the rows of those shards that are unmatched so far
}

// matchItem is a row kept in an exact pass.
type matchItem struct {
	n    int    // left occurrences minus right occurrences
	text string // the problem to report if the row stays unmatched
	// bucket has the block, or this end of the move, and peer has the move's other end. first is a block's first
	// sequence number, and weight is its entry count.
	bucket, peer  ledger.BucketID
	first, weight uint64
}

// add adds a row. It returns true during an exact pass if the row's shard differs; the caller must then call keep.
func (m *matcher) add(s side, fp fingerprint) bool {
	shard := fp.shard()
	if m.picked != nil {
		return m.picked[shard]
	}
	sh := &m.shards[shard]
	sh.sum[s].add(fp)
	sh.n[s]++
	return false
}

// keep records a row during an exact pass.
func (m *matcher) keep(s side, fp fingerprint, it matchItem) {
	if old := m.items[fp]; old != nil {
		it.n = old.n
	}
	if s == left {
		it.n++
	} else {
		it.n--
	}
	if it.n == 0 {
		delete(m.items, fp)
		return
	}
	m.items[fp] = &it
}

// differing lists the shards whose sides differ.
func (m *matcher) differing() []int {
	var out []int
	for i := range m.shards {
		if sh := &m.shards[i]; sh.sum[left] != sh.sum[right] || sh.n[left] != sh.n[right] {
			out = append(out, i)
		}
	}
	return out
}

// pick selects as many of the given shards as fit in memory for the next exact pass, and returns the other shards.
func (m *matcher) pick(shards []int) (rest []int) {
	m.picked, m.items = map[int]bool{}, map[fingerprint]*matchItem{}
	total := uint64(0)
	for i, sh := range shards {
		n := max(m.shards[sh].n[left], m.shards[sh].n[right])
		if total += n; i > 0 && total > maxCollected {
			return shards[i:]
		}
		m.picked[sh] = true
	}
	return nil
}

// unmatched returns the rows that an exact pass found on only one side, sorted by description.
func (m *matcher) unmatched() []*matchItem {
	out := make([]*matchItem, 0, len(m.items))
	for _, it := range m.items {
		out = append(out, it)
	}
	slices.SortFunc(out, func(a, b *matchItem) int {
		if a.text < b.text {
			return -1
		}
		return 1
	})
	return out
}
