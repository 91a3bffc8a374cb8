package scan

import (
	"context"

	"github.com/coffer-ledger/coffer/ledger/store/db"
)

// deleteCarts deletes the carts without a benefit that were abandoned for the whole retention.
func (a *Archive) deleteCarts(ctx context.Context) error {
	if !db.OwnsRest(ctx) {
		return nil
	}

	pace, cutoff := a.pace(), a.archiver.Now().Add(-a.cfg.Retention)
	for {
		n, err := a.archiver.DeleteCarts(ctx, cutoff)
		if err != nil || n == 0 {
			return err
		}
		if err := pace(ctx, n); err != nil {
			return err
		}
	}
}
