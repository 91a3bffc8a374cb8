package cluster

import (
	"context"
	"fmt"

	"github.com/coffer-ledger/coffer/ledger"
	"github.com/coffer-ledger/coffer/ledger/kv"
	"github.com/coffer-ledger/coffer/ledger/store/db"
	"github.com/coffer-ledger/coffer/ledger/store/schema"
)

// Cluster provides access to leadership, membership, sessions and store metadata.
type Cluster struct {
	db   *db.DB
	keys *schema.Keys
}

// New returns a Cluster backed by d.
func New(d *db.DB) *Cluster { return &Cluster{db: d, keys: &d.Keys} }

// Claim makes node the leader for term. It fails with FENCED if term is lower than the current term, or equal to it
// and held by another node. After the claim commits, no transaction of an earlier term can commit.
func (s *Cluster) Claim(ctx context.Context, term uint64, node string) error {
	return s.claim(ctx, node, func(cur schema.Leader) (uint64, error) {
		if term == 0 || term < cur.Term || (term == cur.Term && node != cur.Node) {
			return 0, cur.Refuse(term, "is not greater than the current term", fmt.Sprint("above ", cur.Term))
		}
		return term, nil
	})
}

// ClaimNext makes node the leader for the next term and returns that term.
func (s *Cluster) ClaimNext(ctx context.Context, node string) (term uint64, err error) {
	err = s.claim(ctx, node, func(cur schema.Leader) (uint64, error) {
		term = cur.Term + 1
		return term, nil
	})
	return term, err
}

func (s *Cluster) claim(ctx context.Context, node string, chooseTerm func(schema.Leader) (uint64, error)) error {
	if node == "" || len(node) > ledger.MaxIDBytes {
		return &ledger.Rejection{
			Code: ledger.InvalidArgument, Field: "node", Value: fmt.Sprintf("%.40q", node),
			Limit: fmt.Sprintf("1 to %d bytes", ledger.MaxIDBytes), Message: "is not a valid node id",
		}
	}
	now := s.db.Now()
	return s.db.Transact(ctx, func(tx kv.Tx, _ kv.Attempt) error {
		cur, err := db.AwaitLeader(tx.Get(s.keys.Leader()))
		if err != nil {
			return err
		}
		term, err := chooseTerm(cur)
		if err != nil || (term == cur.Term && node == cur.Node) {
			return err
		}
		tx.Set(s.keys.Leader(), schema.EncodeLeader(schema.Leader{Term: term, Node: node, Since: now}))
		return nil
	})
}

// Beat records a leader heartbeat, fenced by the term of ctx.
func (s *Cluster) Beat(ctx context.Context) error {
	return s.db.Transact(ctx, func(tx kv.Tx, _ kv.Attempt) error {
		tx.Add(s.keys.LeaderBeat(), schema.One)
		return nil
	})
}

// Leader returns the current leader.
func (s *Cluster) Leader(ctx context.Context) (l schema.Leader, err error) {
	err = s.db.Read(ctx, func(r kv.Reader) error {
		leaderRead, beatsRead := r.Get(s.keys.Leader()), r.Get(s.keys.LeaderBeat())
		if l, err = db.AwaitLeader(leaderRead); err != nil {
			return err
		}
		raw, _, err := beatsRead.Wait()
		l.Beats = uint64(schema.DecodeCount(raw))
		return err
	})
	return l, err
}
