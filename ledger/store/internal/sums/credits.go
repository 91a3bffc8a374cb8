package sums

import (
	"cmp"
	"slices"
	"time"

	"github.com/coffer-ledger/coffer/ledger/report"
)

// Credits is one day of all wallets, or of all gift cards, in one currency or unit.
type Credits struct {
	Day      string
	Kind     report.Kind
	Currency string
	// The credits themselves. Used is net of refunds.
	Funded, Used, Outstanding int64
	// The prices of the credits that were sold, were used, and are outstanding.
	Sold, Earned, Deferred int64
}

// Credits returns the rows of each day in order, given that the periods of t are days and that its scope has only wallets.
func (t *Totals) Credits() ([]Credits, error) {
	table := map[Credits]*Credits{}
	rowOf := func(day report.Period, kind report.Kind, currency string) *Credits {
		key := Credits{Day: day.From.In(day.Zone).Format(time.DateOnly), Kind: kind, Currency: currency}
		if table[key] == nil {
			table[key] = new(key)
		}
		return table[key]
	}

	// The report sums the funders, and rejects a total that overflows.
	byDay := map[time.Time]*report.Report{}
	err := t.RollForward(func(r *report.Row) error {
		byDay[r.Period.From] = cmp.Or(byDay[r.Period.From], &report.Report{})
		return byDay[r.Period.From].Add(r)
	})
	revenue, revenueErr := t.Revenue(Expired{})
	if err := cmp.Or(err, revenueErr); err != nil {
		return nil, err
	}

	for _, day := range byDay {
		for _, r := range day.Liabilities {
			row := rowOf(r.Period, r.Kind, r.Currency)
			row.Funded, row.Used, row.Outstanding = r.Funded, r.Spent-r.Refunded, r.Outstanding
		}
	}
	for _, r := range revenue {
		row := rowOf(r.Period, r.Kind, r.Currency)
		row.Sold, row.Earned, row.Deferred = r.Sold, r.Revenue+r.Redeemed, r.Closing
	}

	var rows []Credits
	for _, row := range table {
		rows = append(rows, *row)
	}
	slices.SortFunc(rows, func(a, b Credits) int {
		return cmp.Or(cmp.Compare(a.Day, b.Day), cmp.Compare(a.Kind, b.Kind), cmp.Compare(a.Currency, b.Currency))
	})
	return rows, nil
}
