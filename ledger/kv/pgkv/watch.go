package pgkv

import (
	"bytes"
	"context"
	"maps"
	"slices"
	"time"

	"github.com/coffer-ledger/coffer/internal/pause"
	"github.com/coffer-ledger/coffer/ledger/kv"
)

const (
	// watchPoll is the interval at which all watched keys are read together. LISTEN would not pass through a pooler.
	watchPoll  = 100 * time.Millisecond
	maxWatches = 10_000
)

type watch struct {
	context.Context // provides Done
	cancel          context.CancelFunc
	key, value      []byte
	exists          bool
}

func (w *watch) Cancel() { w.cancel() }

// Watch implements kv.Store.
func (s *Store) Watch(ctx context.Context, key []byte) (kv.Watch, error) {
	w := &watch{key: clone(key)}
	err := kv.Read(ctx, s, kv.Options{}, func(r kv.Reader) (err error) {
		w.value, w.exists, err = r.Get(key).Wait()
		return err
	})
	if err != nil {
		return nil, err
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	if err := s.usable(ctx, "watch"); err != nil {
		return nil, err
	}
	if len(s.watches) >= maxWatches {
		return nil, &kv.Error{Code: kv.CodeTooManyWatches, Op: "watch"}
	}
	w.Context, w.cancel = context.WithCancel(ctx)
	s.watches[w] = struct{}{}
	return w, nil
}

// openWatches forgets the watches that have ended, and returns the others.
func (s *Store) openWatches() []*watch {
	s.mu.Lock()
	defer s.mu.Unlock()
	maps.DeleteFunc(s.watches, func(w *watch, _ struct{}) bool { return w.Err() != nil })
	return slices.Collect(maps.Keys(s.watches))
}

func (s *Store) pollWatches() {
	for pause.For(s.life, watchPoll) {
		_ = kv.Read(s.life, s, kv.Options{}, s.fireChanged) // after a failure, the next poll finds the changes
	}
	for _, w := range s.openWatches() {
		w.Cancel()
	}
}

func (s *Store) fireChanged(r kv.Reader) error {
	watches := s.openWatches()
	reads := make([]kv.Value, len(watches))
	for i, w := range watches {
		reads[i] = r.Get(w.key)
	}
	for i, w := range watches {
		value, exists, err := reads[i].Wait()
		if err != nil {
			return err
		}
		if exists != w.exists || !bytes.Equal(value, w.value) {
			w.Cancel()
		}
	}
	return nil
}
