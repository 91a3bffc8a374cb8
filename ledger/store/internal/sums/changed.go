package sums

import (
	"bytes"
	"slices"

	"github.com/coffer-ledger/coffer/ledger"
	"github.com/coffer-ledger/coffer/ledger/kv"
	"github.com/coffer-ledger/coffer/ledger/store/db"
	"github.com/coffer-ledger/coffer/ledger/store/schema"
)

// A mark tells the integrity scanner that a bucket has changed. The wallets of one transaction and partition share a mark,
// whose value lists all but the first.

const (
	// maxListed is the number of wallets in a full list.
	maxListed = 128
	// maxWaiting is the number of a partition's marks from which no list is added. Single marks replace each other, so
	// they stay bounded even if the scanner is off.
	maxWaiting = 64
)

// onlyHolds reports whether a block moves money only into the holds of orders. Such a block needs no mark: a later entry
// spends or returns that money, and its mark covers both. A cart that is held, changed and paid thus costs one check instead
// of three. A hold of nothing may have to wait for the full replay.
func onlyHolds(b *ledger.Block) bool {
	for i := range b.Entries {
		en := &b.Entries[i]
		keepsHold := en.Type == ledger.EntryAdjust && en.Delta.Reserved >= 0
		if en.Type != ledger.EntryReserve && !keepsHold {
			return false
		}
	}
	return true
}

func (s *Store) marks(partition uint64) schema.Key { return s.key(queueChanged).Uint(partition) }

func (s *Store) mark(id ledger.BucketID) schema.Key {
	return s.marks(schema.PartitionOf(id)).Bucket(id)
}

// Mark marks one bucket.
func (s *Store) Mark(tx kv.Tx, id ledger.BucketID) { tx.Set(s.mark(id), nil) }

func (s *Store) markAll(tx kv.Tx, ids []ledger.BucketID) error {
	var byPartition [schema.Partitions][]ledger.BucketID
	for _, id := range ids {
		p := schema.PartitionOf(id)
		byPartition[p] = append(byPartition[p], id)
	}

	changed := slices.DeleteFunc(byPartition[:], func(ids []ledger.BucketID) bool { return len(ids) == 0 })
	return db.Interleave(tx.Snapshot(), len(changed), func(r kv.Reader, i int) error {
		ids := changed[i]
		size, err := s.listSize(r, schema.PartitionOf(ids[0]), len(ids))
		for list := range slices.Chunk(ids, size) {
			s.markList(tx, list)
		}
		return err
	})
}

// listSize returns how many of a partition's n changed wallets share a mark.
func (s *Store) listSize(r kv.Reader, partition uint64, n int) (int, error) {
	const worthARead = 4
	if n < worthARead {
		return 1, nil
	}

	_, full, err := r.Range(s.marks(partition).All(), kv.RangeOptions{Limit: maxWaiting}).Wait()
	if full {
		return 1, err
	}
	return maxListed, err
}

func (s *Store) markList(tx kv.Tx, ids []ledger.BucketID) {
	if len(ids) == 1 {
		s.Mark(tx, ids[0])
		return
	}

	var others schema.Key
	for _, id := range ids[1:] {
		others = others.Bucket(id)
	}
	tx.Set(s.mark(ids[0]).Uint(uint64(newSerial())), others)
}

// HasChanged reports whether a partition has a mark.
func (s *Store) HasChanged(r kv.Reader, partition uint64) (bool, error) {
	entries, _, err := r.Range(s.marks(partition).All(), kv.RangeOptions{Limit: 1}).Wait()
	return len(entries) > 0, err
}

// readMarks returns up to limit marks of ascending partitions, from a key on.
func (s *Store) readMarks(r kv.Reader, partitions []uint64, from []byte, limit int) (marks []kv.KeyValue, more bool, err error) {
	pages, err := db.Gather(r, partitions, func(r kv.Reader, partition uint64) ([]kv.KeyValue, error) {
		queue := s.marks(partition).All()
		if bytes.Compare(from, queue.End) >= 0 {
			return nil, nil
		}
		if bytes.Compare(from, queue.Begin) > 0 {
			queue.Begin = from
		}

		rows, _, err := r.Range(queue, kv.RangeOptions{Limit: limit}).Wait()
		return rows, err
	})

	marks = slices.Concat(pages...)
	return marks[:min(limit, len(marks))], len(marks) >= limit, err
}

// TakeChanged removes the next marks of ascending partitions, and returns about limit of their buckets. Every wallet with new
// blocks is marked, at the latest when its holds end, but a campaign only by exception.
// from is nil or a previous call's next, which is nil at the end.
func (s *Store) TakeChanged(tx kv.Tx, partitions []uint64, from []byte, limit int) (ids []ledger.BucketID, next []byte, err error) {
	marks, more, err := s.readMarks(tx.Snapshot(), partitions, from, limit)

	prefix := s.key(queueChanged)
	taken := map[ledger.BucketID]bool{}
	for _, mark := range marks {
		if len(ids) >= limit {
			return ids, next, nil
		}

		tx.AddReadConflict(kv.KeyRange(mark.Key)) // the follower may set it again
		tx.Clear(mark.Key)
		next = kv.After(bytes.Clone(mark.Key))

		for _, id := range markedBuckets(mark.Key[len(prefix):], mark.Value) {
			if !taken[id] {
				taken[id] = true
				ids = append(ids, id)
			}
		}
	}

	if !more {
		next = nil
	}
	return ids, next, err
}

// markedBuckets returns the buckets of a mark, up to any damage. The full replay visits the others.
func markedBuckets(key, value []byte) (ids []ledger.BucketID) {
	first, others := schema.KeyReader{B: key}, schema.KeyReader{B: value}
	first.Uint() // partition
	if id := first.Bucket(); first.Err == nil {
		ids = append(ids, id)
	}

	for len(others.B) > 0 {
		id := others.Bucket()
		if others.Err != nil {
			break
		}
		ids = append(ids, id)
	}
	return ids
}
