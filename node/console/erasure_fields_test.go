package console_test

import (
	"context"
	"fmt"
	"io"
	"maps"
	"net/http"
	"os"
	"path"
	"regexp"
	"slices"
	"strings"
	"testing"

	"google.golang.org/protobuf/encoding/protojson"
	"google.golang.org/protobuf/reflect/protoreflect"
	"google.golang.org/protobuf/reflect/protoregistry"
	"google.golang.org/protobuf/types/descriptorpb"
	"google.golang.org/protobuf/types/dynamicpb"

	"github.com/coffer-ledger/coffer/rpc/server/access"
)

// planter sends requests in which every text field that the manual does not call permanent has Ana's data.
type planter struct {
	*world
	at string
	// permanent holds the manual's patterns of fields, by kind.
	permanent map[string][]string
	planted   map[string]bool
}

func permanentFields(t *testing.T) map[string][]string {
	manual, err := os.ReadFile("../../docs/operate/privacy.md")
	if err != nil {
		t.Fatal(err)
	}

	kinds := map[string][]string{}
	for _, row := range regexp.MustCompile("(?m)^\\| (.+) \\| `(.+)` \\|$").FindAllStringSubmatch(string(manual), -1) {
		kinds[row[1]] = strings.Split(row[2], "`, `")
	}
	return kinds
}

func fieldName(f protoreflect.FieldDescriptor) string {
	return strings.TrimPrefix(string(f.FullName()), "coffer.v1.")
}

func (p *planter) mustBeErased(f protoreflect.FieldDescriptor) bool {
	isText := f.Kind() == protoreflect.StringKind || f.Kind() == protoreflect.BytesKind || f.IsMap()
	matches := func(pattern string) bool {
		short, _ := path.Match(pattern, string(f.Name()))
		qualified, _ := path.Match(pattern, fieldName(f))
		return short || qualified
	}
	return isText && !slices.ContainsFunc(slices.Concat(slices.Collect(maps.Values(p.permanent))...), matches)
}

// storingCalls returns the calls of clients that may store something.
func storingCalls() map[string]protoreflect.MethodDescriptor {
	calls := map[string]protoreflect.MethodDescriptor{}
	protoregistry.GlobalFiles.RangeFilesByPackage("coffer.v1", func(file protoreflect.FileDescriptor) bool {
		for i := range file.Services().Len() {
			service := file.Services().Get(i)
			for j := range service.Methods().Len() {
				method := service.Methods().Get(j)
				level := method.Options().(*descriptorpb.MethodOptions).GetIdempotencyLevel()
				if level != descriptorpb.MethodOptions_NO_SIDE_EFFECTS && service.Name() != "ClusterService" {
					calls[fmt.Sprintf("%s/%s", service.Name(), method.Name())] = method
				}
			}
		}
		return true
	})
	return calls
}

// expectPlanted requires that some call has planted each erasable field of a message.
func (p *planter) expectPlanted(m protoreflect.MessageDescriptor, seen map[protoreflect.FullName]bool) {
	if m == nil || m.IsMapEntry() || seen[m.FullName()] {
		return
	}

	seen[m.FullName()] = true
	for i := range m.Fields().Len() {
		f := m.Fields().Get(i)
		if p.mustBeErased(f) && !p.planted[fieldName(f)] {
			p.Errorf("%s is neither sent by this test nor listed as permanent in privacy.md", fieldName(f))
		}
		p.expectPlanted(f.Message(), seen)
	}
}

// fill sets the erasable fields of m and of the messages in it. A field that is set must have Ana's data already.
func (p *planter) fill(m protoreflect.Message) {
	for i := range m.Descriptor().Fields().Len() {
		switch f := m.Descriptor().Fields().Get(i); {
		case p.mustBeErased(f):
			p.planted[fieldName(f)] = true
			if !m.Has(f) {
				plant(m, f)
			}
		case f.Message() == nil || f.IsMap() || !m.Has(f):
		case f.IsList():
			for j := range m.Get(f).List().Len() {
				p.fill(m.Get(f).List().Get(j).Message())
			}
		default:
			p.fill(m.Get(f).Message())
		}
	}
}

func plant(m protoreflect.Message, f protoreflect.FieldDescriptor) {
	text := "asked by " + strings.ToUpper(anasMail)
	switch {
	case f.IsMap():
		for name, value := range anasAttributes() {
			m.Mutable(f).Map().Set(protoreflect.ValueOf(name).MapKey(), protoreflect.ValueOf(value))
		}
	case f.IsList():
		m.Mutable(f).List().Append(protoreflect.ValueOf(text))
	case f.Name() == "customer":
		m.Set(f, protoreflect.ValueOf(ana))
	case f.Kind() == protoreflect.BytesKind:
		m.Set(f, protoreflect.ValueOf([]byte(text)))
	default:
		m.Set(f, protoreflect.ValueOf(text))
	}
}

