package election

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"strings"
	"sync"
	"time"

	"github.com/hashicorp/raft"
	"github.com/rs/zerolog"
)

// changeTimeout limits each membership change.
const changeTimeout = 10 * time.Second

const nonVoterMessage = "this node is not in cluster.peers, so it serves without a vote; if it should vote, correct node_id or cluster.peers"

// Parts holds Raft's transport and storage.
type Parts struct {
	Transport raft.Transport
	Logs      raft.LogStore
	Stable    raft.StableStore
	// Close, if not nil, releases the parts.
	Close func() error
}

// Raft is the elector of a node with peers.
type Raft struct {
	cfg  Config
	open func() (Parts, error)
	candidate
}

// NewRaft returns a Raft elector. The parts that open returns are closed when Run ends. A nil open uses the
// configured address and directory.
func NewRaft(cfg Config, open func() (Parts, error), fence Fence, log zerolog.Logger) (*Raft, error) {
	if err := cfg.Validate(); err != nil {
		return nil, fmt.Errorf("election config: %w", err)
	}
	if open == nil {
		open = func() (Parts, error) { return cfg.open(log) }
	}
	return &Raft{cfg: cfg, open: open, candidate: candidate{node: cfg.Node, fence: fence, log: log}}, nil
}

// Status implements Elector.
func (r *Raft) Status() Status { return r.get() }

// Run takes part in elections until ctx is done. A node that is not among the peers opens no Raft log or listener, and
// only stands by.
func (r *Raft) Run(ctx context.Context, lead Lead) error {
	if !r.cfg.votes() {
		r.log.Warn().Str("node_id", r.node).Msg(nonVoterMessage)
		return ignoreIfDone(ctx, r.standBy(ctx, lead))
	}

	for {
		err := r.session(ctx, lead)
		if !errors.Is(err, errStranded) {
			return ignoreIfDone(ctx, err)
		}
		r.log.Warn().Err(err).Msg("elections start over among the configured peers")
	}
}

// session opens Raft, takes part in elections and closes Raft. It returns errStranded if it has reset the membership.
func (r *Raft) session(ctx context.Context, lead Lead) (err error) {
	p, err := r.open()
	if err != nil {
		return err
	}
	if p.Close != nil {
		defer func() {
			if cerr := p.Close(); cerr != nil && err == nil {
				err = fmt.Errorf("close raft: %w", cerr)
			}
		}()
	}
	node, err := r.start(p)
	if err != nil {
		return err
	}

	err = r.watchLeadership(ctx, node, p.Transport, lead)
	if stopErr := node.Shutdown().Error(); stopErr != nil {
		return cmp.Or(err, fmt.Errorf("stop raft: %w", stopErr))
	}
	if errors.Is(err, errStranded) {
		return cmp.Or(r.resetMembership(p.Logs), err)
	}
	return err
}

// start starts Raft, bootstrapping it with the configured peers if it has no data.
func (r *Raft) start(p Parts) (*raft.Raft, error) {
	conf := r.cfg.raftConfig(logWriter{r.log})
	snaps := raft.NewDiscardSnapshotStore()
	hasState, err := raft.HasExistingState(p.Logs, p.Stable, snaps)
	if err != nil {
		return nil, fmt.Errorf("read raft state: %w", err)
	}
	if !hasState {
		if err := raft.BootstrapCluster(conf, p.Logs, p.Stable, snaps, p.Transport, r.cfg.membership()); err != nil {
			return nil, fmt.Errorf("bootstrap raft: %w", err)
		}
	}
	node, err := raft.NewRaft(conf, noState{}, p.Logs, p.Stable, snaps, p.Transport)
	if err != nil {
		return nil, fmt.Errorf("start raft: %w", err)
	}
	return node, nil
}

