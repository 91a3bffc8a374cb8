package console_test

import (
	"context"
	"encoding/csv"
	"fmt"
	"io"
	"net/http"
	"net/http/httptest"
	"net/url"
	"os"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"

	"google.golang.org/protobuf/types/known/durationpb"

	"github.com/coffer-ledger/coffer/ledger"
	"github.com/coffer-ledger/coffer/ledger/approval"
	"github.com/coffer-ledger/coffer/ledger/store/storetest"
	cofferv1 "github.com/coffer-ledger/coffer/proto/gen/coffer/v1"
	"github.com/coffer-ledger/coffer/rpc/client"
	"github.com/coffer-ledger/coffer/rpc/server/access"
)

var fundingRule = &cofferv1.ApprovalPolicy{Rules: []*cofferv1.ApprovalRule{
	{Operation: cofferv1.ApprovalOperation_APPROVAL_OPERATION_FUND, AboveMinor: 10_000, Currency: "BRL"},
}}

func cartOf(order string) *cofferv1.HoldOrderRequest {
	return &cofferv1.HoldOrderRequest{
		OrderId: order, Revision: 1, Currency: "BRL", Ttl: durationpb.New(time.Hour),
		Lines:    []*cofferv1.PricedLine{{LineId: "l", PriceMinor: new(int64(1000))}},
		Benefits: []*cofferv1.CartBenefit{{BenefitKey: "coupon", Budget: "SPRING", AmountMinor: 100}},
	}
}

// key creates an API key as the operator, and returns a client with it.
func (w *world) key(at string, m *cofferv1.CreateKeyRequest) *client.Client {
	w.Helper()
	res, err := w.client(at, "operator").CreateKey(context.Background(), m)
	w.must(nil, err)
	w.tokens[m.GetName()] = res.GetToken()
	return w.client(at, m.GetName())
}

func (w *world) export(c *client.Client, dataset cofferv1.ExportDataset) string {
	w.Helper()
	w.Clock.Advance(time.Minute)
	var file strings.Builder
	w.must(c.Export(context.Background(), &cofferv1.ExportRequest{Dataset: dataset}, &file))
	return file.String()
}

// wantActivity checks that each pattern matches exactly one row of the activity log, and returns the log.
func (w *world) wantActivity(c *client.Client, patterns ...string) (log string) {
	w.Helper()
	w.export(c, cofferv1.ExportDataset_EXPORT_DATASET_ACTIVITY) // behind a balancer, the other node stores its counts too
	rows, err := csv.NewReader(strings.NewReader(w.export(c, cofferv1.ExportDataset_EXPORT_DATASET_ACTIVITY))).ReadAll()
	w.must(nil, err)
	for _, row := range rows {
		log += strings.Join(row[1:], " ") + "\n"
	}
	for _, pattern := range patterns {
		if n := len(regexp.MustCompile("(?m)^"+pattern+"$").FindAllString(log, -1)); n != 1 {
			w.Errorf("%d rows match %s in:\n%s", n, pattern, log)
		}
	}
	return log
}

// fails returns a function that checks the result of a call.
func (w *world) fails(want ledger.Code) func(any, error) {
	return func(_ any, err error) {
		w.Helper()
		if client.ReasonOf(err) != want {
			w.Errorf("got %v, want %s", err, want)
		}
	}
}

