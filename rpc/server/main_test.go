package server

import (
	"context"
	"errors"
	"net/http"
	"net/http/httptest"
	"reflect"
	"sync"
	"testing"
	"time"

	"connectrpc.com/connect/v2"
	"connectrpc.com/connect/v2/connectproto"
	"github.com/prometheus/client_golang/prometheus"
	"github.com/rs/zerolog"

	"github.com/coffer-ledger/coffer/ledger"
	"github.com/coffer-ledger/coffer/ledger/kv/testengine"
	"github.com/coffer-ledger/coffer/ledger/store"
	"github.com/coffer-ledger/coffer/ledger/store/audit"
	"github.com/coffer-ledger/coffer/ledger/store/storetest"
	cofferv1 "github.com/coffer-ledger/coffer/proto/gen/coffer/v1"
	"github.com/coffer-ledger/coffer/rpc/client"
)

func TestMain(m *testing.M) {
	testengine.MoreParallel()
	testengine.Main(m)
}

var epoch = time.Date(2026, 3, 1, 12, 0, 0, 0, time.UTC)

// fakeExec validates like the real executor, replies with do and records the commands.
type fakeExec struct {
	mu  sync.Mutex
	ran []ledger.Command
	do  func(ledger.Command) (ledger.Result, error)
}

func (f *fakeExec) Do(_ context.Context, c ledger.Command) (ledger.Result, error) {
	c = c.Normalize()
	if r := c.Validate(); r != nil {
		return ledger.Result{}, r
	}
	f.mu.Lock()
	f.ran = append(f.ran, c)
	do := f.do
	f.mu.Unlock()
	if do != nil {
		return do(c)
	}
	return accepted(c), nil
}

func (f *fakeExec) DoAll(ctx context.Context, cs []ledger.Command) []ledger.Reply {
	out := make([]ledger.Reply, len(cs))
	for i, c := range cs {
		out[i].Result, out[i].Err = f.Do(ctx, c)
	}
	return out
}

func (f *fakeExec) commands() []ledger.Command {
	f.mu.Lock()
	defer f.mu.Unlock()
	return append([]ledger.Command(nil), f.ran...)
}

// accepted returns a successful result for any command.
func accepted(c ledger.Command) ledger.Result {
	if c.Op.OnBudget() {
		def := &ledger.Budget{
			ID: c.Budget, Currency: c.Currency, State: ledger.BudgetOpen, Policy: c.Policy,
			Epoch: ledger.Epoch{Number: 1, Buckets: uint16(max(c.Buckets, 1))}, Created: epoch,
		}
		return ledger.Result{Budget: c.Budget, Definition: def, Totals: ledger.Balances{Funded: c.Amount, Available: c.Amount}}
	}
	bucket := ledger.BucketID{Budget: ledger.BudgetID{Tenant: c.Key.Tenant, Funder: "acme", Key: "spring"}, Index: 3}
	return ledger.Result{
		Key: c.Key, Attempt: c.Attempt, Budget: bucket.Budget,
		Outcome: ledger.Outcome{
			State: ledger.StateReserved, Amount: c.Amount, Held: c.Amount, Expires: epoch.Add(c.TTL), At: epoch, Bucket: bucket, Seq: 42,
		},
	}
}

// same compares replies, including their rejections, which have no causes here.
func same(a, b any) bool { return reflect.DeepEqual(a, b) }

// BareDeps is bare.Deps. The tests of this package cannot import that, so bare_test.go sets it.
var BareDeps func(*store.Store, Executor) Deps

// fakeNode is a node whose audit, rebuilding and cluster a test controls.
type fakeNode struct {
	Node
	status Status
	ready  bool
	// err is the error of RebuildExpiry and Cluster.
	err   error
	audit func(ctx context.Context, progress func(string, uint64)) (*audit.Report, error)
}

func (f *fakeNode) Status(context.Context) Status { return f.status }

func (f *fakeNode) Ready() bool { return f.ready }

func (f *fakeNode) Cluster(context.Context) (ClusterStatus, error) { return ClusterStatus{}, f.err }

