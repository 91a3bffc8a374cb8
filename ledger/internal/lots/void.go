package lots

// VoidKind says how a void is recorded.
type VoidKind uint8

// Kinds of voids.
const (
	Final   VoidKind = iota // it cannot be undone, and leaves expired credits alone
	Partial                 // [Tx.UndoPart] undoes it
	Whole                   // [Tx.UndoVoid] undoes it
)

// Voids records what voids have taken of a lot. A value is never modified, so copies of a lot share it.
type Voids struct {
	Partial, Whole Claim
	// VoidedAt is the wallet's Clock at the whole void, while that stands. UndoneAt is the Clock at the latest undo.
	VoidedAt, UndoneAt uint64
}

// Claim is what an undo can give back.
type Claim struct {
	// Amount counts units that are in the lot's Removed or Voided. Expired is the part of them that had expired.
	Amount, Expired int64
	// Period is the lot's Period when the first of them was taken.
	Period uint32
}

// Claims returns the lot's Voids, which are zero if it has none.
func (l *Lot) Claims() Voids {
	if l.Voids == nil {
		return Voids{}
	}
	return *l.Voids
}

// editVoids returns the lot's Voids for modification, until the next call.
func (l *Lot) editVoids() *Voids {
	l.Voids = new(l.Claims())
	return l.Voids
}

// claim returns the claim of a kind of void for modification.
func (l *Lot) claim(kind VoidKind) *Claim {
	if kind == Whole {
		return &l.editVoids().Whole
	}
	return &l.editVoids().Partial
}

func (c *Claim) add(other Claim) {
	if c.Amount == 0 {
		c.Period = other.Period
	}
	c.Amount += other.Amount
	c.Expired += other.Expired
}

// Stake is what a void may take of a lot.
type Stake struct {
	Lot                                *Lot
	Unspent, Expired, Forfeited, Spent int64
}

// Stake returns all that is left of the lot, and for which no money has gone back.
func (l *Lot) Stake() Stake {
	return Stake{Lot: l, Unspent: l.Unspent, Expired: l.Expired, Forfeited: l.forfeits(), Spent: max(0, l.Allocated-Sum(l.Voided))}
}

// Sum returns all credits of the stake.
func (s Stake) Sum() int64 { return s.Unspent + s.Expired + s.Forfeited + s.Spent }

// Share returns the stake of one grant in a pooled lot. It counts as spent last.
func (l *Lot) Share(amount int64) Stake {
	amount = max(0, amount)
	unspent := min(amount, l.Unspent)
	return Stake{Lot: l, Unspent: unspent, Spent: amount - unspent}
}

// Void is rule 6: it takes back the lots of a grant, in whichever wallets they are. Unless keepSpent is set, what they
// have paid becomes a debt there. What was removed is not taken again.
func (t *Tx) Void(family []*Lot, keepSpent bool, kind VoidKind) {
	t.VoidUnspent(family, kind)

	for _, l := range family {
		if !keepSpent {
			t.take(Stake{Lot: l, Spent: l.Stake().Spent}, kind)
		}
		if kind != Final {
			l.editVoids().VoidedAt = t.owner(l.ID.Wallet).tick()
		}

		l.Void, l.Ended, l.Collected = true, true, !keepSpent
		if l.Current {
			t.endSpentOf(l)
		}
	}

	// Only now, or one lot of the grant would repay the debt of another.
	t.repayOwners(family)
}

// VoidUnspent is the first step of [Tx.Void]. It also takes the expired credits: those of a grant that was never paid for
// are no breakage, and must not pay for a late success.
func (t *Tx) VoidUnspent(family []*Lot, kind VoidKind) {
	for _, l := range family {
		s := Stake{Lot: l, Unspent: l.Unspent}
		if kind != Final {
			s.Expired = l.Expired
		}
		t.take(s, kind)
	}
}

// VoidPart takes up to amount from some stakes, and returns how much that was. It causes as little debt as it can, so it
// takes all unspent credits, then the expired and the forfeited ones, and then the spent ones. The lots stay valid.
func (t *Tx) VoidPart(stakes []Stake, amount int64, kind VoidKind) (taken int64) {
	upTo := func(most int64) int64 {
		part := min(most, amount-taken)
		taken += part
		return part
	}

	for _, s := range stakes {
		t.take(Stake{Lot: s.Lot, Unspent: upTo(s.Unspent)}, kind)
	}
	for _, s := range stakes {
		t.take(Stake{Lot: s.Lot, Expired: upTo(s.Expired)}, kind)
	}
	for _, s := range stakes {
		s.Lot.voidForfeits(upTo(s.Forfeited), kind)
	}
	for _, s := range stakes {
		t.take(Stake{Lot: s.Lot, Spent: upTo(s.Spent)}, kind)
	}

	for _, s := range stakes {
		t.repay(t.owner(s.Lot.ID.Wallet))
	}
	return taken
}

// take takes all of a stake but its forfeits. The caller repays the debt.
func (t *Tx) take(s Stake, kind VoidKind) {
	l, total := s.Lot, s.Unspent+s.Expired+s.Spent
	if total == 0 {
		return
	}

	t.writeOff(l, -s.Expired)
	t.remove(l, s.Unspent+s.Expired)

	switch {
	case s.Spent == 0:
	case t.forgives:
		l.Voided = append(l.Voided, t.pardon(l, s.Spent))
	default:
		l.Voided = append(l.Voided, t.borrow(t.owner(l.ID.Wallet), s.Spent))
	}

	if kind != Final {
		l.claim(kind).add(Claim{Amount: total, Expired: s.Expired, Period: l.Period})
	}
}

func (t *Tx) repayOwners(of []*Lot) {
	for _, l := range of {
		t.repay(t.owner(l.ID.Wallet))
	}
}
