package account

// Concessions is what has lowered the total of priced lines, apart from returns and goodwill that stand. The order stores
// the value that its account has after each command.
type Concessions struct {
	// Waived adds up the shortfalls that a person has accepted. An accepted excess is negative.
	Waived int64
	// Revocable is the part of Waived on which no return or edit has been priced yet.
	Revocable int64
	// PricedIn is goodwill that was undone too late, and so stays.
	PricedIn int64
}

func (c Concessions) waive(amount int64) Concessions {
	c.Waived += amount
	c.Revocable += amount
	return c
}

// Accept returns the concessions once a person has accepted the gap. The customer has paid 30 instead of 40. The lines then
// cost 90, so that their return pays out only 30.
func (a Account) Accept() Concessions { return a.Returns.waive(min(-a.Gap.Amount, a.Total)) }

// concessions returns what is left of the concessions.
func (a Account) concessions() Concessions {
	c := a.Returns.Concessions

	// Goodwill of 10 is undone after all goods have come back for 90. No line can cost the 10 again, so they are owed.
	highest := max(0, a.Returns.ListPrice) - min(0, c.Waived)
	c.PricedIn += max(0, a.Total-highest)

	// A dispute of 10 was accepted. If the shop wins after all, the total is 100 again, and the order is not overpaid.
	switch {
	case !a.Returns.Paid:
		return c
	case c.Revocable > 0:
		return c.waive(-min(c.Revocable, a.unneededWaiver()))
	default:
		return c.waive(min(-c.Revocable, max(0, -a.Gap.Amount)))
	}
}
