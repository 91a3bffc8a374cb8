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
	q.Lines = slices.Clone(q.Lines)
	for _, refunded := range refundedLines(paid) {
		switch i := indexOfLine(q, refunded.ID); {
		case i >= 0:
			q.Lines[i].Quantity += refunded.Quantity
			q.Lines[i].Amount += refunded.Amount
		case refunded.Quantity > 0:
			q.Lines = append(q.Lines, refunded)
		}
	}
	return q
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

// linesSize returns the size of the lines of q, which may be nil, as [ledger.MaxCartQuoteBytes] counts it.
func linesSize(q *ledger.Quote) (size int) {
	const numberBytes = 16
	for i := 0; q != nil && i < len(q.Lines); i++ {
		size += len(q.Lines[i].ID) + numberBytes
	}
	return size
}