// send fills in a request, given the inside of its JSON, and returns the response. want is a rejection's reason, or "".
func (p *planter) send(role, want, call, fields string) string {
	p.Helper()
	m := dynamicpb.NewMessage(storingCalls()[call].Input())
	p.must(nil, protojson.Unmarshal([]byte("{"+strings.ReplaceAll(fields, "$ana", ana)+"}"), m))
	p.fill(m)

	request, _ := http.NewRequest(http.MethodPost, p.at+"/coffer.v1."+call, strings.NewReader(protojson.Format(m)))
	request.Header.Set("Content-Type", "application/json")
	request.Header.Set("Authorization", "Bearer "+p.tokens[role])
	response, err := (&http.Client{Transport: &http.Transport{DisableKeepAlives: true}}).Do(request)
	p.must(nil, err)
	defer response.Body.Close()

	body, _ := io.ReadAll(response.Body)
	itemFailed := regexp.MustCompile(`"error":\s*{`).Match(body)
	accepted := response.StatusCode == http.StatusOK && !itemFailed
	if accepted != (want == "") || !strings.Contains(string(body), want) {
		p.Errorf("%s returns %s, want the reason %q", call, body, want)
	}
	return string(body)
}

func (p *planter) call(call, fields string) string {
	p.Helper()
	return p.send("operator", "", call, fields)
}

// member returns a string member of a response, such as "name":"value".
func member(name, response string) string {
	return regexp.MustCompile(`"` + name + `":\s*"[^"]*"`).FindString(response)
}

func (p *planter) plantOrders() {
	const benefit, held = `"benefit_key":"b","budget":"SPRING","amount_minor":1`, `"currency":"BRL","ttl":"60s"`
	p.call("ReservationService/Reserve", `"order_id":"a-1",`+benefit+`,`+held)
	p.call("ReservationService/HoldOrder", `"order_id":"a-2","revision":1,"total_minor":1,"benefits":[{`+benefit+`}],`+held)
	p.call("ReservationService/HoldCart", `"order_id":"a-cart","customer":"$ana","lines":[{"line_id":"a","price_minor":9}],
		"discounts":[{"campaign":"SPRING","amount_minor":1}],`+held)
	p.call("ReservationService/ExecuteBulk", `"order_ids":["a-3"],"attributes":{"customer":{"values":["$ana"]}},
		"template":{"reserve":{"attributes":{"email":"`+anasMail+`"},`+benefit+`,`+held+`}}`)
	p.call("ReservationService/Commit", `"order_id":"a-1","benefit_key":"b"`)
	p.call("ReservationService/CommitOrder", `"order_id":"a-2","revision":1,"amount_minor":0`)
	p.call("ReservationService/ReleaseOrder", `"order_id":"a-cart"`)
	p.call("ReservationService/Release", `"order_id":"a-3","benefit_key":"b"`)

	p.call("ReservationService/HoldOrder", `"order_id":"a-plain","revision":1,"lines":[{"line_id":"a","price_minor":9}],`+held)
	p.call("ReservationService/CommitOrder", `"order_id":"a-plain","revision":1,"amount_minor":9,"paid":true,"payment_id":"a-pay"`)
	p.call("ReservationService/RefundOrder", `"order_id":"a-plain","refund_id":"sorry","goodwill_minor":1`)
	p.call("ReservationService/ReversePayment", `"order_id":"a-plain","reversal_id":"dispute","payment_id":"a-pay",
		"wallets":"REVERSAL_WALLETS_KEEP"`)

	const credit = `"wallet":"acme","amount_minor":1,"currency":"CREDIT"`
	p.call("CreditService/Charge", `"job_id":"a-4",`+credit)
	p.call("CreditService/Hold", `"job_id":"a-5","ttl":"60s",`+credit)
	p.call("CreditService/ReleaseHold", `"job_id":"a-5"`)
	p.call("CreditService/Settle", `"job_id":"a-6","stage":"CHARGE_STAGE_ENDED",`+credit)
	p.call("LimitService/UpdateLimit", `"limit":"once","exceptions":[{"max":9,"attributes":{"customer":"$ana"}}]`)
}

func (p *planter) plantCodes() {
	p.call("CouponService/CreateCode", `"budget":"SPRING","idempotency_key":"own"`)
	p.call("CouponService/CheckCode", `"code":"TYPO"`)
	p.call("CouponService/IssueCodes", `"budget":"SPRING","batch_id":"issued","count":1,"rows":[{}]`)
	p.call("CouponService/GenerateCodes", `"budget":"SPRING","batch_id":"stock","claimable":true,"count":2`)
	p.runBatches()
	p.call("CouponService/ClaimCode", `"budget":"SPRING","idempotency_key":"claim","eligibility":{}`)
	p.call("CouponService/CancelCodeBatch", `"batch_id":"stock"`)
	p.runBatches()

	p.call("CreditService/RedeemCode", `"wallet":"c-17","idempotency_key":"redeem","code":"HELLO","amount_minor":1,"currency":"BRL"`)
	p.call("CreditService/Grant", `"wallet":"c-17","idempotency_key":"reward","campaign":"SPRING","amount_minor":1,"currency":"BRL"`)
	p.call("CreditService/SellGiftCard", `"wallet":"card","idempotency_key":"sale","amount_minor":1,"currency":"BRL"`)
	p.call("CreditService/ReplaceGiftCard", `"wallet":"card","idempotency_key":"lost"`)
	p.call("ImportService/ImportRecords", `"records":[{"code":{"code":"OLD-7K2M-9QXD-4HTP","budget":"SPRING"}},
		{"usage":{"usage_id":"u","limits":["once"]}}]`)
	p.call("CouponService/RevokeCode", `"code":"HELLO"`)
}

