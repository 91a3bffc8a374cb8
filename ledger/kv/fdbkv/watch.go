//go:build fdb

package fdbkv

import (
	"bytes"
	"context"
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
	// initial is nil if the key was absent.
	key, initial []byte
}

func (w *watch) Done() <-chan struct{} { return w.done }

func (w *watch) Cancel() { w.cancel() }

// Watch implements kv.Store. It creates the watch in a separate read-only transaction. A watch can be lost when its
// storage server changes, so all watched keys are also polled together every Options.WatchPoll.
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

	watching, cancel := context.WithCancel(ctx)
	w := &watch{done: make(chan struct{}), cancel: cancel, key: bytes.Clone(key), initial: initial}
	s.polled.Store(w, nil)
	s.startPolling.Do(func() { go s.pollWatches() })

	go func() {
		future.BlockUntilReady()
		cancel()
	}()
	go func() {
		select {
		case <-watching.Done():
		case <-s.closed:
		}

		future.Cancel()
		s.polled.Delete(w)
		s.watches.Add(-1)
		close(w.done)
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
	t := begun.(*tx) //nolint:errcheck // Begin returns no other type
	initial, _, err := t.Snapshot().Get(key).Wait()
	if err != nil {
		return nil, nil, err
	}
	future := t.tr.Watch(fdb.Key(key))
	if err := t.tr.Commit().Get(); err != nil {
		future.Cancel()
		return nil, nil, t.readError("watch", err)
	}
	return future, initial, nil
}

// pollWatches runs until the store is closed.
func (s *Store) pollWatches() {
	tick := time.NewTicker(s.opt.WatchPoll)
	defer tick.Stop()
	for {
		select {
		case <-s.closed:
			return
		case <-tick.C:
		}

		// The list precedes the read version, so no watch is compared with a value that is older than its own.
		var watches []*watch
		for w := range s.polled.Range {
			watches = append(watches, w.(*watch)) //nolint:errcheck // the map has no other keys
		}
		if len(watches) == 0 {
			continue
		}

		// After a failure, the next poll finds the changes.
		_ = kv.Read(context.Background(), s, kv.Options{}, func(r kv.Reader) error { return fireChanged(r, watches) })
	}
}

func fireChanged(r kv.Reader, watches []*watch) error {
	reads := make([]kv.Value, len(watches))
	for i, w := range watches {
		reads[i] = r.Get(w.key)
	}

	for i, w := range watches {
		value, exists, err := reads[i].Wait()
		if err != nil {
			return err
		}

		existed := w.initial != nil
		if exists != existed || !bytes.Equal(value, w.initial) {
			w.cancel()
		}
	}
	return nil
}
