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
	"github.com/coffer-ledger/coffer/ledger/kv"
	"github.com/coffer-ledger/coffer/ledger/kv/testengine"
	"github.com/coffer-ledger/coffer/ledger/store"
	"github.com/coffer-ledger/coffer/ledger/store/audit"
	"github.com/coffer-ledger/coffer/ledger/store/db"
	"github.com/coffer-ledger/coffer/ledger/store/lists"
	"github.com/coffer-ledger/coffer/ledger/store/schema"
	"github.com/coffer-ledger/coffer/ledger/store/views"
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

// fakeStore serves reads. Anything that a test has not set is not found.
type fakeStore struct {
	Reader
	err     error
	tenants []string
	pages   []db.Page
	cutoff  time.Time
	bucket  *uint16
	query   lists.Query

	commandToPreview []ledger.Command
	audit            func(ctx context.Context, progress func(string, uint64)) (*audit.Report, error)
}

func (f *fakeStore) Budget(_ context.Context, id ledger.BudgetID) (*views.Budget, error) {
	f.tenants = append(f.tenants, id.Tenant)
	if f.err != nil {
		return nil, f.err
	}
	if id.Key != "spring" || id.Tenant != "default" {
		return nil, ledger.BudgetMissing(id)
	}
	v := &views.Budget{Total: ledger.Balances{Funded: 100, Available: 60, Reserved: 40}}
	v.Budget = ledger.Budget{ID: id, Currency: "BRL", State: ledger.BudgetFrozen, Epoch: ledger.Epoch{Number: 1, Buckets: 2}, Created: epoch}
	v.Buckets = []ledger.Bucket{
		{ID: ledger.BucketID{Budget: id}, Balances: ledger.Balances{Funded: 100, Available: 60, Reserved: 40}, Seq: 7},
		{ID: ledger.BucketID{Budget: id, Index: ledger.Unallocated}},
	}
	return v, nil
}

// Preview reports a hold of 40 on a budget of 100.
func (f *fakeStore) Preview(_ context.Context, c ledger.Command) (store.Preview, error) {
	f.commandToPreview = append(f.commandToPreview, c)
	after, err := f.Budget(context.Background(), ledger.BudgetID{Tenant: "default", Key: "spring"})
	if err != nil {
		return store.Preview{}, err
	}
	before := *after
	before.Total = ledger.Balances{Funded: 100, Available: 100}
	return store.Preview{Reply: ledger.Reply{Result: accepted(c)}, Before: &before, After: after}, nil
}

func (f *fakeStore) Changes(_ context.Context, id ledger.BudgetID, p db.Page) ([]ledger.Change, string, error) {
	f.pages = append(f.pages, p)
	return []ledger.Change{{
		Key: "k", BudgetReceipt: ledger.BudgetReceipt{Op: ledger.OpUpdate, Budget: id, At: epoch, Version: 2},
		Fields: []ledger.FieldChange{{Field: "policy.late_commit", From: "REJECT", To: "RECLAIM"}},
	}}, "more", f.err
}

func (f *fakeStore) Budgets(_ context.Context, tenant string, p db.Page) ([]views.Budget, string, error) {
	f.tenants, f.pages = append(f.tenants, tenant), append(f.pages, p)
	if f.err != nil {
		return nil, "", f.err
	}
	if p.Token != "" {
		return nil, "", &ledger.Rejection{
			Code: ledger.BadPageToken, Field: "page_token", Value: p.Token, Limit: "a token from the same list", Message: "was not issued by this list",
		}
	}
	return nil, "more", nil
}

func (f *fakeStore) Reservation(_ context.Context, k ledger.OrderKey) (*ledger.Reservation, error) {
	return &ledger.Reservation{Key: k, Attempts: []ledger.Attempt{
		{Number: 2, State: ledger.StateCommitted, Created: epoch},
		{Number: 1, State: ledger.StateRejected, Created: epoch, Receipts: []ledger.Receipt{
			{Op: ledger.OpReserve, Request: []byte{1}, Rejection: ledger.InsufficientBudget},
		}},
	}}, nil
}

func (f *fakeStore) Entries(_ context.Context, id ledger.BudgetID, bucket *uint16, p db.Page) ([]views.Entry, string, error) {
	f.bucket, f.pages = bucket, append(f.pages, p)
	peer := ledger.BucketID{Budget: id, Index: 1}
	return []views.Entry{{
		Entry: ledger.Entry{
			Seq: 9, Type: ledger.EntryMoveOut, Delta: ledger.Balances{Funded: -5, Available: -5}, After: ledger.Balances{Funded: 1, Available: 1}, Peer: &peer,
		},
		Bucket: ledger.BucketID{Budget: id}, Time: epoch,
	}}, "", nil
}

