package due

import (
	"bytes"
	"context"
	"slices"
	"time"

	"github.com/coffer-ledger/coffer/ledger/kv"
	"github.com/coffer-ledger/coffer/ledger/queue"
	"github.com/coffer-ledger/coffer/ledger/store/db"
	"github.com/coffer-ledger/coffer/ledger/store/schema"
)

// Owner is a queue or tenant with due work. Due is its earliest due time.
type Owner struct {
	queue.Place
	Due time.Time
}

// Lane identifies a section of the due index.
type Lane uint64

// Lanes that the work scanner processes. Ready tasks have a lane too, but workers poll it directly.
const (
	LaneLeased   Lane = schema.LaneLeased   // leased tasks, by lease expiry
	LaneFinished Lane = schema.LaneFinished // finished tasks, by end of retention
	LaneFacts    Lane = schema.LaneFact     // facts, by next retry
	// LanePayments holds payments whose outcome is not final, by the time of their next check.
	LanePayments Lane = schema.LanePayment
	// LaneSagas holds sagas, by next wake-up.
	LaneSagas Lane = schema.LaneSaga
	// LaneOrders holds orders with an unfinished cart change, by the time at which the scanner resumes it.
	LaneOrders Lane = schema.LaneOrder
)

// resumePoint records where a DueOwners call stopped without finding due work. cursor is the argument of that call,
// and last is the last owner that it examined.
type resumePoint struct{ cursor, last queue.Place }

// DueOwners returns up to limit queues (or tenants, in lanes without queues) that have due work in a lane. It starts
// at the owner that follows cursor and wraps around at the end of the lane. It examines at most 4*limit owners. If
// none of them has due work, the next call with the same cursor resumes where this call stopped. In a standby store,
// payments and sagas are never due.
func (s *Store) DueOwners(ctx context.Context, l Lane, cursor queue.Place, limit int) ([]Owner, error) {
	now, start := s.db.Now(), cursor
	if r, ok := s.resume.LoadAndDelete(l); ok {
		if r, _ := r.(resumePoint); r.cursor == cursor {
			start = r.last
		}
	}
	var owners []Owner
	var spread []int // the owners whose first key is the earliest of only one slot
	knownDue := 0
	laneRange := s.keys.LaneOf(uint64(l)).All()
	startKey := s.keys.LanePlace(uint64(l), start).All().End
	err := s.db.SkipScan(ctx, func(key []byte) ([]byte, error) {
		o, err := s.ownerOf(l, key)
		if err != nil {
			return nil, err
		}
		group := s.keys.LanePlace(uint64(l), o.Place)
		if !bytes.Equal(key, schema.PlainKey(group, key)) {
			spread = append(spread, len(owners))
		}
		owners = append(owners, o)
		if !o.Due.After(now) {
			knownDue++
		}
		if knownDue >= limit || len(owners) >= 4*limit {
			return nil, nil
		}
		return group.All().End, nil
	}, kv.Range{Begin: startKey, End: laneRange.End}, kv.Range{Begin: laneRange.Begin, End: startKey})
	if err != nil {
		return nil, err
	}
	if err := s.findEarliest(ctx, l, owners, spread); err != nil {
		return nil, err
	}
	due := slices.DeleteFunc(slices.Clone(owners), func(o Owner) bool { return o.Due.After(now) })
	if len(due) == 0 {
		if len(owners) > 0 && len(owners) >= 4*limit {
			s.resume.Store(l, resumePoint{cursor, owners[len(owners)-1].Place})
		}
		return nil, nil
	}
	if paused, err := s.paused(ctx, l); err != nil || paused {
		return nil, err
	}
	return due[:min(len(due), limit)], nil
}

// ownerOf returns the owner and the due time of a key in a lane.
func (s *Store) ownerOf(l Lane, key []byte) (Owner, error) {
	p, due, k := s.keys.ReadDue(uint64(l), key)
	if k.Err != nil {
		return Owner{}, schema.Corrupt("due-index key", k.Err)
	}
	return Owner{Place: p, Due: due}, nil
}

// findEarliest sets the due time of the owners with the given indexes to the earliest of all their slots.
func (s *Store) findEarliest(ctx context.Context, l Lane, owners []Owner, indexes []int) error {
	if len(indexes) == 0 {
		return nil
	}
	return s.db.Read(ctx, func(r kv.Reader) error {
		return db.Interleave(r, len(indexes), func(r kv.Reader, i int) error {
			o := &owners[indexes[i]]
			key, err := schema.FirstSpread(r, s.keys.LanePlace(uint64(l), o.Place))
			if err == nil && key != nil {
				*o, err = s.ownerOf(l, key)
			}
			return err
		})
	})
}

// paused reports whether a lane calls other systems and the store is in standby.
func (s *Store) paused(ctx context.Context, l Lane) (standby bool, err error) {
	if l != LanePayments && l != LaneSagas {
		return false, nil
	}
	err = s.db.Read(ctx, func(r kv.Reader) (err error) {
		standby, err = s.db.InStandby(r)
		return err
	})
	return standby, err
}
