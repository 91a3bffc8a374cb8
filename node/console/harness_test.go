package console_test

import (
	"context"
	"fmt"
	"html"
	"io"
	"net/http"
	"net/http/cookiejar"
	"net/http/httptest"
	"net/url"
	"regexp"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/rs/zerolog"
	"google.golang.org/protobuf/types/known/durationpb"

	"github.com/coffer-ledger/coffer/ledger"
	"github.com/coffer-ledger/coffer/ledger/approval"
	"github.com/coffer-ledger/coffer/ledger/casefile"
	"github.com/coffer-ledger/coffer/ledger/difference"
	"github.com/coffer-ledger/coffer/ledger/kv"
	"github.com/coffer-ledger/coffer/ledger/kv/testengine"
	"github.com/coffer-ledger/coffer/ledger/region"
	"github.com/coffer-ledger/coffer/ledger/store/reconciler"
	"github.com/coffer-ledger/coffer/ledger/store/storetest"
	"github.com/coffer-ledger/coffer/node/console"
	"github.com/coffer-ledger/coffer/node/internal/outbound"
	"github.com/coffer-ledger/coffer/node/internal/outbound/channels"
	"github.com/coffer-ledger/coffer/node/internal/outbound/participants"
	"github.com/coffer-ledger/coffer/node/relay"
	cofferv1 "github.com/coffer-ledger/coffer/proto/gen/coffer/v1"
	"github.com/coffer-ledger/coffer/rpc/client"
	"github.com/coffer-ledger/coffer/rpc/server"
	"github.com/coffer-ledger/coffer/rpc/server/access"
	"github.com/coffer-ledger/coffer/rpc/server/bare"
	"github.com/coffer-ledger/coffer/shard/executors"
	"github.com/coffer-ledger/coffer/shard/facts"
	"github.com/coffer-ledger/coffer/shard/payments"
	"github.com/coffer-ledger/coffer/shard/record"
	"github.com/coffer-ledger/coffer/shard/sagas"
)

func TestMain(m *testing.M) { testengine.Main(m) }

const tenant = "t1"

// world is a store shared by any number of test nodes.
type world struct {
	*storetest.Store
	set    *atomic.Pointer[access.Set] // nil if authentication is off
	tokens map[string]string           // by id
	record *record.Record              // of the latest node
	facts  *facts.Intake               // likewise
	codeID string                      // of the personal code that populate creates

	provider access.Provider // of the next node; may be nil
	locator  server.Locator  // likewise
}

// newWorld creates a store, and one token per role with the role as its id.
func newWorld(t *testing.T, roles ...access.Roles) *world {
	t.Helper()
	w := &world{Store: storetest.New(t), tokens: map[string]string{}}
	if len(roles) == 0 {
		return w
	}
	var raw []byte
	for _, role := range roles {
		token, sum, err := access.New(role.String())
		if err != nil {
			t.Fatal(err)
		}
		if raw, err = access.Append(raw, access.Entry{ID: role.String(), Person: role.String(), Tenant: access.EveryTenant, Roles: role, Sum: sum}); err != nil {
			t.Fatal(err)
		}
		w.tokens[role.String()] = token
	}
	w.set = &atomic.Pointer[access.Set]{}
	w.load(raw)
	return w
}

func (w *world) load(raw []byte) {
	w.Helper()
	set, err := access.Parse(raw)
	if err != nil {
		w.Fatal(err)
	}
	w.set.Store(set)
}

// node returns a server with its console.
func (w *world) node(t *testing.T) *http.ServeMux {
	t.Helper()
	chain, err := executors.New(executors.DefaultConfig(), w.Store.Store, zerolog.Nop())
	if err != nil {
		t.Fatal(err)
	}
	exec, facts := chain.Shard, chain.Facts
	t.Cleanup(func() { _ = exec.Drain(context.Background()) })
	w.record, w.facts = chain.Record, facts

	deps := bare.Deps(w.Store.Store, chain.Clients)
	deps.Shard, deps.CallLog, deps.Facts = exec, chain.Record, facts
	deps.Sagas = sagas.New(w.Due, exec, participants.New(outbound.NewCaller(outbound.Deps{})), zerolog.Nop())
	deps.Payments = payments.New(w.Due, facts, exec, channels.New(outbound.Deps{}), zerolog.Nop())
	deps.EventSignals, deps.SinkDrivers = relay.NewSignals(w.Outbox, time.Second, true), relay.NewDrivers(outbound.Deps{Private: true})
	deps.Node = namedNode{deps.Node}
	deps.Sharing, deps.Provider, deps.Log = silentRegion{deps.Sharing}, w.provider, zerolog.Nop()
	if w.locator != nil {
		deps.Locator = w.locator
	}
	if w.set != nil {
		deps.Tokens = w.set.Load
	}
	cfg := server.DefaultConfig()
	cfg.DefaultTenant = tenant
	api, err := server.NewServer(cfg, deps)
	if err != nil {
		t.Fatal(err)
	}
	pages, err := console.New(api, tenant, zerolog.New(zerolog.NewTestWriter(t)))
	if err != nil {
		t.Fatal(err)
	}
	mux := http.NewServeMux()
	api.Mount(mux)
	pages.Mount(mux)
	return mux
}

