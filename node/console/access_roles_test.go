package console_test

import (
	"encoding/base64"
	"fmt"
	"maps"
	"net/http"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/coffer-ledger/coffer/internal/long"
	"github.com/coffer-ledger/coffer/ledger"
	cofferv1 "github.com/coffer-ledger/coffer/proto/gen/coffer/v1"
	"github.com/coffer-ledger/coffer/rpc/server/access"
)

// What only some roles may read.
const (
	cardCode   = "GIFT-3C5V-8W2Z-K7PA"
	cardWallet = "stolen-card"
	uniqueCode = "ONCE-9D4X-2M7Q-T5RB"
	address    = "ana@example.com"
)

// office is a node with a token for each role.
type office struct {
	*world
	mux        http.Handler
	at, cardID string
}

func newOffice(t *testing.T) *office {
	o := &office{world: newWorld(t, access.Operator, access.Approver, access.Marketing, access.Support, access.Finance)}
	o.mux = o.node(t)
	o.at = serve(t, o.mux)
	return o
}

var exportedData = regexp.MustCompile(`"data": ?"([^"]*)"`)

// try makes a call, written as its name and its request, and returns the response with any file decoded.
func (o *office) try(who, line string) string {
	call, request, _ := strings.Cut(line, " ")
	response := post(o.mux, call, o.tokens[who], tenant, request)

	for _, m := range exportedData.FindAllStringSubmatch(response, -1) {
		file, _ := base64.StdEncoding.DecodeString(m[1])
		response += string(file)
	}
	return response
}

func failed(response string) bool { return strings.Contains(response, "coffer.v1.ErrorDetail") }

// do makes calls that must succeed, and returns the last response.
func (o *office) do(who string, lines ...string) (response string) {
	o.Helper()
	for _, line := range lines {
		response = o.try(who, line)
		if failed(response) {
			o.Fatalf("%s: %s: %s", who, line, response)
		}
	}
	return response
}

// refused makes a call that must fail, and returns the response.
func (o *office) refused(want ledger.Code, who, line string) string {
	o.Helper()
	response := o.try(who, line)
	if !strings.Contains(response, string(want)) {
		o.Errorf("%s: %s: %s, want %s", who, line, response, want)
	}
	return response
}

func (o *office) wantHidden(what, text string, secrets ...string) {
	o.Helper()
	for _, secret := range secrets {
		if i := strings.Index(text, secret); i >= 0 {
			o.Errorf("%s shows %s: %.300s", what, secret, text[max(0, i-150):])
		}
	}
}

// valueOf returns the first text field with a name in a response.
func (o *office) valueOf(name, response string) string {
	o.Helper()
	m := regexp.MustCompile(`"` + name + `": ?"([^"]*)"`).FindStringSubmatch(response)
	if m == nil {
		o.Fatalf("no %s in %s", name, response)
	}
	return m[1]
}

func (o *office) browserOf(t *testing.T, who string) *browser {
	b := newBrowser(t, o.at)
	b.login(o.tokens[who], "zone")
	return b
}

func newBusyOffice(t *testing.T) *office {
	o := newOffice(t)
	o.populate(o.at)

	const exception = `"exceptions":[{"attributes":{"customer":"` + address + `"},"max":0}]`
	o.cardID = o.valueOf("code_id", o.do("operator",
		`CouponService/CreateCode {"budget":"WELCOME","code":"`+uniqueCode+`","kind":"CODE_KIND_UNIQUE"}`,
		`CouponService/CreateCode {"budget":"WELCOME","code":"EACH","terms":{"uses_per_customer":1}}`,
		`CouponService/UpdateCode {"code":"EACH",`+exception+`}`,
		`LimitService/UpdateLimit {"limit":"once",`+exception+`}`,
		`LimitService/CreateLimit {"limit":{"limit":"of-cards","max":9}}`,
		`BudgetService/CreateBudget {"budget":"SHARED","currency":"BRL","limits":["once"],"policy":{"region":"eu"}}`,
		`LimitService/UpdateLimit {"limit":"once",`+exception+`}`,
		`CreditService/SellGiftCard {"wallet":"`+cardWallet+`","code":"`+cardCode+`","idempotency_key":"sale","amount_minor":4711,"currency":"BRL"}`))
	o.do("operator", `CreditService/UpdateWallet {"wallet":"`+cardWallet+`","idempotency_key":"u","limits":{"names":["of-cards"]}}`)
	wantReason(t, ledger.LimitReachedCode, redeem(t.Context(), o.client(o.at, "operator"), "o-9", address, "HELLO"))

	o.catchUp()
	o.Clock.Advance(time.Minute)
	return o
}

