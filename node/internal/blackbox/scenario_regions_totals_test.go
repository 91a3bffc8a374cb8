package blackbox

import (
	"context"
	"fmt"
	"net/http"
	"slices"
	"testing"
	"time"

	"github.com/rs/zerolog"

	"github.com/coffer-ledger/coffer/ledger"
	"github.com/coffer-ledger/coffer/ledger/casefile"
	"github.com/coffer-ledger/coffer/ledger/event"
	"github.com/coffer-ledger/coffer/ledger/region"
	"github.com/coffer-ledger/coffer/node/scan"
	cofferv1 "github.com/coffer-ledger/coffer/proto/gen/coffer/v1"
)

func (r regionLink) History(ctx context.Context, of region.Region, id ledger.BudgetID, times []time.Time) (region.History, error) {
	if r.cut.Load() {
		return nil, http.ErrServerClosed
	}
	return r.Regions.History(ctx, of, id, times)
}

func (l *testRegion) Histories(ctx context.Context, id ledger.BudgetID, times []time.Time, skip []string) (*region.Histories, error) {
	return l.shares.Histories(ctx, id, times, skip)
}

// cutoff returns the current time, and lets it pass.
func (l *testRegion) cutoff() time.Time {
	at := l.clock.Now()
	l.clock.Advance(5 * time.Second)
	return at
}

func (l *testRegion) wholeReport() *cofferv1.GetReportResponse { return l.wholeReportAt(l.cutoff()) }

func (l *testRegion) wholeReportAt(cutoff time.Time) *cofferv1.GetReportResponse {
	l.Helper()
	scope := &cofferv1.ReportScope{PeriodEnd: cutoff.Format(time.RFC3339Nano)}
	return answered(l.client.GetReport(l.Context(), &cofferv1.GetReportRequest{Scope: scope, AllRegions: true}))(l.world)
}

// describeWhole returns the closing balances of the regions, their totals, and the missing regions.
func describeWhole(res *cofferv1.GetReportResponse) string {
	closing := map[string]int64{}
	for _, row := range res.GetRegions() {
		closing[row.GetRegion()] = row.GetClosingMinor()
	}

	text := fmt.Sprint(closing)
	for _, row := range res.GetAllRegions() {
		text += fmt.Sprintf(" funded %d spent %d closing %d transit %d", row.GetFundedMinor(), row.GetSpentMinor(), row.GetClosingMinor(), row.GetInTransitMinor())
	}
	return fmt.Sprint(text, " missing ", res.GetMissingRegions())
}

func TestReportCoversAllRegionsAndTransit(t *testing.T) {
	t.Parallel()
	eu, us := divided(t)
	expect := func(res *cofferv1.GetReportResponse, want string) {
		t.Helper()
		if got := describeWhole(res); got != want {
			t.Errorf("the report has %s, want %s", got, want)
		}
	}

	us.mustBuy("o", 100)
	us.ok(us.client.Commit(t.Context(), commit("o")))
	answered(eu.send("us", 50, "k"))(eu.world)
	during := eu.cutoff()

	eu.cut.Store(true)
	expect(eu.wholeReportAt(during), "map[eu:450] funded 500 spent 0 closing 500 transit 50 missing [us]")

	eu.cut.Store(false)
	if err := eu.transferScanner.Pass(t.Context()); err != nil {
		t.Fatal(err)
	}
	after := eu.cutoff()
	for _, l := range []*testRegion{eu, us} {
		expect(l.wholeReportAt(during), "map[eu:450 us:400] funded 1000 spent 100 closing 900 transit 50 missing []")
		expect(l.wholeReportAt(after), "map[eu:450 us:450] funded 1000 spent 100 closing 900 transit 0 missing []")
	}
}

func TestReportAfterATakeoverCountsFundsOnce(t *testing.T) {
	t.Parallel()
	eu, us := divided(t)
	eu.lose(us, 500)
	us.mustBuy("o", 300)
	us.ok(us.client.Commit(t.Context(), commit("o")))
	cutOff(false, eu, us)
	pollOnce(us, eu)

	const want = "map[eu:1000 us:0] funded 1000 spent 300 closing 700 transit 0 missing []"
	for _, l := range []*testRegion{eu, us} {
		if got := describeWhole(l.wholeReport()); got != want {
			t.Errorf("region %s reports %s, want %s", l.name, got, want)
		}
	}
}

// alerts runs the spending scanner, and returns what the budget's threshold events say.
func (l *testRegion) alerts() (all []string) {
	l.Helper()
	spending := answered(scan.NewSpending(scan.DefaultSpendingConfig(), l.store, l.exec, zerolog.Nop()))(l.world)
	spending.UseRegions(l.store.Regions)
	if err := spending.Pass(l.Context()); err != nil {
		l.Fatal(err)
	}

	for _, m := range answered(l.client.ListEntries(l.Context(), &cofferv1.ListEntriesRequest{Budget: "SPRING"}))(l.world).GetEntries() {
		if m.GetType() == cofferv1.EntryType_ENTRY_TYPE_THRESHOLD {
			e := event.Event{Entry: ledger.Entry{Type: ledger.EntryThreshold, Cause: m.GetCause(), Correlation: m.GetCorrelationId()}}
			d := e.Data()
			all = append(all, fmt.Sprintf("%s of %s region=%s missing=%s", d.Threshold, d.Scope, d.Region, d.MissingRegions))
		}
	}
	return all
}