func TestJobRolesStayInTheirJob(t *testing.T) {
	w, ctx := newWorld(t, access.Operator, access.Marketing, access.Support, access.Finance, access.Checkout), t.Context()
	at := serve(t, w.node(t))
	w.populate(at)
	ops, marketing, support := w.client(at, "operator"), w.client(at, "marketing"), w.client(at, "support")
	card, err := ops.CreateCode(ctx, &cofferv1.CreateCodeRequest{Budget: "c-17", IdempotencyKey: "card"})
	w.must(nil, err)
	cardID, denied := card.GetCoupon().GetCodeId(), w.fails(ledger.PermissionDenied)

	denied(marketing.CreateCode(ctx, &cofferv1.CreateCodeRequest{Budget: "acme", Code: "MINE-NOW"}))
	denied(marketing.FundBudget(ctx, &cofferv1.FundBudgetRequest{Budget: "c-17", AmountMinor: 1, Currency: "BRL", IdempotencyKey: "k"}))
	denied(marketing.GetCode(ctx, &cofferv1.GetCodeRequest{CodeId: cardID}))
	denied(marketing.RevokeCode(ctx, &cofferv1.RevokeCodeRequest{Code: card.GetCoupon().GetCode(), Reason: "r"}))
	denied(marketing.Export(ctx, &cofferv1.ExportRequest{Dataset: cofferv1.ExportDataset_EXPORT_DATASET_ORDERS}, io.Discard))
	coupon, err := marketing.GetCode(ctx, &cofferv1.GetCodeRequest{CodeId: w.codeID})
	w.must(nil, err)

	all := w.key(at, &cofferv1.CreateKeyRequest{Name: "all", Roles: []string{"marketing", "support", "finance"}})
	for role, want := range map[string][2]bool{"operator": {true, true}, "marketing": {true, false}, "finance": {}, "all": {true, false}} {
		file := w.export(w.client(at, role), cofferv1.ExportDataset_EXPORT_DATASET_CODES)
		if got := [2]bool{strings.Contains(file, coupon.GetCoupon().GetCode()), strings.Contains(file, card.GetCoupon().GetCode())}; got != want {
			t.Errorf("%s exports the coupon and the gift card: %v, want %v", role, got, want)
		}
	}
	for c, id := range map[*client.Client]string{all: cardID, support: w.codeID} {
		if got, err := c.GetCode(ctx, &cofferv1.GetCodeRequest{CodeId: id}); !got.GetCoupon().GetMasked() {
			t.Errorf("got %v, %v, want a masked code", got, err)
		}
	}

	denied(support.UpdateLimit(ctx, &cofferv1.UpdateLimitRequest{Limit: "once", Paused: new(true)}))
	b := newBrowser(t, at)
	b.login(w.tokens["support"], "")
	b.fill(b.open("extra-use?id=once&customer=c-17")).has(t, "one more use")
	b.fill(b.open("grant?id=c-17"), "amount", "5", "reason", "sorry").has(t, "granted")
	b.fill(b.open("refund?id=o-1&benefit=coupon&attempt=1"), "amount", "1", "reason", "late").has(t, "refunded")
	b = newBrowser(t, at)
	b.login(w.tokens["marketing"], "")
	b.fill(b.open(sale)).has(t, "The campaign was launched")

	// A batch permits nothing that its commands do not.
	w.key(at, &cofferv1.CreateKeyRequest{Name: "asks", Roles: []string{"checkout", "proposer"}})
	const batch = `{"commands":[{"release_order":{"order_id":"none","revision":1}},{"release":{"order_id":"o-0","benefit_key":"coupon"}}]}`
	for role, want := range map[string]string{"checkout": "PERMISSION_DENIED", "asks": "APPROVAL_REQUIRED"} {
		got := post(w.node(t), "ReservationService/Execute", w.tokens[role], tenant, batch)
		if !regexp.MustCompile(`"order":.*` + want).MatchString(got) {
			t.Errorf("%s: %s", role, got)
		}
	}
}

func TestMarketingSeesNoRequestsAboutCustomers(t *testing.T) {
	w, ctx := newWorld(t, access.Operator, access.Marketing, access.Finance), t.Context()
	at := serve(t, w.node(t))
	w.must(w.client(at, "operator").CreateWallet(ctx, &cofferv1.CreateWalletRequest{Wallet: "c-17", Currency: "BRL"}))
	w.Must(storetest.Create("SPRING", 1, ledger.Policy{}))
	w.must(w.Approvals.SetPolicy(ctx, approval.Policy{Tenant: tenant, Rules: []approval.Rule{{Op: ledger.OpClose}}}, ledger.Caller{Person: "ana"}))
	for _, budget := range []string{"SPRING", "c-17"} {
		w.Refused(ledger.ApprovalRequired, storetest.OnBudget(ledger.OpClose, budget, "close "+budget, 0))
	}
	for role, wantWallet := range map[string]bool{"marketing": false, "finance": true} {
		got := post(w.node(t), "ApprovalService/ListApprovals", w.tokens[role], tenant, "{}")
		if !strings.Contains(got, "SPRING") || strings.Contains(got, "c-17") != wantWallet {
			t.Errorf("%s lists %s", role, got)
		}
	}
}

