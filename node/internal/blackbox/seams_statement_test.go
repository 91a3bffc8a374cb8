package blackbox

import (
	"fmt"
	"slices"
	"testing"
	"time"

	"google.golang.org/protobuf/types/known/timestamppb"

	"github.com/coffer-ledger/coffer/ledger"
	cofferv1 "github.com/coffer-ledger/coffer/proto/gen/coffer/v1"
)

// The archive is in real files here. 200 charges of one file are found by a scan, and a few one by one.
func TestStatementCoversTheArchive(t *testing.T) {
	t.Parallel()
	ctx, w := t.Context(), newYears(t)
	if _, err := w.client.CreateWallet(ctx, &cofferv1.CreateWalletRequest{Wallet: "acme", Currency: "CREDIT"}); err != nil {
		t.Fatal(err)
	}
	w.give("g", 1000, 0, 0)

	use := func(job, member string, amount int64) {
		req := charge(job, amount)
		req.Attributes = map[string]string{"member": member}
		w.ok(w.client.Charge(ctx, req))
	}
	began := w.store.Now()
	for i := range 200 {
		use(fmt.Sprint("old-", i), []string{"ann", "bob"}[i%2], 2)
	}
	w.follow()
	w.store.Clock.Advance(401 * 24 * time.Hour)
	if err := w.old.Pass(ctx); err != nil {
		t.Fatal(err)
	}
	use("new", "ann", 7)

	read := func(req *cofferv1.StatementRequest) (lines []string) {
		t.Helper()
		req.Wallet = "acme"
		res, err := w.client.Statement(ctx, req)
		if err != nil {
			t.Fatal(err)
		}

		for _, total := range res.GetTotals() {
			lines = append(lines, fmt.Sprint(total.GetValue(), " ", total.GetCount(), total.GetSpentMinor()))
		}
		for _, row := range res.GetRows() {
			lines = append(lines, fmt.Sprint(row.GetJobId(), " ", row.GetAttributes()["member"], " ", row.GetBalanceMinor()))
		}
		for _, day := range res.GetDays() {
			lines = append(lines, fmt.Sprint(day.GetSpentMinor(), day.GetBalanceMinor()))
		}
		if res.GetArchiveOmitted() && res.GetFromTime().AsTime().After(began) {
			lines = append(lines, "begins later")
		}
		return lines
	}

	for _, tc := range []struct {
		req  *cofferv1.StatementRequest
		want []string
	}{
		{&cofferv1.StatementRequest{TotalBy: "member", IncludeArchive: new(false)}, []string{"ann 1 7", "begins later"}},
		{&cofferv1.StatementRequest{TotalBy: "member"}, []string{"ann 101 207", "bob 100 200"}},
		{&cofferv1.StatementRequest{ByJob: true, NewestFirst: true, PageSize: 3}, []string{"new ann 593", "old-199 bob 600", "old-198 ann 602"}},
		{&cofferv1.StatementRequest{ByDay: true, PageSize: 2}, []string{"400 600", "0 600"}},
	} {
		if got := read(tc.req); !slices.Equal(got, tc.want) {
			t.Errorf("%v gives %q, want %q", tc.req, got, tc.want)
		}
	}

	_, err := w.client.Statement(ctx, &cofferv1.StatementRequest{Wallet: "acme", FromTime: timestamppb.New(began), IncludeArchive: new(false)})
	w.refused(err, ledger.Gone)
	_, err = w.client.Statement(ctx, &cofferv1.StatementRequest{Wallet: "acme", ByDay: true, TimeZone: "Mars/Olympus"})
	w.refused(err, ledger.InvalidArgument)
	w.audit()
}
