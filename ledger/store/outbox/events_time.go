package outbox

import (
	"bytes"
	"context"
	"fmt"
	"math"
	"time"

	"github.com/coffer-ledger/coffer/ledger/event"
	"github.com/coffer-ledger/coffer/ledger/kv"
	"github.com/coffer-ledger/coffer/ledger/store/schema"
)

// EventsAt returns the cursor before the first event of a partition written at or after t, subject to clock skew
// between nodes. It uses binary search over commit versions.
func (s *Outbox) EventsAt(ctx context.Context, partition uint64, t time.Time) (event.Position, error) {
	var best event.Position
	err := s.db.Read(ctx, func(r kv.Reader) error {
		best = StartOfEvents(partition)
		mark, err := s.keys.PositionIn(r.Get(s.keys.Trimmed(partition)), partition)
		if err != nil {
			return err
		}
		if !mark.IsZero() {
			best = mark
		}
		for inc := uint64(0); ; {
			next, ok, err := s.nextIncarnation(r, inc, partition)
			if err != nil || !ok {
				return err
			}
			p, found, err := s.lastBefore(r, event.Position{Incarnation: next, Partition: partition}, t)
			if err != nil || !found {
				return err
			}
			best, inc = p, next+1
		}
	})
	return best, err
}

// lastBefore returns the last pointer of one incarnation whose block was written before t.
func (s *Outbox) lastBefore(r kv.Reader, start event.Position, t time.Time) (best event.Position, found bool, err error) {
	low, high := uint64(0), uint64(math.MaxUint64)
	for low < high {
		mid := low + (high-low)/2
		p, at, ok, err := s.firstFrom(r, start, mid)
		if err != nil {
			return best, false, err
		}
		if !ok || !at.Before(t) {
			high = mid
			continue
		}
		best, found = SameOrder(p), true
		low = uint64(kv.Stamp(p.Stamp).Version()) + 1
	}
	if !found {
		return best, false, nil
	}
	// Several pointers may share a version; take the last.
	rng := s.keys.PointersFrom(event.Position{Incarnation: start.Incarnation, Partition: start.Partition, Stamp: stampFrom(low)})
	rng = kv.Range{Begin: s.keys.PointersOf(start.Incarnation, start.Partition), End: rng.Begin}
	rows, _, err := r.Range(rng, kv.RangeOptions{Limit: 1, Reverse: true}).Wait()
	if err != nil || len(rows) == 0 {
		return best, found, err
	}
	at, err := s.keys.ReadPointer(rows[0].Key)
	if err != nil {
		return best, false, schema.Corrupt("outbox key", err)
	}
	return SameOrder(at), true, nil
}

func stampFrom(version uint64) (st [event.StampSize]byte) {
	for i := range 8 {
		st[i] = byte(version >> (56 - 8*i))
	}
	return st
}

// firstFrom returns the first pointer at or after version, and its block's time. It skips pointers whose block is
// missing or corrupt.
func (s *Outbox) firstFrom(r kv.Reader, start event.Position, version uint64) (p event.Position, at time.Time, ok bool, err error) {
	start.Stamp = stampFrom(version)
	for from := s.keys.PointersFrom(start); ; {
		rows, _, err := r.Range(from, kv.RangeOptions{Limit: 1}).Wait()
		if err != nil || len(rows) == 0 {
			return p, at, false, err
		}
		from.Begin = kv.After(bytes.Clone(rows[0].Key))
		ptr, err := s.decodePointerRow(rows[0])
		if err != nil {
			return p, at, false, err
		}
		if at, err = s.blockTime(r, &ptr); !schema.IsCorrupt(err) {
			return ptr.at, at, err == nil, err
		}
	}
}

// blockTime returns the time of the block that p refers to.
func (s *Outbox) blockTime(r kv.Reader, p *pointer) (time.Time, error) {
	raw, ok, err := r.Get(s.keys.Block(p.bucket, p.first)).Wait()
	if err != nil {
		return time.Time{}, err
	}
	if !ok {
		return time.Time{}, schema.Corrupt(fmt.Sprintf("block %d of %s", p.first, p.bucket), fmt.Errorf("pointer %s refers to it, but it is missing", p.at))
	}
	at, err := schema.DecodeBlockTime(raw)
	if err != nil {
		return time.Time{}, schema.Corrupt("block", err)
	}
	return at, nil
}
