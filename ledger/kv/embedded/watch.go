package embedded

import (
	"context"
	"fmt"
	"sync"

	"github.com/coffer-ledger/coffer/internal/invariant"
	"github.com/coffer-ledger/coffer/ledger/kv"
	"github.com/coffer-ledger/coffer/ledger/kv/internal/limits"
)

// watches indexes a store's watches by key hash. A collision causes a spurious wake-up, which is allowed.
type watches struct {
	mu     sync.Mutex
	limit  int
	n      int // the number of open watches
	closed bool
	byHash map[uint64]map[*watch]struct{}
}

// watch implements kv.Watch.
type watch struct {
	set    *watches
	hash   uint64
	key    []byte
	done   chan struct{}
	closed bool        // guarded by set.mu
	stop   func() bool // detaches from the context
}

var _ kv.Watch = (*watch)(nil)

// Watch implements kv.Store. A watch fires on any write to the key, even if the value does not change.
func (s *Store) Watch(ctx context.Context, key []byte) (kv.Watch, error) {
	if ctx.Err() != nil {
		return nil, kv.ContextError(ctx, "watch")
	}
	if err := limits.CheckReadKey("watch", key); err != nil {
		return nil, err
	}
	w := &watch{set: &s.watches, hash: s.hash(key), key: append([]byte(nil), key...), done: make(chan struct{})}
	ws := &s.watches
	ws.mu.Lock()
	defer ws.mu.Unlock()
	if ws.closed {
		return nil, &kv.Error{Code: kv.CodeClosed, Op: "watch"}
	}
	if ws.n >= ws.limit {
		return nil, &kv.Error{Code: kv.CodeTooManyWatches, Op: "watch", Detail: fmt.Sprintf("at most %d allowed", ws.limit)}
	}
	if ws.byHash[w.hash] == nil {
		ws.byHash[w.hash] = make(map[*watch]struct{})
	}
	ws.byHash[w.hash][w] = struct{}{}
	ws.n++
	w.stop = context.AfterFunc(ctx, w.Cancel)
	return w, nil
}

// Done implements kv.Watch.
func (w *watch) Done() <-chan struct{} { return w.done }

// Cancel implements kv.Watch.
func (w *watch) Cancel() {
	w.set.mu.Lock()
	defer w.set.mu.Unlock()
	w.set.end(w)
}

// end closes w if it is open. The caller must hold mu.
func (ws *watches) end(w *watch) {
	invariant.Locked(&ws.mu, "watches.end")
	if w.closed {
		return
	}
	w.closed = true
	w.stop()
	delete(ws.byHash[w.hash], w)
	if len(ws.byHash[w.hash]) == 0 {
		delete(ws.byHash, w.hash)
	}
	ws.n--
	close(w.done)
}

// publishAndFire calls publish and fires the watches on the keys that the group wrote. It holds mu throughout, so a
// watch created concurrently either fires or starts from the published state. The watches are selected before publish
// is called, because the write sets may be reused from then on. They fire after publish, so that a reader that wakes up
// sees the change.
func (ws *watches) publishAndFire(g *group, publish func()) {
	ws.mu.Lock()
	defer ws.mu.Unlock()
	var hit []*watch
	if ws.n > 0 {
		for _, r := range g.winners {
			hit = ws.match(r.writes, hit)
		}
	}
	publish()
	for _, w := range hit {
		ws.end(w)
	}
}

// match appends the watches that w triggers to hit.
func (ws *watches) match(w *writeSet, hit []*watch) []*watch {
	w.eachPoint(func(p point) {
		for x := range ws.byHash[p.hash] {
			hit = append(hit, x)
		}
	})
	for i := range w.ops {
		o := &w.ops[i]
		if o.kind != opClearRange {
			continue
		}
		for _, set := range ws.byHash {
			for x := range set {
				if (span{o.key, o.value}).contains(x.key) {
					hit = append(hit, x)
				}
			}
		}
	}
	return hit
}

// closeAll ends all watches and rejects new ones.
func (ws *watches) closeAll() {
	ws.mu.Lock()
	defer ws.mu.Unlock()
	ws.closed = true
	for _, set := range ws.byHash {
		for w := range set {
			ws.end(w)
		}
	}
}

func (ws *watches) count() int {
	ws.mu.Lock()
	defer ws.mu.Unlock()
	return ws.n
}
