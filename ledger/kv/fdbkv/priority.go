//go:build fdb

package fdbkv

import (
	"context"
	"time"

	"github.com/coffer-ledger/coffer/ledger/kv"
)

// admissionDivisor limits the resources spent on waiting for read versions with batch priority. A transaction waits for
// at most a quarter of its timeout, and waiting transactions use at most a quarter of the store's slots.
const admissionDivisor = 4

// beginBatch starts a transaction with batch priority and waits for its read version, because FoundationDB throttles by
// delaying read versions. If the version does not arrive in time although a request with default priority succeeds,
// beginBatch returns an error with CodeThrottled.
func (s *Store) beginBatch(ctx context.Context) (*tx, error) {
	wait, cancel := context.WithTimeout(ctx, s.timeout(ctx)/admissionDivisor)
	defer cancel()
	t, err := s.admit(ctx, wait)
	if err == nil || wait.Err() == nil || ctx.Err() != nil {
		return t, err
	}
	if err := s.readVersion(ctx); err != nil {
		return nil, err
	}
	s.throttled.Add(1)
	return nil, &kv.Error{Code: kv.CodeThrottled, Op: "begin", Note: "the cluster is too busy for work with batch priority"}
}

// admit begins a transaction that runs under ctx, and waits for its read version. waitCtx limits only that wait: admit
// returns an error if waitCtx is done before the version arrives.
func (s *Store) admit(ctx, waitCtx context.Context) (*tx, error) {
	select {
	case s.admitting <- struct{}{}:
		defer func() { <-s.admitting }()
	case <-waitCtx.Done():
		return nil, kv.ContextError(waitCtx, "begin")
	}
	t, err := s.begin(ctx)
	if err != nil {
		return nil, err
	}
	if err := t.open(); err != nil {
		t.Cancel()
		return nil, err
	}
	stop := context.AfterFunc(waitCtx, t.abort)
	_, err = t.ReadVersion()
	if !stop() && err == nil {
		err = kv.ContextError(waitCtx, "begin")
	}
	if err != nil {
		t.Cancel()
		return nil, err
	}
	return t, nil
}

// timeout returns the time that a transaction beginning now may take.
func (s *Store) timeout(ctx context.Context) time.Duration {
	if d, ok := ctx.Deadline(); ok {
		return max(time.Millisecond, min(s.opt.Timeout, time.Until(d)))
	}
	return s.opt.Timeout
}
