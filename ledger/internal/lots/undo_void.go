package lots

import (
	"math"
	"slices"
)

// UndoVoid is rule 9: it makes the lots of a voided grant valid again, and gives back what their whole void took. What
// partial voids took stays taken. The void's debt is cancelled, and the credits that have repaid it return by rule 4.
func (t *Tx) UndoVoid(family []*Lot) {
	for _, l := range family {
		l.editVoids().VoidedAt = 0
		l.Void, l.Collected = false, false
		t.revive(l)
	}
	t.undo(family, Whole, math.MaxInt64)
}

// UndoPart is rule 9 for up to amount of what partial voids have taken of some lots. It returns how much that was.
func (t *Tx) UndoPart(reduced []*Lot, amount int64) int64 { return t.undo(reduced, Partial, amount) }

// UndoIsAmbiguous reports whether the result of [Tx.UndoPart] depends on which void is meant.
//
// A dispute has made 200 of a pack a debt, and a refund has forgiven 400. If the refund fails, undoing 400 must leave the
// debt. If the dispute is won, undoing 200 must cancel it.
func (t *Tx) UndoIsAmbiguous(reduced []*Lot, amount int64) bool {
	var claimed int64
	var hasDebt, hasPardon bool

	for _, l := range reduced {
		claimed += l.Claims().Partial.Amount
		if l.Collected {
			continue
		}
		for _, a := range l.Voided {
			hasPardon = hasPardon || t.isPardon(a)
			hasDebt = hasDebt || !t.isPardon(a)
		}
	}
	return hasDebt && hasPardon && amount < claimed
}

// revive gives a lot the end that it would have without its void.
func (t *Tx) revive(l *Lot) {
	switch {
	case l.OfPlan:
		current := t.currentOf(l)
		l.Ended = current == nil || current.Period != l.Period
	case passed(l.Expires, t.now):
		t.end(t.owner(l.ID.Wallet), l)
	default:
		l.Ended = l.Amount == 0
	}

	// The void took all that had expired before it, so these credits expired only because they returned to a void lot.
	if !l.Ended {
		t.Restore(l)
	}
}

// undo gives back up to amount of the lots' claims, in the reverse order of [Tx.VoidPart].
func (t *Tx) undo(from []*Lot, kind VoidKind, amount int64) (given int64) {
	giveBack := func(step func(*Lot, Claim, int64) Claim) {
		for _, l := range slices.Backward(from) {
			part := step(l, *l.claim(kind), amount-given)
			given += part.Amount

			l.claim(kind).add(Claim{Amount: -part.Amount, Expired: -part.Expired})
			if part.Amount > 0 {
				l.editVoids().UndoneAt = t.owner(l.ID.Wallet).tick()
			}
		}
	}

	if t.forgives && kind == Partial {
		giveBack(t.undoForgiven)
	}
	giveBack(func(l *Lot, c Claim, amount int64) Claim { return t.undoSpent(l, c, amount, kind) })
	if kind == Partial {
		given += undoForfeits(from, amount-given)
	}
	giveBack(t.undoExpired)
	giveBack(t.undoUnspent)

	t.repayOwners(from)
	return given
}

// undoForgiven is the first step in the undo of a void that has forgiven, so that the debts of other voids stay.
func (t *Tx) undoForgiven(l *Lot, c Claim, amount int64) Claim {
	if l.Collected {
		return Claim{}
	}
	return Claim{Amount: t.revokePardons(l, min(amount, c.Amount-c.Expired))}
}

// undoSpent lets a lot pay again for up to amount of the charges that its voids have turned into debts, or forgiven.
//
// Debts go first. A pack has paid 900, of which a dispute has made 200 a debt and a refund has forgiven 400. If the seller
// wins the dispute, the customer must not owe those 200 any more.
func (t *Tx) undoSpent(l *Lot, c Claim, amount int64, kind VoidKind) (given Claim) {
	if l.Collected {
		return Claim{}
	}

	amount = min(amount, c.Amount-c.Expired)

	// A whole void comes last, and its undo must leave the debts of earlier partial voids.
	if last := len(l.Voided) - 1; kind == Whole && last >= 0 && t.isPardon(l.Voided[last]) {
		given.Amount = t.revokePardons(l, amount)
	}

	w := t.owner(l.ID.Wallet)
	u := unwinding{Tx: t, wallet: w, order: w.tick(), undoesVoid: true}
	given.Amount += u.release(&l.Voided, amount-given.Amount)
	given.Amount += t.revokePardons(l, amount-given.Amount)
	return given
}

func (t *Tx) undoExpired(l *Lot, c Claim, amount int64) Claim {
	c.Expired = min(amount, c.Expired)
	c.Amount = c.Expired
	t.unremove(l, c)
	return c
}

func (t *Tx) undoUnspent(l *Lot, c Claim, amount int64) Claim {
	c.Amount, c.Expired = min(amount, c.Amount-c.Expired), 0
	t.unremove(l, c)
	return c
}

// unremove returns removed units to a lot, as a refund would return spent ones.
func (t *Tx) unremove(l *Lot, c Claim) {
	switch {
	case c.Amount == 0:
		return
	case l.Void: // the whole void would have taken them
		l.claim(Whole).add(c)
		return
	case c.Amount > l.Removed:
		t.damaged("lot %v has %d removed credits, but its voids claim %d", l.ID, l.Removed, c.Amount)
		return
	}

	// A plan's lot can have expired credits beside valid ones. Those of another lot are valid if it was extended since.
	if l.OfPlan {
		t.credit(l, c.Expired)
		t.writeOff(l, c.Expired)
		l.Removed -= c.Expired
		c.Amount -= c.Expired
	}

	l.Removed -= c.Amount
	l.Allocated += c.Amount
	t.putBack(l, c.Period, c.Amount)
}

// skipUndone cuts a part's path at the first lot whose void was undone since the return. The undo has given the units to
// that lot, so there they are taken back.
func (t *Tx) skipUndone(p Part) Part {
	for i, step := range p.Path[:len(p.Path)-1] {
		if !step.IsDebt && t.lot(step.Source).Claims().UndoneAt > p.Order {
			p.Path, p.Grace = p.Path[:i+1], ID{}
			break
		}
	}
	return p
}
