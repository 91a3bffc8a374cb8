package archiver

import (
	"context"
	"sync/atomic"

	"github.com/coffer-ledger/coffer/ledger/store/db"
)

// Throttle limits the rate of archiving. It is called with the number of rows read since the previous call, and may
// block.
type Throttle func(ctx context.Context, rows int) error

// serialized returns a Throttle that concurrent transactions can share.
func (t Throttle) serialized() Throttle {
	turn := make(chan struct{}, 1) // unlike a mutex, it lets fake time pass
	return func(ctx context.Context, rows int) error {
		turn <- struct{}{}
		defer func() { <-turn }()
		return t(ctx, rows)
	}
}

// width returns the number of transactions that the archiver has in flight. It is half of a follower's, because the
// archive can wait.
func width(ctx context.Context) int { return max(1, db.ScanWidth(ctx)/2) }

// overlap is like [db.Overlap], but starts no call after one has failed.
func overlap(ctx context.Context, n int, run func(i int) error) error {
	var failed atomic.Bool
	return db.Overlap(ctx, n, width(ctx), func(i int) error {
		if failed.Load() {
			return nil
		}

		err := run(i)
		if err != nil {
			failed.Store(true)
		}
		return err
	})
}
