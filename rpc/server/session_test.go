package server

import (
	"context"
	"testing"
	"time"

	"connectrpc.com/connect/v2"
	"google.golang.org/protobuf/types/known/durationpb"

	"github.com/coffer-ledger/coffer/ledger"
	"github.com/coffer-ledger/coffer/ledger/store/storetest"
	cofferv1 "github.com/coffer-ledger/coffer/proto/gen/coffer/v1"
	"github.com/coffer-ledger/coffer/proto/gen/coffer/v1/cofferv1connect"
	"github.com/coffer-ledger/coffer/rpc/server/access"
)

// A console user calls with their token's current roles and their selected tenant, and bypasses injected faults.
func TestPerson(t *testing.T) {
	r, st := &tokenStore{t: t}, storetest.New(t)
	token := r.add("anna", access.EveryTenant, access.Auditor, time.Time{})

	// Of the shop's 100, another 20 are held every 20 minutes.
	budget := ledger.BudgetID{Tenant: "shop", Key: "spring"}
	openBudget(st, budget)
	for _, order := range []string{"a", "b", "c"} {
		st.Clock.Advance(20 * time.Minute)
		st.Must(holdOf(budget, order, 20))
	}
	st.Clock.Advance(time.Minute)

	deps := BareDeps(st.Store, &fakeExec{})
	deps.Tokens = r.tokens
	deps.Outermost = func(connect.ServerFunc) connect.ServerFunc {
		return func(context.Context, connect.Spec, connect.ServerStream) error { panic("a fault") }
	}
	s, err := NewServer(DefaultConfig(), deps)
	if err != nil {
		t.Fatal(err)
	}
	if _, known, err := s.Login(t.Context(), token+"x"); known || err != nil {
		t.Errorf("a wrong token is known: %v, %v", known, err)
	}
	secret, known, err := s.Login(t.Context(), token)
	if !known || err != nil {
		t.Fatalf("login: %v, %v", known, err)
	}
	p, known, err := s.Person(t.Context(), secret)
	if !known || err != nil || p.Name != "anna" || p.Tenant != "" {
		t.Fatalf("%+v, %v, %v", p, known, err)
	}
	budgets := cofferv1connect.NewBudgetServiceClient(s.InProcess())
	ctx := p.For(t.Context(), "shop")
	res, err := budgets.GetSpending(ctx, &cofferv1.GetSpendingRequest{Budget: "spring", Period: durationpb.New(time.Hour), Points: 4})
	if err != nil {
		t.Fatalf("the budget of the selected tenant: %v", err)
	}
	for i, want := range []int64{100, 80, 60, 40} {
		if got := res.GetPoints()[i].GetBalances().GetAvailableMinor(); got != want {
			t.Errorf("point %d has %d available, want %d", i, got, want)
		}
	}
	_, err = budgets.FreezeBudget(ctx, &cofferv1.FreezeBudgetRequest{Budget: "spring", IdempotencyKey: "k"})
	if connect.CodeOf(err) != connect.CodePermissionDenied || p.May(cofferv1connect.BudgetServiceFreezeBudgetProcedure) || !p.May(cofferv1connect.BudgetServiceGetSpendingProcedure) {
		t.Errorf("an auditor freezes a budget: %v", err)
	}
	operator := cofferv1connect.NewOperatorServiceClient(s.InProcess())
	stream := func() error {
		stream, err := operator.Audit(ctx, &cofferv1.AuditRequest{})
		if err == nil {
			defer stream.Close()
			_, err = stream.Receive()
		}
		return err
	}
	if err := stream(); err != nil {
		t.Errorf("a streaming call: %v", err)
	}
	r.revoke("anna")
	if err := stream(); connect.CodeOf(err) != connect.CodeUnauthenticated {
		t.Errorf("a streaming call after the token was revoked: %v", err)
	}
	r.add("anna", access.EveryTenant, access.Operator, time.Time{}) // a new token with the same ID
	if _, known, _ := s.Person(t.Context(), secret); known {
		t.Error("a session outlives its token")
	}
}