func (p *planter) runBatches() {
	for range 8 {
		p.must(p.Coupons.Advance(context.Background(), tenant, 100))
	}
}

func (p *planter) plantPayments() {
	p.call("PaymentService/ReportPayment", `"payment_id":"p-1","result":"PAYMENT_RESULT_UNKNOWN"`)
	p.call("PaymentService/ReportPayment", `"payment_id":"not-started","result":"PAYMENT_RESULT_FAILED"`)
	p.call("PaymentService/SettlePayment", `"payment_id":"p-1","result":"PAYMENT_RESULT_FAILED"`)

	const statement = `"channel":"bank","statement_id":"s"`
	p.call("PaymentService/CloseStatement", `"statement":{`+statement+`,"name":"s.csv",
		"from_date":"2026-01-01","to_date":"2026-01-02","bookings":1,"unknown":1,"unknown_minor":1,"currency":"BRL"}`)
	p.call("PaymentService/ResolveStatement", statement)

	const fact = `"source":"shop","event_id":"f"`
	p.call("FactService/SubmitFacts", `"facts":[{`+fact+`,"kind":"FACT_KIND_PAYMENT_SUCCEEDED","order_id":"o-2","reference_id":"late"}]`)
	p.call("FactService/ResolveFact", fact)
	p.call("CaseService/CloseCase", `"case_id":"HELD_TWICE/o-3/coupon"`)
}

func (p *planter) plantOperations() {
	const task = `"queue":"post","job_id":"t"`
	p.call("QueueService/Enqueue", `"queue":"post","jobs":[{"job_id":"t"}]`)
	lease := member("lease_token", p.call("QueueService/Lease", `"queue":"post","worker":"w"`))
	p.call("QueueService/Fail", task+`,"permanent":true,`+lease)
	p.call("QueueService/DiscardDeadLetter", task)

	const definition = `{"name":"ship","steps":[{"name":"ship","queue":"ship","with":{"to":"$ana"}}]}`
	p.call("SagaService/StartSaga", fmt.Sprintf(`"saga_id":"g","definition":%q`, definition))
	p.call("SagaService/StopSaga", `"saga_id":"g"`)
	p.call("SagaService/CompensateSaga", `"saga_id":"g"`)
	p.call("SagaService/ResumeSaga", `"saga_id":"g"`)

	// These two reach only the activity log. TestErasureLeavesNoMarker in package node has a skipped event.
	p.send("operator", "ILLEGAL_STATE", "SagaService/SettleSagaStep", `"saga_id":"g","step":"ship"`)
	p.send("operator", "PARKED_NOT_FOUND", "SinkService/SkipParked", `"sink":"bus","key":"k"`)

	p.call("SinkService/PauseSink", `"name":"bus"`)
	p.call("KeyService/CreateKey", `"name":"shop","roles":["checkout"]`)
	p.call("KeyService/RevokeKey", `"name":"shop"`)

	for _, vote := range []string{"Reject", "Approve"} {
		refusal := p.send("operator", "APPROVAL_REQUIRED", "BudgetService/CloseBudget", `"budget":"WELCOME","idempotency_key":"`+vote+`"`)
		p.send("approver", "", "ApprovalService/"+vote, `"version":1,`+member("approval_id", refusal))
	}
}

// Each text field of each request is erased, or is listed as permanent in the manual and in the erasure's result.
func TestEveryTextFieldIsErasedOrListed(t *testing.T) {
	t.Parallel()
	w := newWorld(t, access.Operator, access.Approver)
	p := &planter{world: w, at: serve(t, w.node(t)), permanent: permanentFields(t), planted: map[string]bool{}}
	w.populate(p.at)

	p.plantOrders()
	p.plantCodes()
	p.plantPayments()
	p.plantOperations()
	p.call("CustomerService/EraseCustomer", `"erasure_id":"T-1","this_region":true`)

	seen := map[protoreflect.FullName]bool{}
	for _, call := range storingCalls() {
		p.expectPlanted(call.Input(), seen)
	}

	result := strings.ToLower(strings.Join(w.eraseAna().Remaining, "\n"))
	w.expectNoMarker()
	for kind := range p.permanent {
		if !strings.Contains(result, strings.ToLower(kind)) {
			t.Errorf("the erasure's result does not list %q", kind)
		}
	}

	audit, err := w.client(p.at, "operator").Audit(t.Context(), nil)
	w.must(nil, err)
	for _, check := range audit.GetChecks() {
		if check.GetProblems() > 0 {
			t.Errorf("the audit finds %v", check)
		}
	}
}
