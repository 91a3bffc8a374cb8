package jobs

import (
	"context"

	"github.com/coffer-ledger/coffer/ledger/kv"
)

// OccupiedLanes returns the lanes that have any row, due or not. It checks them all in one transaction, so that
// callers can skip empty lanes cheaply.
func (s *Jobs) OccupiedLanes(ctx context.Context, lanes []Lane) (occupied []Lane, err error) {
	err = s.db.Read(ctx, func(r kv.Reader) error {
		occupied = nil
		reads := make([]kv.Rows, len(lanes))
		for i, l := range lanes {
			reads[i] = r.Range(s.keys.LaneOf(uint64(l)).All(), kv.RangeOptions{Limit: 1})
		}
		for i, l := range lanes {
			rows, _, err := reads[i].Wait()
			if err != nil {
				return err
			}
			if len(rows) > 0 {
				occupied = append(occupied, l)
			}
		}
		return nil
	})
	return occupied, err
}
