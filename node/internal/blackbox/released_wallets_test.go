package blackbox

import (
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/coffer-ledger/coffer/internal/long"
	"github.com/coffer-ledger/coffer/ledger/kv/testengine"
	"github.com/coffer-ledger/coffer/ledger/store/schema"
	cofferv1 "github.com/coffer-ledger/coffer/proto/gen/coffer/v1"
)

// Each folder of releasedWallets has the rows that a release wrote for walletHistories, and what it reported for them.
const releasedWallets = "testdata/released-wallets"

// The histories run from March 1 to savedDay, so March is a closed month in the saved store.
const (
	closedMonth = "2026-03"
	openMonth   = "2026-04"
	savedDay    = "04-10"
)

// The histories end in the same way in a new store. COFFER_TEST_SNAPSHOT=VERSION saves their middle as that release's.
func TestReleasedWalletStory(t *testing.T) {
	t.Parallel()
	w := storyWorld(t, storyEngine(t), t.TempDir())

	for _, h := range walletHistories {
		h.march(storyWallet{release: w, name: h.name})
	}
	w.passTo("03-21")
	w.passTo("04-02")
	for _, h := range walletHistories {
		if h.april != nil {
			h.april(storyWallet{release: w, name: h.name})
		}
	}
	w.passTo(savedDay)

	if version := os.Getenv("COFFER_TEST_SNAPSHOT"); version != "" {
		w.saveWallets(filepath.Join(releasedWallets, version))
	}
	w.finishWallets("")
}

// A release's wallets open with the balances, ends and reports that it gave. Their holds, refunds and undos continue,
// and leave the closed month as it was.
func TestReleasedWalletsContinue(t *testing.T) {
	testengine.OnlyEmbedded(t, "the rows have the stamps of that engine")
	t.Parallel()
	releases := releasesIn(t, releasedWallets)

	for _, version := range releases {
		for name, raise := range map[string]bool{"format kept": false, "format raised": true} {
			t.Run(version+"/"+name, func(t *testing.T) {
				if version != releases[len(releases)-1] {
					long.Test(t)
				}
				t.Parallel()
				dir := filepath.Join(releasedWallets, version)
				w := storyWorldAt(t, loadRows(t, dir), t.TempDir(), instant(noonOf(savedDay)))
				if raise {
					w.raiseFormat()
				}

				w.audit()
				w.wantLines(dir, "wallets", w.walletLines())
				w.wantLines(dir, closedMonth, w.reportLines(closedMonth))
				w.wantLines(dir, openMonth, w.reportLines(openMonth))

				w.finishWallets(version)
				w.wantLines(dir, closedMonth, w.reportLines(closedMonth))
			})
		}
	}
}

func (w release) saveWallets(dir string) {
	w.must(nil, os.MkdirAll(releasedWallets, 0o700))
	w.must(nil, os.Mkdir(dir, 0o700)) // a release is saved once
	save := func(name, text string) {
		w.must(nil, os.WriteFile(filepath.Join(dir, name+".txt"), []byte(text), 0o600))
	}

	save("rows", string(w.formatRows(w.store.Rows(schema.Key(storyPrefix).All()))))
	save("wallets", strings.Join(w.walletLines(), ""))
	save(closedMonth, strings.Join(w.reportLines(closedMonth), ""))
	save(openMonth, strings.Join(w.reportLines(openMonth), ""))
}

// finishWallets continues the histories that a release has begun. version is empty for this one.
func (w release) finishWallets(version string) {
	histories := historiesOf(version)
	_, isEarly := earlyHistories[version]
	refundsExpired := version != "" && minorOf(version) < 10
	hasReservations := version != "" && minorOf(version) < firstMinorWithOnlyLines

	for _, h := range histories {
		h.later(storyWallet{w, h.name, isEarly, refundsExpired, hasReservations})
	}
	w.audit()

	w.passTo("06-15")
	for _, h := range histories {
		storyWallet{w, h.name, isEarly, refundsExpired, hasReservations}.shows(h.inJune)
	}

	if open := w.openCases(); len(open) > 0 {
		w.Errorf("the open cases are %q, want none", open)
	}
	w.audit()
}

// wantLines compares lines with a file that saveWallets wrote.
func (w release) wantLines(dir, name string, got []string) {
	w.Helper()
	text, err := os.ReadFile(filepath.Join(dir, name+".txt"))
	w.must(nil, err)
	want := slices.Collect(strings.Lines(string(text)))

	for _, line := range want {
		if !slices.Contains(got, line) {
			w.Errorf("%s: only the release gives %s", name, line)
		}
	}
	for _, line := range got {
		if !slices.Contains(want, line) {
			w.Errorf("%s: only this version gives %s", name, line)
		}
	}
}

func (w release) allWallets() []*cofferv1.Wallet {
	list, err := w.client.ListWallets(w.Context(), &cofferv1.ListWalletsRequest{})
	w.must(nil, err)
	return list.GetWallets()
}

func (w release) walletLines() (lines []string) {
	for _, v := range w.allWallets() {
		lines = append(lines, fmt.Sprintf("%s: %s; bought %d, permanent %d, spendable %d, spent %d, granted %d; ends %s\n",
			v.GetWallet(), describeCredits(v), v.GetBoughtMinor(), v.GetPermanentMinor(), v.GetSpendableMinor(), v.GetSpentMinor(),
			v.GetGrantedMinor(), dayOrNever(v.GetExpireTime())))
		for _, p := range v.GetPlans() {
			lines = append(lines, fmt.Sprintf("%s: %s renews %s\n", v.GetWallet(), p.GetGrant(), dayOrNever(p.GetNextGrantTime())))
		}
	}
	return lines
}

// reportLines returns each wallet's report for a month, in total and by origin. The open month ends before savedDay.
func (w release) reportLines(month string) (lines []string) {
	scope := &cofferv1.ReportScope{PeriodStart: month, PeriodEnd: month}
	if month == openMonth {
		scope.PeriodEnd = "2026-04-09"
	}

	for _, v := range w.allWallets() {
		scope.Budget = v.GetWallet()
		report, err := w.client.GetReport(w.Context(), &cofferv1.GetReportRequest{Scope: scope, Origins: true})
		w.must(nil, err)

		for _, r := range report.GetLiabilities() {
			lines = append(lines, fmt.Sprintf("%s %s: opening %d, funded %d, spent %d, refunded %d, expired %d, closing %d, reserved %d, outstanding %d, debt %d\n",
				v.GetWallet(), r.GetKind(), r.GetOpeningMinor(), r.GetFundedMinor(), r.GetSpentMinor(), r.GetRefundedMinor(), r.GetExpiredMinor(),
				r.GetClosingMinor(), r.GetReservedMinor(), r.GetOutstandingMinor(), r.GetDebtMinor()))
		}
		for _, r := range report.GetOrigins() {
			lines = append(lines, fmt.Sprintf("%s %s: spent %d, refunded %d, outstanding %d\n",
				v.GetWallet(), r.GetOrigin(), r.GetSpentMinor(), r.GetRefundedMinor(), r.GetOutstandingMinor()))
		}
	}
	return lines
}
