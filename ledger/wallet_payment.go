package ledger

import "time"

// Package purchase derives the commands of a payment for credits. This file has what only those commands do.

// Lateness says that a payment's grant arrives after a renewal has replaced it.
type Lateness struct {
	// Renewal is the key of the latest renewal since, which Wallet has got.
	Renewal string
	Wallet  BudgetID
	// Room is the most credits that may still carry over into it.
	Room int64
}

// IsOfPayment reports whether the receipt, which may be nil, is that of a FUND with a [Terms.Payment].
func (r *BudgetReceipt) IsOfPayment() bool {
	return r != nil && r.Op == OpFund && requestField(OpFund, r.Request, "payment") != ""
}

// Correction returns the grant that the receipt's command has voided, and how many credits it has taken. For an undo, that is
// the negative of the amount that it has asked for. For any other command, it is 0.
func (r *BudgetReceipt) Correction() (grant string, taken int64) {
	grant = requestField(r.Op, r.Request, "grant")

	switch r.Op {
	case OpUndoVoid:
		amount, _ := r.Amount()
		return grant, -amount
	case OpVoidGrant:
		taken = r.Removed + r.Forfeited
		if r.Effects != nil {
			taken += r.Effects.Forgiven + r.Effects.Unstarted
		}
	}
	return grant, taken
}

// GoneOf returns how many credits of the grant that c names are gone, to voids of any kind or to a defund.
func GoneOf(v *BudgetView, c *Command) (int64, *Rejection) {
	w := v.beginWallet(c)
	g := w.findGrant(v, c.Terms.Name)
	stated, _ := g.amounts()

	switch scheduled := findPlan(w.home.Plans(), g.name, false); {
	case g.isVoid() && !w.keptSpent(&g):
		return stated, nil
	case scheduled >= 0:
		return w.voidedAhead(&g), nil
	}
	return w.goneOf(&g)
}

// endLate ends a payment's grant that has just been added, if its renewal or its end has come first. It returns how many of its
// credits have carried over.
//
// The grant is still sold, and has repaid debt. So the books are as if the payment had been reported in time.
func (w *walletTx) endLate(late *Lateness, key string) (carried int64) {
	if late != nil && w.sharesLotsWith(late.Wallet) {
		carried = w.carryLate(late, key)
	}

	w.refresh()
	return carried
}

func (w *walletTx) carryLate(late *Lateness, key string) int64 {
	renewal := w.lots.ListedAs(w.home.name, late.Renewal)
	if len(renewal) == 0 { // it has ended too
		w.endReplaced(&Renewal{Replaces: []string{key}})
		return 0
	}

	staying, effects := w.endReplaced(&Renewal{Replaces: []string{key}, CarryUpTo: late.Room})

	// As in their true order, the credits are older than the renewal's, so they are spent first and expire first.
	for _, l := range staying {
		l.Created = renewal[0].Created.Add(-time.Millisecond)
	}

	w.carryInto(renewal[0], staying, key)
	return effects.Carried
}
