package model

import "cmp"

func (s *State) policyOf(c *Charge) Policy { return s.Wallets[s.owner(c.Wallet)].Policy }

// debtLimit returns how much a charge's wallet may owe once the charge has taken something back.
func (s *State) debtLimit(c *Charge) int {
	switch p := s.policyOf(c); {
	case c.Order:
		return p.Overdraft
	case p.InCredits && p.DebtCap == 0:
		return Never
	default:
		return max(p.Overdraft, p.DebtCap)
	}
}

func (s *State) open(e Event) bool {
	c := Charge{Wallet: e.Wallet, Phase: Charged, Order: e.Kind == Pay || e.Kind == Reserve, Special: e.Restricted}
	if e.Kind == Hold || e.Kind == Reserve {
		c.Phase, c.Day, c.Estimate = Held, s.Today, e.Amount
	}

	if c.Phase == Charged {
		c.bill(e.Amount, e.Usage)
	}

	ok := s.spendWithin(&c, e.Amount, s.policyOf(&c).Overdraft)
	s.Charges = append(s.Charges, c)
	return ok
}

// deliver bills finished work in full or not at all. Like a late settlement, it may go down to the debt cap, and a failure
// does not refund it.
func (s *State) deliver(e Event) bool {
	c := Charge{Wallet: e.Wallet, Phase: Delivered, Special: e.Restricted}
	c.bill(e.Amount, e.Usage)

	ok := s.spendWithin(&c, e.Amount, s.debtLimit(&c))
	s.Charges = append(s.Charges, c)
	return ok
}

func (s *State) settle(e Event) bool {
	c := &s.Charges[e.Charge]
	late, excess := c.Phase == Released, e.Amount-c.Estimate
	intoDebt := s.policyOf(c).SettleIntoDebt && !c.Order
	c.Phase = Delivered
	c.bill(e.Amount, e.Usage)

	switch {
	case late:
		return (excess <= 0 || intoDebt) && s.undo(c, 0, e.Amount)
	case excess <= 0:
		s.giveBack(c, -excess, false)
		return true
	case intoDebt:
		return s.spendWithin(c, excess, s.debtLimit(c))
	default:
		return s.spendWithin(c, excess, s.policyOf(c).Overdraft)
	}
}

// returnAll ends a hold, or refunds work that has failed.
func (s *State) returnAll(e Event) bool {
	if e.Kind == Expire && !s.WithoutTotals && s.billsOnExpiry(e.Charge) {
		return true
	}

	c := &s.Charges[e.Charge]
	c.Phase, c.Lapsed = Released, e.Kind == Expire
	if e.Kind == Fail {
		c.Phase = Failed
	} else {
		c.Heard = nil // the running totals
	}

	c.Returns = []Return{s.giveBack(c, len(c.Units), false)}
	return true
}

func (s *State) reclaim(e Event) bool {
	c := &s.Charges[e.Charge]
	if c.HasTotal {
		return s.reclaimRest(e.Charge)
	}

	wasUnpaid := c.Phase == Unpaid
	c.Phase = Delivered
	if wasUnpaid || c.Price > 0 {
		c.bill(c.Price, c.Unbilled)
	}

	if wasUnpaid {
		return s.spendWithin(c, c.Price, s.debtLimit(c))
	}
	return s.undo(c, 0, cmp.Or(c.Price, len(c.Returns[0].Parts)))
}

// afterRefusal returns s itself, unless the refused event is a settlement or a delivered charge. Those have told the price
// of the work.
func (s *State) afterRefusal(e Event) *State {
	if e.Kind == Deliver {
		next := s.clone()
		next.Charges = append(next.Charges, Charge{Wallet: e.Wallet, Phase: Unpaid, Special: e.Restricted, Price: e.Amount, Unbilled: e.Usage})
		return next
	}
	if e.Kind != Settle || s.Charges[e.Charge].Order {
		return s
	}

	next := s.clone()
	c := &next.Charges[e.Charge]
	c.Price, c.Unbilled = e.Amount, e.Usage
	return next
}

func (s *State) refund(e Event) bool {
	c := &s.Charges[e.Charge]
	r := s.giveBack(c, e.Amount, c.Order && !s.WithoutGrace && !s.policyOf(c).InCredits)
	c.Refunds++
	c.Goodwill += e.Amount
	r.Refund = c.Refunds

	if c.Order { // the partial refund of a charge is final
		c.Returns = appended(c.Returns, r)
	}
	return true
}

func (s *State) undoRefund(e Event) bool {
	c := &s.Charges[e.Charge]
	return s.undo(c, e.Return, len(c.Returns[e.Return].Parts))
}

// undo takes back an amount of the charge's return i, and forgets that return. A later total may take the rest.
func (s *State) undo(c *Charge, i, amount int) bool {
	r := c.Returns[i]
	c.Returns = removed(c.Returns, i)
	if !c.Order {
		c.Returns = restOf(r, amount)
	}
	return s.takeBack(c, r, amount, s.debtLimit(c))
}
