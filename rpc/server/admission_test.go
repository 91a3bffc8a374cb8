package server

import (
	"bytes"
	"context"
	"net/http"
	"net/http/httptest"
	"slices"
	"strings"
	"testing"
	"time"

	"connectrpc.com/connect/v2"
	"github.com/prometheus/client_golang/prometheus"
	"github.com/prometheus/client_golang/prometheus/testutil"

	"github.com/coffer-ledger/coffer/ledger"
	"github.com/coffer-ledger/coffer/ledger/store/audit"
	"github.com/coffer-ledger/coffer/ledger/store/schema"
	"github.com/coffer-ledger/coffer/ledger/store/storetest"
	cofferv1 "github.com/coffer-ledger/coffer/proto/gen/coffer/v1"
	"github.com/coffer-ledger/coffer/proto/gen/coffer/v1/cofferv1connect"
	"github.com/coffer-ledger/coffer/rpc/client"
	"github.com/coffer-ledger/coffer/rpc/server/internal/procedures"
)

// busy is a server whose calls block until the test releases them.
type busy struct {
	Node
	url     string
	reg     *prometheus.Registry
	entered chan struct{} // signalled for each admitted call
	hold    chan struct{} // closed to release the calls
}

func (b *busy) stay() {
	b.entered <- struct{}{}
	<-b.hold
}

func (b *busy) Audit(context.Context, func(string, uint64)) (*audit.Report, error) {
	b.stay()
	return &audit.Report{}, nil
}

// newBusy returns a server with four slots of each kind.
func newBusy(t *testing.T) *busy {
	t.Helper()
	b := &busy{reg: prometheus.NewRegistry(), entered: make(chan struct{}, 64), hold: make(chan struct{})}
	exec := &fakeExec{do: func(c ledger.Command) (ledger.Result, error) {
		b.stay()
		return accepted(c), nil
	}}
	cfg := DefaultConfig()
	cfg.MaxCommandCalls, cfg.MaxCalls, cfg.MaxScans, cfg.MaxEventStreams, cfg.MaxWorkStreams = 4, 4, 4, 4, 4

	st := storetest.New(t)
	for _, tenant := range []string{"hot", "quiet"} {
		openBudget(st, ledger.BudgetID{Tenant: tenant, Key: "spring"})
	}

	// A read or a scan of a budget stays in its first read of that budget's row.
	served, engine := hookReads(st)
	engine.onRead(func(key []byte) error {
		if bytes.HasPrefix(key, st.Keys.Table(schema.TableBudget)) {
			b.stay()
		}
		return nil
	})

	deps := BareDeps(served, exec)
	b.Node = deps.Node
	deps.Node, deps.Registerer = b, b.reg
	server, err := NewServer(cfg, deps)
	if err != nil {
		t.Fatal(err)
	}
	hs := httptest.NewUnstartedServer(server)
	hs.Config.Protocols = new(http.Protocols)
	hs.Config.Protocols.SetHTTP1(true)
	hs.Start()
	t.Cleanup(hs.Close)
	b.url = hs.URL
	return b
}

func (b *busy) client(t *testing.T, tenant string) *client.Client {
	t.Helper()
	c := client.New(b.url, client.WithTenant(tenant), client.WithMaxAttempts(1), client.WithoutBatching(), client.WithAttemptTimeout(time.Minute))
	t.Cleanup(c.Close)
	return c
}

// unary starts a call and returns its error if it finishes without being admitted.
func (b *busy) unary(ended chan<- error, call func() error) error {
	err := make(chan error, 1)
	go func() { err <- call() }()
	select {
	case <-b.entered:
		go func() { ended <- <-err }()
		return nil
	case e := <-err:
		return e
	}
}

