package ledger

import (
	"fmt"
	"math/bits"
	"slices"
)

// usualWeights is the number of weights for which Apportion allocates only its result. The largest cart has fewer lines.
const usualWeights = 256

// Apportion divides total in proportion to weights by the largest remainder method (Hamilton's method; M. L.
// Balinski, H. P. Young, "Fair Representation", 1982). Each share is its exact quota rounded down. The leftover units
// go to the largest remainders, one each, with ties going to the lower index.
//
// The shares add up to total. If total is at most the sum of the weights, no share exceeds its weight, so remaining
// balances can serve as weights. If total equals that sum, each share equals its weight.
//
// total and weights must not be negative, and the sum of the weights must fit in an int64. If that sum is zero, every
// share is zero.
func Apportion(total int64, weights []int64) []int64 {
	shares := make([]int64, len(weights))
	sum := int64(0)
	for _, w := range weights {
		sum += w
	}
	if sum == 0 || total == 0 {
		return shares
	}
	if total == sum {
		copy(shares, weights)
		return shares
	}

	remainders := make([]uint64, 0, usualWeights)
	leftover := total
	for i, w := range weights {
		hi, lo := bits.Mul64(uint64(total), uint64(w))
		q, r := bits.Div64(hi, lo, uint64(sum)) // cannot overflow: hi < sum, because w ≤ sum and total < 2⁶³
		shares[i], remainders = int64(q), append(remainders, r)
		leftover -= shares[i]
	}
	if leftover == 0 {
		return shares
	}

	// The leftover units are fewer than the nonzero remainders, so no share that was exact is increased.
	least := selectNth(append(make([]uint64, 0, usualWeights), remainders...), len(remainders)-int(leftover))

	for i, r := range remainders {
		if r > least {
			shares[i]++
			leftover--
		}
	}
	for i, r := range remainders {
		if r == least && leftover > 0 {
			shares[i]++
			leftover--
		}
	}
	return shares
}

// selectNth returns the value that a sort would put at position n, and reorders the values. It is quickselect, which
// usually takes linear time.
func selectNth(values []uint64, n int) uint64 {
	for low, high := 0, len(values)-1; low < high; {
		pivot, i, j := values[n], low, high
		for i <= j {
			for values[i] < pivot {
				i++
			}
			for values[j] > pivot {
				j--
			}
			if i <= j {
				values[i], values[j] = values[j], values[i]
				i, j = i+1, j-1
			}
		}

		// Nothing before i is above the pivot, and nothing after j is below it.
		if j < n {
			low = i
		}
		if n < i {
			high = j
		}
	}
	return values[n]
}

// Round returns a·n/d rounded to an integer. It requires 0 ≤ n ≤ d and d > 0.
func (r Rounding) Round(a, n, d int64) int64 {
	hi, lo := bits.Mul64(uint64(a), uint64(n))
	q, remainder := bits.Div64(hi, lo, uint64(d)) // cannot overflow: hi < d, because n ≤ d and a < 2⁶³
	up := false
	switch r {
	case RoundUp:
		up = remainder > 0
	case RoundDown:
	case RoundHalfEven:
		up = remainder > uint64(d)-remainder || (remainder == uint64(d)-remainder && q%2 == 1)
	default:
		up = remainder >= uint64(d)-remainder
	}
	if up {
		q++
	}
	return int64(q)
}

// Allocation records the paid and refunded amounts of a quoted benefit per order line and funder. The Paid amounts of
// all cells add up to Total, and their Reversed amounts add up to the reservation's refunded amount.
type Allocation struct {
	Quote Quote
	// Total is the reserved amount until the first refund, and the committed amount afterwards.
	Total int64
	Lines []LineAllocation
	// Earlier is set if the quote has replaced another after a refund. It holds what was refunded of each line until then.
	// Quote then includes those units and amounts.
	Earlier []LineAllocation
	// Former lists the funders that have paid under earlier quotes, oldest first.
	Former []FormerFunders
	// legacyGrowth makes resize behave as in older releases, which spread an increase in proportion to the cells' paid
	// amounts.
	legacyGrowth bool
}

// LineAllocation is the allocation of one order line. Returned is the number of its units that refunds by line have
// taken back. Cells has one element per funder, in the quote's order, or one element if there are no funders.
type LineAllocation struct {
	Returned int64
	Cells    []Cell
}

// Cell is one funder's part of one line.
type Cell struct{ Paid, Reversed int64 }

// Split is the breakdown of one refund by line and funder. It is stored with the refund so that a reinstatement can
// undo it exactly.
type Split struct{ Lines []SplitLine }

