package model

import (
	"math/big"
	"slices"
)

// Sale is the credits of a grant, and their price or 0.
type Sale struct{ Credits, Price int }

// Money is what both wallets have sold and earned, in exact fractions.
type Money struct {
	Sold, Deferred, Spent, Breakage, TakenBack big.Rat
	// Ended is the part of Breakage that ended with the last day.
	Ended big.Rat
	// Redeemed is the part of Spent for orders, and Discount what their face value adds. Both count only if Split is set:
	// the rules do not say whose debt a lot repays if both charges and orders have had debts.
	Redeemed, Discount big.Rat
	Split              bool
	// PricedLots counts the lots whose figures the product may round.
	PricedLots int
}

// worth returns the exact price of some of a lot's credits.
func (l *Lot) worth(credits int) *big.Rat {
	switch {
	case l.Free, l.Pardon:
		return new(big.Rat)
	case l.Sale.Price == 0:
		return big.NewRat(int64(credits), 1)
	default:
		return big.NewRat(int64(credits*l.Sale.Price), int64(l.Sale.Credits))
	}
}

// Money is rules 10 to 14.
func (s *State) Money() *Money {
	held, redeemed, kinds := map[int]int{}, map[int]int{}, map[bool]bool{}
	for _, c := range s.Charges {
		kinds[c.Order] = true
		for _, u := range c.Units {
			if c.Phase == Held {
				held[u.Lot]++
			} else if c.Order {
				redeemed[u.Lot]++
			}
		}
	}

	hasPardons := slices.ContainsFunc(s.Lots, func(l Lot) bool { return l.Pardon })
	m := &Money{Split: len(kinds) < 2 || len(s.Debts) == 0 && !hasPardons}
	for n := 1; n <= len(s.Lots); n++ {
		l := s.lot(n)
		add := func(sum *big.Rat, credits int) { sum.Add(sum, l.worth(credits)) }

		spent := max(0, l.paying()-held[n])
		if onlyOrders := !kinds[false]; onlyOrders {
			redeemed[n] = spent
		}

		writtenOff := l.Expired
		if !l.Voided {
			writtenOff += l.Forfeited
		}

		add(&m.Deferred, l.Unspent+l.paying()-spent)
		add(&m.Spent, spent)
		add(&m.Redeemed, redeemed[n])
		add(&m.Breakage, writtenOff)
		add(&m.Ended, l.Lapsed)
		add(&m.TakenBack, -l.Unspent-l.paying()-writtenOff)
		m.Discount.Add(&m.Discount, big.NewRat(int64(redeemed[n]), 1))

		if l.Parent == 0 {
			add(&m.Sold, l.Sale.Credits)
		}
		if l.Sale.Price != 0 {
			m.PricedLots++
		}
	}

	m.Sold.Add(&m.Sold, big.NewRat(int64(s.SoldAhead), 1))
	for _, l := range slices.Concat(s.Wallets[0].pending(), s.Wallets[1].pending()) {
		price := big.NewRat(int64(l.priceAhead()), 1)
		m.Deferred.Add(&m.Deferred, price)
		m.TakenBack.Sub(&m.TakenBack, price)
	}

	m.TakenBack.Add(&m.TakenBack, &m.Sold)
	m.Discount.Sub(&m.Discount, &m.Redeemed)
	return m
}
