package lists

import (
	"context"
	"errors"
	"slices"

	"github.com/coffer-ledger/coffer/ledger"
	"github.com/coffer-ledger/coffer/ledger/event"
	"github.com/coffer-ledger/coffer/ledger/store/db"
	"github.com/coffer-ledger/coffer/ledger/store/schema"
)

// CatchUp follows the outbox until every block that was written before the call has been indexed, by this process or
// another. It runs no backfill. It returns false if the index must first be built again.
func (x *Lists) CatchUp(ctx context.Context) (current bool, err error) {
	b, err := x.backlog(ctx)
	if err != nil || b.missing {
		return false, err
	}

	var ends [schema.Partitions]event.Position
	err = db.Overlap(ctx, len(b.cursors), db.MaxParallel, func(i int) (err error) {
		partition := b.cursors[i].Partition
		ends[partition], err = x.outbox.EndOfEvents(ctx, partition)
		return err
	})

	for err == nil && !b.missing {
		behind := slices.DeleteFunc(b.cursors, func(at event.Position) bool { return !at.Before(ends[at.Partition]) })
		if len(behind) == 0 {
			return true, nil
		}
		if _, _, err = x.followPartitions(ctx, behind, len(behind)); err == nil {
			b, err = x.backlog(ctx)
		}
	}
	if errors.Is(err, &ledger.Rejection{Code: ledger.EventsTrimmed}) {
		return false, nil
	}
	return false, err
}
