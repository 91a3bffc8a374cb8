package lots

import "slices"

// Origin says how the books count some credits that a hold took before its wallet had lots. The values are stored.
type Origin uint8

const (
	// Bought credits stay deferred while they are held.
	Bought Origin = iota
	// Free credits have no value.
	Free
	// Overdraft is a debt, and has no value either.
	Overdraft
	// OrderDebt is an overdraft that is part of [Books.OrderDebt].
	OrderDebt
)

// Portion is an amount of one origin.
type Portion struct {
	Origin Origin
	Amount int64
}

// Portions lists what a charge has taken, in that order. The first credits are spent first, and return last.
type Portions []Portion

// First returns the portions of the first credits. Those beyond the list count as bought.
func (p Portions) First(amount int64) (first Portions) {
	for _, portion := range p {
		portion.Amount = min(portion.Amount, amount)
		amount -= portion.Amount
		first = append(first, portion)
	}
	if amount > 0 {
		first = append(first, Portion{Bought, amount})
	}
	return first
}

// Sum returns the amount that has one of the origins.
func (p Portions) Sum(origins ...Origin) (sum int64) {
	for _, portion := range p {
		if slices.Contains(origins, portion.Origin) {
			sum += portion.Amount
		}
	}
	return sum
}

// Unbought returns the amount that has no value.
func (p Portions) Unbought() int64 { return p.Sum(Free, Overdraft, OrderDebt) }