// SplitLine is the part of a refund on the quote line at Index: a quantity and an amount per funder.
type SplitLine struct {
	Index    int
	Quantity int64
	Amounts  []int64
}

// Amount returns the line's total over all funders.
func (l *SplitLine) Amount() int64 { return sumOf(l.Amounts) }

// Amount returns the total of the refund.
func (s *Split) Amount() int64 {
	sum := int64(0)
	for i := range s.Lines {
		sum += s.Lines[i].Amount()
	}
	return sum
}

// Equal reports whether s and o have the same lines, quantities and amounts.
func (s *Split) Equal(o *Split) bool {
	return slices.EqualFunc(s.Lines, o.Lines, func(x, y SplitLine) bool {
		return x.Index == y.Index && x.Quantity == y.Quantity && slices.Equal(x.Amounts, y.Amounts)
	})
}

// units returns the line IDs and quantities of a refund by line.
func (s *Split) units(q *Quote) []RefundLine {
	out := make([]RefundLine, len(s.Lines))
	for i, l := range s.Lines {
		out[i] = RefundLine{ID: q.Lines[l.Index].ID, Quantity: l.Quantity}
	}
	return out
}

func sumOf(v []int64) int64 {
	sum := int64(0)
	for _, x := range v {
		sum += x
	}
	return sum
}

// Paid returns the line's paid and reversed totals over all funders.
func (l *LineAllocation) Paid() (paid, reversed int64) {
	for _, c := range l.Cells {
		paid += c.Paid
		reversed += c.Reversed
	}
	return paid, reversed
}

// refundable returns the amount that each cell of the line can still refund.
func (l *LineAllocation) refundable() []int64 {
	out := make([]int64, len(l.Cells))
	for i, c := range l.Cells {
		out[i] = c.Paid - c.Reversed
	}
	return out
}

// allocate divides a quote's amounts among its funders. To keep both line totals and funder totals exact, it first
// computes each funder's total, and then splits each line in proportion to the funders' remaining totals.
func allocate(q *Quote, total int64) *Allocation {
	a := &Allocation{Quote: *q, Total: total, Lines: make([]LineAllocation, len(q.Lines))}
	weights := []int64{1}
	if len(q.Funders) > 0 {
		weights = weights[:0]
		for _, f := range q.Funders {
			weights = append(weights, f.Weight)
		}
	}
	funderTotals := Apportion(total, weights)
	for i := range q.Lines {
		cells := make([]Cell, len(funderTotals))
		for f, v := range Apportion(q.Lines[i].Amount, funderTotals) {
			cells[f].Paid = v
			funderTotals[f] -= v
		}
		a.Lines[i].Cells = cells
	}
	return a
}

// clone returns a copy whose lines and cells can be modified.
func (a *Allocation) clone() *Allocation {
	c := *a
	c.Lines = slices.Clone(a.Lines)
	for i := range c.Lines {
		c.Lines[i].Cells = slices.Clone(a.Lines[i].Cells)
	}
	return &c
}

// resize scales the cells so that they add up to the committed amount, in the proportions of the quote.
//
// The cells can shrink only before the first refund. After a refund, the committed amount can only grow, through a late
// commit or a reclaim. Each cell then grows in proportion to how far it is below its quoted amount, so that rounding in
// a small first commit does not skew the final shares.
func (a *Allocation) resize(committed int64) {
	if committed == a.Total {
		return
	}
	var cells []*Cell
	var weights []int64
	for i := range a.Lines {
		for f := range a.Lines[i].Cells {
			c := &a.Lines[i].Cells[f]
			cells = append(cells, c)
			weights = append(weights, c.Paid)
		}
	}
	if committed < a.Total {
		for i, v := range Apportion(committed, weights) {
			cells[i].Paid = v
		}
	} else {
		if shortfall := a.shortfall(); !a.legacyGrowth && committed-a.Total <= sumOf(shortfall) {
			weights = shortfall
		}
		for i, v := range Apportion(committed-a.Total, weights) {
			cells[i].Paid += v
		}
	}
	a.Total = committed
}

// shortfall returns, per cell, the quoted amount less the paid amount, or 0 if that is negative.
func (a *Allocation) shortfall() (shortfall []int64) {
	for i, l := range allocate(&a.Quote, a.Quote.total()).Lines {
		for f, c := range l.Cells {
			shortfall = append(shortfall, max(0, c.Paid-a.Lines[i].Cells[f].Paid))
		}
	}
	return shortfall
}

