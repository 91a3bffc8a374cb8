package blackbox

import (
	"bytes"
	"encoding/json"
	"io"
	"maps"
	"net/http"
	"slices"
	"strings"
	"testing"

	"google.golang.org/protobuf/reflect/protoreflect"
	"google.golang.org/protobuf/reflect/protoregistry"

	"github.com/coffer-ledger/coffer/ledger"
	"github.com/coffer-ledger/coffer/ledger/approval"
	"github.com/coffer-ledger/coffer/rpc/client"
)

// names returns request values by field name. Tenant "ours" writes with them, and tenant "theirs" tries to read the
// result.
func names(lease string) map[string]any {
	hook := map[string]any{"webhook": map[string]any{
		"url": "http://127.0.0.1:1/", "insecure": true, "keys": []any{map[string]any{"id": "1", "secret": "whsec_MDEyMzQ1Njc4OTAxMjM0NTY3ODkwMTIz"}},
	}}
	order := map[string]any{"order_id": "o-1", "benefit_key": "c"}
	return map[string]any{
		"budget": "B", "wallet": "acme", "currency": "BRL", "amount_minor": "777123", "idempotency_key": "k", "buckets": 2, "reason": "ours alone",
		"order_id": "o-1", "benefit_key": "c", "ttl": "600s", "refund_id": "r", "operation": "OPERATION_RESERVE", "commands": []any{map[string]any{"commit": order}},
		"correlation_id": "ours alone", "job_id": "j-1", "queue": "mail", "lease_token": lease, "lease": "60s", "worker": "w", "error": "ours alone",
		"jobs":   []any{map[string]any{"job_id": "j-1", "payload": "b3VycyBhbG9uZQ=="}},
		"source": "shop", "event_id": "e-1", "limit": "once", "facts": []any{map[string]any{"source": "shop", "event_id": "e-1", "kind": "FACT_KIND_JOB_FAILED", "order_id": "j-9"}},
		"display_name": "ours alone", "fund": map[string]any{"budget": "B", "currency": "BRL", "amount_minor": "1", "idempotency_key": "preview"},
		"payment_id": "p-1", "case_id": "PAID_AFTER_ALL/p-1", "channel": "acme", "statement_id": "s-1",
		"bookings":  []any{map[string]any{"payment_id": "p-1", "amount_minor": "777123", "currency": "BRL", "date": "2026-03-01"}},
		"statement": map[string]any{"channel": "acme", "statement_id": "s-1", "name": "ours alone", "from_date": "2026-03-01", "to_date": "2026-03-01"}, "result": "PAYMENT_RESULT_SUCCEEDED",
		"name": "hook", "sink": "hook", "key": "reservations/o-1/c", "config": hook, "start": map[string]any{"beginning": true},
		"approval_id": approval.IDOf(&ledger.Command{Op: ledger.OpClose, ID: "CloseBudget"}),
		"from_region": "eu", "to_region": "us",
		"erasure_id": "x-1",
		"saga_id":    "g-1", "step": "shipment", "definition": `{"name":"ours alone","steps":[{"name":"shipment","queue":"shipments"}]}`,
	}
}

// calls makes calls in JSON for one tenant.
type calls struct {
	*world
	tenant string
}

// make calls a procedure with the values that match its request fields. It returns the response and any rejection
// reason.
func (c calls) make(m protoreflect.MethodDescriptor, values map[string]any) (answer any, reason string) {
	c.Helper()
	body := map[string]any{}
	for name, v := range values {
		if m.Input().Fields().ByName(protoreflect.Name(name)) != nil {
			body[name] = v
		}
	}
	raw, err := json.Marshal(body)
	if err != nil {
		c.Fatal(err)
	}
	url := c.url + "/" + string(m.Parent().FullName()) + "/" + string(m.Name())
	req, err := http.NewRequestWithContext(c.Context(), http.MethodPost, url, bytes.NewReader(raw))
	if err != nil {
		c.Fatal(err)
	}
	req.Header.Set("Content-Type", "application/json")
	req.Header.Set(client.TenantHeader, c.tenant)
	res, err := http.DefaultClient.Do(req)
	if err != nil {
		c.Fatal(err)
	}
	defer res.Body.Close()
	raw, err = io.ReadAll(res.Body)
	if err != nil || json.Unmarshal(raw, &answer) != nil {
		c.Fatalf("%s: %v: %s", m.Name(), err, raw)
	}
	if res.StatusCode != http.StatusOK {
		text, _ := answer.(map[string]any)["message"].(string)
		reason, _, _ = strings.Cut(text, ":")
	}
	return withoutZeros(answer), reason
}

