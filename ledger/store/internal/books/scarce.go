package books

import (
	"slices"

	"github.com/coffer-ledger/coffer/ledger"
)

// scarceBatches is how many batches ahead an empty bucket is foreseen. That leaves time for the commands in flight.
const scarceBatches = 2

// Scarce returns the budgets with a bucket that must soon pull funds from others, at this transaction's pace. It leaves
// out the epochs of older formats, whose nodes would not agree on a remedy.
func (b *Books) Scarce() (ids []ledger.BudgetID) {
	for _, k := range b.modified {
		runsOut := k.drawn > 0 && k.drawn > k.Value.Available/scarceBatches
		if !runsOut {
			continue
		}

		budget := b.budgetRow(k.Value.ID.Budget).Value
		pulls := budget.Buckets() > 1 && budget.Policy.Exhaustion == ledger.Exact
		if pulls && budget.Epoch.ByOrder && !slices.Contains(ids, budget.ID) {
			ids = append(ids, budget.ID)
		}
	}
	return ids
}
