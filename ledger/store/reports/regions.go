package reports

import (
	"bytes"
	"context"
	"errors"
	"slices"
	"time"

	"github.com/coffer-ledger/coffer/ledger"
	"github.com/coffer-ledger/coffer/ledger/region"
	"github.com/coffer-ledger/coffer/ledger/report"
	"github.com/coffer-ledger/coffer/ledger/store/db"
	"github.com/coffer-ledger/coffer/ledger/store/schema"
	"github.com/coffer-ledger/coffer/ledger/store/views"
)

// RegionRow is the roll-forward of a shared budget in one region or, if Region is empty, in all.
type RegionRow struct {
	report.Row
	Region string
	// InTransit is the part of Closing that was between two regions.
	InTransit int64
}

// budgetsAtOnce is the number of budgets whose shares a report fetches concurrently.
const budgetsAtOnce = 8

// AllRegions returns the rows of the shared budgets that q selects, by budget and month. The rows of a month's regions
// precede their total. Rows whose figures are all zero are omitted.
//
// historiesOf returns the shares of all regions of a budget at the given times. It must be safe for concurrent use.
func (s *Reports) AllRegions(
	ctx context.Context, q Query, historiesOf func(context.Context, ledger.BudgetID, []time.Time) (*region.Histories, error),
) (rows []RegionRow, err error) {
	months, rej := q.Months()
	if rej != nil {
		return nil, rej
	}
	budgets, err := s.sharedBudgets(ctx, &q)
	if err != nil || len(months) == 0 {
		return nil, err
	}

	for chunk := range slices.Chunk(budgets, budgetsAtOnce) {
		histories := make([]*region.Histories, len(chunk))
		err := db.Overlap(ctx, len(chunk), budgetsAtOnce, func(i int) (err error) {
			histories[i], err = historiesOf(ctx, chunk[i].Budget.ID, boundariesOf(months))
			return err
		})
		if err != nil {
			return nil, err
		}

		for i := range chunk {
			rows = append(rows, regionRows(&chunk[i].Budget, months, histories[i])...)
		}

		if len(rows) > report.MaxRows {
			return nil, &ledger.Rejection{
				Code: ledger.InvalidArgument, Message: "the report has too many rows", Instead: "select fewer months, one funder or one budget",
			}
		}
	}
	return rows, nil
}

// regionRows returns the rows of one budget.
func regionRows(b *ledger.Budget, months []report.Period, h *region.Histories) (rows []RegionRow) {
	for m, month := range months {
		add := func(name string, opening, closing ledger.Balances, inTransit int64) {
			group := report.Group{Month: month.Month(), Funder: b.ID.Funder, Budget: b.ID.String(), Kind: report.Promotion, Currency: b.Currency}
			row := report.Row{Group: group, Period: month, Count: 1, Figures: report.RollForward(opening, closing, 0)}
			if row.Figures != (report.Figures{}) {
				rows = append(rows, RegionRow{row, name, inTransit})
			}
		}

		for _, history := range h.Reported {
			add(history[m].Region, history[m].Balances, history[m+1].Balances, 0)
		}
		closing := h.SumAt(m + 1)
		add("", h.SumAt(m).Total(), closing.Total(), closing.Moving())
	}
	return rows
}

// sharedBudgets returns the shared budgets that q selects, in name order. It includes those that were created after the
// cutoff, because another region may have had them earlier.
func (s *Reports) sharedBudgets(ctx context.Context, q *Query) (all []views.Budget, err error) {
	selected := func(b *ledger.Budget) bool {
		return b.Policy.Region != "" && q.matchesID(b.ID) && q.matchesKind(b.Kind)
	}

	prefix := s.db.Keys.Table(schema.TableBudget).Str(q.Tenant)
	for from := []byte(prefix); bytes.HasPrefix(from, prefix); {
		page, err := s.views.Campaigns(ctx, from, views.LargeBudgetPage, selected)
		if err != nil {
			return nil, err
		}
		for _, u := range page.Unreadable {
			if q.matchesID(u.ID) {
				return nil, schema.Corrupt("budget "+u.ID.String(), errors.New(u.Problem))
			}
		}

		all = append(all, page.Budgets...)
		from = page.Next
	}
	return all, nil
}