// A tenant that saturates one kind of call leaves slots for other tenants and for its own calls of other kinds.
func TestCallsLeavePlacesToOthers(t *testing.T) {
	b := newBusy(t)
	ctx, leave := context.WithCancel(t.Context())
	defer leave()
	ended := make(chan error, 64)
	kinds := []struct {
		kind, things string
		open         func(c *client.Client) error
	}{
		{"command", "calls with commands", func(c *client.Client) error {
			return b.unary(ended, func() error { _, err := c.Reserve(ctx, reserveRequest()); return err })
		}},
		{"scan", "replays, verifications and audits", func(c *client.Client) error {
			return b.unary(ended, func() error { _, err := c.VerifyChain(ctx, "spring"); return err })
		}},
		{"scan", "replays, verifications and audits", func(c *client.Client) error {
			return b.unary(ended, func() error { _, err := c.Replay(ctx, &cofferv1.ReplayRequest{Budget: "spring"}); return err })
		}},
		{"work_stream", "work streams", func(c *client.Client) error {
			s, err := c.Queue().Work(ctx, &cofferv1.WorkRequest{Queue: "q", Worker: "w"})
			if err != nil {
				return err
			}
			_, err = s.Receive()
			return err
		}},
		{"event_stream", "event streams", func(c *client.Client) error {
			s, err := c.Events().Subscribe(ctx, &cofferv1.SubscribeRequest{})
			if err != nil {
				return err
			}
			_, err = s.Receive()
			return err
		}},
		{"other", "calls", func(c *client.Client) error {
			return b.unary(ended, func() error { _, err := c.GetBudget(ctx, "spring"); return err })
		}},
	}
	hot, quiet := b.client(t, "hot"), b.client(t, "quiet")
	refused := func(err error, unit, value, limit string) {
		t.Helper()
		e := toClientError(err)
		want := "OVERLOADED: open " + value + " " + unit + ` of tenant "hot" exceed its share of this node: reduce concurrency (allowed: ` + limit + ")"
		if e.Code != connect.CodeUnavailable || !strings.HasPrefix(e.Error(), want) || e.Detail.GetRetryAfterMs() == 0 {
			t.Errorf("got  %v\nwant %s", e, want)
		}
	}
	for _, i := range []int{0, 1, 3, 4, 5} {
		for range 2 {
			if err := kinds[i].open(hot); err != nil {
				t.Errorf("%s of the hot tenant: %v", kinds[i].kind, err)
			}
		}
	}
	for _, k := range kinds {
		refused(k.open(hot), k.things, "3", "2")
	}
	for _, i := range []int{0, 2, 3, 4, 5} {
		if err := kinds[i].open(quiet); err != nil {
			t.Errorf("%s of the quiet tenant: %v", kinds[i].kind, err)
		}
	}
	want := `
# HELP coffer_rpc_open_calls Open calls, by kind.
# TYPE coffer_rpc_open_calls gauge
coffer_rpc_open_calls{kind="command"} 3
coffer_rpc_open_calls{kind="event_stream"} 3
coffer_rpc_open_calls{kind="other"} 3
coffer_rpc_open_calls{kind="scan"} 3
coffer_rpc_open_calls{kind="work_stream"} 3
# HELP coffer_rpc_tenant_limited_total Calls rejected because their tenant had used its share of the node's slots, by kind.
# TYPE coffer_rpc_tenant_limited_total counter
coffer_rpc_tenant_limited_total{kind="command"} 1
coffer_rpc_tenant_limited_total{kind="event_stream"} 1
coffer_rpc_tenant_limited_total{kind="other"} 1
coffer_rpc_tenant_limited_total{kind="scan"} 2
coffer_rpc_tenant_limited_total{kind="work_stream"} 1
`
	if err := testutil.GatherAndCompare(b.reg, strings.NewReader(want), "coffer_rpc_open_calls", "coffer_rpc_tenant_limited_total"); err != nil {
		t.Error(err)
	}
	close(b.hold)
	for range 9 { // three of each unary kind
		if err := <-ended; err != nil {
			t.Error(err)
		}
	}
	// A slot is released just after the response is sent, so allow retries.
	retrying := client.New(b.url, client.WithTenant("hot"), client.WithoutBatching(), client.WithAttemptTimeout(time.Minute))
	defer retrying.Close()
	if _, err := retrying.Reserve(ctx, reserveRequest()); err != nil {
		t.Errorf("a place that was given back: %v", err)
	}
}

