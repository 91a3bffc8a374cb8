package reports

import (
	"context"
	"time"

	"github.com/coffer-ledger/coffer/ledger"
	"github.com/coffer-ledger/coffer/ledger/report"
	"github.com/coffer-ledger/coffer/ledger/store/views"
)

// RollForward calls visit with the row of each budget that q selects, month by month. It omits rows whose figures
// are all zero.
//
// Balances are found by searching each bucket's blocks, so the cost hardly grows with the number of entries. The
// exception is a wallet with grants: all of its entries in the period are read, to find the credits that expired or
// were imported.
func (s *Reports) RollForward(ctx context.Context, q Query, visit func(*report.Row) error) error {
	months, rej := q.Months()
	if rej != nil {
		return rej
	}

	s, copies := s.spooled(ctx, &q)
	defer copies.Clear()

	boundaries := boundariesOf(months)
	return s.eachPage(ctx, &q, func(budgets []views.Budget) error {
		positions, err := s.positions(ctx, budgets, boundaries)
		if err != nil {
			return err
		}
		kinds, err := s.kinds(ctx, budgets)
		if err != nil {
			return err
		}
		credits, err := s.sumCredits(ctx, budgets, kinds, positions)
		if err != nil {
			return err
		}
		debts, err := s.closingDebts(ctx, budgets, positions)
		if err != nil {
			return err
		}

		for i := range budgets {
			b := &budgets[i].Budget
			stages, err := stagesOf(b, kinds[i], positions[i], boundaries)
			if err != nil {
				return err
			}

			for m, month := range months {
				for _, st := range stages {
					sums := credits[stageMonth{budgetMonth{i, m}, st.kind}]
					row := report.Row{
						Group:  report.Group{Month: month.Month(), Funder: b.ID.Funder, Budget: b.ID.String(), Kind: st.kind, Currency: b.Currency},
						Period: month, Count: 1,
						Figures: report.RollForward(st.balances[m], st.balances[m+1], sums.expired).WithImported(sums.imported),
					}
					row.Funded -= sums.storeCredit
					row.Refunded += sums.storeCredit

					if debt, known := debts[budgetMonth{i, m}]; known && st.current[m+1] {
						row.Debt, row.Outstanding = debt, row.Closing+debt
					}

					if row.Figures == (report.Figures{}) {
						continue
					}
					if err := visit(&row); err != nil {
						return err
					}
				}
			}
		}
		return nil
	})
}

// Lifetime returns the roll-forward of a wallet over all of its entries. It reads the wallet's sums and the entries that
// they lack, and returns nil if those are too many.
func (s *Reports) Lifetime(ctx context.Context, wallet ledger.BudgetID) (*report.Figures, error) {
	return s.sums.Lifetime(ctx, wallet)
}

// boundariesOf returns the last millisecond before consecutive periods, and the cutoff of each.
func boundariesOf(periods []report.Period) []time.Time {
	boundaries := []time.Time{ledger.Later(periods[0].From.Add(-time.Millisecond), time.UnixMilli(0))}
	for _, p := range periods {
		boundaries = append(boundaries, p.Cutoff)
	}
	return boundaries
}

// budgetMonth identifies one budget in one month, by the budget's index in its page and the month's index in the
// report.
type budgetMonth struct{ budget, month int }

// stageMonth is the part of a budgetMonth in which the budget has one kind.
type stageMonth struct {
	budgetMonth
	kind report.Kind
}

type creditSums struct{ expired, imported, storeCredit int64 }

// sumCredits sums the credits that expired, were imported or paid for returns in each budget and month.
func (s *Reports) sumCredits(
	ctx context.Context, budgets []views.Budget, kinds []report.Kind, positions [][][]views.Position,
) (map[stageMonth]creditSums, error) {
	var spans []views.Span
	var spanMonths []budgetMonth
	for i := range budgets {
		for j, p := range positions[i] {
			bucket := &budgets[i].Buckets[j]
			for m := 0; bucket.Grants != nil && m+1 < len(p); m++ {
				if p[m].Seq < p[m+1].Seq {
					spans, spanMonths = append(spans, views.Span{Bucket: bucket.ID, From: p[m], To: p[m+1]}), append(spanMonths, budgetMonth{i, m})
				}
			}
		}
	}
	sums := map[stageMonth]creditSums{}
	return sums, s.views.ScanSpans(ctx, spans, func(i int, scan views.BlockScanner) error {
		return scan(func(b *ledger.Block) error {
			owner := spanMonths[i].budget
			key := stageMonth{spanMonths[i], kindOfEntry(&budgets[owner].Budget, kinds[owner], b.First)}

			sum := sums[key]
			for j := range b.Entries {
				sum.expired += report.Expired(&b.Entries[j])
				sum.imported += report.Imported(&b.Entries[j])
				sum.storeCredit += report.StoreCredit(&b.Entries[j])
			}
			sums[key] = sum
			return nil
		})
	})
}

// closingDebts returns what wallets owed at the end of each month, where their blocks record it. A balance does not tell,
// because restricted credits repay no debt.
func (s *Reports) closingDebts(ctx context.Context, budgets []views.Budget, positions [][][]views.Position) (map[budgetMonth]int64, error) {
	var spans []views.Span
	var spanMonths []budgetMonth
	debts := map[budgetMonth]int64{}
	for i := range budgets {
		b := &budgets[i].Buckets[0]
		if neverOwed := b.Lots == nil || len(b.Lots.Debts) == 0; neverOwed {
			continue
		}

		for m, end := range positions[i][0][1:] {
			switch {
			case end.Seq <= b.Wallet.Conversion.Seq: // a month that closed in an earlier store format keeps its figures
			case end.Seq == b.Seq:
				debts[budgetMonth{i, m}] = b.Debt()
			default:
				spans = append(spans, views.Span{Bucket: b.ID, To: end})
				spanMonths = append(spanMonths, budgetMonth{i, m})
			}
		}
	}

	totals, err := s.views.WalletTotals(ctx, spans)
	for i := range totals {
		debts[spanMonths[i]] = totals[i].Debt
	}
	return debts, err
}
