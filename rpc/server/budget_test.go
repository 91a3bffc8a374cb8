package server

import (
	"testing"
	"time"

	"google.golang.org/protobuf/proto"
	"google.golang.org/protobuf/types/known/durationpb"
	"google.golang.org/protobuf/types/known/timestamppb"

	"github.com/coffer-ledger/coffer/ledger"
	cofferv1 "github.com/coffer-ledger/coffer/proto/gen/coffer/v1"
)

func TestBudgetChanges(t *testing.T) {
	w := newEnv(t)
	w.store.Must(ledger.Command{
		Op: ledger.OpUpdate, Budget: spring, ID: "k", Changes: ledger.ChangeLateCommit, Policy: ledger.Policy{LateCommit: ledger.LateReclaim},
	})

	res, err := w.client(t).ListBudgetChanges(t.Context(), &cofferv1.ListBudgetChangesRequest{Budget: "spring", PageSize: 1})
	want := &cofferv1.ListBudgetChangesResponse{NextPageToken: res.GetNextPageToken(), Changes: []*cofferv1.BudgetChange{{
		Version: 2, Type: cofferv1.EntryType_ENTRY_TYPE_UPDATE, Time: timestamppb.New(epoch), IdempotencyKey: "k",
		Fields: []*cofferv1.FieldChange{{Field: "policy.late_commit", From: "REJECT", To: "RECLAIM"}},
	}}}
	if err != nil || !proto.Equal(res, want) || res.GetNextPageToken() == "" {
		t.Errorf("%v, %v, want %v", res, err, want)
	}
}

func TestPreview(t *testing.T) {
	w := newEnv(t)
	c := w.client(t)
	openBudget(w.store, summer)

	reserve := &cofferv1.ReserveRequest{OrderId: "o", BenefitKey: "b", Budget: "summer", AmountMinor: 40, Currency: "BRL", Ttl: durationpb.New(time.Minute)}
	res, err := c.Preview(t.Context(), &cofferv1.PreviewRequest{Of: &cofferv1.PreviewRequest_Command{
		Command: &cofferv1.Command{Command: &cofferv1.Command_Reserve{Reserve: reserve}},
	}})
	if err != nil || res.GetResult().GetOutcome().GetHeldMinor() != 40 || res.GetBefore().GetBalances().GetAvailableMinor() != 100 || res.GetAfter().GetBalances().GetAvailableMinor() != 60 {
		t.Errorf("reserve: %v, %v", res, err)
	}
	fund := &cofferv1.FundBudgetRequest{Budget: "summer", AmountMinor: 5, Currency: "BRL", IdempotencyKey: "k"}
	res, err = c.Preview(t.Context(), &cofferv1.PreviewRequest{Of: &cofferv1.PreviewRequest_Fund{Fund: fund}})
	if err != nil || res.GetResult() != nil || res.GetAfter().GetBudget() != "summer" {
		t.Errorf("fund: %v, %v", res, err)
	}
	if funded := res.GetAfter().GetBalances().GetFundedMinor(); funded != 105 {
		t.Errorf("the preview has %d funded, want 105", funded)
	}
	if n, totals := len(w.exec.commands()), w.store.Totals(summer); n != 0 || totals != (ledger.Balances{Funded: 100, Available: 100}) {
		t.Errorf("%d commands ran, and the budget has %+v", n, totals)
	}
	_, err = c.Preview(t.Context(), &cofferv1.PreviewRequest{})
	if d := refusal(t, err).Detail; d.GetReason() != "INVALID_ARGUMENT" {
		t.Errorf("a preview of nothing: %v", d)
	}
}
