//go:build fdb

package fdbkv

import (
	"context"
	"errors"

	"github.com/apple/foundationdb/bindings/go/src/fdb"

	"github.com/coffer-ledger/coffer/ledger/kv"
)

// maxKeptBytes is the most data that a committed transaction keeps until it is garbage collected.
const maxKeptBytes = 8 << 10

// Commit implements kv.Tx. If ctx is done during the call, the outcome is unknown, because the cancellation may come
// too late to stop the commit.
func (t *tx) Commit(ctx context.Context) (stamp kv.Stamp, err error) {
	if t.ended {
		return stamp, &kv.Error{Code: kv.CodeUsedTx, Op: "commit"}
	}
	defer t.Cancel()

	if t.err != nil {
		return stamp, t.err
	}
	if ctx.Err() != nil { // fail before sending the commit
		return stamp, kv.ContextError(ctx, "commit")
	}

	// FoundationDB checks nothing for a transaction that has only read, so the client library need not hear of its commit.
	if t.wrote {
		stamp, err = t.commitWrites(ctx)
	}
	t.committed = err == nil
	return stamp, err
}

func (t *tx) commitWrites(ctx context.Context) (stamp kv.Stamp, err error) {
	ticket, err := t.requestTicket()
	if err != nil {
		return stamp, wrap("begin", err)
	}
	defer ticket.cancel()

	stampRead := t.tr.GetVersionstamp()
	stop := context.AfterFunc(ctx, t.abort)
	err = t.tr.Commit().Get()
	stop()

	switch {
	case err != nil && ctx.Err() != nil:
		err = kv.ContextError(ctx, "commit")
	case err != nil:
		err = wrap("commit", err)
	default:
		stamp, err = stampOf(stampRead)
	}
	if err != nil {
		t.s.count(err, true)
		return stamp, t.s.responses.explain(err, t.began)
	}

	t.s.commits.Add(1)
	t.s.responses.record()
	ticket.wait(ctx)
	return stamp, nil
}

// noCommitVersion is FoundationDB's error for the stamp of a transaction that turned out to write nothing, for example
// because it only cleared an empty range.
const noCommitVersion = 2021

// stampOf returns the stamp of a successful commit. If a cancellation or timeout has made the stamp unavailable,
// stampOf reports an unknown outcome. It cannot return a zero stamp instead, because that would mean that nothing was
// written.
func stampOf(f fdb.FutureKey) (stamp kv.Stamp, _ error) {
	versionstamp, err := f.Get()
	if err != nil && !errors.Is(err, fdb.Error{Code: noCommitVersion}) {
		return stamp, &kv.Error{Code: kv.CodeCommitUnknown, Op: "commit", Detail: "the stamp is unavailable", Cause: err}
	}

	copy(stamp[:10], versionstamp)
	return stamp, nil
}

func (t *tx) Cancel() {
	if t.ended {
		return
	}
	t.ended = true
	defer func() { <-t.s.slots }()
	if isUnused := t.stop == nil; isUnused {
		return
	}

	t.stop()
	if !t.committed || t.nativeBytes > maxKeptBytes {
		t.release()
	}
	t.s.collect(t.nativeObjects + 4) // 4 more objects: the transaction and its read version, commit and stamp futures
}

// release ends the transaction's requests, and frees its contents before the garbage collector frees its object.
func (t *tx) release() {
	t.options.Lock()
	defer t.options.Unlock()

	t.tr.Reset()
}
