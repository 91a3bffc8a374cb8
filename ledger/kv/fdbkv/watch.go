//go:build fdb

package fdbkv

import (
	"bytes"
	"context"
	"sync"
	"time"

	"github.com/apple/foundationdb/bindings/go/src/fdb"

	"github.com/coffer-ledger/coffer/ledger/kv"
)

// maxWatches is the maximum number of watches per connection, across all Stores that share the connection.
const maxWatches = 10_000

// watch is a FoundationDB watch backed by polling.
type watch struct {
	done   chan struct{}
	cancel context.CancelFunc
	once   sync.Once
	future fdb.FutureNil
}

func (w *watch) Done() <-chan struct{} { return w.done }

func (w *watch) Cancel() { w.cancel() }

func (w *watch) fire() { w.once.Do(func() { close(w.done) }) }

// Watch implements kv.Store. It creates the watch in a separate read-only transaction. A watch can be lost when its
// storage server changes, so the key is also polled every Options.WatchPoll.
func (s *Store) Watch(ctx context.Context, key []byte) (kv.Watch, error) {
	if e := checkKey("watch", key); e != nil {
		return nil, e
	}
	if s.watches.Add(1) > maxWatches {
		s.watches.Add(-1)
		return nil, &kv.Error{Code: kv.CodeTooManyWatches, Op: "watch"}
	}
	future, initial, err := s.setWatch(ctx, key)
	if err != nil {
		s.watches.Add(-1)
		return nil, err
	}
	wctx, cancel := context.WithCancel(context.WithoutCancel(ctx))
	stop := context.AfterFunc(ctx, cancel)
	w := &watch{done: make(chan struct{}), cancel: cancel, future: future}
	go func() {
		future.BlockUntilReady()
		cancel()
	}()
	go func() {
		defer s.watches.Add(-1)
		defer stop()
		s.poll(wctx, key, initial)
		cancel()
		future.Cancel()
		w.fire()
	}()
	return w, nil
}

// setWatch reads the key and sets the watch at the same version. It returns the watch and the key's value.
func (s *Store) setWatch(ctx context.Context, key []byte) (fdb.FutureNil, []byte, error) {
	begun, err := s.Begin(ctx)
	if err != nil {
		return nil, nil, err
	}
	defer begun.Cancel()
	t := begun.(*tx)
	initial, err := t.tr.Snapshot().Get(fdb.Key(key)).Get()
	if err != nil {
		return nil, nil, t.readError("watch", err)
	}
	future := t.tr.Watch(fdb.Key(key))
	if err := t.tr.Commit().Get(); err != nil {
		future.Cancel()
		return nil, nil, t.readError("watch", err)
	}
	return future, initial, nil
}

// poll returns when the key's value differs from its initial value, the watch fires or is canceled, or the store is
// closed.
func (s *Store) poll(ctx context.Context, key, initial []byte) {
	tick := time.NewTicker(s.opt.WatchPoll)
	defer tick.Stop()
	for {
		select {
		case <-ctx.Done():
			return
		case <-s.closed:
			return
		case <-tick.C:
		}
		var current []byte
		err := kv.Read(ctx, s, kv.Options{}, func(r kv.Reader) error {
			v, ok, err := r.Get(key).Wait()
			current = nil
			if ok {
				current = append([]byte{}, v...)
			}
			return err
		})
		if err == nil && (!bytes.Equal(current, initial) || (current == nil) != (initial == nil)) {
			return
		}
	}
}
