package region

import (
	"errors"
	"math"

	"github.com/coffer-ledger/coffer/ledger/bounds"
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
}

// Plan returns the rebalancing transfers that the given sender region should make now, usually none. Each region plans
// only its own transfers. A region that has, say, a third of the total surplus covers a third of each other region's
// shortfall. Unreachable regions and their funds are ignored.
func (z Sizing) Plan(sender string, parts []Part) (moves []Move) {
	var totalLeft, totalSurplus, ownSurplus, totalRate, activeRegions float64
	for i := range parts {
		if p := &parts[i]; !p.Away {
			totalLeft += float64(p.Left)
			if !p.Drained {
				totalRate += float64(p.Rate)
				activeRegions++
			}
		}
	}
	target := func(p *Part) float64 {
		switch {
		case p.Drained || activeRegions == 0:
			return 0
		case totalRate == 0:
			return totalLeft / activeRegions
		}
		evenFraction := float64(z.Floor) / 100
		return totalLeft * (evenFraction/activeRegions + (1-evenFraction)*float64(p.Rate)/totalRate)
	}
	for i := range parts {
		if p := &parts[i]; !p.Away {
			surplus := max(0, float64(p.Left)-target(p))
			totalSurplus += surplus
			if p.Region == sender {
				ownSurplus = surplus
			}
		}
	}
	if ownSurplus == 0 {
		return nil
	}
	for i := range parts {
		p := &parts[i]
		targetBalance := target(p)
		if p.Region == sender || p.Away || p.Drained || float64(p.Left) >= targetBalance*float64(100-z.Slack)/100 {
			continue
		}
		if amount := int64(math.Floor((targetBalance - float64(p.Left)) * ownSurplus / totalSurplus)); amount > 0 {
			moves = append(moves, Move{From: sender, To: p.Region, Amount: amount})
		}
	}
	return moves
}
