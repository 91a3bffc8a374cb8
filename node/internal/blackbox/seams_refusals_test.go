package blackbox

import (
	"encoding/json"
	"errors"
	"net/http"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/coffer-ledger/coffer/ledger"
	"github.com/coffer-ledger/coffer/ledger/casefile"
	"github.com/coffer-ledger/coffer/ledger/store/storetest"
	cofferv1 "github.com/coffer-ledger/coffer/proto/gen/coffer/v1"
	"github.com/coffer-ledger/coffer/rpc/client"
)

// plainRefusal is the top level of a JSON error response.
type plainRefusal struct {
	Reason, Address, Currency string
	ApprovalID                string `json:"approval_id"`
	Limits                    []struct{ Limit, Left, Max string }
}

func (w *world) postRefused(token, method, body string) (r plainRefusal) {
	w.Helper()
	req, err := http.NewRequestWithContext(w.Context(), http.MethodPost, w.url+"/coffer.v1.ReservationService/"+method, strings.NewReader(body))
	if err != nil {
		w.Fatal(err)
	}
	req.Header.Set("Content-Type", "application/json")
	req.Header.Set("Authorization", "Bearer "+token)
	req.Close = true
	res, err := http.DefaultClient.Do(req)
	if err != nil {
		w.Fatal(err)
	}
	defer res.Body.Close()
	if err := json.NewDecoder(res.Body).Decode(&r); err != nil {
		w.Fatal(err)
	}
	return r
}

func clientError(t *testing.T, err error) (e *client.Error) {
	t.Helper()
	if !errors.As(err, &e) {
		t.Fatalf("the error is %v", err)
	}
	return e
}

func TestRefusalsCarryApprovalAddressAndLimits(t *testing.T) {
	t.Parallel()
	inOffice(t, func(o *office) {
		t, token := o.T, o.tokens["shop"]
		o.paid("o1", 25000)
		id := clientError(t, lastError(o.client.Reverse(t.Context(), refund("o1", "r1", 20000)))).ApprovalID()
		got := o.postRefused(token, "Reverse", `{"order_id":"o1","benefit_key":"coupon:A","refund_id":"r1","amount_minor":20000}`)
		if id == "" || got.ApprovalID != id {
			t.Errorf("the client names request %q, JSON has %+v", id, got)
		}
		got = o.postRefused(token, "Reverse", `{"order_id":"o1","benefit_key":"coupon:A","refund_id":"r2","amount_minor":30000}`)
		if got.Reason != string(ledger.RefundExceedsCommit) || got.Currency != "BRL" {
			t.Errorf("a refund of too much: %+v", got)
		}

		const address = "http://127.0.0.1:1" // never dialed
		o.budget("shared", 1, 1000, &cofferv1.BudgetPolicy{Region: "eu"})
		if _, err := o.client.SetRegion(t.Context(), "us", address); err != nil {
			t.Fatal(err)
		}
		e := clientError(t, lastError(o.client.Reserve(t.Context(), reserveFor("shared", "o2", 1, "home", "us"))))
		got = o.postRefused(token, "Reserve", `{"order_id":"o2","benefit_key":"b","budget":"shared","amount_minor":1,"currency":"BRL","ttl":"60s","attributes":{"home":"us"}}`)
		if e.Address() != address || got.Address != address {
			t.Errorf("the client names address %q, JSON has %+v", e.Address(), got)
		}
		o.refused(lastError(o.as("shop").GetShares(t.Context(), &cofferv1.GetSharesRequest{Budget: "shared", SyncRegion: "us"})), ledger.PermissionDenied)

		o.limited("limited", 1, &cofferv1.Limit{Limit: "none", Max: new(int64)})
		e = clientError(t, lastError(o.client.Reserve(t.Context(), reserveFor("limited", "o3", 1))))
		got = o.postRefused(token, "Reserve", `{"order_id":"o4","benefit_key":"b","budget":"limited","amount_minor":1,"currency":"BRL","ttl":"60s"}`)
		if len(e.Limits()) != 1 || len(got.Limits) != 1 || got.Limits[0].Limit != "none" || got.Limits[0].Left != "0" {
			t.Errorf("the client names the limits %v, JSON has %+v", e.Limits(), got)
		}
	})
}