// Calls that cover all tenants are admitted even if the named tenant is at its limit, and do not use its slots.
func TestOperatorsCallsAreNoTenants(t *testing.T) {
	b := newBusy(t)
	ended := make(chan error, 16)
	hot := b.client(t, "hot")
	opened := 0
	open := func(call func() error) {
		t.Helper()
		if err := b.unary(ended, call); err != nil {
			t.Errorf("before its part is taken: %v", err)
			return
		}
		opened++
	}
	audit := func() error { _, err := hot.Audit(t.Context(), nil); return err }
	verify := func() error { _, err := hot.VerifyChain(t.Context(), "spring"); return err }
	read := func() error { _, err := hot.GetBudget(t.Context(), "spring"); return err }
	for range 2 {
		open(read)
		open(verify)
	}
	for _, call := range []func() error{read, verify} {
		if e := toClientError(call()); e.Detail.GetReason() != string(ledger.Overloaded) || e.Detail.GetLimit() != "2" {
			t.Errorf("above the tenant's part: %v", e)
		}
	}
	if _, err := hot.GetStatus(t.Context()); err != nil {
		t.Errorf("GetStatus: %v", err)
	}
	open(audit)
	e := toClientError(audit())
	want := "OVERLOADED: open 2 replays, verifications and audits of cross-tenant calls exceed their share of this node: reduce concurrency (allowed: 1)"
	if !strings.HasPrefix(e.Error(), want) {
		t.Errorf("got  %v\nwant %s", e, want)
	}
	close(b.hold)
	for range opened {
		if err := <-ended; err != nil {
			t.Error(err)
		}
	}
}

// A call that panics releases its slot.
func TestPanicsTakeNoPlaces(t *testing.T) {
	cfg := DefaultConfig()
	cfg.MaxCommandCalls = 1
	reg := prometheus.NewRegistry()
	exec := &fakeExec{do: func(ledger.Command) (ledger.Result, error) { panic("a fault") }}
	deps := emptyDeps(t, exec)
	deps.Registerer = reg
	server, err := NewServer(cfg, deps)
	if err != nil {
		t.Fatal(err)
	}
	hs := httptest.NewServer(server)
	defer hs.Close()
	c := client.New(hs.URL, client.WithMaxAttempts(1), client.WithoutBatching(), client.WithProtocol(client.ProtocolConnect))
	defer c.Close()
	for range 3 {
		_, err := c.Reserve(t.Context(), reserveRequest())
		if e := toClientError(err); e.Code != connect.CodeInternal {
			t.Errorf("got %v, want a failed call", e)
		}
	}
	want := strings.NewReader(`
# HELP coffer_rpc_open_calls Open calls, by kind.
# TYPE coffer_rpc_open_calls gauge
coffer_rpc_open_calls{kind="command"} 0
coffer_rpc_open_calls{kind="event_stream"} 0
coffer_rpc_open_calls{kind="other"} 0
coffer_rpc_open_calls{kind="scan"} 0
coffer_rpc_open_calls{kind="work_stream"} 0
`)
	if err := testutil.GatherAndCompare(reg, want, "coffer_rpc_open_calls"); err != nil {
		t.Error(err)
	}
}

// Every procedure of the command services is either a read or of the kind Command.
func TestCommandsGoThroughTheirDoor(t *testing.T) {
	rpc := connect.NewServer()
	cofferv1connect.RegisterBudgetServiceHandler(rpc, &budgetService{})
	cofferv1connect.RegisterCreditServiceHandler(rpc, &creditService{})
	cofferv1connect.RegisterReservationServiceHandler(rpc, &reservationService{})
	n := 0
	for spec := range rpc.Specs() {
		method := spec.Procedure[strings.LastIndexByte(spec.Procedure, '/')+1:]
		reads := strings.HasPrefix(method, "Get") || strings.HasPrefix(method, "List") || strings.HasPrefix(method, "Find") || slices.Contains([]string{"Statement", "Preview", "PriceCart"}, method)
		if isCommand := procedures.Of(spec.Procedure).Kind == procedures.Command; isCommand == reads {
			t.Errorf("%s has the wrong call limit", spec.Procedure)
		}
		if !reads {
			n++
		}
	}
	for _, row := range procedures.All() {
		if row.Kind == procedures.Command {
			n--
		}
	}
	if n != 0 {
		t.Errorf("%d more procedures bring commands than the call limits know", n)
	}
}

func TestConfigNamesEveryBound(t *testing.T) {
	cfg := DefaultConfig()
	cfg.MaxCommandCalls, cfg.MaxCalls, cfg.MaxEventStreams, cfg.MaxWorkStreams, cfg.MaxScans = 0, 0, -1, 1<<20+1, 0
	err := cfg.Validate()
	for _, want := range []string{
		"max_command_calls is 0", "max_calls is 0 (allowed: 1 to 1048576)", "max_event_streams is -1", "max_work_streams is 1048577", "max_scans is 0",
	} {
		if err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("error %v does not say %q", err, want)
		}
	}
}