// byAmount apportions a refund over the lines by their refundable amounts, and then over each line's funders. The
// refund must not exceed the refundable total.
func (a *Allocation) byAmount(amount int64) *Split {
	refundable := make([]int64, len(a.Lines))
	for i := range a.Lines {
		refundable[i] = sumOf(a.Lines[i].refundable())
	}
	s := &Split{}
	for i, v := range Apportion(amount, refundable) {
		if v > 0 {
			s.Lines = append(s.Lines, SplitLine{Index: i, Amounts: Apportion(v, a.Lines[i].refundable())})
		}
	}
	return s
}

// unitPrice returns the refund amount for n units of the line with the given index.
type unitPrice func(a *Allocation, index int, n int64) int64

// originalShare prices n units at the amount originally paid for them, capped at the line's refundable amount. The
// price is the difference between two rounded running totals, and the last units get whatever remains, so a line's
// refunds add up to exactly the amount paid.
func originalShare(a *Allocation, index int, n int64) int64 {
	returned, quantity := a.Lines[index].Returned, a.Quote.Lines[index].Quantity
	paid, reversed := a.Lines[index].Paid()
	if returned+n == quantity {
		return paid - reversed
	}
	earlierUnits, earlierAmount := a.earlier(index) // the quote prices only the other units
	returned, quantity, paid, reversed = returned-earlierUnits, quantity-earlierUnits, paid-earlierAmount, reversed-earlierAmount
	r := a.Quote.Rounding
	return min(r.Round(paid, returned+n, quantity)-r.Round(paid, returned, quantity), paid-reversed)
}

// legacyShare prices units by the rule of older releases: as a share of the line's refundable amount, which earlier
// refunds by amount may have reduced.
func legacyShare(a *Allocation, index int, n int64) int64 {
	paid, reversed := a.Lines[index].Paid()
	return a.Quote.Rounding.Round(paid-reversed, n, a.Quote.Lines[index].Quantity-a.Lines[index].Returned)
}

// byLines prices the returned units of each line and apportions the result over the line's funders.
func (a *Allocation) byLines(lines []RefundLine, price unitPrice) (*Split, *Rejection) {
	s := &Split{}
	for i, l := range lines {
		field := fmt.Sprintf("lines[%d]", i)
		index := slices.IndexFunc(a.Quote.Lines, func(q QuoteLine) bool { return q.ID == l.ID })
		if index < 0 || a.Quote.Lines[index].Quantity == 0 {
			return nil, &Rejection{Code: QuoteLineNotFound, Field: field + ".line_id", Value: Excerpt(l.ID), Message: "is not a line of the quote"}
		}
		line := &a.Lines[index]
		unrefunded := a.Quote.Lines[index].Quantity - line.Returned
		if l.Quantity > unrefunded {
			return nil, &Rejection{
				Code: RefundExceedsCommit, Field: field + ".quantity", Value: itoa(l.Quantity), Limit: itoa(unrefunded),
				Message: fmt.Sprintf("exceeds the unrefunded quantity of line %s", Excerpt(l.ID)),
			}
		}
		s.Lines = append(s.Lines, SplitLine{Index: index, Quantity: l.Quantity, Amounts: Apportion(price(a, index, l.Quantity), line.refundable())})
	}
	slices.SortFunc(s.Lines, func(x, y SplitLine) int { return x.Index - y.Index })
	return s, nil
}

// applySplit adds s to the allocation if sign is 1, and undoes it if sign is -1.
func (a *Allocation) applySplit(s *Split, sign int64) {
	for i := range s.Lines {
		l := &s.Lines[i]
		line := &a.Lines[l.Index]
		line.Returned += sign * l.Quantity
		for f, v := range l.Amounts {
			line.Cells[f].Reversed += sign * v
		}
	}
}

// split returns the allocation after a refund, and the refund's breakdown.
func (a *Allocation) split(c *Command, leg *Leg, price unitPrice) (*Allocation, *Split, *Rejection) {
	after := a.clone()
	after.resize(leg.Committed)
	var s *Split
	if len(c.Lines) > 0 {
		var r *Rejection
		if s, r = after.byLines(c.Lines, price); r != nil {
			return nil, nil, r
		}
	} else {
		s = after.byAmount(c.Amount)
	}
	after.applySplit(s, 1)
	return after, s, nil
}

// Reversed returns the total refunded amount.
func (a *Allocation) Reversed() int64 {
	sum := int64(0)
	for i := range a.Lines {
		_, r := a.Lines[i].Paid()
		sum += r
	}
	return sum
}