// withoutZeros strips zeros, empty strings and empty lists from a response.
func withoutZeros(v any) any {
	if m, ok := v.(map[string]any); ok {
		for name, v := range m {
			m[name] = withoutZeros(v)
			if list, ok := v.([]any); v == "" || v == "0" || v == 0.0 || v == false || ok && len(list) == 0 {
				delete(m, name)
			}
		}
	}
	if list, ok := v.([]any); ok {
		for i := range list {
			list[i] = withoutZeros(list[i])
		}
	}
	return v
}

// tenantProcedures returns the unary tenant-scoped procedures by service and name. Streams are tested separately.
func tenantProcedures() map[string]protoreflect.MethodDescriptor {
	out := map[string]protoreflect.MethodDescriptor{}
	protoregistry.GlobalFiles.RangeFilesByPackage("coffer.v1", func(f protoreflect.FileDescriptor) bool {
		for i := range f.Services().Len() {
			s := f.Services().Get(i)
			if s.Name() == "OperatorService" || s.Name() == "ClusterService" {
				continue
			}
			for j := range s.Methods().Len() {
				if m := s.Methods().Get(j); !m.IsStreamingServer() {
					out[string(s.Name()+"."+m.Name())] = m
				}
			}
		}
		return true
	})
	return out
}

// No call can read or change another tenant's data by name, key or lease. The server responds as if the name did not
// exist, and the tenant may create its own.
func TestTenantsAreApart(t *testing.T) {
	onEngine(t, func(w *world) {
		defer http.DefaultClient.CloseIdleConnections()
		all := tenantProcedures()
		if len(all) < 65 {
			t.Fatalf("only %d procedures", len(all))
		}
		delete(all, "ApprovalService.SetApprovalPolicy") // requires a server with tokens
		delete(all, "KeyService.CreateKey")              // likewise; see TestKeysBelongToATenant in node/console
		delete(all, "KeyService.RotateKey")
		ours, theirs := calls{w, "ours"}, calls{w, "theirs"}
		lease := "none"
		for _, name := range []string{
			"BudgetService.CreateBudget", "BudgetService.FundBudget", "ReservationService.Reserve", "CreditService.CreateWallet", "CreditService.Grant",
			"CustomerService.EraseCustomer", "CreditService.Charge", "QueueService.Enqueue", "QueueService.Lease", "FactService.SubmitFacts", "SinkService.CreateSink",
			"LimitService.CreateLimit", "CouponService.CreateCode", "BudgetService.UpdateBudget", "SagaService.StartSaga", "PaymentService.StartPayment", "PaymentService.SetChannel", "PaymentService.CloseStatement",
		} {
			answer, reason := ours.make(all[name], valuesOf(all[name], lease))
			if reason != "" {
				t.Fatalf("%s: %v", name, answer)
			}
			if name == "QueueService.Lease" {
				lease = answer.(map[string]any)["jobs"].([]any)[0].(map[string]any)["lease_token"].(string)
			}
		}
		closing := approval.Policy{Tenant: "ours", Rules: []approval.Rule{{Op: ledger.OpClose}}}
		if _, err := w.store.Approvals.SetPolicy(t.Context(), closing, ledger.Caller{Person: "ana"}); err != nil {
			t.Fatal(err)
		}
		if answer, reason := ours.make(all["BudgetService.CloseBudget"], valuesOf(all["BudgetService.CloseBudget"], lease)); reason != "APPROVAL_REQUIRED" {
			t.Fatal(answer)
		}
		see := func() string {
			var out []any
			for _, name := range []string{
				"BudgetService.GetBudget", "ReservationService.GetReservation", "CreditService.GetWallet", "CreditService.GetJob", "QueueService.GetQueueJob",
				"FactService.GetFact", "SinkService.ListSinks", "LedgerService.ListEntries", "LedgerService.ExplainOrder", "CreditService.Statement",
				"LimitService.GetLimit", "CouponService.GetCode", "CouponService.ListCustomerCodes", "ReservationService.ListReservations", "BudgetService.ListBudgetChanges", "SagaService.GetSaga", "ApprovalService.GetApproval", "PaymentService.GetPayment", "PaymentService.GetChannel", "PaymentService.ListStatements",
			} {
				answer, reason := ours.make(all[name], valuesOf(all[name], lease))
				if reason != "" {
					t.Fatalf("%s: %v", name, answer)
				}
				out = append(out, answer)
			}
			return asJSON(t, out)
		}
		before := see()
		if !strings.Contains(before, "777123") || !strings.Contains(before, "b3VycyBhbG9uZQ") {
			t.Fatalf("the marks of what is ours are missing: %s", before)
		}
		makers := []string{
			"BudgetService.CreateBudget", "CreditService.CreateWallet", "QueueService.Enqueue", "FactService.SubmitFacts", "SinkService.CreateSink", "LimitService.CreateLimit",
			"PaymentService.ReportPayment", "PaymentService.RefundPayment", // these wait for the tenant's own payment
			"SagaService.StartSaga", "PaymentService.StartPayment", "PaymentService.SetChannel", "PaymentService.CloseStatement", "ReservationService.Release", "ReservationService.Resolve", "CreditService.ReleaseHold",
			"ReservationService.HoldCart", "ReservationService.HoldOrder", "ReservationService.ReleaseOrder", "CreditService.SellGiftCard", "CustomerService.EraseCustomer",
		} // these leave tombstones
		for _, name := range slices.Sorted(maps.Keys(all)) {
			if slices.Contains(makers, name) {
				continue
			}
			answer, reason := theirs.make(all[name], valuesOf(all[name], lease))
			text, want := asJSON(t, answer), emptyFor(name)
			if want == "" && !strings.HasSuffix(reason, "_NOT_FOUND") || want != "" && (reason != "" || !strings.Contains(text, want)) {
				t.Errorf("%s: %s, want %s", name, text, want)
			}
			if strings.Contains(text, "777123") || strings.Contains(text, "b3VycyBhbG9uZQ") || strings.Contains(text, "ours alone") || strings.Contains(text, lease) && reason == "" {
				t.Errorf("%s tells what is ours: %s", name, text)
			}
		}
		for _, name := range makers {
			if answer, reason := theirs.make(all[name], valuesOf(all[name], lease)); reason != "" || strings.Contains(asJSON(t, answer), "replayed") {
				t.Errorf("%s: %v, %s", name, answer, reason)
			}
		}
		if after := see(); after != before {
			t.Errorf("what is ours has changed:\n%s\n%s", before, after)
		}
	})
}