// watchLeadership leads when Raft elects this node and otherwise stands by, until ctx is done.
func (r *Raft) watchLeadership(ctx context.Context, node *raft.Raft, t raft.Transport, lead Lead) error {
	standBy := func(ctx context.Context) error { return r.standBy(ctx, lead) }
	leadElected := func(ctx context.Context) error { return r.leadElected(ctx, node, lead) }

	var current role
	current.become(ctx, standBy)
	defer current.end()

	leaderless := leaderlessTracker{warnAfter: r.cfg.WarnAfter}
	unreachable := make(chan []string, 1) // receives the result of probing the peers
	var probes sync.WaitGroup
	defer probes.Wait()
	probing := false
	tick := time.NewTicker(r.cfg.ElectionTimeout)
	defer tick.Stop()
	for {
		select {
		case <-ctx.Done():
			current.end()
			if node.State() == raft.Leader {
				// Hand over so that the peers need not wait for a timeout. This fails harmlessly if there is no
				// successor.
				_ = node.LeadershipTransfer().Error()
			}
			return nil
		case elected := <-node.LeaderCh():
			// Losing an election ends nothing, because the winner may be unable to reach the store. Its claim does.
			if elected {
				current.become(ctx, leadElected)
			}
		case err := <-current.result:
			if err != nil && ctx.Err() == nil {
				return err
			}
			current.become(ctx, standBy)
		case peers := <-unreachable:
			probing = false
			r.warnNoLeader(&leaderless, peers)
		case <-tick.C:
			if r.stranded(node) {
				return errStranded
			}
			if r.trackAbsence(node, &leaderless) && !probing {
				probing = true
				probes.Go(func() { unreachable <- r.unreachablePeers(t) })
			}
		}
	}
}

// trackAbsence reports whether to warn that Raft has no leader.
func (r *Raft) trackAbsence(node *raft.Raft, leaderless *leaderlessTracker) (warn bool) {
	_, id := node.LeaderWithID()
	if leaderless.warned && id != "" {
		r.log.Info().Str("leader", string(id)).Dur("leaderless_ms", time.Since(leaderless.since)).Msg(leaderFoundMessage)
	}
	return leaderless.observe(string(id), time.Now())
}

// warnNoLeader logs a warning unless a leader appeared while the peers were probed. The node still reports itself as
// ready, because commands need no election.
func (r *Raft) warnNoLeader(leaderless *leaderlessTracker, unreachable []string) {
	if leaderless.since.IsZero() || time.Since(leaderless.since) < leaderless.warnAfter {
		return
	}
	leaderless.warned = true
	r.log.Warn().Time("since", leaderless.since).Dur("leaderless_ms", time.Since(leaderless.since)).
		Int("peers", len(r.cfg.Peers)).Strs("silent_peers", unreachable).Msg(noLeaderMessage)
}

// role runs one function at a time in the background, so that two leaderships of a node never overlap.
type role struct {
	stop   context.CancelFunc
	result chan error // receives the function's result, and is then closed
}

// become ends the current function and starts run.
func (r *role) become(ctx context.Context, run func(context.Context) error) {
	r.end()

	ctx, stop := context.WithCancel(ctx)
	result := make(chan error, 1)
	r.stop, r.result = stop, result
	go func() {
		defer close(result)
		result <- run(ctx)
	}()
}

// end cancels the current function, if any, and waits for it.
func (r *role) end() {
	if r.stop != nil {
		r.stop()
		<-r.result //nolint:errcheck // the function was cancelled, so its error means nothing
	}
}

// logWriter forwards the Raft library's log output.
type logWriter struct{ log zerolog.Logger }

func (w logWriter) Write(p []byte) (int, error) {
	w.log.Debug().Str("detail", strings.TrimSpace(string(p))).Msg("raft")
	return len(p), nil
}

// noState is an empty state machine. The Raft log holds only elections and membership changes, so it needs no
// snapshots.
type noState struct{}

func (noState) Apply(*raft.Log) any { return nil }

func (noState) Snapshot() (raft.FSMSnapshot, error) {
	return nil, errors.New("the state machine is empty")
}

func (noState) Restore(r io.ReadCloser) error { return r.Close() }
