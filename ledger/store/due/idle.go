package due

import (
	"context"

	"github.com/coffer-ledger/coffer/ledger/kv"
	"github.com/coffer-ledger/coffer/ledger/store/db"
)

// OccupiedLanes returns the lanes that have any row, due or not. It checks them all in one transaction, so that
// callers can skip empty lanes cheaply.
func (s *Store) OccupiedLanes(ctx context.Context, lanes []Lane) (occupied []Lane, err error) {
	err = s.db.Read(ctx, func(r kv.Reader) error {
		occupied, err = db.OccupiedLanes(s.keys, r, lanes)
		return err
	})
	return occupied, err
}
