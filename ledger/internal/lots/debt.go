package lots

import "slices"

// Debt is an amount that no lot has paid, or a node that stands for many such debts; see debt_tree.go.
type Debt struct {
	// Open is what is still owed.
	Open int64
	// Paid lists what has repaid the rest.
	Paid []Allocation
	// The Order of every repayment at or below the node lies between Oldest and Newest.
	Oldest, Newest uint64
}

// pay repays as much of the debts as an allocation covers, in their order, and returns the rest of it.
func pay(debts []*Debt, a Allocation) Allocation {
	for _, d := range debts {
		part := a
		part.Amount = min(a.Amount, d.Open)
		if part.Amount == 0 {
			continue
		}

		d.Open -= part.Amount
		d.Paid = append(d.Paid, part)
		d.cover(a.Order)
		a.Amount -= part.Amount
	}
	return a
}

// borrow opens a debt, and returns the allocation that stands for it.
func (t *Tx) borrow(w *account, amount int64) Allocation {
	t.recordDebt(w, amount)
	return Allocation{Source: w.addDebt(&Debt{Open: amount}), IsDebt: true, Order: w.tick(), Amount: amount}
}

// repay is rule 2: credits that become available repay debts, the oldest first, and become their allocations.
// Restricted credits repay nothing, because a debt may be for any kind of work.
func (t *Tx) repay(w *account) {
	for _, l := range t.repayFirst {
		if unrestricted(l.Kinds) && t.owner(l.ID.Wallet) == w {
			t.repayFrom(w, l)
		}
	}

	for _, l := range t.next(w, w.Debt(), unrestricted) {
		t.repayFrom(w, l)
	}
}

// RepayFirst puts some lots before all others in rule 2, for the rest of the transaction.
func (t *Tx) RepayFirst(first []*Lot) { t.repayFirst = first }

func (t *Tx) repayFrom(w *account, l *Lot) {
	amount := min(w.Debt(), l.Unspent)
	if amount == 0 {
		return
	}

	a := t.allocate(w, l, amount)
	l.LastRepaid = a.Order
	t.payOldest(w, a)
}

func (t *Tx) payOldest(w *account, a Allocation) {
	t.recordDebt(w, -a.Amount)
	for _, level := range slices.Backward(w.debts()) {
		a = pay(level, a)
	}
}

// owe raises the open part of a debt, or lowers it if amount is negative.
func (t *Tx) owe(id ID, amount int64) {
	if amount == 0 {
		return
	}

	w, path := t.owner(id.Wallet), t.pathTo(id)
	if w.name != id.Wallet { // a merged wallet gets no more credits, so its successor must owe instead
		d := path[len(path)-1]
		d.Paid = append(d.Paid, t.borrow(w, amount))
		return
	}

	for _, node := range path {
		node.Open += amount
	}
	t.recordDebt(w, amount)
}

// reopen gives a lot back up to amount of what it has repaid of a wallet's debts after the Order since, and makes those
// debts open again, the newest first. It returns the rest of amount.
func (t *Tx) reopen(w *account, l *Lot, since uint64, amount int64) int64 {
	for id, d := range t.repaidBetween(w, since, l.LastRepaid) {
		reopened := int64(0)
		for i, a := range slices.Backward(d.Paid) {
			if a.IsDebt || a.Source != l.ID || a.Order <= since {
				continue
			}

			part := min(a.Amount, amount-reopened)
			d.Paid[i].Amount -= part
			t.putBack(l, a.Period, part)
			reopened += part
		}

		d.Paid = withoutEmpty(d.Paid)
		t.owe(id, reopened)
		amount -= reopened
		if amount == 0 {
			break
		}
	}
	return amount
}
