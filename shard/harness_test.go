package shard

import (
	"context"
	"fmt"
	"runtime"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/coffer-ledger/coffer/ledger"
	"github.com/coffer-ledger/coffer/ledger/kv"
	"github.com/coffer-ledger/coffer/ledger/kv/testengine"
	"github.com/coffer-ledger/coffer/ledger/store"
	"github.com/coffer-ledger/coffer/ledger/store/storetest"
	"github.com/coffer-ledger/coffer/ledger/store/views"
)

// gate is a kv.Store whose commits can be blocked or failed by the test.
type gate struct {
	kv.Store
	mu      sync.Mutex
	closed  chan struct{} // if non-nil, commits block until it is closed
	waiting chan struct{} // signaled for each blocked commit
	answer  func(n int) (err error, land bool)
	commits int
	away    int // number of transactions that fail to begin
	// mark is a substring to look for in committed keys; marked records the first commit that contained it.
	mark   string
	marked int
}

func newGate(s kv.Store) *gate { return &gate{Store: s, waiting: make(chan struct{}, 1024)} }

func (g *gate) Begin(ctx context.Context) (kv.Tx, error) {
	g.mu.Lock()
	away := g.away > 0
	g.away = max(0, g.away-1)
	g.mu.Unlock()
	if away {
		return nil, &kv.Error{Code: kv.CodeDatabaseLocked, Op: "begin"}
	}
	tx, err := g.Store.Begin(ctx)
	return &gateTx{Tx: tx, g: g}, err
}

func (g *gate) shut() (open func()) {
	g.mu.Lock()
	defer g.mu.Unlock()
	ch := make(chan struct{})
	g.closed = ch
	return func() {
		g.mu.Lock()
		g.closed = nil
		g.mu.Unlock()
		close(ch)
	}
}

// pass unblocks one commit.
func (g *gate) pass() {
	g.mu.Lock()
	closed := g.closed
	g.mu.Unlock()
	closed <- struct{}{}
}

type gateTx struct {
	kv.Tx
	g     *gate
	wrote bool
	mark  bool
}

func (t *gateTx) Set(k, v []byte) {
	t.wrote = true
	t.mark = t.mark || (t.g.mark != "" && strings.Contains(string(k), t.g.mark))
	t.Tx.Set(k, v)
}

func (t *gateTx) Commit(ctx context.Context) (kv.Stamp, error) {
	if !t.wrote { // read-only transactions are not blocked
		return t.Tx.Commit(ctx)
	}
	t.g.mu.Lock()
	closed, answer := t.g.closed, t.g.answer
	t.g.commits++
	n := t.g.commits
	if t.mark && t.g.marked == 0 {
		t.g.marked = n
	}
	t.g.mu.Unlock()
	if closed != nil {
		t.g.waiting <- struct{}{}
		<-closed
		ctx = context.WithoutCancel(ctx) // the deadline may have passed while the commit was blocked
	}
	if answer != nil {
		if err, land := answer(n); err != nil {
			if land {
				if _, cerr := t.Tx.Commit(ctx); cerr != nil {
					return kv.Stamp{}, cerr
				}
			}
			return kv.Stamp{}, err
		}
	}
	return t.Tx.Commit(ctx)
}

// harness is an executor whose store is wrapped in a gate.
type harness struct {
	t     testengine.TB
	gate  *gate
	store *storetest.Store
	*Executor
}

const tenant = "acme"

func open(t *testing.T, cfg Config) *harness {
	t.Helper()
	engine, prefix := testengine.Open(t)
	g := newGate(engine)
	return execute(cfg, g, storetest.Open(t, g, store.Options{Prefix: prefix}))
}

// newPeer returns another node that shares the store.
func (h *harness) newPeer(opt store.Options) *harness {
	return execute(DefaultConfig(), h.gate, h.store.OpenPeer(h.gate, opt))
}

func execute(cfg Config, g *gate, st *storetest.Store) *harness {
	st.Helper()
	e, err := New(cfg, st.Store)
	if err != nil {
		st.Fatal(err)
	}
	return &harness{t: st.TB, gate: g, store: st, Executor: e}
}

// awaitLanes returns once no lane runs. A lane outlives its replies, so a test must wait before it changes a setting.
func (h *harness) awaitLanes() {
	for {
		h.mu.Lock()
		busy := len(h.schedulers) > 0
		h.mu.Unlock()

		if !busy {
			return
		}
		runtime.Gosched()
	}
}

// queued returns the number of commands queued for a bucket.
func (h *harness) queued(at ledger.BucketID) int { return h.waiting(at.Budget)[at.Index] }

func (h *harness) must(c ledger.Command) ledger.Result {
	h.t.Helper()
	r, err := h.Do(context.Background(), c)
	if err != nil {
		h.t.Fatalf("%s: %v", c.Op, err)
	}
	return r
}

// start runs a command in the background.
func (h *harness) start(c ledger.Command) {
	go func() {
		if _, err := h.Do(context.Background(), c); err != nil {
			h.t.Errorf("%s: %v", c.Op, err)
		}
	}()
}

func (h *harness) refused(c ledger.Command, want ledger.Code) *ledger.Rejection {
	h.t.Helper()
	_, err := h.Do(context.Background(), c)
	return h.code(err, want)
}

func (h *harness) code(err error, want ledger.Code) *ledger.Rejection {
	h.t.Helper()
	return storetest.WantCode(h.t, want, err)
}

func budget(name string) ledger.BudgetID { return ledger.BudgetID{Tenant: tenant, Key: name} }

func orderKey(i int) ledger.OrderKey {
	return ledger.OrderKey{Tenant: tenant, Order: fmt.Sprintf("o%04d", i), Benefit: "coupon:A"}
}

// funded creates and funds a budget.
func (h *harness) funded(name string, buckets int, amount int64, p ledger.Policy) ledger.BudgetID {
	h.t.Helper()
	id := budget(name)
	h.must(ledger.Command{Op: ledger.OpCreate, Budget: id, Currency: "BRL", Buckets: buckets, Policy: p})
	h.must(ledger.Command{Op: ledger.OpFund, Budget: id, Amount: amount, Currency: "BRL", ID: "fund " + name})
	return id
}

func reserve(b ledger.BudgetID, i int, amount int64) ledger.Command {
	return ledger.Command{Op: ledger.OpReserve, Key: orderKey(i), Budget: b, Amount: amount, Currency: "BRL", TTL: time.Minute}
}

func (h *harness) totals(b ledger.BudgetID) ledger.Balances {
	h.t.Helper()
	v, err := h.store.Budget(context.Background(), b)
	if err != nil {
		h.t.Fatal(err)
	}
	for _, k := range v.Buckets {
		if err := k.Balances.Check(0); err != nil {
			h.t.Errorf("bucket %s: %v", k.ID, err)
		}
	}
	return v.Total
}

func count(es []views.Entry, t ledger.EntryType) int {
	n := 0
	for _, e := range es {
		if e.Type == t {
			n++
		}
	}
	return n
}