func (f *fakeStore) List(ctx context.Context, q lists.Query, p db.Page) (lists.Page, error) {
	f.query, f.pages = q, append(f.pages, p)
	res, _ := f.Reservation(ctx, ledger.OrderKey{Tenant: q.Budget.Tenant, Order: "o", Benefit: "b"})
	job, _ := f.Reservation(ctx, ledger.ChargeKey(q.Budget.Tenant, "j"))
	return lists.Page{Found: []lists.Match{{Reservation: res, Attempt: 2}, {Reservation: job, Attempt: 1}}, Next: "more"}, f.err
}

func (f *fakeStore) Find(ctx context.Context, tenant, id string, _ db.Page) (lists.Finding, error) {
	res, _ := f.Reservation(ctx, ledger.OrderKey{Tenant: tenant, Order: id, Benefit: "b"})
	return lists.Finding{Reservations: []*ledger.Reservation{res}, Refused: []string{"o-9"}}, f.err
}

func (*fakeStore) Now() time.Time { return epoch }

func (f *fakeStore) VerifyChain(ctx context.Context, id ledger.BudgetID) (*audit.Replay, error) {
	return f.Replay(ctx, id, time.Time{})
}

func (f *fakeStore) Replay(_ context.Context, id ledger.BudgetID, cutoff time.Time) (*audit.Replay, error) {
	f.cutoff = cutoff
	if f.err != nil {
		return nil, f.err
	}
	return &audit.Replay{
		Budget: ledger.Budget{ID: id, Currency: "BRL"}, Cutoff: cutoff, Total: ledger.Balances{Funded: 3, Available: 3},
		Buckets: []audit.BucketReplay{{
			Bucket: ledger.BucketID{Budget: id}, Seq: 4, Entries: 4, Blocks: 2, Head: [32]byte{0xab},
			Replayed: ledger.Balances{Funded: 3, Available: 3}, Stored: ledger.Balances{Funded: 3, Available: 2},
			Verdict: audit.Verdict{Problem: "available is 2, the entries say 3"},
		}},
	}, nil
}

func (f *fakeStore) Explain(_ context.Context, tenant, order, benefit string) (*views.Explanation, error) {
	res, _ := f.Reservation(context.Background(), ledger.OrderKey{Tenant: tenant, Order: order, Benefit: "b" + benefit})
	return &views.Explanation{Order: order, Reservations: []ledger.Reservation{*res}, Timeline: []views.TimelineEvent{
		{Time: epoch, Benefit: "b", Attempt: 1, Op: ledger.OpExpire, Text: "the hold lapsed"},
		{Time: epoch, Calls: &schema.Calls{CallKey: schema.CallKey{Reason: ledger.IllegalState}, Count: 3, Last: epoch.Add(time.Second), Correlations: []string{"c-2", "c-1"}}},
	}}, nil
}

func (f *fakeStore) Audit(ctx context.Context, progress func(string, uint64)) (*audit.Report, error) {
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

func (f *fakeStore) Evidence(_ context.Context, _ ledger.BucketID, _ uint64, see func([]kv.KeyValue) error) error {
	return errors.Join(f.err, see([]kv.KeyValue{{Key: []byte("k"), Value: []byte("v")}}))
}

func (f *fakeStore) RebuildExpiry(_ context.Context, progress func(scanned, written uint64)) error {
	progress(1, 1)
	progress(500, 20)
	return f.err
}

// testEnv is a running server with fake dependencies.
type testEnv struct {
	exec  *fakeExec
	store *fakeStore
	url   string
	reg   *prometheus.Registry
	logs  *syncBuffer
	ready bool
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
	w := &testEnv{exec: &fakeExec{}, store: &fakeStore{}, reg: prometheus.NewRegistry(), logs: &syncBuffer{}, ready: true}
	deps := Deps{
		Executor: w.exec, Reader: w.store, Lists: w.store, Previewer: w.store, Maintainer: w.store, Registerer: w.reg, Log: zerolog.New(w.logs),
		Ready: func() bool { return w.ready },
		Status: func(context.Context) Status {
			return Status{Version: "v1", NodeID: "n1", Store: "embedded", OldestOverdue: 1500 * time.Millisecond}
		},
	}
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
