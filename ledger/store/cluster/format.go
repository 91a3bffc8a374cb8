package cluster

import (
	"context"
	"slices"

	"github.com/coffer-ledger/coffer/ledger/kv"
	"github.com/coffer-ledger/coffer/ledger/store/schema"
)

// Format3 reports whether format 3 may be written. It is [db.DB.Format3] for code outside a transaction. A true
// result is permanent and cached.
func (s *Cluster) Format3(ctx context.Context) (allowed bool, err error) {
	if s.db.KnownFormat3() {
		return true, nil
	}
	err = s.db.Read(ctx, func(r kv.Reader) error {
		allowed, err = s.db.Format3(r).Wait()
		return err
	})
	return allowed, err
}

// RequireFormat3 is [db.DB.RequireFormat3] for code outside a transaction.
func (s *Cluster) RequireFormat3(ctx context.Context, feature string) error {
	if s.db.KnownFormat3() {
		return nil
	}
	return s.db.Read(ctx, func(r kv.Reader) error { return s.db.RequireFormat3(r, feature) })
}

// FormatStatus describes the formats of the store and its nodes.
type FormatStatus struct {
	// Format is the store's format.
	Format uint64
	// Nodes lists all nodes that have a heartbeat, ordered by ID.
	Nodes []schema.NodeFormat
	// Steps describes what an operator must do before the format can be raised, if anything.
	Steps string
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
	isFormat3 := s.db.Format3(r)
	nodes, err := s.db.NodeFormats(r)
	if err != nil {
		return FormatStatus{}, err
	}
	if allowed, err := isFormat3.Wait(); err != nil || allowed {
		return FormatStatus{Format: schema.Format3, Nodes: nodes}, err
	}
	return FormatStatus{Format: schema.Format2, Nodes: nodes, Steps: s.db.UpgradeSteps(nodes)}, nil
}

// RaiseFormat raises the store to schema.MaxFormat in one transaction, if this process and every node with a
// heartbeat allow it, and returns the resulting status. After the commit, older releases cannot open the store or
// execute commands.
func (s *Cluster) RaiseFormat(ctx context.Context) (st FormatStatus, err error) {
	err = s.db.Transact(ctx, func(tx kv.Tx, _ kv.Attempt) error {
		if st, err = s.formatStatus(tx); err != nil || st.Format == schema.MaxFormat || st.Steps != "" {
			return err
		}
		info, err := s.Prepare(tx)
		if err != nil {
			return err
		}
		st.Format = schema.MaxFormat
		tx.Set(s.keys.Meta(schema.MetaFormat), schema.EncodeFormat(st.Format))
		tx.Set(s.keys.Meta(schema.MetaIncarnation), schema.EncodeIncarnation(info.Incarnation, st.Format))
		return nil
	})
	if err != nil {
		return FormatStatus{}, err
	}
	s.db.ObserveFormat(st.Format)
	return st, nil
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
			placeholder := schema.Member{Node: n.Node, Run: n.Run + 1, Address: evictedAddress}
			tx.Set(s.keys.Member(schema.MemberRows, n.Node), schema.EncodeMember(&placeholder))
			s.advertiseFormats(tx, &placeholder)
			evicted = append(evicted, n.Node)
		}
		return err
	})
	return evicted, err
}

// evictedAddress is stored as the heartbeat's address, so that it appears in the evicted node's exit error.
const evictedAddress = "a newer version of coffer (the store's format was raised: upgrade this node)"

// Outdated returns the nodes that cannot read the store's format.
func (st FormatStatus) Outdated() []schema.NodeFormat {
	return slices.DeleteFunc(slices.Clone(st.Nodes), func(n schema.NodeFormat) bool { return n.Reads >= st.Format })
}
