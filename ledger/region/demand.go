package region

import (
	"cmp"
	"slices"
	"time"

	"github.com/coffer-ledger/coffer/ledger"
)

const (
	// DemandWindow is how long a refusal counts as demand.
	DemandWindow = 5 * time.Minute
	// MaxRefusals is the number of refusals that are kept for a budget's funds, and for each of its limits and codes.
	MaxRefusals = 64
)

// Refusal is an order that a region has refused because its share, or its part of a limit or code, was too small.
type Refusal struct {
	// Amount is what the order needed, in minor units or uses. UpTo is set if it would take less.
	Amount int64
	UpTo   bool
	// At is when the order was last refused.
	At time.Time
}

// Demand lists a region's refusals of the last DemandWindow.
type Demand struct{ Refusals []Refusal }

// RefusalSlot returns which of the MaxRefusals places holds the refusal of a command. An order that tries again
// therefore counts once, and a flood of orders takes no more room.
func RefusalSlot(c *ledger.Command) uint64 {
	shopper := cmp.Or(c.Key.Order, ledger.AttributeValue(c.Attributes, ledger.CustomerAttribute))
	return ledger.Hash64(0, shopper) % MaxRefusals
}

// Shortage is what a rejected command lacked.
type Shortage struct {
	// Name is the key in [Share.Limits], or empty for the budget's funds.
	Name   string
	Amount int64
}

// Shortages returns the funds and global limits that another region could provide for a rejected command.
func Shortages(c *ledger.Command, r *ledger.Rejection) (all []Shortage) {
	if r.Code == ledger.InsufficientBudget && r.Requested > 0 {
		return []Shortage{{"", r.Requested}}
	}

	for _, reached := range r.Limits {
		switch {
		case len(reached.Subject) > 0:
			return nil // the customer's own limit refuses the order anyway
		case reached.Currency == "":
			all = append(all, Shortage{reached.Limit, 1})
		default:
			all = append(all, Shortage{reached.Limit, max(c.Amount, reached.Left+1)})
		}
	}
	return all
}

// shifted returns a copy of d with offset added to its times. d may be nil.
func (d *Demand) shifted(offset time.Duration) *Demand {
	if d == nil {
		return nil
	}

	moved := &Demand{Refusals: slices.Clone(d.Refusals)}
	for i := range moved.Refusals {
		moved.Refusals[i].At = moved.Refusals[i].At.Add(offset)
	}
	return moved
}

// payable returns the refusals that the given funds of all regions could pay for, each by itself. d may be nil.
func (d *Demand) payable(funds int64) (all []Refusal) {
	if d == nil {
		return nil
	}

	for _, r := range d.Refusals {
		if r.UpTo {
			r.Amount = min(r.Amount, funds)
		}
		if r.Amount > 0 && r.Amount <= funds {
			all = append(all, r)
		}
	}
	return all
}

// claim is a region's demand in one plan.
type claim struct {
	part   int // the index of the region's Part
	demand *Demand
	// total is the sum of the payable refusals, and latest the time of the last one.
	total  float64
	latest time.Time
}

// claims returns the demand that the given funds of all regions could pay for, in the order in which it is served.
//
// Of the regions that are refusing orders now, the one with the most funds is first. What it receives only confirms that
// order, so the last funds gather in one place instead of moving back and forth. The others follow, latest first.
func claims(parts []Part, funds int64, patience time.Duration) (all []claim) {
	var newest time.Time
	for i := range parts {
		if !parts[i].receives() {
			continue
		}

		c := claim{part: i, demand: parts[i].Demand}
		for _, r := range c.demand.payable(funds) {
			c.total += float64(r.Amount)
			c.latest = ledger.Later(c.latest, r.At)
		}
		if c.total > 0 {
			all = append(all, c)
			newest = ledger.Later(newest, c.latest)
		}
	}

	current := newest.Add(-patience)
	age := func(c claim) time.Duration { return max(0, current.Sub(c.latest)) }
	slices.SortFunc(all, func(a, b claim) int {
		x, y := &parts[a.part], &parts[b.part]
		return cmp.Or(cmp.Compare(age(a), age(b)), cmp.Compare(y.Left, x.Left), cmp.Compare(x.Region, y.Region))
	})
	return all
}

// price returns the largest refused amount that the given funds can pay for, or 0.
func (c *claim) price(funds int64) (price int64) {
	for _, r := range c.demand.payable(funds) {
		price = max(price, r.Amount)
	}
	return price
}