func serve(t *testing.T, h http.Handler) string {
	t.Helper()
	s := httptest.NewServer(h)
	t.Cleanup(s.Close)
	return s.URL
}

// closing is a command that needs approval.
var closing = storetest.OnBudget(ledger.OpClose, "SPRING", "the season is over", 0)

// populate creates data for every page.
func (w *world) populate(at string) {
	w.Helper()
	c := w.client(at, "operator")
	ctx := context.Background()
	ok := w.must
	w.Must(storetest.Create("SPRING", 2, ledger.Policy{LateCommit: ledger.LateCase}), storetest.OnBudget(ledger.OpFund, "SPRING", "first payment", 100_000))
	for i := range 4 {
		w.Must(storetest.Reserve("SPRING", fmt.Sprint("o-", i), 1250))
	}
	ok(c.HoldOrder(ctx, couponCart("o-4", 1250)))
	w.Must(storetest.On(ledger.OpCommit, "o-1", "", 0), storetest.On(ledger.OpReverse, "o-1", "r-1", 250), storetest.On(ledger.OpRelease, "o-2", "", 0))
	ok(c.CreateWallet(ctx, &cofferv1.CreateWalletRequest{Wallet: "acme", Currency: "CREDIT"}))
	ok(c.Grant(ctx, &cofferv1.GrantRequest{Wallet: "acme", AmountMinor: 500, Currency: "CREDIT", IdempotencyKey: "allowance"}))
	ok(c.Charge(ctx, &cofferv1.ChargeRequest{JobId: "j-1", Wallet: "acme", AmountMinor: new(int64(20)), Currency: "CREDIT"}))
	ok(c.Hold(ctx, &cofferv1.HoldRequest{JobId: "j-2", Wallet: "acme", AmountMinor: 30, Currency: "CREDIT", Ttl: durationpb.New(time.Hour)}))
	ok(c.CreateSink(ctx, &cofferv1.CreateSinkRequest{Name: "bus", Config: &cofferv1.SinkConfig{Receiver: &cofferv1.SinkConfig_Kafka{
		Kafka: &cofferv1.KafkaSink{Brokers: []string{"127.0.0.1:9092"}, Topic: "coffer", Plaintext: true},
	}}}))
	for _, id := range []string{"p-1", "p-2"} {
		ok(c.StartPayment(ctx, &cofferv1.StartPaymentRequest{PaymentId: id, OrderId: "o-" + id, AmountMinor: 9990, Currency: "BRL", Channel: "acme"}))
		ok(c.ReportPayment(ctx, &cofferv1.ReportPaymentRequest{PaymentId: id, Result: cofferv1.PaymentResult_PAYMENT_RESULT_UNKNOWN, Code: "TIMEOUT"}))
	}
	ok(c.ReportPayment(ctx, &cofferv1.ReportPaymentRequest{PaymentId: "p-2", Result: cofferv1.PaymentResult_PAYMENT_RESULT_SUCCEEDED, AmountMinor: 5}))
	ok(c.StartSaga(ctx, &cofferv1.StartSagaRequest{SagaId: "o-1", Definition: `{"name":"checkout","steps":[{"name":"shipment","queue":"shipments"}]}`}))
	ok(c.CreateLimit(ctx, &cofferv1.Limit{Limit: "once", By: []string{"customer"}, Max: new(int64(1))}))
	ok(c.CreateBudget(ctx, &cofferv1.CreateBudgetRequest{Budget: "WELCOME", Currency: "BRL", Limits: []string{"once"}, Alerts: &cofferv1.BudgetAlerts{SpentPercent: 80}}))
	ok(c.FundBudget(ctx, &cofferv1.FundBudgetRequest{Budget: "WELCOME", AmountMinor: 50_000, Currency: "BRL", IdempotencyKey: "gifts"}))
	ok(c.Reserve(ctx, &cofferv1.ReserveRequest{
		OrderId: "o-6", BenefitKey: "gift", Budget: "WELCOME", AmountMinor: 900, Currency: "BRL", Ttl: durationpb.New(time.Hour), Attributes: map[string]string{"customer": "c-17"},
		Quote: &cofferv1.Quote{QuoteId: "q-1", Lines: []*cofferv1.QuoteLine{{LineId: "shirt", Quantity: 3, AmountMinor: 600}, {LineId: "hat", Quantity: 1, AmountMinor: 300}}},
	}))
	ok(c.Commit(ctx, &cofferv1.CommitRequest{OrderId: "o-6", BenefitKey: "gift"}))
	ok(w.Approvals.SetPolicy(ctx, approval.Policy{Tenant: tenant, Rules: []approval.Rule{{Op: ledger.OpClose}}}, ledger.Caller{Person: "ana"}))
	w.Refused(ledger.ApprovalRequired, closing)
	twice := casefile.Case{
		Tenant: "t1", Kind: casefile.HeldTwice, Subject: "o-3/coupon", Order: "o-3", Budget: storetest.Budget("SPRING"), Amount: 1250, Currency: "BRL",
		Evidence: "the order was quoted one coupon, and holds two",
	}
	w.Tamper(func(tx kv.Tx) { ok(nil, w.Cases.Change(tx, w.Clock.Now(), nil, []casefile.Case{twice}, "")) })
	// This case has a real cause, which its repair checks.
	cancelled := reconciler.Key{Tenant: "t1", Order: "o-4"}
	_, _, err := w.Reconciler.Orders(ctx, []reconciler.Key{cancelled}, reconciler.Look{Files: map[reconciler.Key]*difference.Line{cancelled: {State: difference.Cancelled}}})
	ok(nil, err)
	ok(c.CreateBudget(ctx, &cofferv1.CreateBudgetRequest{Budget: "WORLD", Currency: "BRL", Policy: &cofferv1.BudgetPolicy{Region: "eu"}}))
	ok(c.SetRegion(ctx, "us", "https://us.example"))
	ok(nil, w.Regions.Heard(ctx, storetest.Budget("WORLD"), region.Share{Region: "us", Currency: "BRL", State: ledger.BudgetOpen, Balances: ledger.Balances{Funded: 30_000, Available: 30_000}}))
	w.deadLetters(c, 5)
	w.populateCodes(c)
	w.catchUp()
}

