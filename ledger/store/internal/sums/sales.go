package sums

import (
	"cmp"
	"maps"
	"slices"
	"time"

	"github.com/coffer-ledger/coffer/ledger"
)

func emitSales(b *ledger.Block, effects effects, emit func(*change)) {
	id := b.Bucket.Budget
	for i := range b.Entries {
		sale := effects[&b.Entries[i]].sale
		if sale == nil {
			continue
		}

		c := change{at: b.Time.UnixMilli(), figures: figures{spent: sale.Amount}}
		c.group = group{class: campaignSales, funder: id.Funder, key: id.Key, currency: sale.Currency}
		c.count(sale.Amount)
		emit(&c)

		if sale.Shared {
			shared := c
			shared.group.class = sharedSales
			emit(&shared)
		}
	}
}

// Sold is what a campaign has sold and cost in one currency. Day is empty in a total.
type Sold struct {
	Day, Campaign, Currency string
	Orders, Sales, Cost     int64
	// SharedOrders and SharedSales are the parts that another campaign has counted first.
	SharedOrders, SharedSales int64
}

// Sales holds the rows of each day, their totals, and the totals that include all earlier days.
type Sales struct{ Days, Totals, Lifetime []Sold }

// Sales returns the sales of campaigns, given that the periods of t are days and that its scope has the sales.
func (t *Totals) Sales() *Sales {
	days, totals, lifetime := salesTable{}, salesTable{}, salesTable{}

	for g, periods := range t.groups {
		for period, f := range periods {
			lifetime.add("", &g, f)
			if period == 0 {
				continue
			}

			day := t.months[period-1]
			days.add(day.From.In(day.Zone).Format(time.DateOnly), &g, f)
			totals.add("", &g, f)
		}
	}

	sales := &Sales{Days: days.sorted(), Totals: totals.sorted()}
	if !t.scope.OmitEarlier {
		sales.Lifetime = lifetime.sorted()
	}
	return sales
}

// salesTable holds each row under the same row without its figures.
type salesTable map[Sold]Sold

func (t salesTable) add(day string, g *group, f *figures) {
	key := Sold{Day: day, Campaign: ledger.BudgetID{Funder: g.funder, Key: g.key}.String(), Currency: g.currency}
	row := cmp.Or(t[key], key)

	switch g.class {
	case campaignSales:
		row.Orders += f[additions]
		row.Sales += f[spent]
	case sharedSales:
		row.SharedOrders += f[additions]
		row.SharedSales += f[spent]
	case campaignShares: // unlike the campaign's own rows, these exist only where it has spent or got back
		row.Cost += f[spent] - f[refunded]
	}
	t[key] = row
}

func (t salesTable) sorted() []Sold {
	maps.DeleteFunc(t, func(empty, row Sold) bool { return row == empty })

	return slices.SortedFunc(maps.Values(t), func(a, b Sold) int {
		return cmp.Or(cmp.Compare(a.Day, b.Day), cmp.Compare(a.Campaign, b.Campaign), cmp.Compare(a.Currency, b.Currency))
	})
}
