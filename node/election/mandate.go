package election

import (
	"context"
	"errors"
	"math/rand/v2"
	"sync"
	"time"

	"github.com/hashicorp/raft"

	"github.com/coffer-ledger/coffer/internal/pause"
)

const (
	// handOverAfter is how long an elected leader's writes may fail before it asks a peer to lead. It is less than
	// takeoverAfter, so that Raft chooses the successor while it can.
	handOverAfter = 10 * time.Second
	// reclaimAfter is the delay before an elected leader takes the lead back from a node outside the cluster.
	reclaimAfter = time.Second
)

// externalLeaderMessage is logged when Raft and the store disagree about the leader.
const externalLeaderMessage = "leadership was claimed outside this cluster's elections; a node that is configured without these cluster.peers may be " +
	"running on the same store"

// errNotElected means that Raft no longer regards this node as its leader.
var errNotElected = errors.New("this node is no longer elected")

// mandate is one Raft term in which this node is elected. It is not safe for concurrent use.
type mandate struct {
	*Raft
	voter    *raft.Raft
	raftTerm uint64

	lastWrite  time.Time // when the last successful claim or heartbeat began
	handOverAt time.Time // from when a failed write makes the node hand over
}

// leadElected leads as Raft's choice, until another node claims a term. It returns nil when the node should stand by instead.
func (r *Raft) leadElected(ctx context.Context, node *raft.Raft, lead Lead) error {
	var syncing sync.WaitGroup
	defer syncing.Wait()
	syncing.Go(func() { r.syncPeers(node) })

	if r.isUnfit() {
		pause.For(ctx, heartbeatInterval) // or unfit voters would pass the mandate around at full speed
	}

	m := mandate{Raft: r, voter: node, raftTerm: node.CurrentTerm(), handOverAt: time.Now().Add(handOverAfter)}
	for {
		term, err := m.claim(ctx)
		if err == nil {
			err = r.leadIn(ctx, term, m.beat, lead)
		}

		// A leader that was replaced for its silence leaves its successor alone. Otherwise, one with a bad link to the
		// store would take the lead back again and again.
		wasSilent := m.silent()
		switch {
		case errors.Is(err, errUnfit):
			m.handOver(ctx, err)
			return nil
		case errors.Is(err, errNotElected):
			return nil
		case !Fenced(err):
			return err
		case wasSilent || !m.holds():
			return nil
		}

		r.log.Warn().Err(err).Msg(externalLeaderMessage)
		pause.For(ctx, reclaimAfter)
	}
}

// holds reports whether a majority still follows this node in the mandate's term.
func (m *mandate) holds() bool {
	return m.voter.VerifyLeader().Error() == nil && m.voter.State() == raft.Leader && m.voter.CurrentTerm() == m.raftTerm
}

// claim claims a term above the stored one. It retries for as long as this node is fit and may lead.
func (m *mandate) claim(ctx context.Context) (term uint64, err error) {
	for failures := 0; !m.isUnfit(); failures++ {
		began := time.Now()
		term, err = m.tryClaim(ctx)
		if errors.Is(err, errNotElected) {
			return 0, err
		}

		m.noteWrite(ctx, began, err)
		if err == nil {
			return term, nil
		}
		if !pause.For(ctx, pause.Backoff(minBackoff, maxBackoff, failures)) {
			return 0, ctx.Err()
		}
	}
	return 0, errUnfit
}

func (m *mandate) tryClaim(ctx context.Context) (term uint64, err error) {
	stored, err := m.readLeader(ctx)
	if err != nil {
		return 0, err
	}

	// The read precedes this check, so a node that is paused at any point cannot outbid Raft's next leader.
	elected := m.holds()

	switch {
	case elected:
		// Releases up to 0.5.0 claim Raft's term itself. A claim below it would let a former leader of theirs back in.
		term = max(stored.Term+1, m.raftTerm)
	case stored.Node == m.node:
		// This election has interrupted the node's own leadership, and nobody has replaced it.
		term = stored.Term + 1
	default:
		return 0, errNotElected
	}
	return term, m.fence.Claim(ctx, term, m.node)
}

func (m *mandate) beat(ctx context.Context) error {
	began := time.Now()
	err := m.fence.Beat(ctx)
	m.noteWrite(ctx, began, err)

	// Without the store, the node would never learn of its successor's claim.
	if err != nil && m.silent() && m.voter.State() != raft.Leader {
		return errNotElected
	}
	return err
}

func (m *mandate) silent() bool { return time.Since(m.lastWrite) >= handOverAfter }

// noteWrite hands over if writes keep failing. Raft would keep a leader that reaches its peers but not the store.
func (m *mandate) noteWrite(ctx context.Context, began time.Time, err error) {
	switch {
	case err == nil:
		m.lastWrite = began
	case Fenced(err) || time.Now().Before(m.handOverAt):
		return
	default:
		m.handOver(ctx, err)
	}
	m.handOverAt = time.Now().Add(handOverAfter)
}

// handOver asks the peers to lead until one does. Their order is random, so that two nodes without the store do not
// just take turns.
func (m *mandate) handOver(ctx context.Context, cause error) {
	for _, i := range rand.Perm(len(m.cfg.Peers)) {
		peer := m.cfg.Peers[i]
		if ctx.Err() != nil || m.voter.State() != raft.Leader {
			return
		}
		if peer.ID == m.node {
			continue
		}

		m.log.Warn().Err(cause).Str("peer", peer.ID).Msg("the leader cannot write to the store, and hands over")
		transfer := m.voter.LeadershipTransferToServer(raft.ServerID(peer.ID), raft.ServerAddress(peer.Address))
		if transfer.Error() == nil {
			return
		}
	}
}