func TestKeyLifecycle(t *testing.T) {
	w, ctx := newWorld(t, access.Operator, access.Approver), t.Context()
	at := serve(t, w.node(t))
	w.Must(storetest.Create("SPRING", 1, ledger.Policy{}))
	ops, b := w.client(at, "operator"), newBrowser(t, at)
	b.login(w.tokens["operator"], "")
	shown := func(p *page) *client.Client {
		p.has(t, "shown only once")
		w.tokens["bot"] = regexp.MustCompile(`coffer_key-[\w-]+`).FindString(p.body)
		return w.client(at, "bot")
	}
	first := shown(b.fill(b.open("create-key"), "id", "bot", "roles", "operator"))
	w.must(w.client(serve(t, w.node(t)), "bot").GetBudget(ctx, "SPRING")) // another node knows it at once
	w.fails(ledger.APIKeyExists)(ops.CreateKey(ctx, &cofferv1.CreateKeyRequest{Name: "bot", Roles: []string{"finance"}}))
	for _, m := range []*cofferv1.CreateKeyRequest{
		{Name: "a/b", Roles: []string{"finance"}},
		{Name: "a", Roles: []string{"approver"}},
		{Name: "a", Roles: []string{"finance"}, Funders: []string{""}},
		{Name: "a", Roles: []string{"finance"}, Budgets: []string{"acme/"}},
	} {
		w.fails(ledger.InvalidArgument)(ops.CreateKey(ctx, m))
	}

	// A key is not a second person.
	w.must(ops.SetApprovalPolicy(ctx, fundingRule))
	w.fails(ledger.ApprovalRequired)(first.FundBudget(ctx, &cofferv1.FundBudgetRequest{Budget: "SPRING", AmountMinor: 50_000, Currency: "BRL", IdempotencyKey: "k"}))
	open, err := ops.ListApprovals(ctx, &cofferv1.ListApprovalsRequest{State: cofferv1.ApprovalState_APPROVAL_STATE_OPEN})
	w.must(nil, err)
	request := open.GetApprovals()[0].GetApprovalId()
	w.fails(ledger.PermissionDenied)(ops.Approve(ctx, request, 1, ""))
	w.must(w.client(at, "approver").Approve(ctx, request, 1, ""))

	form := b.open("rotate-key?id=bot")
	second := shown(b.fill(form))
	b.fill(form).has(t, w.tokens["bot"])
	elsewhere := &browser{T: t, Client: b.Client, at: serve(t, w.node(t))}
	elsewhere.fill(form).has(t, "already rotated")
	w.must(first.GetBudget(ctx, "SPRING"))
	w.must(second.GetBudget(ctx, "SPRING"))
	third := shown(b.fill(b.open("rotate-key?id=bot"), "hours", "0"))
	w.fails(ledger.Unauthenticated)(first.GetBudget(ctx, "SPRING"))
	w.fails(ledger.Unauthenticated)(second.GetBudget(ctx, "SPRING"))

	b.fill(b.open("rotate-key?id=bot"), "days", "soon").has(t, "up to 3650 days")
	shown(b.fill(b.open("rotate-key?id=bot"), "days", "400"))
	keys, err := ops.ListKeys(ctx)
	w.must(nil, err)
	bot := keys.GetKeys()[slices.IndexFunc(keys.GetKeys(), func(k *cofferv1.ApiKey) bool { return k.GetName() == "bot" })]
	if days := bot.GetExpireTime().AsTime().Sub(bot.GetCreateTime().AsTime()) / (24 * time.Hour); days != 400 {
		t.Errorf("the key is valid for %d days, want 400", days)
	}

	session := newBrowser(t, at)
	session.login(w.tokens["bot"], "").has(t, "operator/bot")
	b.fill(b.open("revoke-key?id=bot"), "reason", "leaked").has(t, "The key was revoked")
	w.fails(ledger.Unauthenticated)(third.GetBudget(ctx, "SPRING"))
	if p := session.open("budgets"); p.status != http.StatusUnauthorized {
		t.Errorf("the session of a revoked key: status %d", p.status)
	}
	w.fails(ledger.APIKeyNotFound)(ops.RotateKey(ctx, &cofferv1.RotateKeyRequest{Name: "bot"}))
	if token := w.tokens["bot"]; strings.Contains(fmt.Sprintf("%s", w.rows()), token[len(token)-43:]) {
		t.Error("the store holds the secret")
	}
	w.key(at, &cofferv1.CreateKeyRequest{Name: "bot", Roles: []string{"finance"}})
	w.fails(ledger.Unauthenticated)(third.GetBudget(ctx, "SPRING"))
	w.Audit()
}

