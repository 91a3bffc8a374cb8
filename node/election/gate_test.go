package election

import (
	"context"
	"sync"

	"github.com/coffer-ledger/coffer/ledger/kv"
)

// gate is one node's connection to the shared store. It can block commits, as if the process were paused, or fail
// them permanently.
type gate struct {
	kv.Store
	mu       sync.Mutex
	held     chan struct{} // if not nil, writing commits block until it is closed
	dead     bool
	readOnly bool
	waiting  int // number of blocked commits
}

var errDead = &kv.Error{Code: kv.CodeClosed, Op: "begin"}

func (g *gate) Begin(ctx context.Context) (kv.Tx, error) {
	g.mu.Lock()
	dead := g.dead
	g.mu.Unlock()
	if dead {
		return nil, errDead
	}
	tx, err := g.Store.Begin(ctx)
	if err != nil {
		return nil, err
	}
	return &gateTx{Tx: tx, g: g}, nil
}

type gateTx struct {
	kv.Tx
	g     *gate
	wrote bool
}

func (t *gateTx) Set(k, v []byte) { t.wrote = true; t.Tx.Set(k, v) }
func (t *gateTx) Clear(k []byte)  { t.wrote = true; t.Tx.Clear(k) }
func (t *gateTx) Add(k, v []byte) { t.wrote = true; t.Tx.Add(k, v) }

func (t *gateTx) Commit(ctx context.Context) (kv.Stamp, error) {
	t.g.mu.Lock()
	held, dead := t.g.held, t.g.dead || t.g.readOnly && t.wrote
	if held != nil && t.wrote {
		t.g.waiting++
	}
	t.g.mu.Unlock()
	if dead {
		return kv.Stamp{}, errDead
	}
	if held != nil && t.wrote {
		<-held // a paused process ignores its deadlines too
	}
	return t.Tx.Commit(ctx)
}

func (g *gate) hold() {
	g.mu.Lock()
	defer g.mu.Unlock()
	g.held = make(chan struct{})
}

func (g *gate) release() {
	g.mu.Lock()
	defer g.mu.Unlock()
	if g.held != nil {
		close(g.held)
		g.held = nil
	}
}

func (g *gate) waits() int {
	g.mu.Lock()
	defer g.mu.Unlock()
	return g.waiting
}

func (g *gate) set(change func(*gate)) {
	g.mu.Lock()
	defer g.mu.Unlock()
	change(g)
}
