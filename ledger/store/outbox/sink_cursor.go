package outbox

import (
	"context"
	"fmt"
	"time"

	"github.com/coffer-ledger/coffer/ledger/event"
	"github.com/coffer-ledger/coffer/ledger/kv"
	"github.com/coffer-ledger/coffer/ledger/store/schema"
)

func (s *Outbox) awaitCursor(id schema.SinkID, partition uint64, v kv.Value) (c schema.Cursor, ok bool, err error) {
	raw, ok, err := v.Wait()
	if err != nil || !ok {
		return c, false, err
	}
	if c, err = schema.DecodeCursor(partition, raw); err != nil {
		return c, false, schema.Corrupt(fmt.Sprintf("cursor of sink %s in partition %d", id, partition), err)
	}
	return c, true, nil
}

// Cursors returns a sink's cursor in each partition.
func (s *Outbox) Cursors(ctx context.Context, id schema.SinkID) (cursors []schema.Cursor, err error) {
	err = s.db.Read(ctx, func(r kv.Reader) error {
		cursors = nil
		var reads [schema.Partitions]kv.Value
		for p := range reads {
			reads[p] = r.Get(s.keys.Cursor(id, uint64(p)))
		}
		for p, v := range reads {
			c, ok, err := s.awaitCursor(id, uint64(p), v)
			if err != nil {
				return err
			}
			if !ok {
				return errSinkNotFound(id)
			}
			cursors = append(cursors, c)
		}
		return nil
	})
	return cursors, err
}

// Cursor returns a sink's cursor in one partition. ok is false if the sink does not exist.
func (s *Outbox) Cursor(ctx context.Context, id schema.SinkID, partition uint64) (c schema.Cursor, ok bool, err error) {
	err = s.db.Read(ctx, func(r kv.Reader) error {
		c, ok, err = s.awaitCursor(id, partition, r.Get(s.keys.Cursor(id, partition)))
		return err
	})
	return c, ok, err
}

// SinkLag is a sink's backlog in one partition.
type SinkLag struct {
	// Blocks counts the blocks after the cursor, including those of other tenants and the fillers of bundles, up to a limit.
	Blocks int
	// Oldest is the time of the first such block.
	Oldest time.Time
}

// Lag measures the backlog after a cursor, counting up to limit blocks.
func (s *Outbox) Lag(ctx context.Context, after event.Position, limit int) (lag SinkLag, err error) {
	err = s.db.Transact(ctx, func(tx kv.Tx, _ kv.Attempt) error {
		lag = SinkLag{}
		incarnation, from, err := s.checkCursor(tx, tx.Snapshot(), after)
		if err != nil {
			return err
		}
		page := EventPage{Next: from}
		pointers, err := s.pointersAfter(tx.Snapshot(), &page, incarnation, limit)
		if err != nil || len(pointers) == 0 {
			return err
		}
		first := pointers[0]
		if first.at.Stamp == after.Stamp && first.at.Incarnation == after.Incarnation {
			if pointers = pointers[1:]; len(pointers) == 0 {
				return nil // a partly delivered block does not count
			}
			first = pointers[0]
		}
		lag.Blocks = len(pointers)
		lag.Oldest, err = s.blockTime(tx.Snapshot(), &first)
		return err
	})
	return lag, err
}
