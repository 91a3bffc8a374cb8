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
			reads[i] = &sharedRead{r: r, rows: rows, key: s.keys.Block(bucket, pointers[i].first)}
		}
	}
	return reads
}

func anyBucket(ledger.BucketID) bool { return true }

// sharedRead is the read of a key that a range read is expected to return.
type sharedRead struct {
	r    kv.Reader
	rows kv.Rows
	key  []byte
}

func (v *sharedRead) Wait() ([]byte, bool, error) {
	rows, _, err := v.rows.Wait()
	if err != nil {
		return nil, false, err
	}

	i, found := slices.BinarySearchFunc(rows, v.key, func(row kv.KeyValue, key []byte) int { return bytes.Compare(row.Key, key) })
	if !found { // the outbox or the ledger is damaged
		return v.r.Get(v.key).Wait()
	}
	return rows[i].Value, true, nil
}
