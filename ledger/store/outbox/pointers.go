package outbox

import (
	"bytes"
	"slices"
	"time"

	"github.com/coffer-ledger/coffer/ledger"
	"github.com/coffer-ledger/coffer/ledger/event"
	"github.com/coffer-ledger/coffer/ledger/kv"
	"github.com/coffer-ledger/coffer/ledger/store/db"
	"github.com/coffer-ledger/coffer/ledger/store/internal/bundles"
	"github.com/coffer-ledger/coffer/ledger/store/schema"
)

// This file reads the pointers of a partition, which are in its own rows and in bundles.

// pointer is an outbox row, which maps a position to a block.
type pointer struct {
	at     event.Position
	bucket ledger.BucketID
	first  uint64 // the sequence number of the block's first entry
	value  []byte // the encoded row; valid only until the transaction ends
	// time is the block's time if the pointer is from a bundle, and otherwise zero.
	time time.Time
}

// pointersAfter reads up to limit pointers that follow the page's cursor, all from one incarnation, and advances the
// cursor past them. current is the store's incarnation. If the cursor is at the end of an older incarnation,
// pointersAfter moves on to the next one. That is safe because commits add pointers only to the current incarnation.
func (s *Outbox) pointersAfter(r kv.Reader, page *EventPage, current uint64, limit int) ([]pointer, error) {
	return s.pointersThrough(nil, r, page, current, limit)
}

// pointersThrough is pointersAfter for a reader that shares its bundles with those of other partitions.
func (s *Outbox) pointersThrough(w *bundles.Window, r kv.Reader, page *EventPage, current uint64, limit int) (_ []pointer, err error) {
	if page.Next.Incarnation == 0 { // bundles keep pointers that this partition has trimmed
		page.Next, err = bundles.Untrimmed(s.keys, r, page.Next)
		if err != nil {
			return nil, err
		}
	}

	for range maxIncarnations {
		pointers, err := s.readPointers(w, r, page.Next, limit)
		if err != nil {
			return nil, err
		}
		if len(pointers) > 0 {
			page.Next = EndOfBlock(pointers[len(pointers)-1].at)
			page.More = len(pointers) == limit || page.Next.Incarnation < current
			return pointers, nil
		}
		if page.Next.Incarnation >= current {
			return nil, nil
		}
		next, ok, err := s.nextIncarnation(r, page.Next.Incarnation+1, page.Next.Partition)
		if err != nil {
			return nil, err
		}
		if !ok {
			next = current
		}
		page.Next = event.Position{Incarnation: next, Partition: page.Next.Partition}
	}
	page.More = true
	return nil, nil
}

// nextIncarnation returns the lowest incarnation in which the partition has pointers, ignoring incarnations below
// the parameter from.
func (s *Outbox) nextIncarnation(r kv.Reader, from, partition uint64) (inc uint64, ok bool, err error) {
	var bundled []bundles.Row
	inBundles := func(r kv.Reader) (err error) {
		bundled, err = bundles.After(s.keys, nil, r, event.Position{Incarnation: from, Partition: partition}, 1)
		return err
	}
	inOwnRows := func(r kv.Reader) (err error) {
		inc, ok, err = s.nextOwnIncarnation(r, from, partition)
		return err
	}
	if err := db.Steps(r, inBundles, inOwnRows); err != nil || len(bundled) == 0 {
		return inc, ok, err
	}

	at, err := s.keys.ReadPointer(bundled[0].Key)
	if ok && inc < at.Incarnation {
		return inc, true, err
	}
	return at.Incarnation, true, err
}

