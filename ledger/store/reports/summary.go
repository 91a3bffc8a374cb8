package reports

import (
	"context"

	"github.com/coffer-ledger/coffer/ledger"
	"github.com/coffer-ledger/coffer/ledger/report"
	"github.com/coffer-ledger/coffer/ledger/store/internal/sums"
)

// Sections selects the optional parts of a [Summary].
type Sections struct{ Shares, Origins, OmitBudgets bool }

// Summary is a report: the sorted totals of [Reports.RollForward], [Reports.ShareTotals] and [Reports.Origins].
type Summary struct {
	Budgets, Funders, Liabilities []report.Row
	Shares, Origins               []report.Row
}

// FromSums returns a report from the stored sums, at a cost that does not grow with the wallets or orders. It first helps
// the order index to catch up. The result is nil if the sums cannot answer; [Reports.Replay] always can.
func (s *Reports) FromSums(ctx context.Context, q Query, with Sections) (*Summary, error) {
	months, rej := q.Months()
	if rej != nil {
		return nil, rej
	}

	totals, err := s.readSums(ctx, &q, months)
	if err != nil || totals == nil {
		return nil, err
	}
	return summarize(&q, with, totals.RollForward, totals.Shares, totals.Origins)
}

// Replay is like FromSums, but reads the ledger of each budget that q selects.
func (s *Reports) Replay(ctx context.Context, q Query, with Sections) (*Summary, error) {
	return summarize(&q, with,
		func(visit func(*report.Row) error) error { return s.RollForward(ctx, q, visit) },
		func() ([]report.Row, error) { return s.ShareTotals(ctx, q) },
		func() ([]report.Row, error) { return s.Origins(ctx, q) },
	)
}

func summarize(
	q *Query, with Sections, rollForward func(func(*report.Row) error) error, shares, origins func() ([]report.Row, error),
) (_ *Summary, err error) {
	rows := report.Report{ListWallets: !q.Budget.IsZero(), OmitBudgets: with.OmitBudgets}
	if err := rollForward(rows.Add); err != nil {
		return nil, err
	}
	rows.Sort()

	summary := &Summary{Budgets: rows.Budgets, Funders: rows.Funders, Liabilities: rows.Liabilities}
	if with.Shares {
		summary.Shares, err = shares()
	}
	if err == nil && with.Origins {
		summary.Origins, err = origins()
	}
	return summary, err
}

func (s *Reports) readSums(ctx context.Context, q *Query, months []report.Period) (*sums.Totals, error) {
	if !q.Budget.IsZero() {
		b, err := s.views.Definition(ctx, q.Budget)
		if err != nil || b.Kind == ledger.KindWallet { // wallets are only summed together
			return nil, err
		}
	}
	if built, err := s.sums.Built(ctx); err != nil || !built || s.index == nil {
		return nil, err
	}

	if err := s.finalize(ctx, q); err != nil {
		return nil, err
	}
	if current, err := s.index.CatchUp(ctx); err != nil || !current {
		return nil, err
	}

	scope := sums.Scope{Tenant: q.Tenant, Funder: q.Funder}
	if q.Budget.IsZero() {
		scope.Campaigns, scope.Wallets = q.matchesKind(ledger.KindPromotion), q.matchesKind(ledger.KindWallet)
	} else {
		scope.Campaigns, scope.Only = true, map[ledger.BudgetID]bool{q.Budget: true}
	}
	return s.sums.Read(ctx, scope, months)
}
