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

// Lanes that the scanner processes. Workers poll for ready tasks themselves.
const (
	LaneLeased Lane = schema.LaneLeased // leased tasks, by lease expiry
	LaneKept   Lane = schema.LaneKept   // finished tasks, by end of retention
	LaneFacts  Lane = schema.LaneFact   // facts, by next retry
	// LanePayments holds payments with an open outcome, by next check.
	LanePayments Lane = schema.LanePayment
	// LaneSagas holds sagas, by next wake-up.
	LaneSagas Lane = schema.LaneSaga
)

// DueOwners returns up to limit queues (or tenants, in lanes without queues) that have due work in a lane. It starts
// past after and wraps around. It reads one row per owner, so its cost does not depend on backlog size. In a standby
// store, payments and sagas are never due.
func (s *Jobs) DueOwners(ctx context.Context, l Lane, after work.Place, limit int) ([]Owner, error) {
	now := s.db.Now()
	var out []Owner
	err := s.db.Read(ctx, func(r kv.Reader) error {
		out = nil
		if l == LanePayments || l == LaneSagas {
			if standby, err := s.db.Quiet(r); err != nil || standby {
				return err
			}
		}
		whole := s.keys.LaneOf(uint64(l)).All()
		pivot := s.keys.LanePlace(uint64(l), after).All().End
		for _, rng := range []kv.Range{{Begin: pivot, End: whole.End}, {Begin: whole.Begin, End: pivot}} {
			for scanned := 0; len(out) < limit && scanned < 4*limit; scanned++ {
				rows, _, err := r.Range(rng, kv.RangeOptions{Limit: 1}).Wait()
				if err != nil {
					return err
				}
				if len(rows) == 0 {
					break
				}
				p, due, k := s.keys.ReadDue(uint64(l), rows[0].Key)
				if k.Err != nil {
					return schema.Corrupt("due-index key", k.Err)
				}
				if !due.After(now) {
					out = append(out, Owner{Place: p, Due: due})
				}
				rng.Begin = s.keys.LanePlace(uint64(l), p).All().End
			}
		}
		return nil
	})
	return out, err
}