func TestAlertSaysWhatItCovers(t *testing.T) {
	t.Parallel()
	for spentInEurope, want := range map[int64][]string{
		0:   {"spent:80 of share region=us missing="},
		400: {"spent:80 of share region=us missing=", "spent:80 of all_regions region= missing=eu"},
	} {
		eu, us := divided(t)
		update := &cofferv1.UpdateBudgetRequest{Budget: "SPRING", IdempotencyKey: "k", Alerts: &cofferv1.BudgetAlerts{SpentPercent: 80}}
		answered(us.client.UpdateBudget(t.Context(), update))(us.world)
		if spentInEurope > 0 {
			eu.mustBuy("o", spentInEurope)
		}
		if err := us.shares.Refresh(t.Context(), ledger.ParseBudget("default", "SPRING"), "eu"); err != nil {
			t.Fatal(err)
		}

		us.cut.Store(true)
		us.mustBuy("o", 450)
		us.clock.Advance(2 * time.Minute)
		us.poll()
		for range 2 { // a new leader repeats no alert
			if got := us.alerts(); !slices.Equal(got, want) {
				t.Errorf("the alerts are %q, want %q", got, want)
			}
		}

		res := answered(us.client.GetShares(t.Context(), &cofferv1.GetSharesRequest{Budget: "SPRING"}))(us.world)
		if res.GetTotal().GetReservedMinor() != 450+spentInEurope || !slices.Equal(res.GetMissingRegions(), []string{"eu"}) {
			t.Errorf("the total is %v, without %v", res.GetTotal(), res.GetMissingRegions())
		}
		us.audit()
	}
}

// lostWithRemainders returns regions after eu has taken over the available funds of us, which holds 1.00 and has 4 uses
// each of a code and a limit.
func lostWithRemainders(t *testing.T) (eu, us *testRegion) {
	t.Helper()
	eu, us = divided(t)
	eu.limit(&cofferv1.Limit{Limit: "first", Max: new(int64(10)), AllRegions: true})
	eu.offerEverywhere("SAVE20", &cofferv1.CodeTerms{Uses: new(int64(10))})
	passes(eu, us)

	us.mustRedeem("SAVE20", "o", "home", "us")
	if err := eu.shares.Refresh(t.Context(), ledger.ParseBudget("default", "SPRING"), "us"); err != nil {
		t.Fatal(err)
	}
	cutOff(true, eu, us)
	answered(eu.client.DrainRegion(t.Context(), "us", false))(eu.world)
	eu.poll()

	eu.expectTakeover(false, "took 400, held 100, code,SAVE20 4 false, first 4 false")
	return eu, us
}

func (l *testRegion) expectTakeover(all bool, want string) {
	l.Helper()
	res := answered(l.client.RecoverShare(l.Context(), &cofferv1.RecoverShareRequest{Budget: "SPRING", FromRegion: "us", All: all}))(l.world)

	got := fmt.Sprintf("took %d, held %d", res.GetAmountMinor(), res.GetHeldMinor())
	for _, rest := range res.GetLimits() {
		got += fmt.Sprintf(", %s %d %v", rest.GetLimit(), rest.GetAmount(), rest.GetTaken())
	}
	if got != want {
		l.Errorf("the takeover is %q, want %q", got, want)
	}
}

func TestTakeoverNamesAndTakesTheRest(t *testing.T) {
	t.Parallel()
	eu, us := lostWithRemainders(t)
	eu.expectTakeover(true, "took 100, held 0, code,SAVE20 4 true, first 4 true")
	again := &cofferv1.RecoverShareRequest{Budget: "SPRING", FromRegion: "us", All: true}
	eu.refused(lastError(eu.client.RecoverShare(t.Context(), again)), ledger.InsufficientBudget)

	passes(eu)
	if cases := eu.casesOf(casefile.RegionOverspent); len(cases) != 0 || eu.available() != 1000 {
		t.Errorf("eu has %d, and the cases %v", eu.available(), cases)
	}

	// The region returns with its hold, and gives up the uses that it has left.
	cutOff(false, eu, us)
	passes(us, eu)
	if here, there := eu.coupon("SAVE20").GetTerms().GetUses(), us.coupon("SAVE20").GetTerms().GetUses(); here != 9 || there != 1 {
		t.Errorf("eu has %d uses and us %d, want 9 and 1", here, there)
	}
	if cases := eu.casesOf(casefile.RegionOverspent); len(cases) != 1 || cases[0].GetAmountMinor() != 100 {
		t.Errorf("the cases are %v, want one about the hold", cases)
	}
	eu.expectDifference("")
	eu.audit()
	us.audit()
}

func TestTakeoverLeavesUsesThatNeedApproval(t *testing.T) {
	t.Parallel()
	eu, _ := lostWithRemainders(t)
	eu.requireApproval(ledger.OpLimit)
	eu.expectTakeover(true, "took 100, held 0, code,SAVE20 4 false, first 4 false")
}
