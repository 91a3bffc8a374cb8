package console_test

import (
	"encoding/binary"
	"encoding/json"
	"fmt"
	"maps"
	"net/http"
	"net/http/httptest"
	"os"
	"slices"
	"strings"
	"testing"
	"time"

	"google.golang.org/protobuf/reflect/protoreflect"
	"google.golang.org/protobuf/reflect/protoregistry"

	"github.com/coffer-ledger/coffer/internal/long"
	"github.com/coffer-ledger/coffer/ledger"
	"github.com/coffer-ledger/coffer/ledger/approval"
	"github.com/coffer-ledger/coffer/ledger/store/storetest"
	"github.com/coffer-ledger/coffer/node/console"
	cofferv1 "github.com/coffer-ledger/coffer/proto/gen/coffer/v1"
	"github.com/coffer-ledger/coffer/rpc/client"
	"github.com/coffer-ledger/coffer/rpc/server/access"
)

// methods holds the schema's calls, by names such as BudgetService/GetBudget.
var methods = func() map[string]protoreflect.MethodDescriptor {
	all := map[string]protoreflect.MethodDescriptor{}
	protoregistry.GlobalFiles.RangeFilesByPackage("coffer.v1", func(f protoreflect.FileDescriptor) bool {
		for i := range f.Services().Len() {
			s := f.Services().Get(i)
			for j := 0; j < s.Methods().Len() && s.Name() != "ClusterService"; j++ {
				all[string(s.Name()+"/"+s.Methods().Get(j).Name())] = s.Methods().Get(j)
			}
		}
		return true
	})
	return all
}()

// post makes a call in JSON and returns the response's body.
func post(node http.Handler, call, token, tenant, body string) string {
	media := "application/json"
	if methods[call].IsStreamingServer() {
		media, body = "application/connect+json", string(binary.BigEndian.AppendUint32([]byte{0}, uint32(len(body))))+body
	}
	w, r := httptest.NewRecorder(), httptest.NewRequest(http.MethodPost, "/coffer.v1."+call, strings.NewReader(body))
	r.Header = http.Header{"Content-Type": {media}, "Authorization": {"Bearer " + token}, client.TenantHeader: {tenant}}
	node.ServeHTTP(w, r)
	return w.Body.String()
}

// wantAccess checks the response to a malformed request, which only a permitted caller gets read.
func wantAccess(t *testing.T, what any, response string, may bool) {
	t.Helper()
	if want := map[bool]string{true: "INVALID_ARGUMENT", false: "PERMISSION_DENIED"}[may]; !strings.Contains(response, want) {
		t.Errorf("%v: %.150s, want %s", what, response, want)
	}
}

// documented is a row of the role reference.
type documented struct{ roles, keys string }

func readReference(t *testing.T) map[string]documented {
	text, err := os.ReadFile("../../docs/reference/roles.md")
	if err != nil {
		t.Fatal(err)
	}
	rows, service := map[string]documented{}, ""
	for line := range strings.SplitSeq(string(text), "\n") {
		if name, ok := strings.CutPrefix(line, "## "); ok {
			service = name
		} else if cells := strings.Split(line, "|"); len(cells) == 5 && strings.Contains(cells[1], "`") {
			rows[service+"/"+strings.Trim(cells[1], "` ")] = documented{cells[2], strings.TrimSpace(cells[3])}
		}
	}
	return rows
}

// visitor is a role with a kind of credential, acting for a tenant.
type visitor struct{ role, kind, tenant string }

func (v visitor) may(d documented) bool {
	switch {
	case !strings.Contains(d.roles, v.role):
		return false
	case v.kind == "global":
		return true
	case v.tenant != tenant || strings.Contains(d.roles, "all tenants"):
		return false
	}
	return v.kind == "token" || d.keys == "all" || v.kind == "key" && d.keys == "unrestricted"
}

