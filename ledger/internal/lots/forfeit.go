package lots

import "slices"

// forfeits returns the forfeited credits that count as breakage.
//
// A closed account forfeits 7.00 of a pack of 10.00. If a chargeback then voids the pack, all 10.00 have gone back.
func (l *Lot) forfeits() int64 {
	if l.Void {
		return 0
	}
	return l.Forfeited
}

// voidForfeits takes back forfeited credits, which changes the breakage and no balance.
//
// A customer has spent 3.00 of that pack and forfeited 7.00, and then gets 5.00 back. The other 5.00 still pay for what was
// spent, so there is no debt, and 2.00 stay breakage.
func (l *Lot) voidForfeits(amount int64, kind VoidKind) {
	l.Forfeited -= amount
	if kind != Final {
		l.ForfeitsVoided += amount
	}
}

// undoForfeits reverses up to amount of voidForfeits, and returns how much that was.
func undoForfeits(of []*Lot, amount int64) (given int64) {
	for _, l := range slices.Backward(of) {
		part := min(amount-given, l.ForfeitsVoided)
		l.voidForfeits(-part, Partial)
		given += part
	}
	return given
}

// Forfeited returns by how much the transaction has raised the forfeited credits so far.
func (t *Tx) Forfeited() (credits int64) {
	for _, c := range t.changes {
		credits += c.lot.forfeits() - c.before.forfeited
	}
	return credits
}
