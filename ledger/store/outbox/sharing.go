package outbox

import (
	"context"
	"sync"
	"time"

	"github.com/coffer-ledger/coffer/internal/pause"
	"github.com/coffer-ledger/coffer/ledger/kv"
	"github.com/coffer-ledger/coffer/ledger/store/db"
	"github.com/coffer-ledger/coffer/ledger/store/internal/bundles"
	"github.com/coffer-ledger/coffer/ledger/store/schema"
)

const (
	// gatherTime is how long a call waits for others to share its transaction.
	gatherTime = 2 * time.Millisecond
	// maxSharers is the number of calls in a full transaction.
	maxSharers = schema.Partitions
)

type sharingKey struct{}

// WithSharing returns a context in which [Outbox.ReadEvents] and [Outbox.AdvanceSink] wait briefly for other such calls,
// and share a transaction with them. Their results are the same. Concurrent calls must not advance the same cursor.
func WithSharing(ctx context.Context) context.Context {
	return context.WithValue(ctx, sharingKey{}, true)
}

// A share is one call's view of a transaction.
type share struct {
	tx      kv.Tx
	attempt kv.Attempt
	// reader overlaps the reads of all calls.
	reader  kv.Reader
	bundles *bundles.Window
}

// A gatherer forms groups from calls of one kind.
type gatherer struct {
	// readerOf returns the reader that the calls share. If it is nil, they read from the transaction.
	readerOf func(kv.Tx) kv.Reader

	mu   sync.Mutex
	open *group
}

// A group is the calls of one transaction, which the first of them runs.
type group struct {
	calls  []func(share) error
	cancel context.CancelFunc
	done   chan struct{}
	err    error
}

// run runs a call in a transaction, which it may share if ctx is from WithSharing. It returns the engine's error unconverted.
func (q *gatherer) run(ctx context.Context, d *db.DB, call func(share) error) error {
	if ctx.Value(sharingKey{}) == nil {
		return q.transact(ctx, d, call)
	}

	g := q.runInGroup(ctx, d, call)
	if g.err == nil || len(g.calls) == 1 {
		return g.err
	}

	// Another call may be at fault.
	unknown := kv.OutcomeOf(g.err) == kv.Unknown
	return q.transact(ctx, d, func(s share) error {
		s.attempt.MayHaveCommitted = s.attempt.MayHaveCommitted || unknown
		return call(s)
	})
}

// runInGroup adds a call to a group, and returns that when its transaction has ended.
func (q *gatherer) runInGroup(ctx context.Context, d *db.DB, call func(share) error) *group {
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()

	g, first := q.join(call, cancel)
	if !first {
		// The call writes to its caller's variables, so that cannot return while the transaction runs.
		stop := context.AfterFunc(ctx, g.cancel)
		defer stop()
		<-g.done
		return g
	}

	pause.For(ctx, gatherTime)
	q.seal(g)
	g.err = db.Safely(func() error { return q.transact(ctx, d, g.calls...) })
	close(g.done)
	return g
}

func (q *gatherer) join(call func(share) error, cancel context.CancelFunc) (g *group, first bool) {
	q.mu.Lock()
	defer q.mu.Unlock()

	first = q.open == nil || len(q.open.calls) == maxSharers
	if first {
		q.open = &group{cancel: cancel, done: make(chan struct{})}
	}
	q.open.calls = append(q.open.calls, call)
	return q.open, first
}

func (q *gatherer) seal(g *group) {
	q.mu.Lock()
	defer q.mu.Unlock()
	if q.open == g {
		q.open = nil
	}
}

func (q *gatherer) transact(ctx context.Context, d *db.DB, calls ...func(share) error) error {
	return d.Run(ctx, func(tx kv.Tx, attempt kv.Attempt) error {
		var r kv.Reader = tx
		if q.readerOf != nil {
			r = q.readerOf(tx)
		}

		window := bundles.NewWindow(len(calls), MaxEventBlocks)
		return db.Interleave(r, len(calls), func(r kv.Reader, i int) error {
			return calls[i](share{tx: tx, attempt: attempt, reader: r, bundles: window})
		})
	})
}
