package ledger

import (
	"slices"

	"github.com/coffer-ledger/coffer/ledger/internal/lots"
)

// A hold from before its wallet's lots has no allocations. Until the store's migration has counted it, the wallet's totals
// and books therefore take all of it as bought. Counting moves no credits: only a return decides where they go.

// OmitsHold reports whether the wallet's totals and books do not know what pays for an attempt.
func (b *Bucket) OmitsHold(a *Attempt) bool {
	return b.Lots != nil && a.BeforeLots == nil && b.PrecedesLots(a)
}

// CountOldHold adds an open hold that the wallet omits to its totals and books, and sets a.BeforeLots. It returns nil if
// the hold stays omitted.
//
// A wallet has 10.00 bought, and 3.00 of free credits on hold. Its books have opened with 13.00, and now open with 10.00.
func CountOldHold(budget *Budget, b *Bucket, key OrderKey, a *Attempt) *WalletChanges {
	taken, held := a.beforeLots()
	portions := a.heldPortions(a.Leg.taken()-taken, taken, held, a.Overdrawn)

	books, merged := *b.Books(), !b.MergedInto().IsZero()
	deferredAsBought := books.Currency != "" && IsCurrency(budget.Currency)
	if deferredAsBought {
		books.Opening -= portions.Unbought()
	}

	// The merge has passed the 3.00 to the successor's books, which lose them when the hold ends.
	if merged && books.Deferred() < 0 {
		return nil
	}

	// The shop has booked the sale of an order, so the credits that repay its overdraft are redeemed, and no revenue.
	canHaveBooks := books.Currency != "" || IsCurrency(budget.Currency)
	if !key.IsCharge() && canHaveBooks && !merged {
		portions = withOrderDebt(portions, b.Lots.Debt()-books.OrderDebt)
	}
	a.BeforeLots = portions

	o := b.reopen(budget)
	o.Lots.Books = books
	o.CountHeld(nil, a)
	if unpaid := portions.Sum(lots.OrderDebt); unpaid > 0 {
		o.Lots.Books = o.BooksAtNextChange(budget)
		o.Lots.Books.OrderDebt += unpaid
	}

	// The last block must have the wallet's totals. One from before the lots has none, and the next block will.
	if o.WalletTotals() == b.WalletTotals() && *o.Books() == *b.Books() {
		return &WalletChanges{Buckets: []*Bucket{&o.Bucket}}
	}
	return o.restated()
}

// beforeLots returns what the attempt has taken without allocations, and how much of that it holds.
func (a *Attempt) beforeLots() (taken, held int64) {
	var allocated int64
	if a.Charge != nil {
		allocated = lots.Sum(a.Charge.Allocations)
	}
	return max(0, a.Leg.taken()-allocated), max(0, a.Leg.Held-allocated)
}

// heldPortions divides an amount that the attempt has taken before its last credits, whose amount is later. It looks at
// the part that is held, and lists the spent part as bought. The result is never empty.
func (a *Attempt) heldPortions(later, taken, held, overdrawn int64) (portions lots.Portions) {
	prepend := func(origin lots.Origin, amount int64) {
		if amount = min(amount, held); amount > 0 {
			portions = slices.Insert(portions, 0, lots.Portion{Origin: origin, Amount: amount})
			taken, held = taken-amount, held-amount
		}
	}

	for _, g := range slices.Backward(a.payers()) {
		skipped := min(later, g.Amount)
		later -= skipped
		g.Amount -= skipped

		switch {
		case g.Free:
			prepend(lots.Free, g.Amount)
		case g.Seq == 0: // as in traceReturn, the overdraft is the last of the general balance
			owed := min(overdrawn, g.Amount)
			overdrawn -= owed
			prepend(lots.Overdraft, owed)
			prepend(lots.Bought, g.Amount-owed)
		default:
			prepend(lots.Bought, g.Amount)
		}
	}
	return slices.Insert(portions, 0, lots.Portion{Origin: lots.Bought, Amount: taken})
}

// withOrderDebt turns the last of an order's overdraft into [lots.OrderDebt], as far as the wallet still owes it.
func withOrderDebt(portions lots.Portions, owed int64) lots.Portions {
	for i := len(portions) - 1; i >= 0 && owed > 0; i-- {
		if portions[i].Origin != lots.Overdraft {
			continue
		}

		unpaid := min(owed, portions[i].Amount)
		owed -= unpaid
		portions[i].Amount -= unpaid
		portions = slices.Insert(portions, i+1, lots.Portion{Origin: lots.OrderDebt, Amount: unpaid})
	}
	return portions
}

// overdraftHeldBeforeLots returns the held overdraft that no receipt shows.
func (a *Attempt) overdraftHeldBeforeLots() int64 {
	if a.BeforeLots == nil {
		return 0
	}

	taken, held := a.beforeLots()
	overdraftIn := func(amount int64) int64 { return a.BeforeLots.First(amount).Sum(lots.Overdraft, lots.OrderDebt) }
	return overdraftIn(taken) - overdraftIn(taken-held)
}