// valuesOf returns the request values for a procedure. Keys are unique, so that no request is rejected for key reuse.
func valuesOf(m protoreflect.MethodDescriptor, lease string) map[string]any {
	out := names(lease)
	out["idempotency_key"] = string(m.Name())
	if m.Parent().Name() == "SinkService" {
		delete(out, "event_id") // here the field identifies an event, not a fact
	}
	if m.Parent().Name() == "ReservationService" {
		delete(out, "wallet") // a reserve names either a budget or a wallet
	}
	if m.Parent().Name() == "CouponService" {
		out["code"], out["customer"], out["batch_id"], out["count"], out["rows"] = "OURS-777123", "c-1", "b-1", 1, []any{map[string]any{"customer": "c-1"}}
	}
	switch m.Name() {
	case "CreateCode":
		delete(out, "idempotency_key") // it would generate the code
	case "Grant":
		delete(out, "order_id") // it would make the grant store credit
	case "ExecuteBulk":
		out["template"], out["order_ids"] = map[string]any{"commit": map[string]any{"benefit_key": "c"}}, []any{"o-1"}
	case "Locate":
		out["wallets"] = []any{"acme"}
	case "FindGiftCards":
		out["suffix"] = "7123"
	case "CheckCodes":
		out["checks"] = []any{map[string]any{"code": "OURS-777123", "order_id": "o-1"}}
	case "ClaimCodes":
		out["claims"] = []any{map[string]any{"budget": "B", "customer": "c-1", "idempotency_key": "k"}}
	case "ImportRecords":
		out["records"] = []any{map[string]any{"code": map[string]any{"code": "OURS-777123", "budget": "B"}}}
	case "EraseCustomer":
		out["customer"] = "c-1"
	case "ReversePayment":
		out["reversal_id"], out["wallets"] = "back", "REVERSAL_WALLETS_KEEP"
	case "StartPayment":
		out["order_id"] = "o-2" // o-1 has a reservation, which takes no payment
	case "HoldOrder":
		out["revision"] = 2 // HoldCart has made the first
		out["total_minor"] = 1000
	case "RefundOrder":
		out["everything"] = true
		delete(out, "payment_id")
	case "ImportCodes":
		out["rows"] = []any{map[string]any{"code": "NEW"}}
	case "SetPlan", "EndPlan":
		out["plan"], out["period"] = "pro", "PLAN_PERIOD_MONTH"
	case "SellGiftCard":
		delete(out, "wallet")
		delete(out, "order_id") // that order has bought no card
	case "RedeemCode":
		out["code"], out["attributes"] = "OURS-777123", map[string]any{"customer": "c-1"}
	case "MergeWallets", "TransferCredits":
		out["into"] = "other"
	case "UpdateGrant", "VoidGrant", "UndoVoid", "ExtendGiftCard":
		out["grant"], out["never_expires"] = "Grant", true
	case "SyncPayment":
		out["price_currency"], out["paid"] = out["currency"], true
	case "GetSpending":
		out["period"], out["points"] = "60s", 2
	case "FindReservations":
		out["id"] = "r"
	case "Preview": // a preview takes only one action
		delete(out, "approval_id")
	case "SetChannel":
		out["config"] = map[string]any{"channel": "acme", "queue": "ours alone"}
	case "CreateLimit":
		out["limit"] = map[string]any{"limit": "once", "max": "777123"}
	}
	return out
}