// These are the calls whose outcome depends on more than the table of permissions. Each can be repeated.
var roleProbes = []string{
	`ReportService/Export {"dataset":"EXPORT_DATASET_CODES"}`,
	`CouponService/GetCode {"code":"` + cardCode + `"}`,
	`CouponService/ListCodes {"budget":"WELCOME"}`,
	`CouponService/RevokeCode {"code":"` + cardCode + `","reason":"r"}`,
	`CouponService/RevokeCode {"code":"` + uniqueCode + `","reason":"r"}`,
	`CouponService/CreateCode {"budget":"WELCOME","code":"EACH2"}`,
	`BudgetService/GetShares {"budget":"SHARED"}`,
	`LimitService/GetLimit {"limit":"once"}`,
	`LimitService/UpdateLimit {"limit":"of-cards","max":9}`,
	`LedgerService/ListRefusals {"customer":"` + address + `"}`,
	`ReservationService/Preview {"freeze":{"budget":"` + cardWallet + `","idempotency_key":"p"}}`,
	`ReservationService/Preview {"freeze":{"budget":"SPRING","idempotency_key":"p"}}`,
}

func TestEverySetOfRolesIsTheirUnion(t *testing.T) {
	long.Test(t)
	t.Parallel()
	o := newBusyOffice(t)

	// outcomes has a bit for each probe's success, and one for each secret that it shows.
	outcomes := func(roles access.Roles) (all []int) {
		token, sum, _ := access.New("set")
		o.tokens["set"] = token
		o.load([]byte("tokens:\n" + (&access.Entry{ID: "set", Person: "set", Tenant: tenant, Roles: roles, Sum: sum}).YAML(2)))

		for _, probe := range roleProbes {
			response, bits := o.try("set", probe), 0
			for i, shown := range []string{"", cardCode, cardWallet, uniqueCode, address} {
				if !failed(response) && strings.Contains(response, shown) {
					bits |= 1 << i
				}
			}
			all = append(all, bits)
		}
		return all
	}

	got := map[access.Roles][]int{0: make([]int, len(roleProbes))}
	for roles := access.Roles(1); roles <= access.AllRoles(); roles++ {
		got[roles] = outcomes(roles)

		first := roles & -roles
		for i, probe := range roleProbes {
			if want := got[first][i] | got[roles&^first][i]; got[roles][i] != want {
				t.Fatalf("%s: %s: outcome %05b, want %05b", roles, probe, got[roles][i], want)
			}
		}
	}
	if i := slices.Index(got[access.Operator], 0); i >= 0 {
		t.Errorf("nobody succeeds with %s", roleProbes[i])
	}
}