// pageCalls gives the call that each read-only page requires, and a query for the data of populate. A page without a call
// shows whatever its visitor may see.
var pageCalls = map[string][2]string{
	"{$}":       {},
	"search":    {"", "q=SPRING"},
	"budgets":   {"BudgetService/ListBudgets"},
	"budget":    {"BudgetService/GetBudget", "id=WELCOME"},
	"limit":     {"LimitService/GetLimit", "id=once"},
	"limits":    {"LimitService/ListLimits"},
	"codes":     {"CouponService/ListCodes", "id=WELCOME"},
	"code":      {"CouponService/GetCode", "id=CODE"},
	"customer":  {"ReservationService/FindReservations", "id=c-17"},
	"erasure":   {"CustomerService/GetErasure", "id=e-1"},
	"report":    {"ReportService/GetReport", "funder=brand&from=2026-03"},
	"export":    {"ReportService/Export"},
	"download":  {"ReportService/Export", "dataset=codes&budget=WELCOME"},
	"entries":   {"LedgerService/ListEntries", "id=SPRING"},
	"proof":     {"LedgerService/Replay", "id=SPRING"},
	"orders":    {"ReservationService/ListReservations", "budget=SPRING"},
	"order":     {"LedgerService/ExplainOrder", "id=o-1"},
	"wallets":   {"CreditService/ListWallets"},
	"cards":     {"CouponService/FindGiftCards"},
	"wallet":    {"CreditService/Statement", "id=acme"},
	"payments":  {"PaymentService/ListPayments"},
	"payment":   {"PaymentService/GetPayment", "id=p-2"},
	"cases":     {"CaseService/ListCases"},
	"case":      {"CaseService/GetCase", "id=HELD_TWICE%2Fo-3%2Fcoupon"},
	"events":    {"SinkService/ListSinks"},
	"sink":      {"SinkService/GetSink", "id=bus"},
	"parked":    {"SinkService/GetParked", "id=k&sink=bus"},
	"queues":    {"QueueService/ListQueues"},
	"queue":     {"QueueService/ListJobs", "id=mail"},
	"sagas":     {"SagaService/ListSagas"},
	"saga":      {"SagaService/GetSaga", "id=o-1"},
	"keys":      {"KeyService/ListKeys"},
	"cluster":   {"OperatorService/GetCluster"},
	"approvals": {"ApprovalService/ListApprovals"},
	"approval":  {"ApprovalService/GetApproval", "id=" + approval.IDOf(&closing)},
	"import":    {"ImportService/ImportRecords"},

	"owing":       {"ReservationService/ListOwingOrders"},
	"to-collect":  {"ReservationService/ListOrdersToCollect"},
	"order-cases": {"CaseService/ListCases"},
	"try-cart":    {"ReservationService/PriceCart"},
}

// Every call and page admits exactly the visitors that the role reference names. Pages are slow, so without
// COFFER_TEST_FULL only operators open them with every kind of credential and for both tenants.
func TestAccessMatrix(t *testing.T) {
	long.Test(t)
	w, reference := newWorld(t, access.Operator), readReference(t)
	node := w.node(t)
	at := serve(t, node)
	w.populate(at)
	file, visitors := "tokens:\n", []visitor{}
	for _, role := range access.AllRoles().Names() {
		roles, _ := access.ParseRole(role)
		for kind, scope := range map[string]string{"global": access.EveryTenant, "token": tenant} {
			token, sum, _ := access.New(role + kind)
			w.tokens[role+kind] = token
			file += (&access.Entry{ID: role + kind, Person: role + kind, Tenant: scope, Roles: roles, Sum: sum}).YAML(2)
			visitors = append(visitors, visitor{role, kind, tenant}, visitor{role, kind, "other"})
		}
		for kind, only := range map[string][2][]string{"key": {}, "restricted": {{"SPRING", "WELCOME", "acme"}, {"brand"}}} {
			if roles != access.Approver {
				w.key(at, &cofferv1.CreateKeyRequest{Name: role + kind, Roles: []string{role}, Budgets: only[0], Funders: only[1]})
				visitors = append(visitors, visitor{role, kind, tenant}, visitor{role, kind, "other"})
			}
		}
	}
	w.load([]byte(file))
	for _, v := range visitors {
		for call := range methods {
			wantAccess(t, []any{v, call}, post(node, call, w.tokens[v.role+v.kind], v.tenant, "?"), v.may(reference[call]))
		}
		if os.Getenv("COFFER_TEST_FULL") != "" || v.role == "operator" || v.kind == "token" && v.tenant == tenant {
			b := newBrowser(t, at)
			b.login(w.tokens[v.role+v.kind], "zone")
			w.checkPages(b, v, reference)
		}
	}
	t.Logf("%d visitors, %d calls, %d pages", len(visitors), len(methods), len(console.Views())+len(console.Actions()))
}