// deadLetters creates n dead letters, named mail-1 and so on.
func (w *world) deadLetters(c *client.Client, n int) {
	w.Helper()
	ctx := context.Background()
	for i := range n {
		job := &cofferv1.NewJob{JobId: fmt.Sprint("mail-", i+1), Payload: []byte(`{"to":"anna"}`)}
		_, err := c.Enqueue(ctx, "mail", job)
		if err != nil {
			w.Fatal(err)
		}
		leased, err := c.Lease(ctx, &cofferv1.LeaseRequest{Queue: "mail", Worker: "w", Lease: durationpb.New(time.Minute)})
		if err != nil || len(leased) != 1 {
			w.Fatalf("%d jobs leased, %v", len(leased), err)
		}
		if _, err := c.Fail(ctx, &cofferv1.FailRequest{Queue: "mail", JobId: leased[0].GetJobId(), LeaseToken: leased[0].GetLeaseToken(), Error: "no such user", Permanent: true}); err != nil {
			w.Fatal(err)
		}
	}
}

// browser keeps cookies and follows redirects.
type browser struct {
	*testing.T
	*http.Client
	at string
	// check, if set, is called with each page that followLinks opens.
	check func(*page)
}

func newBrowser(t *testing.T, at string) *browser {
	t.Helper()
	jar, err := cookiejar.New(nil)
	if err != nil {
		t.Fatal(err)
	}
	return &browser{T: t, Client: &http.Client{Jar: jar, Timeout: time.Minute}, at: at}
}

// page is an HTTP response.
type page struct {
	status int
	url    *url.URL
	header http.Header
	body   string
}

func (b *browser) answer(res *http.Response, err error) *page {
	b.Helper()
	if err != nil {
		b.Fatal(err)
	}
	defer res.Body.Close()
	raw, err := io.ReadAll(res.Body)
	if err != nil {
		b.Fatal(err)
	}
	return &page{res.StatusCode, res.Request.URL, res.Header, string(raw)}
}

