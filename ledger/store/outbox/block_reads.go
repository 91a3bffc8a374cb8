package outbox

import (
	"bytes"
	"slices"

	"github.com/coffer-ledger/coffer/ledger"
	"github.com/coffer-ledger/coffer/ledger/kv"
)

// readBlocks starts reading the blocks of consecutive pointers. Those of one bucket are neighbors in the store, so they
// share a read. The result is nil for milestones, and for the buckets that are not wanted.
func (s *Outbox) readBlocks(r kv.Reader, pointers []pointer, wanted func(ledger.BucketID) bool) []kv.Value {
	byBucket := map[ledger.BucketID][]int{}
	for i := range pointers {
		if p := &pointers[i]; !p.hasMilestones() && wanted(p.bucket) {
			byBucket[p.bucket] = append(byBucket[p.bucket], i)
		}
	}

	reads := make([]kv.Value, len(pointers))
	for bucket, run := range byBucket {
		first, last := pointers[run[0]].first, pointers[run[len(run)-1]].first
		if first >= last {
			for _, i := range run {
				reads[i] = r.Get(s.keys.Block(bucket, pointers[i].first))
			}
			continue
		}

		span := kv.Range{Begin: s.keys.Block(bucket, first), End: s.keys.Block(bucket, last+1)}
		rows := r.Range(span, kv.RangeOptions{Limit: len(run)})
		for _, i := range run {
			reads[i] = &sharedRead{r, rowIn{rows, s.keys.Block(bucket, pointers[i].first)}}
		}
	}
	return reads
}

func anyBucket(ledger.BucketID) bool { return true }

// nearEntries is how far beyond a bucket's block readAhead also reads the next ones.
const nearEntries = 16

// readAhead fills in the missing reads of the first n pointers' blocks. It includes the blocks that closely follow those in
// their buckets, so that a wallet's hold and settlement share a read however far apart their pointers are.
func (s *Outbox) readAhead(r kv.Reader, pointers []pointer, reads []kv.Value, n int) {
	var chosen []pointer
	var indexes []int
	reach := map[ledger.BucketID]uint64{}
	for i, p := range pointers {
		if reads[i] != nil {
			continue
		}

		if i < n {
			reach[p.bucket] = p.first + nearEntries
		}
		if i < n || p.first < reach[p.bucket] {
			chosen, indexes = append(chosen, p), append(indexes, i)
		}
	}

	for i, read := range s.readBlocks(r, chosen, anyBucket) {
		reads[indexes[i]] = read
	}
}

// rowIn is the read of a key that a range read covers.
type rowIn struct {
	rows kv.Rows
	key  []byte
}

func (v rowIn) Wait() ([]byte, bool, error) {
	rows, _, err := v.rows.Wait()
	i, found := slices.BinarySearchFunc(rows, v.key, func(row kv.KeyValue, key []byte) int { return bytes.Compare(row.Key, key) })
	if err != nil || !found {
		return nil, false, err
	}
	return rows[i].Value, true, nil
}

// sharedRead is the read of a key that a limited range read is expected to return.
type sharedRead struct {
	r        kv.Reader
	expected rowIn
}

func (v *sharedRead) Wait() ([]byte, bool, error) {
	value, found, err := v.expected.Wait()
	if err == nil && !found { // the outbox or the ledger is damaged
		return v.r.Get(v.expected.key).Wait()
	}
	return value, found, err
}
