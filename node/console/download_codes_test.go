package console_test

import (
	"testing"

	cofferv1 "github.com/coffer-ledger/coffer/proto/gen/coffer/v1"
)

func TestNoDownloadWhileCodesAreGenerated(t *testing.T) {
	t.Parallel()
	d := newDesk(t)
	for _, name := range []string{"BUSY", "IDLE"} {
		d.must(d.api.CreateBudget(t.Context(), &cofferv1.CreateBudgetRequest{Budget: name, Currency: "BRL"}))
	}
	d.must(d.api.GenerateCodes(t.Context(), &cofferv1.GenerateCodesRequest{Budget: "BUSY", BatchId: "flyers", Count: 5000}))

	for budget, isFile := range map[string]bool{"BUSY": false, "": false, "IDLE": true} {
		p := d.b.open("download?dataset=codes&budget=" + budget)
		if got := p.header.Get("Content-Disposition") != ""; got != isFile {
			t.Errorf("the download of %q is a file: %v, want %v", budget, got, isFile)
		}
		if !isFile {
			p.has(t, "Campaign BUSY is still getting its codes", "of 5000 are ready")
		}
	}
}