func (b *browser) open(path string) *page { b.Helper(); return b.answer(b.Get(b.at + "/" + path)) }

func (b *browser) send(path string, values ...string) *page {
	b.Helper()
	form := url.Values{}
	for i := 0; i < len(values); i += 2 {
		form.Set(values[i], values[i+1])
	}
	return b.answer(b.PostForm(b.at+"/"+path, form))
}

// login logs in with a token and returns the resulting page.
func (b *browser) login(token, to string) *page {
	b.Helper()
	return b.send("login", "form", b.open("login?to="+url.QueryEscape(to)).field("form"), "token", token, "to", to)
}

var (
	asked  = regexp.MustCompile(`(?s)<form class="ask" method="(\w+)" action="([^"]*)">(.*?)</form>`)
	filled = regexp.MustCompile(`name="([\w.]+)" value="([^"]*)"`)

	unchecked = regexp.MustCompile(`<input type="(radio|checkbox)" name="[\w.]+" value="[^"]*"( required)?>`)
)

// formOf returns the method and the target of the page's form, and what a browser would send after entering the values.
func (b *browser) formOf(p *page, values ...string) (method, action string, form url.Values) {
	b.Helper()
	m := asked.FindStringSubmatch(p.body)
	if m == nil {
		b.Fatalf("%s (status %d) asks nothing:\n%s", p.url, p.status, p.body)
	}

	form = url.Values{}
	for _, in := range filled.FindAllStringSubmatch(unchecked.ReplaceAllString(m[3], ""), -1) {
		if !form.Has(in[1]) {
			form.Set(in[1], html.UnescapeString(in[2]))
		}
	}
	for i := 0; i < len(values); i += 2 {
		form.Set(values[i], values[i+1])
	}
	return m[1], html.UnescapeString(m[2]), form
}

// fill fills in and submits the page's form, including any further steps.
func (b *browser) fill(p *page, values ...string) *page {
	b.Helper()
	method, action, form := b.formOf(p, values...)

	if strings.HasPrefix(action, "show?") {
		next := b.answer(b.PostForm(b.at+"/"+action, form))
		advanced := strings.Contains(p.body, ">Continue<") && !strings.Contains(next.body, ">Continue<")
		if !advanced && (strings.Contains(next.body, ">Preview<") || strings.Contains(next.body, ">Continue<")) {
			b.Fatalf("%s has no preview: %s", p.url, regexp.MustCompile(`role="alert".*`).FindString(next.body))
		}
		return b.fill(next)
	}
	if method == "get" {
		next := b.open(action + "?" + form.Encode())
		if *next.url == *p.url {
			b.Fatalf("%s has no preview: %s", p.url, regexp.MustCompile(`role="alert".*`).FindString(next.body))
		}
		return b.fill(next)
	}
	return b.answer(b.PostForm(b.at+"/"+action, form))
}

// field returns the value of a form input.
func (p *page) field(name string) string {
	m := regexp.MustCompile(`name="` + name + `" value="([^"]*)"`).FindStringSubmatch(p.body)
	if m == nil {
		return ""
	}
	return html.UnescapeString(m[1])
}

// has checks that the page contains all the given strings.
func (p *page) has(t *testing.T, words ...string) {
	t.Helper()
	text := html.UnescapeString(p.body)
	for _, w := range words {
		if !strings.Contains(text, w) {
			t.Errorf("%s (status %d) does not say %q:\n%s", p.url, p.status, w, text)
		}
	}
}

var hrefs = regexp.MustCompile(`(?:href|src)="([^"]*)"`)

// links returns the page's link targets.
func (p *page) links(t *testing.T) (out []string) {
	t.Helper()
	for _, m := range hrefs.FindAllStringSubmatch(p.body, -1) {
		to := html.UnescapeString(m[1])
		if strings.HasPrefix(to, "/") || strings.Contains(to, "://") {
			t.Errorf("%s has the link %s, which loses a proxy's prefix", p.url, to)
		}
		u, err := p.url.Parse(to)
		if err != nil {
			t.Errorf("%s has the link %s: %v", p.url, to, err)
		} else if u.Fragment == "" {
			out = append(out, u.String())
		}
	}
	return out
}

// namedNode is the node n1, which has no cluster.
type namedNode struct{ server.Node }

func (namedNode) Status(context.Context) server.Status {
	return server.Status{Version: "v0", NodeID: "n1"}
}

func (namedNode) Cluster(context.Context) (server.ClusterStatus, error) {
	return server.ClusterStatus{NodeID: "n1"}, nil
}
