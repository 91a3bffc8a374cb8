package store

import (
	"github.com/coffer-ledger/coffer/ledger"
	"github.com/coffer-ledger/coffer/ledger/store/schema"
)

// prefetchLots reads the lots, debts and successors that the batch's commands may need beyond their wallets' rows. One
// row leads to the next, so it follows all commands together: the number of round trips is that of the slowest.
func (b *batch) prefetchLots(cmds []*ledger.Command) error {
	oneStep := len(cmds) == 1 && !cmds[0].Op.OnOrder() // it reads only what it needs, in as many round trips
	if oneStep || !b.books.MayNeedLots() {
		return nil
	}

	err := b.books.WithLots(func() {
		for _, c := range cmds {
			b.touchLots(c)
		}
	})
	if schema.IsCorrupt(err) {
		return nil // fails only the commands that need the row
	}
	return err
}

func (b *batch) touchLots(c *ledger.Command) {
	switch {
	case c.Op.OnBudget():
		b.touchGrant(c)
	case c.Op.OnOrder():
		for _, res := range b.rows.Order(c.Key).Benefits {
			b.touchAttempts(res)
		}
	case !c.Op.Opens():
		b.touchAttempts(b.rows.Reservation(c.Key))
	}
}

func (b *batch) touchAttempts(res *ledger.Reservation) {
	for i := range res.Attempts {
		a := &res.Attempts[i]
		if budget, wallet := b.books.WalletWithRows(a.Leg.Bucket.Budget); wallet != nil {
			ledger.TouchLots(&ledger.View{Now: b.now, Budget: budget, Bucket: wallet, Wallets: b.books.WalletsFor(budget)}, a)
		}
	}
}

func (b *batch) touchGrant(c *ledger.Command) {
	budget, wallet := b.books.WalletWithRows(c.Budget)
	if wallet == nil || c.NamedGrant() == "" && c.Renewal() == nil {
		return
	}

	v := ledger.BudgetView{Now: b.now, Budget: budget, Buckets: []*ledger.Bucket{wallet}, Wallets: b.books.WalletsFor(budget)}
	if name := c.NamedGrant(); name != "" {
		v.Grant = b.rows.Receipt(c.Budget.Tenant, name).Value
	}
	ledger.DecideBudget(&v, c)
}
