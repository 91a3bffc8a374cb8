package reports

import (
	"context"

	"github.com/coffer-ledger/coffer/ledger"
	"github.com/coffer-ledger/coffer/ledger/report"
	"github.com/coffer-ledger/coffer/ledger/store/internal/sums"
	"github.com/coffer-ledger/coffer/ledger/store/views"
)

// Origins splits the spending and the liability of wallets and gift cards into bought credits, free credits and overdrafts.
// Credits that repay a debt count as spent then, and lower the spending of overdrafts. It replays the wallets' whole
// history, a page of wallets at a time.
func (s *Reports) Origins(ctx context.Context, q Query) ([]report.Row, error) {
	months, rej := q.Months()
	if rej != nil {
		return nil, rej
	}
	if !q.matchesKind(ledger.KindWallet) {
		return nil, nil
	}
	totals, err := s.replayWallets(ctx, q, months, sums.Expired{})
	if err != nil {
		return nil, err
	}
	return totals.Origins()
}

// replayWallets computes the totals of consecutive periods from the ledgers of the wallets that q selects.
func (s *Reports) replayWallets(ctx context.Context, q Query, months []report.Period, expired sums.Expired) (*sums.Totals, error) {
	q.Kinds = []ledger.BudgetKind{ledger.KindWallet}

	s, copies := s.spooled(ctx, &q)
	defer copies.Clear()

	totals := sums.NewTotals(sums.Scope{Tenant: q.Tenant, Wallets: true}, months)
	err := s.eachPage(ctx, &q, func(wallets []views.Budget) error {
		positions, err := s.positions(ctx, wallets, boundariesOf(months))
		if err != nil {
			return err
		}
		kinds, err := s.kinds(ctx, wallets)
		if err != nil {
			return err
		}
		return s.sums.ReplayOrigins(ctx, totals, wallets, kinds, positions, expired)
	})
	return totals, err
}
