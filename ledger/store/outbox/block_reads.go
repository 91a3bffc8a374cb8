package outbox

import (
	"bytes"
	"slices"

	"github.com/coffer-ledger/coffer/ledger"
	"github.com/coffer-ledger/coffer/ledger/kv"
)

// readBlocks starts reading the blocks of consecutive pointers. The result is nil for milestones, and for the buckets that
// are not wanted.
func (s *Outbox) readBlocks(r kv.Reader, pointers []pointer, wanted func(ledger.BucketID) bool) []kv.Value {
	reads := make([]kv.Value, len(pointers))
	s.startReads(r, pointers, reads, func(i int) bool { return wanted(pointers[i].bucket) })
	return reads
}

// fewBlocks is the most blocks of a bucket that the embedded engine reads faster by key than as a range. The search for a
// key ends in the newest part of the store that has it, while that for a range goes through all parts.
const fewBlocks = 4

// startReads sets the reads of the chosen pointers' blocks. Those of one bucket are neighbors in the store, so they share a
// read. It calls isChosen once for each pointer, in order.
func (s *Outbox) startReads(r kv.Reader, pointers []pointer, reads []kv.Value, isChosen func(i int) bool) {
	byBucket := map[ledger.BucketID][]int{}
	for i := range pointers {
		if p := &pointers[i]; isChosen(i) && !p.hasMilestones() {
			byBucket[p.bucket] = append(byBucket[p.bucket], i)
		}
	}

	isLocal := kv.IsSynchronous(r)
	for bucket, run := range byBucket {
		first, last := pointers[run[0]].first, pointers[run[len(run)-1]].first
		if first >= last || isLocal && len(run) <= fewBlocks {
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
}

// nearEntries is how far beyond a bucket's block readAhead also reads the next ones.
const nearEntries = 16

// readAhead fills in the missing reads of the first n pointers' blocks. It includes the blocks that closely follow those in
// their buckets, so that a wallet's hold and settlement share a read however far apart their pointers are.
func (s *Outbox) readAhead(r kv.Reader, pointers []pointer, reads []kv.Value, n int) {
	reach := map[ledger.BucketID]uint64{}

	s.startReads(r, pointers, reads, func(i int) bool {
		p := &pointers[i]
		switch {
		case reads[i] != nil:
			return false
		case i < n:
			reach[p.bucket] = p.first + nearEntries
			return true
		default:
			return p.first < reach[p.bucket]
		}
	})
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
