package cluster

import (
	"context"
	"fmt"
	"slices"

	"github.com/coffer-ledger/coffer/ledger"
	"github.com/coffer-ledger/coffer/ledger/kv"
	"github.com/coffer-ledger/coffer/ledger/store/db"
	"github.com/coffer-ledger/coffer/ledger/store/schema"
)

// Heartbeat writes heartbeat m and returns the heartbeat that is stored afterwards. It overwrites a stored heartbeat
// in two cases: the same process (Member.Run) wrote it, or it equals the parameter stale, a heartbeat that the caller
// has seen stop changing. Any other stored heartbeat belongs to a live process with the same node ID and is returned
// unchanged. A new node is rejected if the cluster is full.
func (s *Cluster) Heartbeat(ctx context.Context, m, stale schema.Member) (stored schema.Member, err error) {
	return s.heartbeat(ctx, m, stale, func(kv.Reader) error { return nil })
}

// HeartbeatAndRead is [Cluster.Heartbeat] and [Cluster.Members] in one transaction. The roster is nil if m was not
// written, or if a row is corrupt, which must not stop the heartbeats of other nodes.
func (s *Cluster) HeartbeatAndRead(ctx context.Context, m schema.Member) (schema.Member, *Roster, error) {
	var all Roster
	var readErr error
	stored, err := s.heartbeat(ctx, m, schema.Member{}, func(r kv.Reader) error {
		all, readErr = s.readRoster(r)
		if schema.IsCorrupt(readErr) {
			return nil
		}
		return readErr
	})

	if err != nil || readErr != nil || stored.Run != m.Run {
		return stored, nil, err
	}
	return stored, &all, nil
}

// heartbeat calls afterWrite with a snapshot, so that the heartbeats of different nodes never conflict.
func (s *Cluster) heartbeat(ctx context.Context, m, stale schema.Member, afterWrite func(kv.Reader) error) (stored schema.Member, err error) {
	if m.Node == "" || len(m.Node) > ledger.MaxIDBytes || len(m.Address) > schema.MaxAddress || len(m.Sees) > schema.MaxMembers {
		return schema.Member{}, &ledger.Rejection{
			Code: ledger.InvalidArgument, Field: "node", Value: fmt.Sprintf("%.40q", m.Node),
			Limit:   fmt.Sprintf("an id of 1 to %d bytes and an address of up to %d", ledger.MaxIDBytes, schema.MaxAddress),
			Message: "has an invalid id or address",
		}
	}
	err = s.transactWitnessed(ctx, func(tx kv.Tx) error {
		cur, exists, err := s.readMember(tx, m.Node)
		if err != nil {
			return err
		}
		if exists && cur.Run != m.Run && (cur.Run != stale.Run || cur.Beat != stale.Beat) {
			stored = cur
			return nil
		}
		if !exists {
			rows, _, err := tx.Snapshot().Range(s.keys.MembersOf(schema.MemberRows).All(), kv.RangeOptions{Limit: schema.MaxMembers}).Wait()
			if err != nil {
				return err
			}
			if len(rows) >= schema.MaxMembers {
				return &ledger.Rejection{
					Code: ledger.OperationLimit, Field: "node", Value: fmt.Sprintf("%.40q", m.Node), Limit: fmt.Sprintf("%d nodes", schema.MaxMembers),
					Message: "cannot join: the cluster is full",
				}
			}
		}
		stored = m
		tx.Set(s.keys.Member(schema.MemberRows, m.Node), schema.EncodeMember(&m))
		s.advertiseFormats(tx, &m)
		if m.Health != "" {
			tx.Set(s.keys.Member(schema.MemberHealth, m.Node), []byte(m.Health))
		}
		return afterWrite(tx.Snapshot())
	})
	if err != nil {
		return schema.Member{}, err
	}
	return stored, nil
}

// readMember reads the heartbeat of one node.
func (s *Cluster) readMember(tx kv.Tx, node string) (m schema.Member, exists bool, err error) {
	raw, exists, err := tx.Get(s.keys.Member(schema.MemberRows, node)).Wait()
	if err != nil || !exists {
		return schema.Member{}, false, err
	}
	if m, err = schema.DecodeMember(node, raw); err != nil {
		return schema.Member{}, false, schema.Corrupt("member "+node, err)
	}
	return m, true, nil
}

