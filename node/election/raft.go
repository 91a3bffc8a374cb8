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
	"golang.org/x/sync/errgroup"

	"github.com/coffer-ledger/coffer/ledger/pause"
	"github.com/coffer-ledger/coffer/ledger/store/db"
	"github.com/coffer-ledger/coffer/ledger/store/schema"
)

// raftTermKey is the key under which the Raft library stores its term.
var raftTermKey = []byte("CurrentTerm")

const (
	// changeTimeout limits each membership change.
	changeTimeout = 10 * time.Second
	// reopenAfter is the delay before restarting Raft after a node outside the cluster has claimed a term.
	reopenAfter = time.Second
)

// externalLeaderMessage is logged when Raft and the store disagree about the leader.
const externalLeaderMessage = "leadership was claimed outside this cluster's elections; a node that is configured without these cluster.peers may be " +
	"running on the same store"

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
	cfg   Config
	open  func() (Parts, error)
	fence Fence
	log   zerolog.Logger
	status
}

// NewRaft returns a Raft elector. The parts that open returns are closed when Run ends. A nil open uses the
// configured address and directory.
func NewRaft(cfg Config, open func() (Parts, error), fence Fence, log zerolog.Logger) (*Raft, error) {
	if err := cfg.Validate(); err != nil {
		return nil, fmt.Errorf("election config: %w", err)
	}
	if open == nil {
		open = cfg.open
	}
	return &Raft{cfg: cfg, open: open, fence: fence, log: log}, nil
}

// Status implements Elector.
func (r *Raft) Status() Status { return r.get() }

// Run takes part in elections until ctx is done.
func (r *Raft) Run(ctx context.Context, lead Lead) error {
	for {
		err := r.session(ctx, lead)
		if errors.Is(err, errStranded) {
			r.log.Warn().Err(err).Msg("elections start over among the configured peers")
			continue
		}
		if ctx.Err() != nil || !Fenced(err) {
			return ignoreIfDone(ctx, err)
		}
		// Raft elected this node, but a node outside the cluster holds a later term in the store. Restart Raft, so that
		// its next election has a higher term than the store's.
		r.log.Warn().Err(err).Msg(externalLeaderMessage)
		pause.For(ctx, reopenAfter)
	}
}

// session opens Raft, takes part in elections and closes Raft. It returns FENCED if a node outside the cluster has
// claimed the lead, and errStranded if it has reset the membership.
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
	node, err := r.start(ctx, p)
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
func (r *Raft) start(ctx context.Context, p Parts) (*raft.Raft, error) {
	var storedLeader schema.Leader
	err := retry(ctx, func(ctx context.Context) (err error) {
		storedLeader, err = r.fence.Leader(ctx)
		return err
	})
	if err != nil {
		return nil, fmt.Errorf("read the leader's term: %w", err)
	}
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
	term, err := p.Stable.GetUint64(raftTermKey)
	if err != nil {
		return nil, fmt.Errorf("read raft term: %w", err)
	}
	if term < storedLeader.Term {
		if err := p.Stable.SetUint64(raftTermKey, storedLeader.Term); err != nil {
			return nil, fmt.Errorf("raise the raft term to the store's term: %w", err)
		}
	}
	node, err := raft.NewRaft(conf, noState{}, p.Logs, p.Stable, snaps, p.Transport)
	if err != nil {
		return nil, fmt.Errorf("start raft: %w", err)
	}
	return node, nil
}

// watchLeadership runs lead whenever Raft elects this node, until ctx is done.
func (r *Raft) watchLeadership(ctx context.Context, node *raft.Raft, t raft.Transport, lead Lead) error {
	var leadership *leaderTerm // nil while this node does not lead
	defer func() { leadership.end() }()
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
			leadership.end()
			if node.State() == raft.Leader {
				// Hand over so that the peers need not wait for a timeout. This fails harmlessly if there is no
				// successor.
				_ = node.LeadershipTransfer().Error()
			}
			return nil
		case leading := <-node.LeaderCh():
			leadership.end()
			leadership = nil
			if leading {
				leadership = r.startTerm(ctx, node, lead)
			}
		case err := <-leadership.result():
			term := leadership.term
			leadership.end()
			leadership = nil
			if !Fenced(err) && err != nil {
				return err
			}
			// Being fenced is normal if Raft has elected another node. If Raft still regards this node as the leader,
			// then a node outside the cluster has claimed a term.
			if err != nil && isLeader(node, term) {
				return err
			}
		case peers := <-unreachable:
			probing = false
			r.warnNoLeader(&leaderless, peers)
		case <-tick.C:
			if r.stranded(node) {
				return errStranded
			}
			if r.refreshStatus(node, &leaderless) && !probing {
				probing = true
				probes.Go(func() { unreachable <- r.unreachablePeers(t) })
			}
		}
	}
}

