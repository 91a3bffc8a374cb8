package region

import (
	"errors"
	"math"
	"slices"
	"time"

	"github.com/coffer-ledger/coffer/internal/bounds"
)

// Sizing is the policy for rebalancing a budget's shares.
type Sizing struct {
	// Floor is the percentage of the remaining funds that is divided evenly among the regions. The rest is divided in
	// proportion to their spending rates.
	Floor int
	// Slack is the percentage by which a share may fall below its target before funds are sent to it. It keeps funds
	// from moving back and forth.
	Slack int
}

// DefaultSizing returns the default policy, which leaves an idle region some funds.
func DefaultSizing() Sizing { return Sizing{Floor: 20, Slack: 30} }

// Validate returns an error that names every out-of-range field.
func (z Sizing) Validate() error {
	return errors.Join(bounds.Check("floor", z.Floor, 1, 100), bounds.Check("slack", z.Slack, 1, 99))
}

// Part is a region's input to rebalancing. Left is its available balance including inbound transfers, and Rate is its
// spending per hour.
type Part struct {
	Region string
	Left   int64
	Rate   int64
	// Drained is set if the region's target balance is zero. Away is set if the region is unreachable, so nothing is
	// sent to it.
	Drained, Away bool
	// Demand may be nil.
	Demand *Demand
}

func (p *Part) receives() bool { return !p.Away && !p.Drained }

// PlanDemand returns the transfers that the given sender region should make now, usually none. Each region plans only
// its own transfers. Unreachable regions and their funds are ignored.
//
// A region that cannot pay for an order that it has refused comes first. When funds are too scarce for all of those,
// patience is how long a region keeps its turn after its last refusal.
func (z Sizing) PlanDemand(sender string, parts []Part, patience time.Duration) []Move {
	own := slices.IndexFunc(parts, func(p Part) bool { return p.Region == sender })
	if own < 0 || parts[own].Away {
		return nil
	}

	p := plan{Sizing: z, parts: parts, targets: make([]float64, len(parts)), prices: make([]int64, len(parts))}
	p.setTargets(patience)
	if moves := p.relieve(own); len(moves) > 0 {
		return moves
	}
	return p.level(own)
}

// plan holds the balance that each region should have. Its slices have an element for each part.
type plan struct {
	Sizing
	parts   []Part
	targets []float64
	// prices holds what a region needs for one of the orders that it has refused, or 0.
	prices []int64
	claims []claim
}

// setTargets divides the funds in four rounds, for as long as they last: the price of one refused order, the floor, the
// other refused orders, and the rates. The floor thus yields only to a region that could not pay for an order otherwise.
func (p *plan) setTargets(patience time.Duration) {
	var funds int64
	for i := range p.parts {
		if !p.parts[i].Away {
			funds += p.parts[i].Left
		}
	}

	floors, byRate := p.usualTargets(float64(funds))
	p.claims = claims(p.parts, funds, patience)
	if len(p.claims) == 0 {
		p.targets = byRate
		return
	}

	refused := make([]float64, len(p.parts))
	for _, c := range p.claims {
		p.prices[c.part] = c.price(funds)
		p.targets[c.part] = float64(p.prices[c.part])
		funds -= p.prices[c.part]
		refused[c.part] = c.total
	}

	rest := float64(funds)
	for _, levels := range [][]float64{floors, refused, byRate} {
		rest -= p.raise(levels, rest)
	}
}

// usualTargets returns each region's floor, and its target if no order is refused.
func (p *plan) usualTargets(funds float64) (floors, targets []float64) {
	var totalRate, regions float64
	for i := range p.parts {
		if p.parts[i].receives() {
			totalRate += float64(p.parts[i].Rate)
			regions++
		}
	}

	even := float64(p.Floor) / 100
	floors, targets = make([]float64, len(p.parts)), make([]float64, len(p.parts))
	for i := range p.parts {
		if !p.parts[i].receives() {
			continue
		}

		floors[i], targets[i] = funds*even/regions, funds/regions
		if totalRate > 0 {
			targets[i] = funds * (even/regions + (1-even)*float64(p.parts[i].Rate)/totalRate)
		}
	}
	return floors, targets
}

// raise lifts the targets to the given levels, or proportionally less if that takes more than funds. It returns what it
// has used.
func (p *plan) raise(levels []float64, funds float64) float64 {
	wanted := 0.0
	for i, level := range levels {
		wanted += max(0, level-p.targets[i])
	}
	if wanted == 0 {
		return 0
	}

	used := min(wanted, funds)
	for i, level := range levels {
		p.targets[i] += max(0, level-p.targets[i]) * used / wanted
	}
	return used
}

func (p *plan) surplus(i int) float64 {
	if p.parts[i].Away {
		return 0
	}
	return max(0, float64(p.parts[i].Left)-p.targets[i])
}

// relieve returns the sender's transfers to the regions that cannot pay for an order. It does not count on other
// senders, and rounds up, so that the last use moves too.
func (p *plan) relieve(sender int) (moves []Move) {
	from := &p.parts[sender]
	spare := min(int64(math.Ceil(p.surplus(sender))), from.Left-p.prices[sender])

	for _, c := range p.claims {
		to := &p.parts[c.part]
		if c.part == sender || to.Left >= p.prices[c.part] {
			continue
		}

		if amount := min(spare, int64(p.targets[c.part])-to.Left); amount > 0 {
			moves = append(moves, Move{From: from.Region, To: to.Region, Amount: amount})
			spare -= amount
		}
	}
	return moves
}

// level returns the sender's transfers to the regions that are well below their targets. A region that has, say, a third
// of the total surplus covers a third of each shortfall.
func (p *plan) level(sender int) (moves []Move) {
	ownSurplus, totalSurplus := p.surplus(sender), 0.0
	if ownSurplus == 0 {
		return nil
	}
	for i := range p.parts {
		totalSurplus += p.surplus(i)
	}

	for i := range p.parts {
		to := &p.parts[i]
		hasEnough := float64(to.Left) >= p.targets[i]*float64(100-p.Slack)/100
		if i == sender || !to.receives() || hasEnough {
			continue
		}

		if amount := int64(math.Floor((p.targets[i] - float64(to.Left)) * ownSurplus / totalSurplus)); amount > 0 {
			moves = append(moves, Move{From: p.parts[sender].Region, To: to.Region, Amount: amount})
		}
	}
	return moves
}
