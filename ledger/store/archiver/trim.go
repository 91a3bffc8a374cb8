package archiver

import (
	"context"
	"fmt"
	"time"

	"github.com/coffer-ledger/coffer/ledger/store/db"
	"github.com/coffer-ledger/coffer/ledger/store/schema"
)

// Followers selects the internal event consumers (the order index and the reconciler) whose unread events must not be
// trimmed.
type Followers struct{ Lists, Reconciler bool }

// Trim deletes the events that are older than the given time and that all consumers have read, so that their blocks
// can be archived.
func (a *Archiver) Trim(ctx context.Context, before time.Time, followers Followers) error {
	// A campaign has events in every partition. Each node begins with its own, and so usually finds the others done.
	for _, owned := range []bool{true, false} {
		err := overlap(ctx, schema.Partitions, func(p int) error {
			if db.Owns(ctx, uint64(p)) != owned {
				return nil
			}
			return a.trimPartition(ctx, uint64(p), before, followers)
		})
		if err != nil {
			return err
		}
	}
	return nil
}

func (a *Archiver) trimPartition(ctx context.Context, p uint64, before time.Time, followers Followers) error {
	var cursors []schema.Key
	if followers.Lists {
		cursors = append(cursors, a.keys.IndexCursor(p))
	}
	if followers.Reconciler {
		cursors = append(cursors, a.keys.ReconcileCursor(p))
	}

	for {
		n, err := a.outbox.TrimConsumed(ctx, p, before, cursors...)
		if err != nil {
			return fmt.Errorf("trim partition %d of the outbox: %w", p, err)
		}
		if n == 0 {
			return nil
		}
	}
}