// refreshStatus updates the known leader and reports whether to warn that there is none.
func (r *Raft) refreshStatus(node *raft.Raft, leaderless *leaderlessTracker) (warn bool) {
	_, id := node.LeaderWithID()
	r.set(func(s *Status) {
		if !s.Leading {
			s.Leader, s.Term = string(id), node.CurrentTerm()
		}
	})
	if leaderless.warned && id != "" {
		r.log.Info().Str("leader", string(id)).Dur("leaderless_ms", time.Since(leaderless.since)).Msg(leaderFoundMessage)
	}
	return leaderless.observe(string(id), time.Now())
}

// warnNoLeader logs a warning unless a leader appeared while the peers were probed. The node still reports itself as
// ready, because rejecting all commands would be worse than expiring holds late.
func (r *Raft) warnNoLeader(leaderless *leaderlessTracker, unreachable []string) {
	if leaderless.since.IsZero() || time.Since(leaderless.since) < leaderless.warnAfter {
		return
	}
	leaderless.warned = true
	r.log.Warn().Time("since", leaderless.since).Dur("leaderless_ms", time.Since(leaderless.since)).
		Int("peers", len(r.cfg.Peers)).Strs("silent_peers", unreachable).Msg(noLeaderMessage)
}

// isLeader reports whether node is the leader in the given term.
func isLeader(node *raft.Raft, term uint64) bool {
	return node.CurrentTerm() == term && node.VerifyLeader().Error() == nil &&
		node.State() == raft.Leader && node.CurrentTerm() == term
}

// leaderTerm is one term of this node's leadership. The methods treat a nil *leaderTerm as a term that has ended.
type leaderTerm struct {
	term uint64
	stop context.CancelFunc
	done chan error // receives the result when the term ends
}

// result returns the channel that receives the term's result. For a nil term, that channel blocks forever.
func (g *leaderTerm) result() <-chan error {
	if g == nil {
		return nil
	}
	return g.done
}

// end cancels the term and waits for it.
func (g *leaderTerm) end() {
	if g == nil {
		return
	}
	g.stop()
	for range g.done { // wait for the close and discard the result
	}
}

// startTerm starts leading in Raft's current term.
func (r *Raft) startTerm(ctx context.Context, node *raft.Raft, lead Lead) *leaderTerm {
	ctx, stop := context.WithCancel(ctx)
	g := &leaderTerm{term: node.CurrentTerm(), stop: stop, done: make(chan error, 1)}
	go func() {
		defer close(g.done)
		err := r.claimAndLead(ctx, node, g.term, lead)
		if ctx.Err() == nil {
			g.done <- err
		}
	}()
	return g
}

// claimAndLead claims term and runs lead. If the node is no longer Raft's leader in that term, it returns nil at once;
// watchLeadership learns of the loss from Raft.
func (r *Raft) claimAndLead(ctx context.Context, node *raft.Raft, term uint64, lead Lead) error {
	if !isLeader(node, term) {
		return nil
	}
	fence := &watchedFence{Fence: r.fence, since: time.Now(), handOver: func(cause error) { r.handOver(node, cause) }}
	if err := retry(ctx, func(ctx context.Context) error { return fence.Claim(ctx, term, r.cfg.Node) }); err != nil {
		return err
	}
	r.setLeading(term, r.cfg.Node)
	defer r.clearLeading()
	r.log.Info().Uint64("term", term).Msg("this node leads")
	g, gctx := errgroup.WithContext(ctx)
	g.Go(func() error { return leadWithHeartbeats(db.WithTerm(gctx, term), fence, r.log, lead) })
	g.Go(func() error { r.syncPeers(node); return nil })
	err := g.Wait()
	r.log.Info().Uint64("term", term).Bool("fenced", Fenced(err)).Msg("this node is no longer the leader")
	return err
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