func TestKeysBelongToATenant(t *testing.T) {
	w := newWorld(t, access.Operator)
	node := w.node(t)
	w.key(serve(t, node), &cofferv1.CreateKeyRequest{Name: "web", Roles: []string{"checkout"}})
	for _, c := range [][4]string{
		{"ListKeys", "other", `{}`, `^\{("keys":\s*\[\])?\}$`},
		{"RotateKey", "other", `{"name":"web"}`, "API_KEY_NOT_FOUND"},
		{"RevokeKey", "other", `{"name":"web"}`, "API_KEY_NOT_FOUND"},
		{"CreateKey", "other", `{"name":"web","roles":["operator"]}`, "coffer_key-"},
		{"CreateKey", "*", `{"name":"web","roles":["operator"]}`, "INVALID_ARGUMENT"},
	} {
		if got := post(node, "KeyService/"+c[0], w.tokens["operator"], c[1], c[2]); !regexp.MustCompile(c[3]).MatchString(got) {
			t.Errorf("%s for %s: %s", c[0], c[1], got)
		}
	}
}

// directory is a provider that accepts any JWT of the form e.PERSON.GROUP+GROUP.
type directory struct{ access.Provider }

func (directory) Verify(_ context.Context, jwt string) (access.Identity, error) {
	parts := strings.Split(jwt, ".")
	return access.Identity{Person: parts[1], Groups: strings.Split(parts[2], "+")}, nil
}

func (d directory) Exchange(ctx context.Context, _ string, callback url.Values) (access.Identity, error) {
	return d.Verify(ctx, callback.Get("code"))
}

func (directory) TerminalRedirect(url.Values) string { return "" }

func (directory) Groups() []access.Group {
	return []access.Group{
		{Name: "admins", Tenant: "other", Roles: access.Operator},
		{Name: "care", Tenant: tenant, Roles: access.Support},
		{Name: "watch", Tenant: access.EveryTenant, Roles: access.Monitor},
	}
}

func TestGroupsGiveRolesByTenant(t *testing.T) {
	w := newWorld(t, access.Operator)
	w.provider = directory{}
	node := w.node(t)
	for _, c := range []struct {
		groups, tenant, call string
		may                  bool
	}{
		{"admins+care", "other", "KeyService/ListKeys", true},
		{"admins+care", tenant, "KeyService/ListKeys", false},
		{"admins+care", tenant, "BudgetService/ListBudgets", true},
		{"admins+care", "third", "BudgetService/ListBudgets", false},
		{"admins+watch", "other", "OperatorService/GetStatus", true},
		{"admins+watch", "other", "OperatorService/DrainNode", false},
		{"canteen", tenant, "BudgetService/ListBudgets", false},
	} {
		wantAccess(t, c, post(node, c.call, "e.ana."+c.groups, c.tenant, "?"), c.may)
	}
	b := newBrowser(t, serve(t, node))
	b.open("callback?code=e.ana.admins%2Bcare")
	b.open("keys").has(t, "New key")
	b.open("keys?tenant=t1").has(t, "Permission denied", "budgets?tenant=t1")
	w.Clock.Advance(time.Since(w.Now()) + 12*time.Hour + time.Second)
	if p := b.open("keys"); p.status != http.StatusUnauthorized {
		t.Errorf("after the session's lifetime: status %d", p.status)
	}
}

