package order

import (
	"cmp"
	"slices"

	"github.com/coffer-ledger/coffer/ledger"
	"github.com/coffer-ledger/coffer/ledger/internal/revision"
)

// divideTogether divides the benefits that share a total over the order's lines, so that their shares never exceed a
// line. Two gift cards that pay 10.01 and 9.99 for two lines of 10.00 would each round the first line up. Instead, each
// benefit is divided over what the earlier ones have left.
func divideTogether(drafts []*draft, total int64) {
	if !addsUp(drafts) {
		return
	}
	room := roomOfLines(drafts, total)

	// A benefit with less choice goes first. One that pays all that it quotes has none.
	slack := func(d *draft) int64 { return sum(d.limits(total)) - d.amount() }
	slices.SortStableFunc(drafts, func(x, y *draft) int { return cmp.Compare(slack(x), slack(y)) })

	differs := false
	for _, d := range drafts {
		alone := scaled(d.quote, d.amount())
		d.quote = withAmounts(d.quote, d.take(room, total))

		roundsByFunder := len(d.quote.Funders) > 1 // which the ledger does if it scales a quote
		differs = differs || roundsByFunder || !slices.Equal(alone.Lines, d.quote.Lines)
	}

	if splitsUnits(drafts) {
		roundOneUp(drafts)
		differs = true
	}

	// Quotes that need no correction stay as they came, so that their commits remain plain ones.
	for _, d := range drafts {
		d.divided = differs
	}
}

// addsUp reports whether the sum of all quotes is in range.
func addsUp(drafts []*draft) bool {
	left := int64(ledger.MaxSum)
	for _, d := range drafts {
		left -= sum(amountsOfLines(d.quote))
		if left < 0 {
			return false
		}
	}
	return true
}

// roomOfLines returns how much the benefits may pay for each line together, by line ID. A requested quote says what its
// benefit would pay alone, so the highest one counts. Earlier quotes are shares already, and add up.
func roomOfLines(drafts []*draft, total int64) map[string]int64 {
	requested := slices.ContainsFunc(drafts, func(d *draft) bool { return d.requested })

	var ids []string
	var paid int64
	room := map[string]int64{}
	for _, d := range drafts {
		paid += d.amount()
		for _, l := range d.quote.Lines {
			before, seen := room[l.ID]
			if !seen {
				ids = append(ids, l.ID)
			}

			room[l.ID] = before + l.Amount
			if requested {
				room[l.ID] = max(before, l.Amount)
			}
		}
	}

	// The lines are worth at least what the benefits pay, and at most their total.
	weights := make([]int64, len(ids))
	for i, id := range ids {
		weights[i] = room[id]
	}
	for i, amount := range ledger.Apportion(max(paid, min(sum(weights), total)), weights) {
		room[ids[i]] = amount
	}
	return room
}

// limits returns the most that the benefit may pay for each of its lines.
func (d *draft) limits(total int64) []int64 {
	quoted := amountsOfLines(d.quote)

	switch {
	case d.cost.State == revision.Spent:
		return ledger.Apportion(d.amount(), quoted)
	case sum(quoted) < d.amount(): // an earlier quote, which gives only the proportions
		return ledger.Apportion(max(total, d.amount()), quoted)
	default:
		return quoted
	}
}

// take returns the benefit's share of each of its lines, and deducts it from room.
func (d *draft) take(room map[string]int64, total int64) []int64 {
	limits := d.limits(total)
	within := make([]int64, len(limits))
	beyond := make([]int64, len(limits))
	for i, l := range d.quote.Lines {
		within[i] = min(limits[i], room[l.ID])
		beyond[i] = limits[i] - within[i]
	}

	// If the quotes contradict each other, the benefit's own decides where the rest goes.
	fitting := min(d.amount(), sum(within))
	shares := ledger.Apportion(fitting, within)
	rest := ledger.Apportion(d.amount()-fitting, beyond)

	for i, l := range d.quote.Lines {
		room[l.ID] -= shares[i]
		shares[i] += rest[i]
	}
	return shares
}

// splitsUnits reports whether the units of a line have a whole price, of which the benefits pay fractions.
func splitsUnits(drafts []*draft) bool {
	together := map[string]int64{}
	for _, d := range drafts {
		for _, l := range d.quote.Lines {
			together[l.ID] += l.Amount
		}
	}

	split := func(l ledger.QuoteLine) bool { return l.Amount%l.Quantity != 0 && together[l.ID]%l.Quantity == 0 }
	return slices.ContainsFunc(drafts, func(d *draft) bool { return slices.ContainsFunc(d.quote.Lines, split) })
}

// roundOneUp lets only one benefit round its fraction of a unit up, so that the refunded units never return more than
// their price. For two benefits, they return exactly that.
func roundOneUp(drafts []*draft) {
	drafts[0].quote.Rounding = ledger.RoundUp
	for _, d := range drafts[1:] {
		d.quote.Rounding = ledger.RoundDown
	}
}
