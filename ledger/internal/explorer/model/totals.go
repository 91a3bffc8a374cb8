package model

import "slices"

// Stage says how far the work was when its total was taken.
type Stage int

// The stages, in ascending rank.
const (
	Running Stage = iota + 1
	Ended
	Final
)

// Count is the total of a charge at one stage.
type Count struct {
	Stage  Stage
	Amount int
	Usage  Usage
}

func (t Count) isEmpty() bool { return t.Amount == 0 && t.Usage.Tokens == 0 }

func (t Count) lacksTokens() bool { return t.Amount > 0 && t.Usage.Tokens == 0 }

// hear notes a total. A repeat keeps its first place.
func (c *Charge) hear(t Count) {
	if !slices.Contains(c.Heard, t) {
		c.Heard = appended(c.Heard, t)
	}
}

// standing returns the best of all the totals that the charge has heard.
func (c *Charge) standing() (best Count) {
	rank := func(t Count) []int {
		if t.Stage == Final { // the latest, but a failure only if there is no other
			return []int{int(t.Stage), min(t.Amount, 1), slices.Index(c.Heard, t)}
		}
		return []int{int(t.Stage), t.Amount, t.Usage.Tokens}
	}

	for _, t := range c.Heard {
		if slices.Compare(rank(t), rank(best)) > 0 {
			best = t
		}
	}
	return best
}

// total is always accepted. A new total, or a repeat of the one that stands, bills what fits.
func (s *State) total(e Event) bool {
	c, t := &s.Charges[e.Charge], Count{e.Stage, e.Amount, e.Usage}
	if t.Stage == Running {
		if c.Phase == Held {
			c.hear(t)
		}
		return true
	}

	c.hear(t)
	bringsTokens := t.Stage == Ended && t.Usage.Tokens > 0 && c.standing().lacksTokens() && c.Usage.Tokens == 0
	if bringsTokens {
		c.Usage = t.Usage
	}
	if c.standing() == t || bringsTokens {
		s.billTotal(e.Charge)
	}
	return true
}

// totalUnheld opens a charge with its total.
func (s *State) totalUnheld(e Event) bool {
	s.Charges = append(s.Charges, Charge{Wallet: e.Wallet, Phase: Delivered, Special: e.Restricted})
	e.Charge = len(s.Charges) - 1
	return s.total(e)
}

// billsOnExpiry bills the rejected settlement or the running total of a hold, and reports whether it has either.
func (s *State) billsOnExpiry(charge int) bool {
	c := &s.Charges[charge]
	if c.Price > 0 {
		c.hear(Count{Final, c.Price, c.Unbilled})
	}
	if c.standing().isEmpty() {
		return false
	}

	s.billTotal(charge)
	return true
}

// billTotal makes a charge pay its standing total, less support's refunds, as far as its wallet allows.
func (s *State) billTotal(charge int) {
	c := &s.Charges[charge]
	t, wasHeld := c.standing(), c.Phase == Held
	missing := max(0, t.Amount-c.Goodwill) - len(c.Units)
	c.Phase, c.HasTotal, c.Rest = Delivered, true, 0
	if !t.lacksTokens() {
		c.Usage = t.Usage
	}

	if missing <= 0 {
		returned := s.giveBack(c, -missing, false)
		if wasHeld && t.isEmpty() { // like a release
			c.Returns = []Return{returned}
		}
		return
	}

	limit := s.debtLimit(c)
	if hadHold := c.Estimate > 0; hadHold && !s.policyOf(c).SettleIntoDebt {
		limit = s.policyOf(c).Overdraft
	}

	fits := missing
	for fits > 0 && !s.clone().takeMore(charge, fits, limit, wasHeld) {
		fits--
	}
	if fits > 0 {
		s.takeMore(charge, fits, limit, wasHeld)
	}
	c.Rest = missing - fits
}

// takeMore takes an amount for a charge, first from what the end of its hold has returned.
func (s *State) takeMore(charge, amount, limit int, isHeld bool) bool {
	c := &s.Charges[charge]
	if isHeld || len(c.Returns) == 0 {
		return s.spendWithin(c, amount, limit)
	}

	r := c.Returns[0]
	c.Returns = restOf(r, amount)
	return s.takeBack(c, r, amount, limit)
}

// restOf returns what remains to be taken back of r after an amount.
func restOf(r Return, amount int) []Return {
	if amount >= len(r.Parts) {
		return nil
	}

	r.Parts = r.Parts[:len(r.Parts)-amount]
	return []Return{r}
}

// reclaimRest collects all that a total has left unpaid, or nothing.
func (s *State) reclaimRest(charge int) bool {
	c := &s.Charges[charge]
	rest := c.Rest
	c.Rest = 0
	return s.takeMore(charge, rest, s.debtLimit(c), false)
}
