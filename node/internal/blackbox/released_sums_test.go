package blackbox

import (
	"path/filepath"
	"testing"
	"time"

	"google.golang.org/protobuf/proto"

	"github.com/coffer-ledger/coffer/internal/long"
	"github.com/coffer-ledger/coffer/ledger/kv/testengine"
	"github.com/coffer-ledger/coffer/ledger/report"
	"github.com/coffer-ledger/coffer/ledger/store/db"
	"github.com/coffer-ledger/coffer/ledger/store/reports"
	"github.com/coffer-ledger/coffer/ledger/store/storetest"
	cofferv1 "github.com/coffer-ledger/coffer/proto/gen/coffer/v1"
)

// A store of 0.4.0 gives the same report before the raise, after each step of the background build, and from the sums.
func TestReleasedWalletsReportTheSameDuringTheBuild(t *testing.T) {
	long.Test(t)
	testengine.OnlyEmbedded(t, "the rows have the stamps of that engine")
	t.Parallel()
	w := storyWorldAt(t, loadRows(t, filepath.Join(releasedWallets, "0.4.0")), t.TempDir(), instant(noonOf(savedDay)))

	w.raiseAndBuildSums()
	w.wantSums()
	w.finishWallets("0.4.0")
	w.wantSums()
}

// raiseAndBuildSums raises the format and runs the background build in small steps. The report must never change.
func (w release) raiseAndBuildSums() {
	scope := &cofferv1.ReportScope{PeriodStart: "2026-01", PeriodEnd: w.store.Now().Add(-2 * time.Second).Format(time.RFC3339)}
	read := func() *cofferv1.GetReportResponse {
		res, err := w.client.GetReport(w.Context(), &cofferv1.GetReportRequest{Scope: scope, Shares: true, Origins: true})
		w.must(nil, err)
		return res
	}

	want := read()
	w.raiseFormat()
	for step, more := 0, true; more; step++ {
		var err error
		_, more, err = w.store.Lists.Follow(db.WithSmallerBatches(w.Context(), 6))
		w.must(nil, err)
		if got := read(); !proto.Equal(got, want) {
			w.Fatalf("after step %d the report is\n%v\nwant\n%v", step, got, want)
		}
	}
}

// wantSums requires that the sums give the report of the whole year, and that it equals the replay.
func (w release) wantSums() {
	w.followLedger()

	period, _ := report.ParsePeriod("2026-01", "", "", w.store.Now().Add(-2*time.Second))
	summary, err := storetest.CompareSums(w.Context(), w.store.Store, reports.Query{Tenant: "t1", Period: period})
	w.must(nil, err)
	if summary == nil || len(summary.Funders) == 0 {
		w.Fatal("the sums give no report")
	}
}
