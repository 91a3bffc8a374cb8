package server

import (
	"testing"

	cofferv1 "github.com/coffer-ledger/coffer/proto/gen/coffer/v1"
)

// Codes that are in the stock stay there if their import is repeated without claimable, as an older program does.
func TestImportsAreWithheldFromClaims(t *testing.T) {
	t.Parallel()
	w, _ := withWork(t)
	ctx, c := t.Context(), w.client(t)
	if _, err := c.CreateBudget(ctx, &cofferv1.CreateBudgetRequest{Budget: "B", Currency: "BRL"}); err != nil {
		t.Fatal(err)
	}

	claimable := true
	upload := func(name string, wantWithheld, wantRepeat bool) {
		t.Helper()
		res, err := c.ImportCodes(ctx, &cofferv1.ImportCodesRequest{
			Budget: "B", BatchId: name, Claimable: claimable, Rows: []*cofferv1.CodeRow{{Code: "LIST-" + name}},
		})
		if err != nil {
			t.Fatal(err)
		}
		if got := res.GetBatch().GetTerms().GetNoClaims(); got != wantWithheld {
			t.Errorf("batch %s has no_claims %t", name, got)
		}
		if got := res.GetReplayed(); got != wantRepeat {
			t.Errorf("batch %s has replayed %t", name, got)
		}
	}
	record := func(name string, wantState cofferv1.CodeState, wantOutcome cofferv1.ImportOutcome) {
		t.Helper()
		code := &cofferv1.ImportRecord_Code{Code: &cofferv1.CodeRecord{Budget: "B", Code: "RECORD-" + name}}
		res, err := c.ImportRecords(ctx, &cofferv1.ImportRecordsRequest{Claimable: claimable, Records: []*cofferv1.ImportRecord{{Record: code}}})
		if err != nil {
			t.Fatal(err)
		}
		if got := res.GetResults()[0].GetCodeState(); got != wantState {
			t.Errorf("record %s is %v, want %v", name, got, wantState)
		}
		if got := res.GetResults()[0].GetOutcome(); got != wantOutcome {
			t.Errorf("record %s is %v, want %v", name, got, wantOutcome)
		}
	}

	upload("OLD", false, false)
	record("OLD", cofferv1.CodeState_CODE_STATE_IN_STOCK, cofferv1.ImportOutcome_IMPORT_OUTCOME_CREATED)

	claimable = false
	upload("OLD", false, true)
	record("OLD", cofferv1.CodeState_CODE_STATE_IN_STOCK, cofferv1.ImportOutcome_IMPORT_OUTCOME_UNCHANGED)

	upload("NEW", true, false)
	upload("NEW", true, true)
	record("NEW", cofferv1.CodeState_CODE_STATE_ACTIVE, cofferv1.ImportOutcome_IMPORT_OUTCOME_CREATED)
	record("NEW", cofferv1.CodeState_CODE_STATE_ACTIVE, cofferv1.ImportOutcome_IMPORT_OUTCOME_UNCHANGED)
}
