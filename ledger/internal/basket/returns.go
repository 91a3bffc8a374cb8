package basket

import (
	"slices"

	"github.com/coffer-ledger/coffer/ledger"
)

// All returns the units of all lines.
func (t *Table) All() (units []ledger.RefundLine) {
	for _, l := range t.Lines {
		units = append(units, ledger.RefundLine{ID: l.ID, Quantity: l.Quantity})
	}
	return units
}

// Part returns the table of some units, all of which t must have.
func (t *Table) Part(units []ledger.RefundLine) *Table {
	part := &Table{Payers: t.Payers}
	for _, u := range units {
		part.Lines = append(part.Lines, t.partOf(t.Line(u.ID), u.Quantity))
	}
	return part
}

// partOf returns some units of a line. It rounds their price first, and then divides that among the payers. Two gift cards
// have paid 3 each for two units of 3, so one unit returns 2 and 1. The last unit gets what is left: 1 and 2.
func (t *Table) partOf(l *Line, units int64) Line {
	ofUnits := func(amount int64) int64 { return ledger.Apportion(amount, []int64{units, l.Quantity - units})[0] }

	weights := slices.Clone(l.Shares)
	for column, p := range t.Payers {
		if p.Kind == Points {
			weights[column] = 0
		}
	}

	shares := ledger.Apportion(ofUnits(t.PriceOf(l)), weights)
	for column, p := range t.Payers {
		if p.Kind == Points {
			shares[column] = ofUnits(l.Shares[column])
		}
	}
	return Line{ID: l.ID, Quantity: units, Shipping: l.Shipping, GiftCard: l.GiftCard, Shares: shares}
}

// PartLike returns the part of t that corresponds to a part of scaled, which is t after goodwill. Each payer gives up the
// same fraction of a line in both, so that the rounding of a unit moves no share to another line.
func (t *Table) PartLike(part, scaled *Table) *Table {
	like := t.Part(part.All())

	for i, taken := range part.Lines {
		own, whole := t.Line(taken.ID), scaled.Line(taken.ID)
		for column, share := range taken.Shares {
			if rest := whole.Shares[column] - share; share+rest > 0 {
				like.Lines[i].Shares[column] = ledger.Apportion(own.Shares[column], []int64{share, rest})[0]
			}
		}
	}
	return like
}

// Remove takes a part out of the table. The part may stem from another revision, so no share falls below 0.
func (t *Table) Remove(part *Table) {
	for _, removed := range part.Lines {
		l := t.Line(removed.ID)
		if l == nil {
			continue
		}

		l.Quantity -= removed.Quantity
		for from, p := range part.Payers {
			if column := t.Column(p.Benefit); column >= 0 {
				l.Shares[column] = max(0, l.Shares[column]-removed.Shares[from])
			}
		}
	}

	t.Lines = slices.DeleteFunc(t.Lines, func(l Line) bool { return l.Quantity <= 0 })
}

// RemoveLike takes a part of listed out of t, which is listed after goodwill. Each line gives up the same fraction of its
// money in both.
func (t *Table) RemoveLike(part, listed *Table) {
	like := part.Clone()
	for _, l := range like.Lines {
		if own := t.Line(l.ID); own != nil {
			share := l.Shares[MoneyColumn]
			rest := max(0, listed.Line(l.ID).Shares[MoneyColumn]-share)
			l.Shares[MoneyColumn] = ledger.Apportion(own.Shares[MoneyColumn], []int64{share, rest})[0]
		}
	}
	t.Remove(like)
}

// Add is the inverse of Remove.
func (t *Table) Add(part *Table) {
	for _, p := range part.Payers {
		t.addPayer(p)
	}

	for _, added := range part.Lines {
		if t.Line(added.ID) == nil {
			t.Lines = append(t.Lines, Line{ID: added.ID, Shipping: added.Shipping, GiftCard: added.GiftCard, Shares: make([]int64, len(t.Payers))})
		}

		l := t.Line(added.ID)
		l.Quantity += added.Quantity
		for from, p := range part.Payers {
			l.Shares[t.Column(p.Benefit)] += added.Shares[from]
		}
	}
}

func (t *Table) addPayer(p Payer) {
	if t.Column(p.Benefit) >= 0 {
		return
	}

	t.Payers = append(t.Payers, p)
	for i := range t.Lines {
		t.Lines[i].Shares = append(t.Lines[i].Shares, 0)
	}
}

// MaxFee returns what the customer has given for the lines. A discount was never the customer's, so it pays no fee.
func (t *Table) MaxFee() int64 { return t.Share(MoneyColumn) + sum(t.walletShares()) }

// DivideFee returns each payer's part of a fee of up to MaxFee. A fee of 20 for b takes its 16 of money, and 4 of the gift
// card's 20.
func (t *Table) DivideFee(fee int64) []int64 {
	inMoney := min(fee, t.Share(MoneyColumn))

	parts := ledger.Apportion(fee-inMoney, t.walletShares())
	parts[MoneyColumn] = inMoney
	return parts
}

func (t *Table) walletShares() []int64 {
	shares := make([]int64, len(t.Payers))
	for column, p := range t.Payers {
		if p.Kind == Wallet {
			shares[column] = t.Share(column)
		}
	}
	return shares
}
