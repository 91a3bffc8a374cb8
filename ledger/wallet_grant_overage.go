package ledger

import "github.com/coffer-ledger/coffer/ledger/internal/lots"

// An overage grant bills what its wallet owes when it starts. Its amount is a maximum, and with its price gives the rate.

// overageMark is the correlation of the entry with which such a grant starts.
const overageMark = "$overage"

// OfOverage reports whether the entry starts an overage grant. Its amount is then the credits to invoice.
func (e *Entry) OfOverage() bool { return e.Type == EntryIssue && e.Correlation == overageMark }

func (c *Command) checkOverage() *Rejection {
	t := c.terms()
	hasOtherTerms := t != Terms{Overage: true, Starts: t.Starts} || c.TTL != 0 || c.Priority != 0 || len(c.Kinds) > 0

	switch {
	case !t.Overage:
		return nil
	case hasOtherTerms:
		return Invalid("overage", "true", "with a price and start_time only", "cannot be combined with other terms")
	case !c.Price.Stated():
		return Invalid("overage", "true", "with price_minor", "needs a price")
	}
	return nil
}

// billOverageNow records an overage grant whose start has come, and starts it.
func billOverageNow(v *BudgetView, c *Command) BudgetDecision {
	w := v.beginWallet(c)
	w.appendFunds(w.home, Entry{Type: EntrySchedule, Cause: c.ID}, 0, false)

	effects := w.billOverage(&Plan{Name: c.ID, Amount: c.Amount, Price: c.Price})
	return w.decision(v, c).withEffects(effects)
}

// billOverage starts an overage grant.
//
// A wallet owes 5,300, of which 300 are held for a call that may yet cost less. A grant of up to 100,000 for 1,000.00
// grants 5,000, and sells them for 50.00. They repay the debt, so that is earned at once.
func (w *walletTx) billOverage(p *Plan) GrantEffects {
	owed := w.lots.Debt(w.home.name) - w.home.Reserved
	billed := max(0, min(owed, p.Amount))
	price := Price{Amount: lots.Prorate(p.Price.Amount, billed, p.Amount), Currency: p.Price.Currency}

	// Even a grant of 0 has its lot, or its void would take other credits.
	l := w.lots.Add(w.home.name, lots.Lot{Grant: p.Name, Amount: billed, Terms: lots.Terms{Plain: true}})
	w.sell(l, billed, price, lots.Sold)

	first := len(w.entries)
	w.book(EntryIssue, p.Name)
	if billed == 0 { // whoever writes the invoice waits for this event
		w.appendFunds(w.home, Entry{Type: EntryIssue, Cause: p.Name}, 0, false)
	}
	w.entries[first].Entry.Correlation = overageMark

	return GrantEffects{Billed: billed, BilledPrice: price.Amount}
}
