package server

import (
	"testing"

	"github.com/coffer-ledger/coffer/ledger/store/schema"
	cofferv1 "github.com/coffer-ledger/coffer/proto/gen/coffer/v1"
)

// An import from before the raise keeps its codes in the stock, and stays a repeat afterwards.
func TestImportsAreWithheldFromClaimsAfterTheRaise(t *testing.T) {
	t.Parallel()
	w, st := withWork(t, schema.Format10-1)
	ctx, c := t.Context(), w.client(t)
	if _, err := c.CreateBudget(ctx, &cofferv1.CreateBudgetRequest{Budget: "B", Currency: "BRL"}); err != nil {
		t.Fatal(err)
	}

	upload := func(name string, wantWithheld, wantRepeat bool) {
		t.Helper()
		res, err := c.ImportCodes(ctx, &cofferv1.ImportCodesRequest{Budget: "B", BatchId: name, Rows: []*cofferv1.CodeRow{{Code: "LIST-" + name}}})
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
		res, err := c.ImportRecords(ctx, &cofferv1.ImportRecordsRequest{Records: []*cofferv1.ImportRecord{{Record: code}}})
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

	st.RaiseFormat()
	upload("OLD", false, true)
	record("OLD", cofferv1.CodeState_CODE_STATE_IN_STOCK, cofferv1.ImportOutcome_IMPORT_OUTCOME_UNCHANGED)

	upload("NEW", true, false)
	upload("NEW", true, true)
	record("NEW", cofferv1.CodeState_CODE_STATE_ACTIVE, cofferv1.ImportOutcome_IMPORT_OUTCOME_CREATED)
	record("NEW", cofferv1.CodeState_CODE_STATE_ACTIVE, cofferv1.ImportOutcome_IMPORT_OUTCOME_UNCHANGED)
}
