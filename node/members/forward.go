package members

import (
	"context"
	"fmt"
	"time"

	"github.com/coffer-ledger/coffer/internal/pause"
	"github.com/coffer-ledger/coffer/ledger"
	"github.com/coffer-ledger/coffer/ledger/store/schema"
)

// probesPerTimeout leaves each probe most of Config.ForwardTimeout for its answer.
const probesPerTimeout = 4

// Forward runs commands on another node.
//
// It waits longer for a busy node than for a silent one. Commands that gave up on a busy node would conflict with its
// batches and slow it further, until every node fought over its buckets.
func (m *Members) Forward(ctx context.Context, node string, cmds []ledger.Command) ([]ledger.Reply, error) {
	to, ok := m.view.Load().byID[node]
	if !ok {
		return nil, fmt.Errorf("node %s no longer accepts commands", node)
	}

	ctx, giveUp := context.WithTimeout(ctx, max(m.cfg.ForwardTimeout, m.cfg.BusyTimeout))
	defer giveUp()
	if m.cfg.BusyTimeout > m.cfg.ForwardTimeout {
		go m.probe(ctx, to, giveUp)
	}

	replies, err := m.call(ctx, to, cmds)
	if err != nil {
		m.log.Debug().Err(err).Str("peer", node).Int("commands", len(cmds)).Msg("forwarding failed; running the commands locally")
	}
	return replies, err
}

// probe sends a node calls without commands until ctx is done. It calls giveUp once none has been answered for
// Config.ForwardTimeout.
func (m *Members) probe(ctx context.Context, to schema.Member, giveUp func()) {
	silence := time.AfterFunc(m.cfg.ForwardTimeout, giveUp)
	defer silence.Stop()

	for pause.For(ctx, m.cfg.ForwardTimeout/probesPerTimeout) {
		_, err := m.call(ctx, to, nil)
		if err == nil {
			silence.Reset(m.cfg.ForwardTimeout)
		}
	}
}