// Leave removes a node's heartbeat if it was written by the process identified by run.
func (s *Cluster) Leave(ctx context.Context, node string, run uint64) error {
	return s.transactWitnessed(ctx, func(tx kv.Tx) error {
		if cur, exists, err := s.readMember(tx, node); err != nil || !exists || cur.Run != run {
			return err
		}
		tx.Clear(s.keys.Member(schema.MemberRows, node))
		tx.Clear(s.keys.Member(schema.MemberFormat, node))
		tx.Clear(s.keys.Member(schema.MemberHealth, node))
		return nil
	})
}

// Forget removes the heartbeat and drain request of m's node, unless the stored heartbeat is no longer m.
func (s *Cluster) Forget(ctx context.Context, m schema.Member) error {
	return s.db.Transact(ctx, func(tx kv.Tx, _ kv.Attempt) error {
		cur, exists, err := s.readMember(tx, m.Node)
		if err != nil || !exists {
			return err
		}
		if cur.Run == m.Run && cur.Beat == m.Beat {
			tx.Clear(s.keys.Member(schema.MemberRows, m.Node))
			tx.Clear(s.keys.Member(schema.MemberDrain, m.Node))
			tx.Clear(s.keys.Member(schema.MemberFormat, m.Node))
			tx.Clear(s.keys.Member(schema.MemberHealth, m.Node))
		}
		return nil
	})
}

// Heartbeats reads the heartbeats of all nodes.
func (s *Cluster) Heartbeats(r kv.Reader) ([]schema.Member, error) {
	rows := r.Range(s.keys.MembersOf(schema.MemberRows).All(), kv.RangeOptions{})
	return db.MemberRows(s.db, rows, schema.DecodeMember)
}

// RequireSilent fails if a heartbeat is not among the earlier ones, because its node is then running.
func RequireSilent(heartbeats, earlier []schema.Member) error {
	for _, m := range heartbeats {
		same := func(o schema.Member) bool { return o.Node == m.Node && o.Run == m.Run && o.Beat == m.Beat }
		if !slices.ContainsFunc(earlier, same) {
			return fmt.Errorf("node %s is running at %s; stop every node, then run the command again", m.Node, m.Address)
		}
	}
	return nil
}

// MarkDrain sets or clears a node's drain request.
func (s *Cluster) MarkDrain(ctx context.Context, node string, drain bool) error {
	return s.db.Transact(ctx, func(tx kv.Tx, _ kv.Attempt) error {
		if k := s.keys.Member(schema.MemberDrain, node); drain {
			tx.Set(k, nil)
		} else {
			tx.Clear(k)
		}
		return nil
	})
}

// Members returns the heartbeats of all nodes, ordered by ID, and the set of nodes with a drain request.
func (s *Cluster) Members(ctx context.Context) (members []schema.Member, drain map[string]bool, err error) {
	var all Roster
	err = s.db.Read(ctx, func(r kv.Reader) (err error) {
		all, err = s.readRoster(r)
		return err
	})
	return all.Members, all.Drain, err
}

// Roster holds the results of [Cluster.Members].
type Roster struct {
	Members []schema.Member
	Drain   map[string]bool
}

func (s *Cluster) readRoster(r kv.Reader) (Roster, error) {
	heartbeatsRead := r.Range(s.keys.MembersOf(schema.MemberRows).All(), kv.RangeOptions{Limit: schema.MaxMembers})
	drainsRead := r.Range(s.keys.MembersOf(schema.MemberDrain).All(), kv.RangeOptions{Limit: schema.MaxMembers})
	healthRead := r.Range(s.keys.MembersOf(schema.MemberHealth).All(), kv.RangeOptions{Limit: maxHealthRows})

	members, err := db.MemberRows(s.db, heartbeatsRead, schema.DecodeMember)
	if err != nil {
		return Roster{}, err
	}
	if err := s.addHealth(members, healthRead); err != nil {
		return Roster{}, err
	}

	all := Roster{Members: members, Drain: map[string]bool{}}
	draining, err := db.MemberRows(s.db, drainsRead, func(node string, _ []byte) (string, error) { return node, nil })
	for _, node := range draining {
		all.Drain[node] = true
	}
	return all, err
}

// maxHealthRows leaves room for the rows of nodes that an earlier release has forgotten, since it does not delete them.
const maxHealthRows = 4 * schema.MaxMembers

// addHealth completes heartbeats with the reports of their nodes.
func (s *Cluster) addHealth(members []schema.Member, pending kv.Rows) error {
	rows, _, err := pending.Wait()
	if err != nil {
		return err
	}

	reports := make(map[string]string, len(rows))
	for _, row := range rows {
		reports[string(row.Key)] = string(row.Value)
	}
	for i, m := range members {
		members[i].Health = reports[string(s.keys.Member(schema.MemberHealth, m.Node))]
	}
	return nil
}