func (w *world) checkPages(b *browser, v visitor, reference map[string]documented) {
	for _, path := range console.Views() {
		page, ok := pageCalls[path]
		if !ok {
			b.Fatalf("add the page %s to pageCalls", path)
		}
		p := b.open(strings.TrimSuffix(path, "{$}") + "?tenant=" + v.tenant + "&" + strings.Replace(page[1], "CODE", w.codeID, 1))
		wrong := (p.status == http.StatusForbidden) == v.may(reference[page[0]])
		if page[0] == "" {
			shown := strings.Contains(p.body, "budget?id=SPRING")
			wrong = shown != (v.tenant == tenant && v.may(reference["BudgetService/GetBudget"]))
		}
		if wrong || p.status == http.StatusInternalServerError {
			b.Errorf("%v opens %s: status %d", v, path, p.status)
		}
	}
	for path, procedure := range console.Actions() {
		p := b.send(path, "tenant", v.tenant) // without the form's token, nothing changes
		if denied := strings.Contains(p.body, "do not allow this"); denied == v.may(reference[strings.TrimPrefix(procedure, "/coffer.v1.")]) {
			b.Errorf("%v submits %s: denied %v", v, path, denied)
		}
	}
}

// Each call that a restricted key may make works on its own budgets, and on no others.
func TestRestrictedKeys(t *testing.T) {
	w, ctx := newWorld(t, access.Operator), t.Context()
	node := w.node(t)
	at := serve(t, node)
	ops, values := w.client(at, "operator"), map[string]map[string]any{}
	w.Must(storetest.Create("SPRING", 1, ledger.Policy{}))
	w.must(w.Approvals.SetPolicy(ctx, approval.Policy{Tenant: tenant, Rules: []approval.Rule{{Op: ledger.OpClose}}}, ledger.Caller{Person: "ana"}))
	for _, brand := range []string{"acme", "acme-rival"} {
		budget, wallet := brand+"/SALE", brand+"/card"
		w.must(ops.CreateBudget(ctx, &cofferv1.CreateBudgetRequest{Budget: budget, Currency: "BRL"}))
		w.must(ops.FundBudget(ctx, &cofferv1.FundBudgetRequest{Budget: budget, Currency: "BRL", AmountMinor: 900, IdempotencyKey: budget}))
		w.must(ops.CreateWallet(ctx, &cofferv1.CreateWalletRequest{Wallet: wallet, Currency: "BRL"}))
		w.must(ops.GenerateCodes(ctx, &cofferv1.GenerateCodesRequest{Budget: budget, BatchId: brand, Count: 1, Claimable: true}))
		code, err := ops.CreateCode(ctx, &cofferv1.CreateCodeRequest{Budget: budget, Code: brand})
		w.must(nil, err)
		closes := storetest.OnBudget(ledger.OpClose, "SALE", brand, 0)
		closes.Budget.Funder = brand
		cart := cartOf(brand)
		cart.Benefits[0].Budget, cart.Attributes = budget, map[string]string{"email": "rival@example.com"}
		cart.Benefits[0].Quote = &cofferv1.Quote{
			Lines:   []*cofferv1.QuoteLine{{LineId: "l", Quantity: 1, AmountMinor: 100}},
			Funders: []*cofferv1.QuoteFunder{{FunderId: "acme", Weight: 1}},
		}
		w.must(ops.HoldOrder(ctx, cart))
		w.must(ops.CommitOrder(ctx, &cofferv1.CommitOrderRequest{OrderId: brand, Revision: 1, PaymentId: brand, AmountMinor: new(int64(900))}))
		type object = map[string]any
		values[brand] = object{
			"budget": budget, "wallet": wallet, "batch_id": brand, "code_id": code.GetCoupon().GetCodeId(), "scope": object{"funder": brand},
			"approval_id": w.Refused(ledger.ApprovalRequired, closes).Approval, "freeze": object{"budget": budget, "idempotency_key": "p"},
			"claims": []any{object{"budget": budget, "customer": "c", "idempotency_key": "k"}}, "rows": []any{object{"customer": "c"}},
			"currency": "BRL", "amount_minor": 1, "idempotency_key": "k", "reason": "r", "count": 1, "buckets": 1, "points": 2,
			"grant": "g", "plan": "p", "period": "60s", "payment_id": "pay", "price_currency": "BRL",
		}
	}
	w.catchUp()
	acme := w.key(at, &cofferv1.CreateKeyRequest{Name: "acme", Roles: []string{"operator"}, Funders: []string{"acme"}})
	for range 4 { // an export of codes waits for their batches
		w.must(w.Coupons.Advance(ctx, tenant, 100))
	}
	untilNow := &cofferv1.ReportScope{PeriodEnd: "2999-12"} // postings need an end
	for number := range cofferv1.ExportDataset_name {
		var file strings.Builder
		w.Clock.Advance(10 * time.Second)
		_, err := acme.Export(ctx, &cofferv1.ExportRequest{Dataset: cofferv1.ExportDataset(number), Scope: untilNow}, &file)
		if number == int32(cofferv1.ExportDataset_EXPORT_DATASET_SALES) { // an order's account covers all of its funders
			if client.ReasonOf(err) != ledger.PermissionDenied || file.Len() > 0 {
				t.Errorf("the sales: %v\n%s", err, file.String())
			}
			continue
		}
		if text := file.String(); strings.Contains(text, "rival") || err != nil && client.ReasonOf(err) != ledger.InvalidArgument {
			t.Errorf("dataset %d: %v\n%s", number, err, text)
		}
	}
	reference := readReference(t)
	for _, call := range slices.Sorted(maps.Keys(methods)) {
		for brand, all := range values {
			if reference[call].keys != "all" {
				continue
			}
			request := requestFor(call, all)
			got := post(node, call, w.tokens["acme"], tenant, request)
			if strings.Contains(got, "PERMISSION_DENIED") != (brand != "acme" && request != "{}") || strings.Contains(got, "rival") {
				t.Errorf("%s %s: %.300s", call, request, got)
			}
		}
	}

	// The ID of a payment leads to the wallet that has its credits, whichever the request names.
	w.must(ops.SyncPayment(ctx, &cofferv1.SyncPaymentRequest{
		PaymentId: "theirs", Wallet: values["acme-rival"]["wallet"].(string), AmountMinor: 5, Currency: "BRL", PriceMinor: 5, PriceCurrency: "BRL", Paid: true,
	}))
	refund := `{"payment_id":"theirs","wallet":%q,"currency":"BRL","price_currency":"BRL","reversals":[{"id":"r","amount_minor":5}]}`

	for call, request := range map[string]string{
		"CreditService/SyncPayment":           fmt.Sprintf(refund, values["acme"]["wallet"]),
		"BudgetService/CreateBudget":          `{"budget":"acme/B","currency":"BRL","policy":{"reversal_sink":"SPRING"}}`,
		"BudgetService/UpdateBudget":          `{"budget":"acme/SALE","idempotency_key":"u","limits":{}}`,
		"CouponService/GetCode":               `{"code":"acme-rival"}`,
		"CouponService/ListCodeBatches":       `{}`,
		"CreditService/Statement":             `{"wallet":"acme/SALE","total_by":"customer"}`,
		"LedgerService/ListRefusals":          `{"budget":"acme/SALE","customer":"c"}`,
		"ReservationService/ListReservations": `{"attributes":{"customer":"c"}}`,
		"ReservationService/Preview":          `{"command":{"release":{"budget":"acme/SALE","order_id":"acme-rival","benefit_key":"coupon"}}}`,
	} {
		wantAccess(t, call, post(node, call, w.tokens["acme"], tenant, request), false)
	}

	for _, automatic := range []bool{true, false} {
		terms := fmt.Sprintf(`"discount":{"percent":10,"automatic":%t}`, automatic)
		for call, request := range map[string]string{
			"BudgetService/CreateBudget": `{"budget":"acme/NEW","currency":"BRL",` + terms + `}`,
			"BudgetService/UpdateBudget": `{"budget":"acme/SALE","idempotency_key":"d",` + terms + `}`,
		} {
			response := post(node, call, w.tokens["acme"], tenant, request)
			if automatic {
				wantAccess(t, call, response, false)
			} else if failed(response) {
				t.Errorf("%s: %s", call, response)
			}
		}
	}

	both := w.key(at, &cofferv1.CreateKeyRequest{Name: "both", Roles: []string{"finance"}, Funders: []string{"acme"}, Budgets: []string{"SPRING", "NONE", "acme/SALE"}})
	var listed []string
	for m, more := (&cofferv1.ListBudgetsRequest{PageSize: 1}), true; more; more = m.GetPageToken() != "" {
		res, err := both.ListBudgets(ctx, m)
		w.must(nil, err)
		for _, b := range res.GetBudgets() {
			listed = append(listed, b.GetBudget())
		}
		m.PageToken = res.GetNextPageToken()
	}
	if fmt.Sprint(listed) != "[SPRING acme/NEW acme/SALE]" {
		t.Errorf("listed %v", listed)
	}
}

// requestFor returns a request with those of the values for which it has a field.
func requestFor(call string, values map[string]any) string {
	request := maps.Clone(values)
	switch methods[call].Name() {
	case "SetPlan":
		request["period"] = "PLAN_PERIOD_MONTH"
	case "ClaimCode":
		request["customer"] = "c"
	case "Preview":
		request = map[string]any{"freeze": values["freeze"]}
	}
	maps.DeleteFunc(request, func(name string, _ any) bool {
		return methods[call].Input().Fields().ByName(protoreflect.Name(name)) == nil
	})
	text, _ := json.Marshal(request)
	return string(text)
}
