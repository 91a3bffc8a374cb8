package simulation

import (
	"context"
	"io"
	"time"

	"github.com/hashicorp/raft"
	"github.com/rs/zerolog"
	"golang.org/x/sync/errgroup"

	"github.com/coffer-ledger/coffer/internal/pause"
	"github.com/coffer-ledger/coffer/ledger/store"
	"github.com/coffer-ledger/coffer/ledger/store/db"
	"github.com/coffer-ledger/coffer/node/scan"
	"github.com/coffer-ledger/coffer/shard"
)

// releasedVoter follows the election rules of release 0.5.0. It claims exactly Raft's term, restarts Raft at the stored
// term if that is rejected, and never takes over. As the leader, it only expires holds.
type releasedVoter struct {
	*machine
	store *store.Store
}

func (v releasedVoter) run(ctx context.Context) {
	for pause.For(ctx, time.Second) {
		if stored, err := v.store.Cluster.Leader(ctx); err == nil {
			voter := v.startRaft(stored.Term)
			v.vote(ctx, voter)
			voter.Shutdown().Error()
		}
	}
}

func (v releasedVoter) startRaft(storedTerm uint64) *raft.Raft {
	cfg := raft.DefaultConfig()
	cfg.LocalID, cfg.LogOutput = raft.ServerID(v.id), io.Discard
	transport, snapshots := v.newTransport(), raft.NewDiscardSnapshotStore()

	var members raft.Configuration
	for _, m := range v.fleet.voters {
		members.Servers = append(members.Servers, raft.Server{ID: raft.ServerID(m.id), Address: raft.ServerAddress(m.address)})
	}
	raft.BootstrapCluster(cfg, v.disk, v.disk, snapshots, transport, members) // fails unless the disk is empty

	termKey := []byte("CurrentTerm")
	term, _ := v.disk.GetUint64(termKey)
	v.disk.SetUint64(termKey, max(term, storedTerm))

	voter, err := raft.NewRaft(cfg, &raft.MockFSM{}, v.disk, v.disk, snapshots, transport)
	if err != nil {
		panic(err)
	}
	return voter
}

// vote returns when ctx is done, or the store rejects a term in which the node is still elected.
func (v releasedVoter) vote(ctx context.Context, voter *raft.Raft) {
	for pause.For(ctx, time.Second/4) {
		term := voter.CurrentTerm()
		elected := func() bool { return voter.VerifyLeader().Error() == nil && voter.CurrentTerm() == term }
		if !elected() {
			continue
		}

		err := v.lead(ctx, term, elected)
		if db.Fenced(err) && elected() {
			v.fleet.count("terms of 0.5.0 that the store rejected")
			return
		}
	}
}

func (v releasedVoter) lead(ctx context.Context, term uint64, elected func() bool) error {
	exec, err := shard.New(shard.DefaultConfig(), v.store)
	if err != nil {
		return err
	}
	expiry, err := scan.New(scan.DefaultConfig(), v.store, exec, zerolog.Nop())
	if err != nil {
		return err
	}

	if err := v.store.Cluster.Claim(ctx, term, v.id); err != nil {
		return err
	}
	v.began(term)
	v.fleet.count("leaderships of 0.5.0")

	g, ctx := errgroup.WithContext(db.WithTerm(ctx, term))
	g.Go(func() error { return expiry.Run(ctx) })
	g.Go(func() error {
		for pause.For(ctx, 3*time.Second) && elected() {
			if err := v.store.Cluster.Beat(ctx); db.Fenced(err) {
				return err
			}
		}
		return raft.ErrLeadershipLost
	})
	return g.Wait()
}
