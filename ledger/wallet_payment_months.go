package ledger

import (
	"github.com/coffer-ledger/coffer/ledger/internal/lots"
)

// A payment's later months are scheduled grants. Unlike others, they can be voided in part before their start, and can return
// in part, also afterwards. The grant's receipt keeps its first amount and price, so what the grant lacks of those was voided
// ahead.

// voidedAhead returns the credits of a payment's grant that voids to a total have taken before its start.
func (w *walletTx) voidedAhead(g *namedGrant) int64 {
	if !g.receipt.IsOfPayment() {
		return 0
	}
	stated, _ := g.receipt.Amount()

	switch scheduled := findPlan(w.home.Plans(), g.name, false); {
	case scheduled >= 0:
		return stated - w.home.Plans()[scheduled].Amount
	case g.cancelled() != nil && g.receipt.Voids.Reduced > 0:
		return stated
	case g.root == nil || g.isVoid():
		return 0
	}

	for _, l := range g.family {
		stated -= l.Amount - l.Moved
	}
	return stated
}

// priceOfCredits returns the price of some credits of the receipt's grant. It is computed from the whole each time, so
// rounding does not add up.
func (r *BudgetReceipt) priceOfCredits(credits int64) Price {
	stated, _ := r.Amount()
	price := r.price()
	return Price{Amount: lots.Prorate(price.Amount, credits, stated), Currency: price.Currency}
}

// resizeMonth changes the credits of a month that has not started, and its price with them.
//
// December has 1,000 credits for 10.00. A refund of 2.50 leaves 750 for 7.50, and takes 2.50 back at once.
func (w *walletTx) resizeMonth(g *namedGrant, c *Command, index int, credits int64) {
	p := &w.home.state().Plans[index]
	price := g.receipt.priceOfCredits(credits)
	w.lots.VoidAhead(w.home.name, p.Price.Amount-price.Amount)

	p.Key, p.Amount, p.Price = c.ID, credits, price
	g.seq = p.Current.Seq
}

// voidAhead takes what it needs for a total to be gone of a month that has not started.
func (w *walletTx) voidAhead(g *namedGrant, c *Command, index int) {
	stated, _ := g.receipt.Amount()
	before := w.home.Plans()[index].Amount
	left := min(before, stated-c.Terms.Total)
	g.unstarted = before - left

	if left > 0 {
		w.resizeMonth(g, c, index, left)
		return
	}

	w.unschedule(g, index)
	g.receipt.Voided, g.receipt.Voids.Reduced = true, stated
}

// undoAhead gives back an amount of a month that has lost credits before its start. What later voids have taken returns first.
func (w *walletTx) undoAhead(v *BudgetView, g *namedGrant, c *Command) (given int64, r *Rejection) {
	ahead := w.voidedAhead(g)

	if g.root != nil {
		if given, r = w.undoAmount(g, c.takingUpTo(c.Amount)); r != nil {
			return 0, r
		}
		w.book(EntryUndoVoid, c.ID)
	}

	g.unstarted = min(ahead, c.Amount-given)
	given += g.unstarted

	switch {
	case given < c.Amount && c.Terms.Size != UpTo:
		return 0, exceedsVoids(c, given, 0)
	case g.unstarted == 0:
		return given, nil
	case w.home.budget.State == BudgetClosed:
		return 0, refuseWallet(w.home.budget, " is CLOSED", grantAgainAdvice)
	}

	stated, _ := g.receipt.Amount()
	return given, w.restoreMonth(v, g, c, stated-ahead)
}

// restoreMonth adds g.unstarted credits to a month that has the given credits.
func (w *walletTx) restoreMonth(v *BudgetView, g *namedGrant, c *Command, credits int64) *Rejection {
	if scheduled := findPlan(w.home.Plans(), g.name, false); scheduled >= 0 {
		w.resizeMonth(g, c, scheduled, credits+g.unstarted)
		return nil
	}

	price := g.receipt.priceOfCredits(credits + g.unstarted)
	price.Amount -= g.receipt.priceOfCredits(credits).Amount

	if g.root != nil {
		w.issueLate(lots.Lot{Root: g.root.ID, Grant: g.name, Amount: g.unstarted, Terms: g.root.Terms, Listing: g.root.Listing}, price)
		return nil
	}

	p := *g.cancelled()
	p.Key, p.Amount, p.Price = c.ID, g.unstarted, price
	g.receipt.Voided, g.receipt.Voids = false, GrantVoids{}

	if p.Next.After(w.now) {
		return w.scheduleAgain(v, g, p)
	}

	arrival := w.arrivalOf(&p, p.Name, p.Ends)
	arrival.Listing = lots.Listing{Wallet: w.home.name, Entry: p.Current.Seq}
	w.issueLate(arrival, price)
	return nil
}

// issueLate adds credits that a void has kept from their start. They were sold already, so their price is no longer taken back.
//
// A year is disputed in January, and the dispute is won in March. February's credits return, repay debt, and expire.
func (w *walletTx) issueLate(arrival lots.Lot, price Price) {
	w.lots.VoidAhead(w.home.name, -price.Amount)
	w.lots.SellAhead(w.home.name, -price.Amount, lots.Sold) // bookIssue sells them again

	w.bookIssue(&Plan{Name: arrival.Grant, Price: price}, w.lots.Add(w.home.name, arrival))
}
