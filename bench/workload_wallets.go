package bench

import (
	"context"
	"fmt"
	"strconv"
	"sync/atomic"

	"golang.org/x/sync/errgroup"

	"github.com/coffer-ledger/coffer/ledger"
)

// walletFunds is more than a run takes from one wallet, and small enough to be summed over all of them.
const walletFunds = ampleFunds / 1024

// newWallets describes Config.Budgets wallets.
func (p *baseWorkload) newWallets() (wallets []budgetSpec) {
	for i := range p.cfg.Budgets {
		id := p.names.budget("wallet" + strconv.Itoa(i))
		wallets = append(wallets, budgetSpec{id: id, buckets: 1, funded: walletFunds, wallet: true})
	}
	return wallets
}

// checkBalances compares every budget and wallet with the responses.
func (p *baseWorkload) checkBalances(ctx context.Context, t Target, tally *tally, explains func(*budgetTally, ledger.Balances) bool) (Check, error) {
	var wrong atomic.Int64
	g, gctx := errgroup.WithContext(ctx)
	g.SetLimit(prepareCallers)
	for _, spec := range p.specs {
		want := tally.budget(spec.id)
		g.Go(func() error {
			got, err := t.Balances(gctx, spec.id)
			if err != nil {
				return fmt.Errorf("balances of %s: %w", spec.id, err)
			}
			if got.Funded != spec.funded || !explains(want, got) {
				wrong.Add(1)
			}
			return nil
		})
	}
	if err := g.Wait(); err != nil {
		return Check{}, err
	}
	return checkf("balances match the responses", wrong.Load() == 0,
		"%d of %d budgets and wallets differ", wrong.Load(), len(p.specs)), nil
}
