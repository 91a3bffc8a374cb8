package audit

import (
	"context"

	"github.com/coffer-ledger/coffer/ledger/event"
	"github.com/coffer-ledger/coffer/ledger/kv"
	"github.com/coffer-ledger/coffer/ledger/store/db"
	"github.com/coffer-ledger/coffer/ledger/store/outbox"
	"github.com/coffer-ledger/coffer/ledger/store/schema"
)

// readSinks checks that no undelivered event was trimmed. It reads the trim markers first and the sinks' cursors
// afterwards, so a concurrent trim cannot make a cursor appear to be behind a marker.
func (a *audit) readSinks(ctx context.Context) error {
	var marks [schema.Partitions]event.Position
	a.count(schema.Partitions, checkSinks)
	err := a.inspect(ctx, func(r kv.Reader, f *findings) error {
		restored := r.Get(a.s.keys.Meta(schema.MetaRestored)) // shares this round trip
		err := db.Interleave(r, len(marks), func(r kv.Reader, p int) (err error) {
			marks[p], err = a.s.keys.AwaitPosition(r.Get(a.s.keys.Trimmed(uint64(p))), uint64(p))
			return err
		})
		if err != nil {
			return err
		}
		return checkRestored(restored, f)
	})
	if schema.IsCorrupt(err) {
		a.report(checkReadable, "%v", schema.Unwrapped(err))
		return nil
	}
	if err != nil {
		return err
	}
	return a.s.db.Scan(ctx, a.s.keys.Table(schema.TableCursor).All(), func(rows []kv.KeyValue) error {
		for _, row := range rows {
			a.count(1, checkReadable)
			id, partition, err := a.s.keys.ReadCursor(row.Key)
			if err != nil || partition >= schema.Partitions {
				a.report(checkReadable, "cursor key %x cannot be read", row.Key)
				continue
			}
			c, err := schema.DecodeCursor(partition, row.Value)
			if err != nil {
				a.report(checkReadable, "the cursor of sink %s in partition %d cannot be read: %v", id, partition, err)
				continue
			}
			// A cursor in incarnation 0 starts at the oldest retained event.
			if c.At.Incarnation > 0 && outbox.EndOfBlock(c.At).Before(marks[partition]) {
				a.report(checkSinks, "sink %s is at %s of partition %d, but the events before %s were trimmed", id, c.At, partition, marks[partition])
			}
		}
		return nil
	})
}
