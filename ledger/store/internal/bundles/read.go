package bundles

import (
	"bytes"
	"slices"
	"time"

	"github.com/coffer-ledger/coffer/ledger"
	"github.com/coffer-ledger/coffer/ledger/event"
	"github.com/coffer-ledger/coffer/ledger/kv"
	"github.com/coffer-ledger/coffer/ledger/store/schema"
)

// Expand returns the rows that a bundle's pointers would have in a partition of the outbox, or the row of a filler.
func Expand(keys *schema.Keys, row kv.KeyValue, partition uint64) ([]kv.KeyValue, error) {
	rows, _, err := expand(keys, row, partition)
	return rows, err
}

func expand(keys *schema.Keys, row kv.KeyValue, partition uint64) (rows []kv.KeyValue, at time.Time, err error) {
	last, err := keys.ReadBundle(row.Key)
	if err != nil {
		return nil, at, schema.Corrupt("key of an outbox bundle", err)
	}
	bundle, err := schema.DecodeBundle(partition, row.Value)
	if err != nil {
		return nil, at, schema.Corrupt("outbox bundle", err)
	}

	last.Partition = partition
	if len(bundle.Pointers) == 0 {
		filler, _ := schema.EncodeMilestones("", bundle.Time, nil)
		return []kv.KeyValue{{Key: keys.PointersFrom(last).Begin, Value: filler}}, bundle.Time, nil
	}

	rows = make([]kv.KeyValue, len(bundle.Pointers))
	for i, p := range bundle.Pointers {
		rows[i] = kv.KeyValue{Key: keys.PointersFrom(withUserVersion(last, p.UserVersion)).Begin, Value: p.Value}
	}
	return rows, bundle.Time, nil
}

// IsFiller reports whether a pointer is a filler, which looks like a row of milestones without a tenant.
func IsFiller(bucket ledger.BucketID, first uint64) bool {
	return first == 0 && bucket.Budget.Tenant == ""
}

// Unread returns the range of the pointers that a cursor has not passed, in its partition and incarnation.
func Unread(keys *schema.Keys, cursor event.Position) kv.Range {
	unread := keys.PointersFrom(cursor)
	if cursor.Index == schema.WholeBlock {
		unread.Begin = kv.After(unread.Begin)
	}
	return unread
}

// Untrimmed returns a cursor, or the trim point of its partition if that is later.
func Untrimmed(keys *schema.Keys, r kv.Reader, cursor event.Position) (event.Position, error) {
	trimPoint, err := keys.AwaitPosition(r.Get(keys.Trimmed(cursor.Partition)), cursor.Partition)
	if !trimPoint.IsZero() && cursor.Before(trimPoint) {
		return trimPoint, err
	}
	return cursor, err
}

// Row is the row of a pointer.
type Row struct {
	kv.KeyValue
	// Time is the time of its block. Only a bundle records it.
	Time time.Time
}

// After returns the first bundled pointers that a cursor has not passed, also those of later incarnations. It returns
// fewer than limit only if there are no more.
func After(keys *schema.Keys, w *Window, r kv.Reader, cursor event.Position, limit int) (pointers []Row, err error) {
	// The cursor may have passed all of its pointers in the first bundle.
	await := w.read(keys, r, cursor, limit+1)

	untrimmed, err := Untrimmed(keys, r, cursor)
	if err != nil {
		return nil, err
	}
	if untrimmed != cursor {
		return After(keys, w, r, untrimmed, limit)
	}

	rows, _, err := await()
	if err != nil {
		return nil, err
	}

	unread := Unread(keys, cursor).Begin
	for i := 0; i < len(rows) && len(pointers) < limit; i++ {
		expanded, at, err := expand(keys, rows[i], cursor.Partition)
		if err != nil {
			return nil, err
		}
		for _, row := range From(expanded, unread) {
			pointers = append(pointers, Row{row, at})
		}
	}
	return pointers[:min(limit, len(pointers))], nil
}

// From returns those of some sorted rows that are at or after a key.
func From(rows []kv.KeyValue, key []byte) []kv.KeyValue {
	i, _ := slices.BinarySearchFunc(rows, key, func(row kv.KeyValue, key []byte) int { return bytes.Compare(row.Key, key) })
	return rows[i:]
}