// ended checks that the ledger has ended a request and closed its case.
func (o *office) ended(id, why string) {
	o.Helper()
	r := o.request(id)
	if last := r.GetStory()[len(r.GetStory())-1]; r.GetState() != cofferv1.ApprovalState_APPROVAL_STATE_REJECTED || !strings.Contains(last.GetReason(), why) {
		o.Errorf("the request is %v, want it ended because %s", r, why)
	}
	open, err := o.client.ListCases(o.Context(), &cofferv1.ListCasesRequest{Kind: casefile.ApprovalAsked.String(), State: cofferv1.CaseState_CASE_STATE_OPEN})
	if err != nil || len(open.GetCases()) != 0 {
		o.Errorf("open cases: %v, %v", open.GetCases(), err)
	}
}

func TestVoidedRefundEndsItsRequest(t *testing.T) {
	t.Parallel()
	inOffice(t, func(o *office) {
		o.paid("o1", 25000)
		r := o.waits("ana", refund("o1", "r1", 20000))
		if _, err := o.client.Resolve(o.Context(), &cofferv1.ResolveRequest{OrderId: "o1", BenefitKey: "coupon:A", Operation: cofferv1.Operation_OPERATION_REVERSE, Id: "r1"}); err != nil {
			o.Fatal(err)
		}
		o.ended(r.GetApprovalId(), "voided")
		if d := o.refused(lastError(o.approve("carla", r)), ledger.ApprovalIllegalState); !strings.Contains(d.GetMessage(), "voided") {
			o.Errorf("approving it says %v", d)
		}
		o.expect("spring", 100000, 75000, 0, 25000, 0)
	})
}

func TestRequestOnAClosedBudgetEnds(t *testing.T) {
	t.Parallel()
	inOffice(t, func(o *office) {
		_, err := o.as("assistant").FundBudget(o.Context(), &cofferv1.FundBudgetRequest{Budget: "spring", AmountMinor: 1, Currency: "BRL", IdempotencyKey: "more"})
		r := o.request(o.refused(err, ledger.ApprovalRequired).GetApprovalId())
		if _, err := o.client.CloseBudget(o.Context(), &cofferv1.CloseBudgetRequest{Budget: "spring", IdempotencyKey: "over"}); err != nil {
			o.Fatal(err)
		}
		if d := o.refused(lastError(o.approve("carla", r)), ledger.BudgetIllegalState); d.GetNext() != "the request has ended: the budget is closed" {
			o.Errorf("approving it says %v", d)
		}
		o.ended(r.GetApprovalId(), "closed")
	})
}

func TestCaseOfAFactHasItsOrdersCurrency(t *testing.T) {
	t.Parallel()
	w := newWorld(t, storetest.New(t))
	w.budget("spring", 1, 10000, nil)
	w.holdMugs("spring", "o1", 1500)
	w.expire(16 * time.Minute)
	w.submit(saysPaid("o1", "p"))
	list, err := w.client.ListCases(t.Context(), &cofferv1.ListCasesRequest{})
	if err != nil || len(list.GetCases()) != 1 {
		t.Fatalf("%v, %v", list, err)
	}
	one, err := w.client.GetCase(t.Context(), list.GetCases()[0].GetCaseId())
	if err != nil {
		t.Fatal(err)
	}
	if slices.ContainsFunc([]*cofferv1.Case{list.GetCases()[0], one.GetCase()}, func(c *cofferv1.Case) bool { return c.GetAmountMinor() != 1500 || c.GetCurrency() != "BRL" }) {
		t.Errorf("the list has %v, the case is %v", list.GetCases(), one.GetCase())
	}
}
