package order

import (
	"slices"

	"github.com/coffer-ledger/coffer/ledger"
	"github.com/coffer-ledger/coffer/ledger/internal/revision"
)

// The functions of this file return changed copies of quotes.

// asPaid returns the quote of an allocation, with the amounts that were paid for its lines.
func asPaid(paid *ledger.Allocation) ledger.Quote {
	amounts := make([]int64, len(paid.Lines))
	for i := range paid.Lines {
		amounts[i], _ = paid.Lines[i].Paid()
	}
	return withAmounts(paid.Quote, amounts)
}

// withoutRefunds deducts what an allocation, which may be nil, has refunded. A line without units takes no part in any
// later scaling.
func withoutRefunds(q ledger.Quote, paid *ledger.Allocation) ledger.Quote {
	q.Lines = revision.Deduct(q.Lines, refundedLines(paid))
	return q
}

// withRefunds is the inverse of withoutRefunds.
func withRefunds(q ledger.Quote, paid *ledger.Allocation) ledger.Quote {
	return withLines(q, refundedLines(paid))
}

// withLines adds units and amounts to a quote. A new line needs units.
func withLines(q ledger.Quote, added []ledger.QuoteLine) ledger.Quote {
	q.Lines = slices.Clone(q.Lines)
	for _, l := range added {
		switch i := indexOfLine(q, l.ID); {
		case i >= 0:
			q.Lines[i].Quantity += l.Quantity
			q.Lines[i].Amount += l.Amount
		case l.Quantity > 0:
			q.Lines = append(q.Lines, l)
		}
	}
	return q
}

// exchange returns lines, with the units and amounts of removed replaced by those of added.
func exchange(lines, removed, added []ledger.QuoteLine) []ledger.QuoteLine {
	return revision.Deduct(withLines(ledger.Quote{Lines: lines}, added).Lines, removed)
}

// unrefunded returns the lines that an allocation still pays for.
func unrefunded(paid *ledger.Allocation) ledger.Quote { return withoutRefunds(asPaid(paid), paid) }

// withReturnedUnits returns the unrefunded lines of an allocation, which may be nil, as if none of their units had come
// back. Unlike the allocation's own amounts, they are free of refunds by amount.
func withReturnedUnits(paid *ledger.Allocation) (lines []ledger.QuoteLine) {
	if paid == nil {
		return nil
	}

	for _, l := range unrefunded(paid).Lines {
		returned := returnedUnits(paid, l.ID)
		l.Amount += l.Amount/l.Quantity*returned + l.Amount%l.Quantity*returned/l.Quantity
		l.Quantity += returned
		lines = append(lines, l)
	}
	return lines
}

// withoutReturnedUnits is the inverse of withReturnedUnits, for all units that have come back by now.
func withoutReturnedUnits(all []ledger.QuoteLine, paid *ledger.Allocation) (lines []ledger.QuoteLine) {
	for _, l := range all {
		returned := returnedUnits(paid, l.ID)
		if returned >= l.Quantity {
			continue
		}

		l.Quantity -= returned
		l.Amount = ledger.Apportion(l.Amount, []int64{l.Quantity, returned})[0]
		lines = append(lines, l)
	}
	return lines
}

func returnedUnits(paid *ledger.Allocation, id string) int64 {
	if i := indexOfLine(paid.Quote, id); i >= 0 {
		return paid.Lines[i].Returned
	}
	return 0
}

// refundedLines returns the refunded units and amount of each line of an allocation, which may be nil.
func refundedLines(paid *ledger.Allocation) (lines []ledger.QuoteLine) {
	if paid == nil {
		return nil
	}

	for i, l := range paid.Lines {
		_, reversed := l.Paid()
		lines = append(lines, ledger.QuoteLine{ID: paid.Quote.Lines[i].ID, Quantity: l.Returned, Amount: reversed})
	}
	return lines
}

// scaled makes the lines add up to total.
func scaled(q ledger.Quote, total int64) ledger.Quote {
	return withAmounts(q, ledger.Apportion(total, amountsOfLines(q)))
}

func withAmounts(q ledger.Quote, amounts []int64) ledger.Quote {
	q.Lines = slices.Clone(q.Lines)
	for i := range q.Lines {
		q.Lines[i].Amount = amounts[i]
	}
	return q
}

func amountsOfLines(q ledger.Quote) []int64 {
	amounts := make([]int64, len(q.Lines))
	for i, l := range q.Lines {
		amounts[i] = l.Amount
	}
	return amounts
}

func indexOfLine(q ledger.Quote, id string) int {
	return slices.IndexFunc(q.Lines, func(l ledger.QuoteLine) bool { return l.ID == id })
}

func sum(amounts []int64) (total int64) {
	for _, amount := range amounts {
		total += amount
	}
	return total
}

// linesSize returns the size of order lines, as [ledger.MaxCartQuoteBytes] counts it.
func linesSize(lines []ledger.QuoteLine) (size int) {
	const numberBytes = 16
	for _, l := range lines {
		size += len(l.ID) + numberBytes
	}
	return size
}

// quoteSize is like linesSize for a quote, which may be nil.
func quoteSize(q *ledger.Quote) int {
	if q == nil {
		return 0
	}
	return linesSize(q.Lines)
}