func (f *fakeNode) Audit(ctx context.Context, progress func(string, uint64)) (*audit.Report, error) {
	if f.audit != nil {
		return f.audit(ctx, progress)
	}
	progress("entries", 10)
	progress("entries", 20) // usually throttled
	progress("events", 1)
	return &audit.Report{
		Checks: []audit.Check{{Name: "balances", Statement: "they add up", Checked: 20}}, Entries: 20,
		Totals: map[string]ledger.Balances{"BRL": {Funded: 1, Available: 1}, "AUD": {}},
	}, nil
}

func (f *fakeNode) RebuildExpiry(_ context.Context, progress func(scanned, written uint64)) error {
	progress(1, 1)
	progress(500, 20)
	return f.err
}

// testEnv is a running server with a fake executor and node, and the store of storeWithSpring.
type testEnv struct {
	exec   *fakeExec
	node   *fakeNode
	store  *storetest.Store
	engine *hookedEngine // sees the reads of the server, but not those of store
	url    string
	reg    *prometheus.Registry
	logs   *syncBuffer
}

type syncBuffer struct {
	mu sync.Mutex
	b  []byte
}

func (s *syncBuffer) Write(p []byte) (int, error) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.b = append(s.b, p...)
	return len(p), nil
}

func (s *syncBuffer) String() string {
	s.mu.Lock()
	defer s.mu.Unlock()
	return string(s.b)
}

func newEnv(t *testing.T, wrap ...func(http.Handler) http.Handler) *testEnv {
	t.Helper()
	return newEnvWithDeps(t, func(*Deps) {}, wrap...)
}

// newEnvWithDeps is like newEnv with modified dependencies.
func newEnvWithDeps(t *testing.T, change func(*Deps), wrap ...func(http.Handler) http.Handler) *testEnv {
	t.Helper()
	return newEnvWithConfig(t, DefaultConfig(), change, wrap...)
}

// newEnvWithConfig is like newEnvWithDeps with a custom configuration.
func newEnvWithConfig(t *testing.T, cfg Config, change func(*Deps), wrap ...func(http.Handler) http.Handler) *testEnv {
	t.Helper()
	w := &testEnv{exec: &fakeExec{}, node: &fakeNode{ready: true}, store: storeWithSpring(t), reg: prometheus.NewRegistry(), logs: &syncBuffer{}}
	w.node.status = Status{Version: "v1", NodeID: "n1", Store: "embedded", OldestOverdue: 1500 * time.Millisecond}

	var served *store.Store
	served, w.engine = hookReads(w.store)
	deps := BareDeps(served, w.exec)
	w.node.Node = deps.Node
	deps.Node, deps.Registerer, deps.Log = w.node, w.reg, zerolog.New(w.logs)
	change(&deps)

	server, err := NewServer(cfg, deps)
	if err != nil {
		t.Fatal(err)
	}
	var h http.Handler = server
	for _, f := range wrap {
		h = f(h)
	}
	hs := httptest.NewUnstartedServer(h)
	hs.Config.Protocols = new(http.Protocols)
	hs.Config.Protocols.SetHTTP1(true)
	hs.Config.Protocols.SetUnencryptedHTTP2(true)
	hs.Start()
	t.Cleanup(hs.Close)
	w.url = hs.URL
	return w
}

func (w *testEnv) client(t *testing.T, opts ...client.Option) *client.Client {
	t.Helper()
	c := client.New(w.url, append([]client.Option{client.WithAttemptTimeout(time.Minute)}, opts...)...) // tolerate a loaded machine
	t.Cleanup(c.Close)
	return c
}

// refusal returns err as a client error that has a detail.
func refusal(t *testing.T, err error) *client.Error {
	t.Helper()
	var e *client.Error
	if !errors.As(err, &e) {
		t.Fatalf("error is %T %v, want *Error", err, err)
	}
	if e.Detail == nil {
		t.Fatalf("error has no detail: %v", err)
	}
	return e
}

// toClientError converts a generated client's error to the form that Client's methods return.
func toClientError(err error) *client.Error {
	e := &client.Error{Code: connect.CodeOf(err), Cause: err}
	var wire *connect.Error
	if errors.As(err, &wire) {
		for _, d := range wire.Details() {
			if m, err := connectproto.UnmarshalErrorDetail(d); err == nil {
				e.Detail, _ = m.(*cofferv1.ErrorDetail)
			}
		}
	}
	return e
}
