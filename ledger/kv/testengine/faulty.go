package testengine

import (
	"context"
	"sync"

	"github.com/coffer-ledger/coffer/internal/pause"
	"github.com/coffer-ledger/coffer/ledger/kv"
	"github.com/coffer-ledger/coffer/ledger/kv/embedded"
)

// Faulty wraps any engine to inject faults into write commits, like embedded.Faults.OnCommit. Delayed commits are
// abandoned when the test ends.
func Faulty(t TB, s kv.Store, onCommit func() embedded.Fault) kv.Store {
	t.Helper()
	f := &faulty{Store: s, onCommit: onCommit, ending: make(chan struct{})}
	t.Cleanup(func() { close(f.ending); f.late.Wait() })
	return f
}

type faulty struct {
	kv.Store
	onCommit func() embedded.Fault
	ending   chan struct{}  // closed when the test ends
	late     sync.WaitGroup // delayed commits that have not been applied yet
}

func (f *faulty) Begin(ctx context.Context) (kv.Tx, error) {
	// A delayed commit must outlive the caller's context.
	txCtx, cancel := context.WithCancel(context.WithoutCancel(ctx))
	stop := context.AfterFunc(ctx, cancel)
	tx, err := f.Store.Begin(txCtx)
	if err != nil {
		stop()
		cancel()
		return nil, err
	}
	return &faultyTx{Tx: tx, f: f, stop: stop, cancel: cancel}, nil
}

type faultyTx struct {
	kv.Tx
	f      *faulty
	stop   func() bool // detaches the transaction from the caller's context
	cancel func()      // cancels the transaction's own context
	wrote  bool
	late   bool // set once the commit is delayed; commitLate then ends the transaction
}

func (t *faultyTx) Set(k, v []byte)       { t.wrote = true; t.Tx.Set(k, v) }
func (t *faultyTx) Clear(k []byte)        { t.wrote = true; t.Tx.Clear(k) }
func (t *faultyTx) ClearRange(r kv.Range) { t.wrote = true; t.Tx.ClearRange(r) }
func (t *faultyTx) Add(k, operand []byte) { t.wrote = true; t.Tx.Add(k, operand) }
func (t *faultyTx) SetStampedKey(k []byte, at int, v []byte) {
	t.wrote = true
	t.Tx.SetStampedKey(k, at, v)
}

func (t *faultyTx) SetStampedValue(k, v []byte, at int) {
	t.wrote = true
	t.Tx.SetStampedValue(k, v, at)
}
func (t *faultyTx) AddWriteConflict(r kv.Range) { t.wrote = true; t.Tx.AddWriteConflict(r) }

func (t *faultyTx) Cancel() {
	if !t.late {
		t.end()
	}
}

func (t *faultyTx) end() {
	t.stop()
	t.Tx.Cancel()
	t.cancel()
}

func (t *faultyTx) Commit(ctx context.Context) (kv.Stamp, error) {
	if !t.wrote {
		return t.Tx.Commit(ctx)
	}
	fault := t.f.onCommit()
	if fault.Latency > 0 && !pause.For(ctx, fault.Latency) {
		return kv.Stamp{}, kv.ContextError(ctx, "commit")
	}
	injected := func(c kv.Code) error { return &kv.Error{Code: c, Op: "commit", Detail: "injected"} }
	switch fault.Kind {
	case embedded.FaultConflict:
		return kv.Stamp{}, injected(kv.CodeConflict)
	case embedded.FaultUnknownLost:
		return kv.Stamp{}, injected(kv.CodeCommitUnknown)
	case embedded.FaultUnknownLanded:
		if _, err := t.Tx.Commit(ctx); err != nil {
			return kv.Stamp{}, err
		}
		return kv.Stamp{}, injected(kv.CodeCommitUnknown)
	case embedded.FaultTimeoutLate:
		t.stop()
		t.late = true
		t.f.late.Go(func() { t.commitLate(fault) })
		return kv.Stamp{}, injected(kv.CodeTimedOut)
	}
	return t.Tx.Commit(ctx)
}

// commitLate commits when the test releases the fault, unless the test ends first.
func (t *faultyTx) commitLate(fault embedded.Fault) {
	defer t.end()
	var stamp kv.Stamp
	err := error(&kv.Error{Code: kv.CodeClosed, Op: "commit"})
	select {
	case <-fault.Release:
		stamp, err = t.Tx.Commit(context.Background())
	case <-t.f.ending:
	}
	if fault.Landed != nil {
		fault.Landed(stamp, err)
	}
}