// emptyFor returns the expected response of a call that finds nothing, or "" if the call must be rejected.
func emptyFor(name string) string {
	_, call, _ := strings.Cut(name, ".")
	if call == "Locate" {
		return `"wallets":[false]`
	}

	switch {
	case call == "ListEntries", call == "ListCodes", call == "ListReservations", call == "ListBudgetChanges", call == "ListLimitExceptions":
		return ""
	case call == "Reconcile", call == "GetReport":
		return `{"cutoff_time":`
	case call == "Preview", call == "ClaimCodes", call == "ImportRecords":
		return "BUDGET_NOT_FOUND"
	case strings.HasPrefix(call, "List") && call != "ListParked", strings.HasPrefix(call, "Find"), call == "Lease", call == "GetApprovalPolicy":
		return "{}"
	case call == "PriceCart":
		return `{"currency":"BRL","order_id":"o-1"}`
	case call == "CheckCode", call == "CheckCodes":
		return "CODE_REFUSED"
	case call == "BookStatement":
		return "PAYMENT_NOT_FOUND"
	case call == "Execute", call == "ExecuteBulk":
		return "RESERVATION_NOT_FOUND"
	}
	return ""
}

func asJSON(t *testing.T, v any) string {
	t.Helper()
	raw, err := json.Marshal(v)
	if err != nil {
		t.Fatal(err)
	}
	return string(raw)
}
