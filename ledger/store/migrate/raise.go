package migrate

import (
	"context"
	"time"

	"github.com/coffer-ledger/coffer/internal/pause"
	"github.com/coffer-ledger/coffer/ledger/kv"
	"github.com/coffer-ledger/coffer/ledger/store/cluster"
	"github.com/coffer-ledger/coffer/ledger/store/internal/charges"
	"github.com/coffer-ledger/coffer/ledger/store/schema"
)

// The formats whose first raise leaves a trace in the metadata.
const (
	formatWithLots      = 5
	formatWithOrderKeys = 8
)

// raiseOldStore raises an older store to [schema.OldestFormat]. It fails, and changes nothing, if a node writes a
// heartbeat within the time silence.
//
// It evicts the silent nodes, whose heartbeats would hold back the next raise. One that was only paused cannot execute
// commands afterwards, because it cannot decode the incarnation row, and exits at its next heartbeat.
func (m *Migration) raiseOldStore(ctx context.Context, silence time.Duration) error {
	nodes := cluster.New(m.db)
	silent, _, err := nodes.Members(ctx)
	if err != nil {
		return err
	}
	if len(silent) > 0 && !pause.For(ctx, silence) {
		return ctx.Err()
	}

	err = m.db.Run(ctx, func(tx kv.Tx, _ kv.Attempt) error {
		info, err := nodes.Prepare(tx)
		if err != nil || info.Format >= schema.OldestFormat {
			return err
		}

		heartbeats, err := nodes.Heartbeats(tx)
		if err != nil {
			return err
		}
		if err := cluster.RequireSilent(heartbeats, silent); err != nil {
			return err
		}
		for _, stopped := range heartbeats {
			nodes.Evict(tx, stopped.Node, stopped.Run)
		}

		m.recordOrigin(tx, info.Format)
		charges.ForgetAll(tx, m.keys) // format 9 has totalled all settlements of a charge under the model of its first
		nodes.SetFormat(tx, info.Incarnation, schema.OldestFormat)
		return nil
	})
	if err == nil {
		m.RaisedFrom = m.db.KnownFormat()
		m.db.ObserveFormat(schema.OldestFormat)
	}
	return err
}

// recordOrigin writes the rows that a raise by an earlier release has written, so that [origin] has one source.
func (m *Migration) recordOrigin(tx kv.Tx, format uint64) {
	if format < formatWithLots {
		tx.Set(m.keys.Meta(schema.MetaRaised), nil)
	}
	if format < formatWithOrderKeys {
		tx.Set(m.keys.Meta(schema.MetaPaidOrders), m.keys.Relative(m.keys.Table(schema.TableReservation)))
		tx.Set(m.keys.Meta(schema.MetaRaisedTo8), schema.Plus(m.db.Now().UnixMilli()))
	}
}
