package simulation

import cofferv1 "github.com/coffer-ledger/coffer/proto/gen/coffer/v1"

// checkRevenue adds the figures that the revenue report, its postings and the wallets' own balances must share.
func (a *agent) checkRevenue(export func(cofferv1.ExportDataset) []record, got, want map[string]int64) {
	for _, r := range export(cofferv1.ExportDataset_EXPORT_DATASET_REVENUE) {
		want["deferred of "+r["kind"]+" in "+r["currency"]] += r.amount("closing")
		want["postings in "+r["currency"]] += r.amount("closing") - r.amount("opening")
		got["transfers in "+r["currency"]] += r.amount("transferred")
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
