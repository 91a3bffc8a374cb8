package simulation

import (
	"bytes"
	"context"
	"encoding/csv"
	"maps"
	"slices"
	"strconv"
	"time"

	"google.golang.org/protobuf/types/known/timestamppb"

	cofferv1 "github.com/coffer-ledger/coffer/proto/gen/coffer/v1"
)

// record is a row of an exported CSV file, by column name.
type record map[string]string

func (r record) amount(name string) int64 {
	v, _ := strconv.ParseInt(r[name+"_minor"], 10, 64)
	return v
}

func exportRecords(c *api, ctx context.Context, req *cofferv1.ExportRequest) (records []record, err error) { //nolint:revive // the shape of a method expression
	var file bytes.Buffer
	if _, err := c.Export(ctx, req, &file); err != nil {
		return nil, err
	}
	lines, err := csv.NewReader(&file).ReadAll()
	for i := 1; i < len(lines); i++ {
		r := record{}
		for j, name := range lines[0] {
			r[name] = lines[i][j]
		}
		records = append(records, r)
	}
	return records, err
}

// checkExports checks the site's exports at the present, and at a time when customers were busy.
func (a *agent) checkExports() {
	a.checkExportsAt(a.now().Add(-time.Second))
	if len(a.accounts) > 0 {
		a.checkExportsAt(a.accounts[len(a.accounts)/2].opened)
	}
}

// checkExportsAt requires that entries, orders, statements and the report all agree with a replay at the cutoff.
func (a *agent) checkExportsAt(cutoff time.Time) {
	cutoff = cutoff.Truncate(time.Millisecond)
	export := func(dataset cofferv1.ExportDataset) []record {
		return read(a, exportRecords, &cofferv1.ExportRequest{Dataset: dataset, Scope: &cofferv1.ReportScope{PeriodEnd: cutoff.Format(time.RFC3339Nano)}})
	}
	entries, spent, closing := map[string]sums{}, map[string]int64{}, map[string]int64{}
	storeCredit := map[string]int64{}
	for _, r := range export(cofferv1.ExportDataset_EXPORT_DATASET_ENTRIES) {
		if r["correlation_id"] == "$return" {
			storeCredit[r["budget"]] += r.amount("funded")
		}

		delta := sums{r.amount("funded"), r.amount("available"), r.amount("reserved"), r.amount("committed"), r.amount("reversed")}
		entries[r["budget"]] = entries[r["budget"]].plus(delta)
		if slices.Contains([]string{"CREATE", "RESERVE", "CHARGE"}, r["type"]) && r["actor"] == "" && r["correlation_id"] == "" {
			a.fail("exports", "entry %v has no actor", r)
		}
	}
	for _, r := range export(cofferv1.ExportDataset_EXPORT_DATASET_ORDERS) {
		spent[r["budget"]] += r.amount("committed") - r.amount("reversed")
	}
	for _, r := range export(cofferv1.ExportDataset_EXPORT_DATASET_REPORT) {
		if closing[r["budget"]] += r.amount("closing"); r.amount("opening")+r.amount("funded")-r.amount("spent")+r.amount("refunded")-r.amount("expired") != r.amount("closing") {
			a.fail("exports", "the roll-forward %v does not add up", r)
		}
	}
	balance := map[string]int64{}
	for _, r := range export(cofferv1.ExportDataset_EXPORT_DATASET_STATEMENTS) {
		wallet := r["wallet"]
		if balance[wallet] += r.amount("amount"); balance[wallet] != r.amount("balance") || r["type"] == "CLOSING" && balance[wallet] != closing[wallet] {
			a.fail("exports", "the statement line %v follows amounts of %d, and the report closes with %d", r, balance[wallet], closing[wallet])
		}
	}
	for _, name := range slices.Sorted(maps.Keys(entries)) {
		b := read(a, (*api).Replay, &cofferv1.ReplayRequest{Budget: name, CutoffTime: timestamppb.New(cutoff)}).GetTotal()
		want := sums{b.GetFundedMinor(), b.GetAvailableMinor(), b.GetReservedMinor(), b.GetCommittedMinor(), b.GetReversedMinor()}
		if entries[name] != want || spent[name] != want.Committed-want.Reversed || closing[name] != want.Available+want.Reserved {
			a.fail("exports", "%s at %s: the replay has %+v, the entries %+v, the orders spent %d, and the report closes with %d", name, cutoff, want, entries[name], spent[name], closing[name])
		}
		a.counts["exported budgets"]++
	}

	// Store credit is a grant, which reports count as refunded.
	for wallet, amount := range storeCredit {
		entries[wallet] = entries[wallet].plus(sums{Funded: -amount, Reversed: amount})
	}
	a.checkReport(cutoff, entries)
	a.checkFinance(cutoff, export, storeCredit)
}

// checkReport requires that each part of the report adds up to the entries of its budgets. A seed lasts less than a
// month, so the report covers them all.
func (a *agent) checkReport(cutoff time.Time, entries map[string]sums) {
	compare := func(part string, want sums, rows ...*cofferv1.ReportRow) {
		var got sums
		for _, r := range rows {
			got = got.plus(sums{
				Funded: r.GetImportedMinor() + r.GetFundedMinor() - r.GetExpiredMinor(), Available: r.GetClosingMinor() - r.GetReservedMinor(),
				Reserved: r.GetReservedMinor(), Committed: r.GetSpentMinor(), Reversed: r.GetRefundedMinor(),
			})
		}
		if got != want {
			a.fail("exports", "at %s the report has %+v for %s, but the entries have %+v", cutoff, got, part, want)
		}
	}
	report := read(a, (*api).GetReport, &cofferv1.GetReportRequest{Scope: &cofferv1.ReportScope{PeriodEnd: cutoff.Format(time.RFC3339Nano)}})
	wallets := maps.Clone(entries)
	for _, row := range report.GetBudgets() {
		compare(row.GetBudget(), entries[row.GetBudget()], row)
		delete(wallets, row.GetBudget())
	}
	compare("the wallets", sumOf(wallets), report.GetLiabilities()...)
	compare("the funders", sumOf(entries), report.GetFunders()...)
}

func sumOf(budgets map[string]sums) (total sums) {
	for _, b := range budgets {
		total = total.plus(b)
	}
	return total
}
