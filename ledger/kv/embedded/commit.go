package embedded

import (
	"context"
	"errors"
	"fmt"
	"time"

	"github.com/coffer-ledger/coffer/internal/invariant"
	"github.com/coffer-ledger/coffer/ledger/kv"
	"github.com/coffer-ledger/coffer/ledger/kv/embedded/folder"
)

// request is a transaction in the commit pipeline. It owns the read and write sets, because the caller may stop
// waiting.
type request struct {
	reads  *readSet // nil when nothing was read
	writes *writeSet
	// version is the read version, or nil if the transaction only writes. The request keeps a reference to it until the
	// reply, so that the conflict history retains all writes made after that version.
	version *readVersion
	readAt  time.Time
	stamp   kv.Stamp
	err     error
	done    chan struct{}
	// ordered is closed when the caller may call overlap. Both are nil for an ordinary transaction.
	ordered chan struct{}
	overlap func()
}

// Commit implements kv.Tx.
func (t *tx) Commit(ctx context.Context) (kv.Stamp, error) {
	if t.ended {
		return kv.Stamp{}, &kv.Error{Code: kv.CodeUsedTx, Op: "commit"}
	}
	defer t.Cancel()
	if t.err != nil {
		return kv.Stamp{}, t.err
	}
	if t.writes == nil || t.writes.empty() {
		return kv.Stamp{}, t.awaitDurable(ctx)
	}
	if err := t.checkSize(); err != nil {
		return kv.Stamp{}, err
	}
	s := t.store
	if s.opt.ReadOnly {
		return kv.Stamp{}, &kv.Error{Code: kv.CodeDatabaseLocked, Op: "commit", Cause: folder.ErrReadOnly}
	}
	if ctx.Err() != nil {
		return kv.Stamp{}, kv.ContextError(ctx, "commit")
	}
	return s.faults.commit(ctx, s, t.toRequest())
}

func (t *tx) checkSize() error {
	size := t.writes.bytes
	if t.reads != nil {
		size += t.reads.bytes
	}
	if size > kv.MaxTxBytes {
		return &kv.Error{
			Code: kv.CodeTxTooLarge, Op: "commit",
			Detail: fmt.Sprintf("%d bytes with conflict ranges, at most %d allowed", size, kv.MaxTxBytes),
		}
	}
	return nil
}

// toRequest transfers the transaction's buffers to a new request.
func (t *tx) toRequest() *request {
	r := &request{reads: t.reads, writes: t.writes, version: t.version, readAt: t.readAt, done: make(chan struct{})}
	if t.overlap != nil {
		r.ordered, r.overlap = make(chan struct{}), t.overlap
	}
	t.reads, t.writes, t.version = nil, nil, nil
	return r
}

// run submits a request to the pipeline and waits for the result.
func (s *Store) run(ctx context.Context, r *request) (kv.Stamp, error) {
	if err := s.submit(ctx, r); err != nil {
		s.drop(r)
		return kv.Stamp{}, err
	}
	if r.overlap != nil {
		s.awaitOrdered(ctx, r)
	}
	stamp, err := s.wait(ctx, r)
	if failed := new(kv.Error); errors.As(err, &failed) && failed.Code == kv.CodeIO {
		s.stats.unknown.Add(1)
	}
	return stamp, err
}

// wait waits for the result of r.
func (s *Store) wait(ctx context.Context, r *request) (kv.Stamp, error) {
	select {
	case <-r.done:
		return r.stamp, r.err
	default:
	}
	select {
	case <-r.done:
		return r.stamp, r.err
	case <-ctx.Done():
		return kv.Stamp{}, kv.ContextError(ctx, "commit")
	case <-s.failed:
		// The pipeline may be stuck in Pebble, so do not wait for it.
		select {
		case <-r.done:
			return r.stamp, r.err
		default:
			return kv.Stamp{}, &kv.Error{Code: kv.CodeIO, Op: "commit", Cause: s.Failure()}
		}
	}
}

// submit queues r. If it returns an error, r will never commit.
func (s *Store) submit(ctx context.Context, r *request) error {
	s.closing.RLock()
	defer s.closing.RUnlock()
	if s.closed {
		return &kv.Error{Code: kv.CodeClosed, Op: "commit"}
	}
	if err := s.rejectIfFailed(); err != nil {
		return err
	}
	select {
	case s.queue <- r:
		return nil
	case <-ctx.Done():
		return kv.ContextError(ctx, "commit")
	case <-s.failed:
		return s.rejectIfFailed()
	}
}

// rejectIfFailed returns the error for commits after the store has failed, or nil. Such commits definitely have no
// effect, so the code is not CodeIO, which implies an unknown outcome.
func (s *Store) rejectIfFailed() error {
	if err := s.Failure(); err != nil {
		return &kv.Error{Code: kv.CodeDatabaseLocked, Op: "commit", Cause: err}
	}
	return nil
}

// drop frees a request that never entered the pipeline.
func (s *Store) drop(r *request) {
	if r.version != nil {
		s.versions.release(r.version)
	}
	if r.reads != nil {
		r.reads.release()
	}
	r.writes.release()
}

// complete releases a request's read version and read set, and wakes its caller. It does not release the write set,
// which the conflict history still uses.
func (s *Store) complete(r *request) {
	if invariant.Enabled && r.err == nil {
		published := s.versions.latest()
		invariant.Check(r.stamp.Version() > 0 && r.stamp.Version() <= published,
			"commit at version %d is acknowledged, but the published version is %d", r.stamp.Version(), published)
	}
	if r.version != nil {
		s.versions.release(r.version)
		r.version = nil
	}
	if r.reads != nil {
		r.reads.release()
		r.reads = nil
	}
	close(r.done)
}

// Failure returns the reason the store rejects commits, or nil if it is healthy. Restart the process to recover; all
// acknowledged commits are on disk.
func (s *Store) Failure() error {
	if err := s.failure.Load(); err != nil {
		return *err
	}
	return nil
}

// Failed returns a channel that is closed when the store fails. Failure then returns the reason.
func (s *Store) Failed() <-chan struct{} { return s.failed }

// fail makes the store reject all further commits, and records err if it is the first failure. If a commit is stalled,
// waiting for a flush or compaction that may now never finish, fail also abandons Pebble.
func (s *Store) fail(err error) {
	reason := fmt.Errorf("%w: %w; commits are refused until the process is restarted", ErrFailed, err)
	if !s.failure.CompareAndSwap(nil, &reason) {
		return
	}
	close(s.failed)
	if s.stalled.Load() {
		s.abandon(err)
	}
}

// abandon fails the store and marks Pebble as unusable. The store then never closes Pebble or waits for it.
func (s *Store) abandon(err error) {
	s.abandonOnce.Do(func() {
		s.versions.frozen.Store(true)
		s.abandonErr = err
		close(s.abandoned)
	})
	s.fail(err)
}

// ErrFailed is wrapped by the error of every commit after a disk failure.
var ErrFailed = errors.New("store stopped after a disk failure")
