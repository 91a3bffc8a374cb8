package sums

import (
	"github.com/coffer-ledger/coffer/ledger"
	"github.com/coffer-ledger/coffer/ledger/kv"
)

// Changed returns up to limit buckets with blocks that the follower has seen since [Store.Unmark], in key order after the
// given one. Every such wallet is among them, but a campaign only by exception.
func (s *Store) Changed(tx kv.Tx, after ledger.BucketID, limit int) (ids []ledger.BucketID, more bool, err error) {
	queue := kv.Range{Begin: kv.After(s.key(queueChanged).Bucket(after)), End: s.key(queueChanged).All().End}
	entries, more, err := tx.Snapshot().Range(queue, kv.RangeOptions{Limit: limit}).Wait()
	for _, entry := range entries {
		id, keyErr := s.bucketIn(entry.Key)
		if keyErr != nil {
			tx.Clear(entry.Key)
			continue
		}
		ids = append(ids, id)
	}
	return ids, more, err
}

// Mark adds a bucket to the result of Changed.
func (s *Store) Mark(tx kv.Tx, id ledger.BucketID) { tx.Set(s.key(queueChanged).Bucket(id), nil) }

// Unmark removes a bucket from the result of Changed. The transaction conflicts with the follower's next block of it.
func (s *Store) Unmark(tx kv.Tx, id ledger.BucketID) {
	key := s.key(queueChanged).Bucket(id)
	tx.AddReadConflict(kv.KeyRange(key))
	tx.Clear(key)
}
