package cluster

import (
	"context"
	"slices"

	"github.com/coffer-ledger/coffer/ledger/kv"
	"github.com/coffer-ledger/coffer/ledger/store/db"
	"github.com/coffer-ledger/coffer/ledger/store/schema"
)

// AtLeast reports whether the given format may be written. It is [db.DB.AtLeast] for code outside a transaction. A
// true result is permanent and cached.
func (s *Cluster) AtLeast(ctx context.Context, format uint64) (allowed bool, err error) {
	if s.db.KnownFormat() >= format {
		return true, nil
	}
	err = s.db.Read(ctx, func(r kv.Reader) error {
		allowed, err = s.db.AtLeast(r, format).Wait()
		return err
	})
	return allowed, err
}

// Require is [db.DB.Require] for code outside a transaction.
func (s *Cluster) Require(ctx context.Context, format uint64, feature string) error {
	if s.db.KnownFormat() >= format {
		return nil
	}
	return s.db.Read(ctx, func(r kv.Reader) error { return s.db.Require(r, format, feature) })
}

// FormatStatus describes the formats of the store and its nodes.
type FormatStatus struct {
	// Format is the store's format.
	Format uint64
	// Nodes lists all nodes that have a heartbeat, ordered by ID.
	Nodes []schema.NodeFormat
	// Steps describes what an operator must do before the format can be raised to schema.MaxFormat, if anything.
	Steps string
	// Allowed is the highest format that this process and all of Nodes read and allow.
	Allowed uint64
}

// FormatStatus reads the store's format and those of its nodes.
func (s *Cluster) FormatStatus(ctx context.Context) (st FormatStatus, err error) {
	err = s.db.Read(ctx, func(r kv.Reader) error {
		st, err = s.formatStatus(r)
		return err
	})
	return st, err
}

func (s *Cluster) formatStatus(r kv.Reader) (FormatStatus, error) {
	// The cached format would hide a raise that a failover or a restore has undone, and that must be repeated.
	formatRead := r.Get(s.keys.Meta(schema.MetaFormat))
	nodes, err := s.db.NodeFormats(r)
	if err != nil {
		return FormatStatus{}, err
	}

	raw, err := db.RequireRow(formatRead, "format")
	if err != nil {
		return FormatStatus{}, err
	}
	format, err := schema.DecodeFormat(raw)
	if err != nil {
		return FormatStatus{}, err
	}
	s.db.ObserveFormat(format)

	st := FormatStatus{Format: format, Nodes: nodes, Allowed: s.db.AllowedFormat()}
	for _, n := range nodes {
		st.Allowed = min(st.Allowed, n.Reads, n.Allows)
	}
	if st.Format < schema.MaxFormat {
		st.Steps = s.db.UpgradeSteps(nodes)
	}
	return st, nil
}

// RaiseFormat raises the store, in one transaction, to the highest format that this process and every node with a
// heartbeat read and allow, and returns the resulting status. After the commit, releases that do not read that format
// cannot open the store or execute commands.
func (s *Cluster) RaiseFormat(ctx context.Context) (st FormatStatus, err error) {
	err = s.db.Transact(ctx, func(tx kv.Tx, _ kv.Attempt) error {
		if st, err = s.formatStatus(tx); err != nil || st.Allowed <= st.Format {
			return err
		}
		info, err := s.Prepare(tx)
		if err != nil {
			return err
		}
		if st.Format < schema.Format11 {
			tx.Set(s.keys.Meta(schema.MetaRaisedTo11), nil)
		}
		st.Format = st.Allowed
		s.SetFormat(tx, info.Incarnation, st.Format)
		return nil
	})
	if err != nil {
		return FormatStatus{}, err
	}
	s.db.ObserveFormat(st.Format)
	return st, nil
}

// SetFormat writes the store's format to both rows that have it.
func (s *Cluster) SetFormat(tx kv.Tx, incarnation, format uint64) {
	tx.Set(s.keys.Meta(schema.MetaFormat), schema.EncodeFormat(format))
	tx.Set(s.keys.Meta(schema.MetaIncarnation), schema.EncodeIncarnation(incarnation, format))
}

// advertiseFormats stores this process's supported formats alongside heartbeat m.
func (s *Cluster) advertiseFormats(tx kv.Tx, m *schema.Member) {
	f := schema.NodeFormat{Run: m.Run, Reads: schema.MaxFormat, Allows: s.db.AllowedFormat()}
	tx.Set(s.keys.Member(schema.MemberFormat, m.Node), schema.EncodeNodeFormat(f))
}

// EvictOutdated overwrites the heartbeat of every node that cannot read the store's format, and returns their IDs.
// Such a node was paused or starting during the format upgrade, and its commands already fail. At its next heartbeat,
// it finds that another process has its node ID, and exits.
func (s *Cluster) EvictOutdated(ctx context.Context) (evicted []string, err error) {
	err = s.db.Transact(ctx, func(tx kv.Tx, _ kv.Attempt) error {
		evicted = nil
		st, err := s.formatStatus(tx)
		for _, n := range st.Outdated() {
			s.Evict(tx, n.Node, n.Run)
			evicted = append(evicted, n.Node)
		}
		return err
	})
	return evicted, err
}

// RenewEvictions changes the heartbeats that evictions have left for some nodes, as a live process would.
func (s *Cluster) RenewEvictions(ctx context.Context, nodes []string) error {
	return s.db.Transact(ctx, func(tx kv.Tx, _ kv.Attempt) error {
		members, err := s.Heartbeats(tx)
		for _, m := range members {
			if m.Address == evictedAddress && slices.Contains(nodes, m.Node) {
				s.Evict(tx, m.Node, m.Run)
			}
		}
		return err
	})
}

// Evict replaces the heartbeat of a node's run with one that holds back no raise.
func (s *Cluster) Evict(tx kv.Tx, node string, run uint64) {
	placeholder := schema.Member{Node: node, Run: run + 1, Address: evictedAddress}
	tx.Set(s.keys.Member(schema.MemberRows, node), schema.EncodeMember(&placeholder))
	s.advertiseFormats(tx, &placeholder)
}

// evictedAddress is stored as the heartbeat's address, so that it appears in the evicted node's exit error.
const evictedAddress = "a newer version of coffer (the store's format was raised: upgrade this node)"

// Outdated returns the nodes that cannot read the store's format.
func (st FormatStatus) Outdated() []schema.NodeFormat {
	return slices.DeleteFunc(slices.Clone(st.Nodes), func(n schema.NodeFormat) bool { return n.Reads >= st.Format })
}