func TestActivityLog(t *testing.T) {
	w, ctx := newWorld(t, access.Operator, access.Support, access.Finance), t.Context()
	at := serve(t, w.node(t))
	w.populate(at)
	ops, b := w.client(at, "operator"), newBrowser(t, at)
	w.tokens["forged"], w.tokens["unknown"] = "coffer_finance_"+strings.Repeat("A", 43), "coffer_hunter2_"+strings.Repeat("A", 43)
	var code *cofferv1.GetCodeResponse
	for range 3 {
		b.login("hunter2", "")
		w.client(at, "forged").ListKeys(ctx)
		w.client(at, "unknown").ListKeys(ctx)
		w.client(at, "support").ListKeys(ctx)
		w.must(w.client(at, "support").GetCode(ctx, &cofferv1.GetCodeRequest{CodeId: w.codeID}))
		code, _ = ops.GetCode(ctx, &cofferv1.GetCodeRequest{CodeId: w.codeID})
	}
	b.login(w.tokens["finance"], "fund?id=SPRING")
	b.open("download?list=wallets")
	w.export(ops, cofferv1.ExportDataset_EXPORT_DATASET_CODES)
	w.must(ops.UpdateLimit(ctx, &cofferv1.UpdateLimitRequest{
		Limit: "once", Paused: new(false), Exceptions: []*cofferv1.LimitException{{Attributes: map[string]string{"customer": "c-17"}, Max: new(int64(4))}},
	}))
	log := w.wantActivity(ops,
		` Login {"count":"3"} UNAUTHENTICATED`,
		` Authenticate {"count":"3","token":"finance"} UNAUTHENTICATED`,
		` Authenticate {"count":"3"} UNAUTHENTICATED`,
		`support KeyService/ListKeys {"count":"3"} PERMISSION_DENIED`,
		`.* CouponService/GetCode .*`,
		`operator CouponService/GetCode {"code_id":"`+w.codeID+`","count":"3","whole_codes":"1"} OK`,
		`finance Login {"token":"finance"} OK`,
		`finance Console/fund {"count":"1"} PERMISSION_DENIED`,
		`finance Console/download/wallets  OK`,
		`operator ReportService/Export {"dataset":"EXPORT_DATASET_CODES","whole_codes":"all"} OK`,
		`operator LimitService/UpdateLimit {"exceptions.0.max":"4","limit":"once","paused":"false"} OK`)
	if slices.ContainsFunc([]string{code.GetCoupon().GetCode(), "hunter2", "c-17"}, func(s string) bool { return strings.Contains(log, s) }) {
		t.Errorf("the log holds a secret or a customer:\n%s", log)
	}
}

// stalledBrowser reads nothing, so a write ends only at its deadline.
type stalledBrowser struct {
	http.ResponseWriter
	t        *testing.T
	deadline time.Time
}

func (s *stalledBrowser) SetWriteDeadline(at time.Time) error {
	s.deadline = at
	return nil
}

func (s *stalledBrowser) Write([]byte) (int, error) {
	if s.deadline.IsZero() {
		s.t.Error("the write would block forever")
	}
	return 0, os.ErrDeadlineExceeded
}

func TestUnreadDownloadsEnd(t *testing.T) {
	w := newWorld(t, access.Operator)
	node := w.node(t)
	at := serve(t, node)
	b := newBrowser(t, at)
	home := b.login(w.tokens["operator"], "")
	for range 10 {
		func() {
			defer func() { _ = recover() }() // the handler aborts the connection
			r := httptest.NewRequest(http.MethodGet, "/download", nil)
			r.AddCookie(b.Jar.Cookies(home.url)[0])
			node.ServeHTTP(&stalledBrowser{ResponseWriter: httptest.NewRecorder(), t: t}, r)
			t.Error("the download was not aborted")
		}()
	}
	w.must(w.client(at, "operator").GetReport(t.Context(), &cofferv1.GetReportRequest{}))
}
