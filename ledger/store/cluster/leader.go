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
	db      *db.DB
	keys    *schema.Keys
	witness *Witness // nil unless Witnessed has made the Cluster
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

// TakeOver makes node the leader for the term after that of silent, which is an earlier result of [Cluster.Leader].
// It fails with FENCED if there has been a heartbeat or a claim since.
func (s *Cluster) TakeOver(ctx context.Context, silent schema.Leader, node string) error {
	if err := checkLeaderID(node); err != nil {
		return err
	}

	next := schema.Leader{Term: silent.Term + 1, Node: node, Since: s.db.Now()}
	return s.db.Transact(ctx, func(tx kv.Tx, attempt kv.Attempt) error {
		cur, err := s.readLeader(tx)
		if err != nil {
			return err
		}

		landed := attempt.MayHaveCommitted && cur.Term == next.Term && cur.Node == node
		stillSilent := cur.Term == silent.Term && cur.Beats == silent.Beats
		if !landed && !stillSilent {
			return cur.Refuse(next.Term, "cannot replace a live term", "a takeover from a silent leader")
		}

		tx.Set(s.keys.Leader(), schema.EncodeLeader(next))
		return nil
	})
}

// TryWrite commits a write that changes nothing and conflicts with nothing. Its success shows that a leader could
// have recorded a heartbeat.
func (s *Cluster) TryWrite(ctx context.Context) error {
	unused := s.keys.LeaderBeat().Uint(0)
	return s.db.Transact(ctx, func(tx kv.Tx, _ kv.Attempt) error {
		tx.Clear(unused)
		return nil
	})
}

func checkLeaderID(node string) error {
	if node == "" || len(node) > ledger.MaxIDBytes {
		return &ledger.Rejection{
			Code: ledger.InvalidArgument, Field: "node", Value: fmt.Sprintf("%.40q", node),
			Limit: fmt.Sprintf("1 to %d bytes", ledger.MaxIDBytes), Message: "is not a valid node id",
		}
	}
	return nil
}

func (s *Cluster) claim(ctx context.Context, node string, chooseTerm func(schema.Leader) (uint64, error)) error {
	if err := checkLeaderID(node); err != nil {
		return err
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
		l, err = s.readLeader(r)
		return err
	})
	return l, err
}

func (s *Cluster) readLeader(r kv.Reader) (schema.Leader, error) {
	leaderRead, beatsRead := r.Get(s.keys.Leader()), r.Get(s.keys.LeaderBeat())
	l, err := db.AwaitLeader(leaderRead)
	if err != nil {
		return schema.Leader{}, err
	}

	raw, _, err := beatsRead.Wait()
	l.Beats = uint64(schema.DecodeCount(raw))
	return l, err
}
