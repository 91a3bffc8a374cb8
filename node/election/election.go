package election

import (
	"context"
	"sync"
	"time"

	"github.com/coffer-ledger/coffer/internal/pause"
	"github.com/coffer-ledger/coffer/ledger/store/db"
	"github.com/coffer-ledger/coffer/ledger/store/schema"
)

// Lead runs the leader's work. ctx is fenced by the leader's term (db.TermOf). Lead must return soon after ctx is
// done, and may return earlier only on failure or when fenced.
type Lead func(ctx context.Context) error

// Elector elects a leader.
type Elector interface {
	// Run takes part in elections until ctx is done and returns nil. It calls lead whenever this node is elected, one
	// call at a time, and waits for that call before returning. Any error from lead other than FENCED ends Run.
	Run(ctx context.Context, lead Lead) error
	// Status returns the elector's state. It is safe for concurrent use.
	Status() Status
}

// Status is a snapshot of an elector's state.
type Status struct {
	// Leading reports whether this node has claimed Term and is running the leader's work.
	Leading bool
	// Term is the term in which this node leads, or else the latest known term.
	Term uint64
	// Leader is the ID of the last known leader.
	Leader string
	// Gained and Lost count how often this node became and ceased to be the leader.
	Gained, Lost uint64
}

// Fence accesses the leader's row in the store. *cluster.Cluster implements it.
type Fence interface {
	// Claim records node as the leader in term. It fails with FENCED if another leader has claimed that term or a
	// later one.
	Claim(ctx context.Context, term uint64, node string) error
	// ClaimNext records node as the leader in the term after the stored one, and returns that term.
	ClaimNext(ctx context.Context, node string) (term uint64, err error)
	// Beat writes a heartbeat for the leader whose term ctx carries.
	Beat(ctx context.Context) error
	// Leader reads the leader's row.
	Leader(ctx context.Context) (schema.Leader, error)
	// TakeOver claims the term after that of silent. It fails with FENCED after any later heartbeat or claim.
	TakeOver(ctx context.Context, silent schema.Leader, node string) error
	// TryWrite fails if the store accepts no writes.
	TryWrite(ctx context.Context) error
}

// Backoff bounds for retrying a claim.
const (
	minBackoff = 50 * time.Millisecond
	maxBackoff = time.Second
)

// Fenced reports whether err means that another term is current.
func Fenced(err error) bool { return db.Fenced(err) }

// status holds an elector's Status behind a mutex.
type status struct {
	mu sync.Mutex
	s  Status
}

func (s *status) get() Status {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.s
}

func (s *status) set(change func(*Status)) {
	s.mu.Lock()
	defer s.mu.Unlock()
	change(&s.s)
}

func (s *status) setLeading(term uint64, node string) {
	s.set(func(s *Status) {
		s.Leading, s.Term, s.Leader = true, term, node
		s.Gained++
	})
}

func (s *status) clearLeading() {
	s.set(func(s *Status) {
		s.Leading, s.Leader = false, ""
		s.Lost++
	})
}

// retry calls claim with backoff until it succeeds, is fenced, or ctx is done.
func retry(ctx context.Context, claim func(context.Context) error) error {
	for failures := 0; ; failures++ {
		err := claim(ctx)
		if err == nil || Fenced(err) || !pause.For(ctx, pause.Backoff(minBackoff, maxBackoff, failures)) {
			return err
		}
	}
}

// ignoreIfDone returns err, or nil if ctx is done.
func ignoreIfDone(ctx context.Context, err error) error {
	if ctx.Err() == nil {
		return err
	}
	return nil
}
