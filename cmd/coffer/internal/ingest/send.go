package ingest

import (
	"context"
	"errors"
	"hash/maphash"
	"io"
	"sync"
	"time"

	"golang.org/x/sync/errgroup"

	"github.com/coffer-ledger/coffer/cmd/coffer/internal/terminal"
	cofferv1 "github.com/coffer-ledger/coffer/proto/gen/coffer/v1"
)

// maxDeferred limits the deferred rows, which wait for the response to an earlier row with the same order and benefit.
const maxDeferred = 10_000

// maxKeys limits the keys in one sendGroup.
const maxKeys = 1 << 20

// Options configures how rows are converted to commands and sent.
type Options struct {
	Budget  string // budget for all rows
	Attempt uint32
	TTL     time.Duration // TTL of the holds
	Commit  bool          // commit each hold immediately
	Batch   int           // rows per call
	// Concurrency is the maximum number of calls in flight.
	Concurrency int
	// ExecuteBulk sends rows and returns one status per row. An error aborts the import.
	ExecuteBulk func(context.Context, *cofferv1.ExecuteBulkRequest) (*cofferv1.ExecuteBulkResponse, error)
}

// Importer sends rows in concurrent batches. It reserves each batch and then, if configured, commits the accepted
// rows.
//
// A row's key is its order and benefit. A row whose key has already occurred is deferred until all earlier rows have a
// response. The first row for a key therefore always wins, and a batch never contains a key twice.
type Importer struct {
	opt   Options
	start time.Time
	seed  maphash.Seed

	mu      sync.Mutex
	sum     Summary
	rejects *Rejects
	// sent, answered and accepted count the rows that were sent, got a response and were accepted.
	sent, answered, accepted int
	// acceptedKeys holds the key hashes of accepted rows, at about ten bytes each. A collision is unlikely even in a
	// billion rows, and would affect only the reported total, not the ledger.
	acceptedKeys map[uint64]struct{}
}

// New returns an importer that records rejected rows in rejects.
func New(opt Options, rejects *Rejects) *Importer {
	return &Importer{
		opt: opt, start: time.Now(), seed: maphash.MakeSeed(), rejects: rejects,
		sum: Summary{Totals: map[string]int64{}}, acceptedKeys: map[uint64]struct{}{},
	}
}

// Summary returns the results so far. If stopped is set, it also counts the rows that have no response or were not
// sent.
func (imp *Importer) Summary(stopped bool) Summary {
	imp.mu.Lock()
	defer imp.mu.Unlock()
	sum := imp.sum
	sum.Seconds = time.Since(imp.start).Seconds()
	if stopped {
		sum.Unanswered = imp.sent - imp.answered
		sum.Unsent = sum.Rows - sum.Rejected - imp.accepted - sum.Skipped - sum.Unanswered
	}
	sum.Reasons = imp.rejects.reasons()
	sum.Rejects, sum.Truncated = imp.rejects.shown(), imp.rejects.count > MaxShown
	return sum
}

// Sent reports whether any row has been sent to the server.
func (imp *Importer) Sent() bool {
	imp.mu.Lock()
	defer imp.mu.Unlock()
	return imp.sent > 0
}

// Run sends all rows of the file.
func (imp *Importer) Run(ctx context.Context, src *File) error {
	w := imp.newSendGroup(ctx)
	var deferred []row
	for {
		r, rej, err := src.next()
		if errors.Is(err, io.EOF) {
			imp.update(func(s *Summary) { s.NotData = src.table.Skipped })
			break
		}
		if err == nil {
			imp.update(func(*Summary) { err = imp.rejects.checkMemory() })
		}
		if err != nil {
			return errors.Join(err, w.wait())
		}
		imp.countRow()
		if rej != nil {
			imp.reject(*rej)
			continue
		}
		if !w.add(r) {
			deferred = append(deferred, r)
		}
		if len(deferred) >= maxDeferred {
			if err := w.wait(); err != nil {
				return err
			}
			if deferred, err = imp.sendDeferred(ctx, deferred); err != nil {
				return err
			}
			w = imp.newSendGroup(ctx)
			w.blockKeys(deferred)
		}
		if w.failed() {
			break
		}
		if len(w.keys) >= maxKeys { // start a new group to bound memory
			if err := w.wait(); err != nil {
				return err
			}
			w = imp.newSendGroup(ctx)
			w.blockKeys(deferred)
		}
	}
	err := w.wait()
	for err == nil && len(deferred) > 0 {
		deferred, err = imp.sendDeferred(ctx, deferred)
	}
	return err
}

