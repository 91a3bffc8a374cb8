package simulation

import (
	"slices"
	"time"

	"google.golang.org/protobuf/types/known/durationpb"
	"google.golang.org/protobuf/types/known/timestamppb"

	cofferv1 "github.com/coffer-ledger/coffer/proto/gen/coffer/v1"
)

// checkRevenue adds the figures that the revenue report, its postings and the wallets' own balances must share.
func (a *agent) checkRevenue(export func(cofferv1.ExportDataset) []record, got, want map[string]int64) {
	for _, r := range export(cofferv1.ExportDataset_EXPORT_DATASET_REVENUE) {
		want["deferred of "+r["kind"]+" in "+r["currency"]] += r.amount("closing")
		want["postings in "+r["currency"]] += r.amount("closing") - r.amount("opening")
		got["transfers in "+r["currency"]] += r.amount("transferred")
		want["imported of "+r["kind"]+" in "+r["currency"]] -= r.amount("unrecorded")
		addCreditSales(want, r)
	}

	for _, r := range export(cofferv1.ExportDataset_EXPORT_DATASET_REVENUE_DETAILS) {
		addCreditSales(got, r)
	}

	for _, r := range export(cofferv1.ExportDataset_EXPORT_DATASET_BALANCES) {
		got["deferred of "+r["kind"]+" in "+r["price_currency"]] += r.amount("deferred")
	}

	for _, r := range export(cofferv1.ExportDataset_EXPORT_DATASET_POSTINGS) {
		credit := r.amount("credits") - r.amount("debits")
		got["imbalance of "+r["journal_no"]] += credit
		if r["account_name"] == "Deferred revenue" {
			got["postings in "+r["currency"]] += credit
		}
	}

	for _, r := range export(cofferv1.ExportDataset_EXPORT_DATASET_SALES) {
		got["rows of the sale "+r["order_id"]]++
		want["rows of the sale "+r["order_id"]] = 1
	}
}

func addCreditSales(sums map[string]int64, r record) {
	for _, figure := range []string{"sold", "imported", "issued", "taken_back"} {
		sums[figure+" of "+r["kind"]+" in "+r["currency"]] += r.amount(figure)
	}
}

// startPrepayer starts a customer who pays for three grants of 10.00 ahead. One is voided before its start, one expires, and
// the customer forfeits the third. It leaves out the regression seeds, which keeps their timing.
func startPrepayer(a *agent) {
	if slices.Contains(regressionSeeds, a.seed) || !a.has("grants paid ahead", 100) {
		return
	}

	a.spawn("w-prepayer", a.home, roleOperator, func(a *agent) {
		w := a.createWalletIn(credits, "w-prepayer", 50, 0)
		soon := a.now().Add(5 * time.Second)

		for _, g := range []*cofferv1.GrantRequest{
			{IdempotencyKey: "ahead voided", StartTime: timestamppb.New(soon.Add(24 * time.Hour))},
			{IdempotencyKey: "ahead expired", StartTime: timestamppb.New(soon), ExpiresIn: durationpb.New(time.Second)},
			{IdempotencyKey: "ahead forfeited", StartTime: timestamppb.New(soon)},
		} {
			g.Wallet, g.AmountMinor, g.Currency, g.PriceMinor, g.PriceCurrency = w.name, 100, credits, new(int64(1000)), "EUR"
			must(a, (*api).Grant, g)
		}
		must(a, (*api).VoidGrant, &cofferv1.VoidGrantRequest{Wallet: w.name, IdempotencyKey: "ahead void", Grant: "ahead voided"})

		a.sleep(15 * time.Second)
		must(a, (*api).DefundBudget, &cofferv1.DefundBudgetRequest{
			Budget: w.name, IdempotencyKey: "ahead forfeit", AmountMinor: w.own + 100, Currency: credits, Forfeit: true,
		})
		a.finalChecks = append(a.finalChecks, checkPrepayer)
	})
}

func checkPrepayer(a *agent) {
	res := read(a, (*api).GetReport, &cofferv1.GetReportRequest{Scope: &cofferv1.ReportScope{Budget: "w-prepayer"}, Revenue: true})

	var got [3]int64
	for _, r := range res.GetRevenue() {
		got = [3]int64{r.GetSoldMinor(), r.GetTakenBackMinor(), r.GetBreakageMinor()}
	}
	if want := [3]int64{3000, 1000, 2000}; got != want {
		a.fail("w-prepayer", "sold, taken back and breakage are %v, want %v", got, want)
	}
}
