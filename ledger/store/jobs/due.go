package jobs

import (
	"context"
	"time"

	"github.com/coffer-ledger/coffer/ledger/kv"
	"github.com/coffer-ledger/coffer/ledger/store/schema"
	"github.com/coffer-ledger/coffer/ledger/work"
)

// Owner is a queue or tenant with due work. Due is its earliest due time.
type Owner struct {
	work.Place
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
type resumePoint struct{ cursor, last work.Place }

// DueOwners returns up to limit queues (or tenants, in lanes without queues) that have due work in a lane. It starts
// at the owner that follows cursor and wraps around at the end of the lane. It examines at most 4*limit owners,
// reading one row for each. If none of them has due work, the next call with the same cursor resumes where this call
// stopped. In a standby store, payments and sagas are never due.
func (s *Jobs) DueOwners(ctx context.Context, l Lane, cursor work.Place, limit int) ([]Owner, error) {
	now, start, scanned := s.db.Now(), cursor, 0
	if r, ok := s.resume.LoadAndDelete(l); ok {
		if r, _ := r.(resumePoint); r.cursor == cursor {
			start = r.last
		}
	}
	var out []Owner
	laneRange := s.keys.LaneOf(uint64(l)).All()
	startKey := s.keys.LanePlace(uint64(l), start).All().End
	err := s.db.SkipScan(ctx, func(key []byte) ([]byte, error) {
		p, due, k := s.keys.ReadDue(uint64(l), key)
		if k.Err != nil {
			return nil, schema.Corrupt("due-index key", k.Err)
		}
		if !due.After(now) {
			out = append(out, Owner{Place: p, Due: due})
		}
		if scanned++; scanned >= 4*limit && len(out) == 0 {
			s.resume.Store(l, resumePoint{cursor, p})
		}
		if len(out) >= limit || scanned >= 4*limit {
			return nil, nil
		}
		return s.keys.LanePlace(uint64(l), p).All().End, nil
	}, kv.Range{Begin: startKey, End: laneRange.End}, kv.Range{Begin: laneRange.Begin, End: startKey})
	if err != nil || len(out) == 0 || l != LanePayments && l != LaneSagas {
		return out, err
	}
	var standby bool
	err = s.db.Read(ctx, func(r kv.Reader) (err error) {
		standby, err = s.db.InStandby(r)
		return err
	})
	if err != nil || standby {
		return nil, err
	}
	return out, nil
}
