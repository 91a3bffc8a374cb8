package server

import (
	"testing"
	"time"

	"google.golang.org/protobuf/proto"
	"google.golang.org/protobuf/types/known/durationpb"
	"google.golang.org/protobuf/types/known/timestamppb"

	cofferv1 "github.com/coffer-ledger/coffer/proto/gen/coffer/v1"
)

func TestBudgetChanges(t *testing.T) {
	w := newEnv(t)
	res, err := w.client(t).ListBudgetChanges(t.Context(), &cofferv1.ListBudgetChangesRequest{Budget: "spring", PageSize: 7})
	want := &cofferv1.ListBudgetChangesResponse{NextPageToken: "more", Changes: []*cofferv1.BudgetChange{{
		Version: 2, Type: cofferv1.EntryType_ENTRY_TYPE_UPDATE, Time: timestamppb.New(epoch), IdempotencyKey: "k",
		Fields: []*cofferv1.FieldChange{{Field: "policy.late_commit", From: "REJECT", To: "RECLAIM"}},
	}}}
	if err != nil || !proto.Equal(res, want) || w.store.pages[0].Size != 7 {
		t.Errorf("%v, %v, want %v", res, err, want)
	}
}

func TestPreview(t *testing.T) {
	w := newEnv(t)
	c := w.client(t)
	reserve := &cofferv1.ReserveRequest{OrderId: "o", BenefitKey: "b", Budget: "spring", AmountMinor: 40, Currency: "BRL", Ttl: durationpb.New(time.Minute)}
	res, err := c.Preview(t.Context(), &cofferv1.PreviewRequest{Of: &cofferv1.PreviewRequest_Command{
		Command: &cofferv1.Command{Command: &cofferv1.Command_Reserve{Reserve: reserve}},
	}})
	if err != nil || res.GetResult().GetOutcome().GetHeldMinor() != 40 || res.GetBefore().GetBalances().GetAvailableMinor() != 100 || res.GetAfter().GetBalances().GetAvailableMinor() != 60 {
		t.Errorf("reserve: %v, %v", res, err)
	}
	fund := &cofferv1.FundBudgetRequest{Budget: "spring", AmountMinor: 5, Currency: "BRL", IdempotencyKey: "k"}
	res, err = c.Preview(t.Context(), &cofferv1.PreviewRequest{Of: &cofferv1.PreviewRequest_Fund{Fund: fund}})
	if err != nil || res.GetResult() != nil || res.GetAfter().GetBudget() != "spring" {
		t.Errorf("fund: %v, %v", res, err)
	}
	if n := len(w.exec.commands()); n != 0 || len(w.store.commandToPreview) != 2 || w.store.commandToPreview[1].Amount != 5 {
		t.Errorf("%d commands ran, previewed were %+v", n, w.store.commandToPreview)
	}
	_, err = c.Preview(t.Context(), &cofferv1.PreviewRequest{})
	if d := refusal(t, err).Detail; d.GetReason() != "INVALID_ARGUMENT" {
		t.Errorf("a preview of nothing: %v", d)
	}
}