// nextOwnIncarnation is nextIncarnation without bundles.
func (s *Outbox) nextOwnIncarnation(r kv.Reader, from, partition uint64) (inc uint64, ok bool, err error) {
	table := s.keys.Table(schema.TableOutbox).All()
	for range maxIncarnations {
		rng := kv.Range{Begin: s.keys.PointersOf(from, partition), End: table.End}
		rows, _, err := r.Range(rng, kv.RangeOptions{Limit: 1}).Wait()
		if err != nil || len(rows) == 0 {
			return 0, false, err
		}
		at, err := s.keys.ReadPointer(rows[0].Key)
		if err != nil {
			return 0, false, schema.Corrupt("outbox key", err)
		}
		switch {
		case at.Partition == partition:
			return at.Incarnation, true, nil
		case at.Partition > partition:
			from = at.Incarnation + 1
		default:
			from = at.Incarnation
		}
	}
	return from, true, nil // search limit reached; the caller continues from here
}

func (s *Outbox) decodePointerRow(row kv.KeyValue) (p pointer, err error) {
	p.at, err = s.keys.ReadPointer(row.Key)
	if err != nil {
		return p, schema.Corrupt("outbox key", err)
	}

	p.bucket, p.first, err = schema.DecodePointer(row.Value)
	if err != nil {
		return p, schema.Corrupt("outbox pointer", err)
	}

	p.value = row.Value
	return p, nil
}

// readPointers returns up to limit of the pointers that a cursor has not passed, in its partition and incarnation.
func (s *Outbox) readPointers(w *bundles.Window, r kv.Reader, cursor event.Position, limit int) ([]pointer, error) {
	unread := bundles.Unread(s.keys, cursor)
	ownRead := r.Range(unread, kv.RangeOptions{Limit: limit})
	rows, err := bundles.After(s.keys, w, r, cursor, limit)
	if err != nil {
		return nil, err
	}
	own, _, err := ownRead.Wait()
	if err != nil {
		return nil, err
	}

	rows = slices.DeleteFunc(rows, func(row bundles.Row) bool { return bytes.Compare(row.Key, unread.End) >= 0 })
	for _, row := range own {
		rows = append(rows, bundles.Row{KeyValue: row})
	}
	slices.SortFunc(rows, func(a, b bundles.Row) int { return bytes.Compare(a.Key, b.Key) })

	pointers := make([]pointer, min(limit, len(rows)))
	for i := range pointers {
		pointers[i], err = s.decodePointerRow(rows[i].KeyValue)
		if err != nil {
			return nil, err
		}
		pointers[i].time = rows[i].Time
	}
	return pointers, nil
}

func byKey(a, b kv.KeyValue) int { return bytes.Compare(a.Key, b.Key) }

// lastPointer returns the position of the last pointer whose commit version is below version. It searches only the
// partition and incarnation of start.
func (s *Outbox) lastPointer(r kv.Reader, start event.Position, version uint64) (at event.Position, ok bool, err error) {
	end := start
	end.Stamp = stampFrom(version)
	ownRead := r.Range(kv.Range{Begin: s.keys.PointersFrom(start).Begin, End: s.keys.PointersFrom(end).Begin}, lastRow)
	bundleRead := r.Range(kv.Range{Begin: s.keys.Bundle(start), End: s.keys.Bundle(end)}, lastRow)

	start, err = bundles.Untrimmed(s.keys, r, start)
	if err != nil {
		return at, false, err
	}
	rows, err := s.awaitUnread(bundleRead, start)
	if err != nil {
		return at, false, err
	}
	own, _, err := ownRead.Wait()
	rows = append(rows, own...)
	if err != nil || len(rows) == 0 {
		return at, false, err
	}

	at, err = s.keys.ReadPointer(slices.MaxFunc(rows, byKey).Key)
	return at, err == nil, schema.CorruptIf("outbox key", err)
}

var lastRow = kv.RangeOptions{Limit: 1, Reverse: true}

// awaitUnread waits for the read of one bundle, and returns its pointers that a cursor has not passed.
func (s *Outbox) awaitUnread(bundle kv.Rows, cursor event.Position) ([]kv.KeyValue, error) {
	rows, _, err := bundle.Wait()
	if err != nil || len(rows) == 0 {
		return nil, err
	}

	rows, err = bundles.Expand(s.keys, rows[0], cursor.Partition)
	return bundles.From(rows, bundles.Unread(s.keys, cursor).Begin), err
}
