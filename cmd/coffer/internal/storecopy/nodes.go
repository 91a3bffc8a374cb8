package storecopy

import (
	"cmp"
	"context"
	"slices"
	"time"

	"github.com/coffer-ledger/coffer/internal/pause"
	"github.com/coffer-ledger/coffer/ledger/kv"
	"github.com/coffer-ledger/coffer/ledger/store/cluster"
	"github.com/coffer-ledger/coffer/ledger/store/schema"
)

// evictedAddress marks the heartbeat of an evicted node, and appears in that node's exit error.
const evictedAddress = "coffer store copy (the ledger has moved to another store)"

// heartbeats returns the heartbeats of the nodes that are not evicted.
func (s *Side) heartbeats(r kv.Reader) ([]schema.Member, error) {
	members, err := cluster.New(s.db).Heartbeats(r)
	return slices.DeleteFunc(members, func(m schema.Member) bool { return m.Address == evictedAddress }), err
}

// requireSilent fails if a node has a heartbeat other than the given ones.
func (s *Side) requireSilent(r kv.Reader, silent []schema.Member) error {
	members, err := s.heartbeats(r)
	return cmp.Or(err, cluster.RequireSilent(members, silent))
}

// awaitSilence returns the heartbeats that killed nodes have left, and fails if one changes within the given time.
func (s *Side) awaitSilence(ctx context.Context, wait time.Duration) (silent []schema.Member, err error) {
	_, err = s.update(ctx, func(tx kv.Tx, _ *record) error {
		silent, err = s.heartbeats(tx)
		return err
	})
	if err != nil || len(silent) == 0 {
		return nil, err
	}
	pause.For(ctx, wait)
	_, err = s.update(ctx, func(tx kv.Tx, _ *record) error { return s.requireSilent(tx, silent) })
	return silent, err
}

// evict takes over the IDs of nodes. One that was only paused exits at its next heartbeat.
func (s *Side) evict(tx kv.Tx, nodes []schema.Member) {
	for _, m := range nodes {
		placeholder := schema.Member{Node: m.Node, Run: m.Run + 1, Address: evictedAddress}
		tx.Set(s.keys.Member(schema.MemberRows, m.Node), schema.EncodeMember(&placeholder))
	}
}
