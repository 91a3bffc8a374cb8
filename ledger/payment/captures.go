package payment

import (
	"cmp"
	"slices"
)

// captures returns the largest credits that fit into the payment's amount together, and their sum.
func (p *Payment) captures() (parts []*Booked, sum int64) {
	var credits []*Booked
	for i := range p.Booked {
		if p.Booked[i].Amount > 0 {
			credits = append(credits, &p.Booked[i])
		}
	}
	slices.SortStableFunc(credits, func(x, y *Booked) int { return cmp.Compare(y.Amount, x.Amount) })

	for _, credit := range credits {
		if credit.Amount <= p.Amount-sum {
			parts = append(parts, credit)
			sum += credit.Amount
		}
	}
	return parts, sum
}

// joinCaptures records partial captures as one credit once they add up to the payment, and reports whether it did.
//
// Captures of 54 and 36 are the payment of 90. On its own, the 36 would look like the failure of a refund of 36.
func (p *Payment) joinCaptures() bool {
	parts, sum := p.captures()
	if len(parts) < 2 || sum < p.Amount {
		return false
	}

	for _, part := range parts {
		part.Amount = 0
	}
	parts[0].Amount = sum
	return true
}
