package model

// use spends one unspent unit of a lot.
func (s *State) use(n int) Unit {
	l := s.lot(n)
	l.Unspent--
	l.Spent++

	u := Unit{Lot: n, Voids: s.Voids}
	if l.OfPlan {
		u.Period = len(s.Wallets[l.Granted].Plan.Room)
	}
	return u
}

func (c *Charge) take(u Unit) {
	c.Taken++
	u.Order = c.Taken
	c.Units = appended(c.Units, u)
}

// spend is rule 1: eligible lots pay in their order, and the rest is a debt.
func (s *State) spend(c *Charge, amount int) {
	wallet := s.owner(c.Wallet)
	for _, n := range s.spendingOrder(wallet) {
		eligible := c.Special || !s.lot(n).Restricted
		for ; eligible && amount > 0 && s.lot(n).Unspent > 0; amount-- {
			c.take(s.use(n))
		}
	}
	if amount == 0 {
		return
	}

	debt := s.addDebt(wallet, amount)
	for range amount {
		c.take(Unit{Debt: debt})
	}
}

// spendWithin is like spend, and reports whether the wallet's debt has not grown beyond limit.
func (s *State) spendWithin(c *Charge, amount, limit int) bool {
	wallet := s.owner(c.Wallet)
	limit = max(limit, s.Owed(wallet))
	s.spend(c, amount)
	return s.Owed(wallet) <= limit
}

// repay is rule 2: unrestricted credits repay debts, the oldest first.
func (s *State) repay() {
	for i := range s.Debts {
		d := &s.Debts[i]
		if d.Open == 0 {
			continue
		}

		for _, n := range s.spendingOrder(d.Owner) {
			for ; d.Open > 0 && s.lot(n).Unspent > 0 && !s.lot(n).Restricted; d.Open-- {
				s.Repayments++
				u := s.use(n)
				u.Order = s.Repayments
				d.Repaid = appended(d.Repaid, u)
			}
		}
	}
}