// Each role makes every call that it may and opens every page, on each object that has a secret.
func TestRolesReadOnlyTheirOwn(t *testing.T) {
	long.Test(t)
	t.Parallel()
	reference := readReference(t)

	for role, secrets := range map[string][]string{
		"marketing": {cardCode, cardWallet, address},
		"support":   {cardCode, uniqueCode},
		"finance":   {cardCode, uniqueCode},
	} {
		o := newBusyOffice(t)
		o.key(o.at, &cofferv1.CreateKeyRequest{Name: "asks", Roles: []string{"proposer"}})
		o.refused(ledger.ApprovalRequired, "asks", `CouponService/UpdateCode {"code":"EACH","exceptions":[{"attributes":{"customer":"`+address+`"},"max":5}]}`)
		refund := o.valueOf("approval_id", o.try("asks", `ReservationService/Reverse {"order_id":"o-1","benefit_key":"coupon","refund_id":"r","amount_minor":1}`))
		o.do("approver", `ApprovalService/Reject {"approval_id":"`+refund+`","version":1,"reason":"ask `+address+`"}`)

		b := o.browserOf(t, role)
		for path, page := range pageCalls {
			o.wantHidden(role+" "+path, b.open(strings.TrimSuffix(path, "{$}")+"?"+strings.Replace(page[1], "CODE", o.cardID, 1)).body, secrets...)
		}

		for _, values := range []map[string]any{
			{"budget": "WELCOME", "code": "EACH", "limit": "once", "approval_id": refund, "version": 1},
			{"budget": "SHARED", "code": uniqueCode, "limit": "of-cards", "dataset": "EXPORT_DATASET_USAGE"},
			{"budget": "SPRING", "code": cardCode, "paused": true, "dataset": "EXPORT_DATASET_CODES"},
			{"budget": "SPRING", "idempotency_key": "sale", "amount_minor": 1, "currency": "BRL", "suffix": "K7PA"},
			{"budget": cardWallet, "wallet": cardWallet, "code_id": o.cardID, "dataset": "EXPORT_DATASET_ACTIVITY"},
		} {
			values["reason"] = "r"
			for _, call := range slices.Sorted(maps.Keys(methods)) {
				if strings.Contains(reference[call].roles, role) {
					line := call + " " + requestFor(call, values)
					o.wantHidden(role+" "+line, o.try(role, line), secrets...)
				}
			}
		}
	}
}

func TestConflictsNameNoOtherBrand(t *testing.T) {
	t.Parallel()
	o := newOffice(t)
	funding := func(budget, key string, amount int) string {
		return fmt.Sprintf(`{"budget":%q,"idempotency_key":%q,"amount_minor":%d,"currency":"BRL"}`, budget, key, amount)
	}
	o.do("operator",
		`BudgetService/CreateBudget {"budget":"acme/A","currency":"BRL"}`,
		`BudgetService/CreateBudget {"budget":"rival/B","currency":"BRL"}`,
		`BudgetService/FundBudget `+funding("rival/B", "may", 987654321),
		`BudgetService/FundBudget `+funding("acme/A", "own", 123456789),
		`CouponService/CreateCode {"budget":"rival/B","code":"SUMMER-SALE-20"}`,
		`CouponService/CreateCode {"budget":"acme/A","code":"OURS"}`,
		`ApprovalService/SetApprovalPolicy {"policy":{"rules":[{"operation":"APPROVAL_OPERATION_FUND"}]}}`)
	o.key(o.at, &cofferv1.CreateKeyRequest{Name: "acme", Roles: []string{"marketing"}, Funders: []string{"acme"}})

	for line, reason := range map[string]ledger.Code{
		`BudgetService/FundBudget ` + funding("acme/A", "may", 1):                                                   ledger.IdempotencyConflict,
		`ReservationService/Preview {"fund":` + funding("acme/A", "may", 1) + `}`:                                   ledger.IdempotencyConflict,
		`BudgetService/FreezeBudget {"budget":"acme/A","idempotency_key":"may"}`:                                    ledger.IdempotencyConflict,
		`CouponService/CreateCode {"budget":"acme/A","code":"SUMMER-SALE-20"}`:                                      ledger.CodeExists,
		`CouponService/ImportCodes {"budget":"acme/A","batch_id":"b","count":1,"rows":[{"code":"SUMMER-SALE-20"}]}`: ledger.CodeExists,
	} {
		o.wantHidden(line, o.refused(reason, "acme", line), "rival", "987654321", "different values")
	}

	// The key of a request for approval is taken too.
	id := o.valueOf("approval_id", o.try("operator", `BudgetService/FundBudget `+funding("rival/B", "june", 987654321)))
	request := `ApprovalService/GetApproval {"approval_id":"` + id + `"}`
	before := o.do("operator", request)

	conflict := o.refused(ledger.IdempotencyConflict, "acme", `BudgetService/FundBudget `+funding("acme/A", "june", 1))
	o.wantHidden("the conflict", conflict, "rival", "987654321", id)
	o.wantHidden("the request", o.refused(ledger.PermissionDenied, "acme", request), "rival", "987654321")
	if after := o.do("operator", request); after != before {
		t.Errorf("the request has changed from %s to %s", before, after)
	}

	// A conflict within the brand keeps its details.
	o.refused("123456789", "acme", `BudgetService/FundBudget `+funding("acme/A", "own", 1))
	o.refused("belongs to budget acme/A", "acme", `CouponService/CreateCode {"budget":"acme/A","code":"OURS","terms":{"uses":3}}`)
}

