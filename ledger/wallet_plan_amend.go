package ledger

import (
	"cmp"
	"strings"
	"time"
)

// PlanTerms is a set of a plan's terms. The values are stored.
type PlanTerms uint8

// The terms for which the zero value is a choice.
const (
	PlanRollover PlanTerms = 1 << iota
	PlanPriority
	PlanKinds
	PlanEnd
	PlanFree
)

func (s PlanTerms) String() string {
	var names []string
	for i, name := range []string{"rollover_cap_minor", "priority", "kinds", "end_time", "free"} {
		if s&(1<<i) != 0 {
			names = append(names, name)
		}
	}
	return strings.Join(names, ",")
}

// withKeptTerms returns a SetPlan that states all terms, and takes those that c leaves out from p.
//
// A plan grants 300 credits for 5.00 until June, with a rollover of 100. A command that names only a priority must not
// make them free of charge, for ever and without a rollover.
func (c *Command) withKeptTerms(p *Plan, now time.Time) *Command {
	if !c.Terms.Amends {
		return c
	}

	whole, t := *c, *c.Terms
	whole.Terms, t.Amends = &t, false
	stays := func(term PlanTerms) bool { return t.Cleared&term == 0 }

	t.Per, t.Zone = cmp.Or(t.Per, p.Cycle.Per), cmp.Or(t.Zone, p.Cycle.Zone)
	if stays(PlanRollover) {
		t.Rollover = cmp.Or(t.Rollover, p.Rollover)
	}
	if stays(PlanPriority) {
		whole.Priority = cmp.Or(c.Priority, p.Priority)
	}
	if stays(PlanKinds) && len(c.Kinds) == 0 {
		whole.Kinds = p.Kinds
	}

	// A plan that was ended is resumed by setting it again.
	if stays(PlanEnd) && p.Ends.After(now) {
		t.Ends = cmp.Or(t.Ends, p.Ends)
	}

	// Credits are either free or have a price, so stating one drops the other.
	if !t.Free && !c.Price.Stated() {
		t.Free, whole.Price = p.Free && stays(PlanFree), p.Price
	}
	return &whole
}

// checkKeptPrice rejects a new amount that would keep the price of the old one. If a plan of 300 credits for 5.00 became one
// of 3,000 for 5.00, the books would show a tenth of the revenue for each credit.
func (c *Command) checkKeptPrice(p *Plan) *Rejection {
	keepsPrice := c.Terms.Amends && !c.Terms.Free && !c.Price.Stated()
	if !keepsPrice || p.Price.Amount == 0 || c.Amount == p.Amount {
		return nil
	}

	return &Rejection{
		Code: InvalidArgument, Field: "price_minor", Message: "is required, because the plan has a price and its amount changes",
		Instead: "state the price of the new amount, even if it stays the same",
	}
}