// SkipRest counts the remaining rows of an import that stopped early. Invalid rows among them are left for the next
// run to report.
func (imp *Importer) SkipRest(src *File) {
	for {
		if _, _, err := src.next(); err != nil {
			return
		}
		imp.countRow()
	}
}

// sendDeferred sends deferred rows in a new group and returns those that must be deferred again.
func (imp *Importer) sendDeferred(ctx context.Context, rows []row) (deferred []row, err error) {
	w := imp.newSendGroup(ctx)
	for _, r := range rows {
		if !w.add(r) {
			deferred = append(deferred, r)
		}
	}
	return deferred, w.wait()
}

// sendGroup is a group of rows with distinct keys, which can be sent concurrently.
type sendGroup struct {
	imp   *Importer
	ctx   context.Context
	group *errgroup.Group
	keys  map[uint64]struct{}
	batch []row
}

func (imp *Importer) newSendGroup(ctx context.Context) *sendGroup {
	g, ctx := errgroup.WithContext(ctx)
	g.SetLimit(imp.opt.Concurrency)
	return &sendGroup{imp: imp, ctx: ctx, group: g, keys: map[uint64]struct{}{}}
}

// add adds a row and returns true. It returns false if the row's key is already in the group; the caller then
// defers the row. Keys are hashed, and a collision is harmless because it only causes a needless deferral.
func (w *sendGroup) add(r row) bool {
	k := w.imp.key(r)
	if _, ok := w.keys[k]; ok {
		return false
	}
	w.keys[k] = struct{}{}
	w.batch = append(w.batch, r)
	if len(w.batch) == w.imp.opt.Batch {
		w.flush()
	}
	return true
}

func (imp *Importer) key(r row) uint64 { return maphash.String(imp.seed, r.order+"\x00"+r.benefit) }

// blockKeys excludes the keys of deferred rows from the group, so that no row overtakes an earlier row with the same
// key.
func (w *sendGroup) blockKeys(rows []row) {
	for _, r := range rows {
		w.keys[w.imp.key(r)] = struct{}{}
	}
}

func (w *sendGroup) failed() bool { return w.ctx.Err() != nil }

func (w *sendGroup) flush() {
	batch := w.batch
	w.batch = nil
	w.group.Go(func() error { return w.imp.send(w.ctx, batch) })
}

// wait flushes the last batch and waits for all responses.
func (w *sendGroup) wait() error {
	if len(w.batch) > 0 {
		w.flush()
	}
	return w.group.Wait()
}

// update calls fn while holding imp.mu, so fn may also access the Importer's other guarded fields.
func (imp *Importer) update(fn func(*Summary)) {
	imp.mu.Lock()
	defer imp.mu.Unlock()
	fn(&imp.sum)
}

func (imp *Importer) countRow() { imp.update(func(s *Summary) { s.Rows++ }) }

// recordAccepted counts an accepted row. The flags report whether its Reserve and its Commit took effect in this
// run, as opposed to being replayed or not sent.
func (imp *Importer) recordAccepted(r row, reserved, committed bool) {
	key := imp.key(r)
	imp.update(func(s *Summary) {
		if _, duplicate := imp.acceptedKeys[key]; duplicate {
			s.Doubles++
		} else {
			imp.acceptedKeys[key] = struct{}{}
			s.Totals[r.currency] += r.amount
		}
		imp.answered++
		imp.accepted++
		if reserved {
			s.Reserved++
		}
		if committed {
			s.Committed++
		}
		if !reserved && !committed {
			s.Replayed++
		}
	})
}

func (imp *Importer) reject(r Reject) {
	imp.mu.Lock()
	defer imp.mu.Unlock()
	imp.sum.Rejected++
	imp.rejects.add(r)
}

// recordRejected counts a row that the server rejected.
func (imp *Importer) recordRejected(r row, e *cofferv1.CommandError) {
	d := e.GetDetail()
	field := d.GetField()
	imp.update(func(*Summary) { imp.answered++ })
	imp.reject(Reject{Line: r.line, Field: field, Code: d.GetReason(), Reason: terminal.Rejection(d, field), Order: r.order, Key: r.benefit, record: r.record, raw: r.raw})
}