func TestRetriesSurviveRotations(t *testing.T) {
	t.Parallel()
	o := newOffice(t)

	file := "tokens:\n"
	for _, person := range []string{"operator", "ben", "cy"} {
		token, sum, _ := access.New(person)
		o.tokens[person] = token
		file += (&access.Entry{ID: person, Person: person, Tenant: tenant, Roles: access.Operator, Sum: sum}).YAML(2)
	}
	o.load([]byte(file))

	// A # stands for a name that is new in each round.
	const sell = `CreditService/SellGiftCard {"wallet":"card-#","idempotency_key":"sale-#","amount_minor":500,"currency":"BRL"}`
	for role, lines := range map[string][]string{
		"operator": {sell, `CreditService/ReplaceGiftCard {"wallet":"card-#","idempotency_key":"lost","reason":"r"}`},
		"service": {
			sell,
			`CreditService/CreateWallet {"wallet":"#","currency":"BRL"}`,
			`CreditService/Grant {"wallet":"#","idempotency_key":"#","amount_minor":500,"currency":"BRL"}`,
			`CouponService/CreateCode {"budget":"#","idempotency_key":"k"}`,
			`CreditService/Charge {"job_id":"job-#","wallet":"#","amount_minor":1,"currency":"BRL"}`,
			`ReservationService/HoldOrder {"order_id":"#","revision":1,"ttl":"60s","currency":"BRL","total_minor":9,"benefits":[{"benefit_key":"b","wallet":"#","amount_minor":9}]}`,
			`ReservationService/CommitOrder {"order_id":"#","revision":1,"amount_minor":0}`,
			`ReservationService/RefundOrder {"order_id":"#","refund_id":"r","everything":true}`,
			`PaymentService/StartPayment {"payment_id":"#","order_id":"paid-#","amount_minor":9,"currency":"BRL","channel":"c"}`,
			`FactService/SubmitFacts {"facts":[{"source":"s","event_id":"#","kind":"FACT_KIND_JOB_FAILED","order_id":"job-#"}]}`,
			`SagaService/StartSaga {"saga_id":"#","definition":"{\"name\":\"n\",\"steps\":[{\"name\":\"s\",\"queue\":\"q\"}]}"}`,
		},
	} {
		o.key(o.at, &cofferv1.CreateKeyRequest{Name: role + "-key", Roles: []string{role}})
		o.repeatAfterRotations(role+"-key", lines)
	}

	o.do("service-key", `CouponService/CreateCode {"budget":"service-key0","idempotency_key":"another"}`)
	o.key(o.at, &cofferv1.CreateKeyRequest{Name: "stranger", Roles: []string{"service"}})
	o.refused(ledger.IdempotencyConflict, "stranger", strings.ReplaceAll(sell, "#", "service-key0"))
	o.Audit()
}

// repeatAfterRotations makes the calls before each rotation of a key, and repeats all calls so far after it.
func (o *office) repeatAfterRotations(key string, lines []string) {
	codeIn, replayed := regexp.MustCompile(`"code": ?"[^"]*"`), regexp.MustCompile(`"(replayed|duplicate)": ?true`)
	codes := map[string]string{}

	for round, person := range []string{"ben", "cy", "ben"} {
		for _, line := range lines {
			line = strings.ReplaceAll(line, "#", fmt.Sprint(key, round))
			codes[line] = codeIn.FindString(o.do(key, line))
		}

		rotated := o.do(person, `KeyService/RotateKey {"name":"`+key+`"}`)
		o.refused(ledger.Unauthenticated, key, `BudgetService/ListBudgets {}`)
		o.tokens[key] = o.valueOf("token", rotated)

		for line, want := range codes {
			response := o.do(key, line)
			if !replayed.MatchString(response) {
				o.Errorf("%s was not replayed: %s", line, response)
			}
			if got := codeIn.FindString(response); got != want {
				o.Errorf("%s returns %s, want %s", line, got, want)
			}
		}
	}
}
