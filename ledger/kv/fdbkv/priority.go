//go:build fdb

package fdbkv

import (
	"context"
	"time"

	"github.com/coffer-ledger/coffer/ledger/kv"
)

// admissionDivisor limits batch-priority transactions that are waiting for a read version to a quarter of their timeout
// and a quarter of the store's transaction slots.
const admissionDivisor = 4

// beginBatch starts a transaction with batch priority and waits for its read version, which is where FoundationDB
// throttles. If the cluster withholds it but serves the default priority, the error is CodeThrottled.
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

// admit begins a transaction under ctx and waits for its read version. It returns an error if the context wait is done
// first.
func (s *Store) admit(ctx, wait context.Context) (*tx, error) {
	select {
	case s.admitting <- struct{}{}:
		defer func() { <-s.admitting }()
	case <-wait.Done():
		return nil, kv.ContextError(wait, "begin")
	}
	t, err := s.begin(ctx)
	if err != nil {
		return nil, err
	}
	stop := context.AfterFunc(wait, t.tr.Cancel)
	_, err = t.ReadVersion()
	if !stop() && err == nil {
		err = kv.ContextError(wait, "begin")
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
