package sums

import (
	"github.com/coffer-ledger/coffer/ledger"
	"github.com/coffer-ledger/coffer/ledger/kv"
	"github.com/coffer-ledger/coffer/ledger/store/schema"
)

func (s *Store) marks(partition uint64) schema.Key { return s.key(queueChanged).Uint(partition) }

func (s *Store) mark(id ledger.BucketID) schema.Key {
	return s.marks(schema.PartitionOf(id)).Bucket(id)
}

// HasChanged reports whether Changed would return a bucket.
func (s *Store) HasChanged(r kv.Reader, partition uint64) (bool, error) {
	entries, _, err := r.Range(s.marks(partition).All(), kv.RangeOptions{Limit: 1}).Wait()
	return len(entries) > 0, err
}

// Changed returns up to limit of a partition's buckets with blocks that the follower has seen since [Store.Unmark], in key
// order after the given one. Every such wallet is among them, but a campaign only by exception.
func (s *Store) Changed(tx kv.Tx, partition uint64, after ledger.BucketID, limit int) (ids []ledger.BucketID, more bool, err error) {
	prefix := s.marks(partition)
	queue := kv.Range{Begin: kv.After(s.marks(partition).Bucket(after)), End: prefix.All().End}
	entries, more, err := tx.Snapshot().Range(queue, kv.RangeOptions{Limit: limit}).Wait()
	for _, entry := range entries {
		key := schema.KeyReader{B: entry.Key[len(prefix):]}
		id := key.Bucket()
		if key.End() != nil {
			tx.Clear(entry.Key)
			continue
		}
		ids = append(ids, id)
	}
	return ids, more, err
}

// Mark adds a bucket to the result of Changed.
func (s *Store) Mark(tx kv.Tx, id ledger.BucketID) { tx.Set(s.mark(id), nil) }

// Unmark removes a bucket from the result of Changed. The transaction conflicts with the follower's next block of it.
func (s *Store) Unmark(tx kv.Tx, id ledger.BucketID) {
	key := s.mark(id)
	tx.AddReadConflict(kv.KeyRange(key))
	tx.Clear(key)
}
