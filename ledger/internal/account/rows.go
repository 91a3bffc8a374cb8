package account

import (
	"cmp"
	"slices"
	"time"
)

// Row is a booking of a channel's statement.
type Row struct {
	Payment string
	// Refund is the shop's ID of a refund, and Reference the channel's ID of the booking. Both may be empty.
	Refund, Reference string
	// Amount is negative for a debit.
	Amount int64
	// Reversal is set if the statement says that a credit takes back a debit.
	Reversal bool
	// Day and Occurrence tell a second booking from a second import. Occurrence numbers the equal rows of one statement
	// from 1, as far as they are within MaxShiftDays.
	Day        time.Time
	Occurrence uint32
}

// ID returns the ID that a call about the row's money would have, or "".
func (r Row) ID() string { return cmp.Or(r.Refund, r.Reference) }

// Rows lists bookings in the order of their import.
type Rows []Row

// Of returns the rows of one payment.
func (rows Rows) Of(payment string) (found Rows) {
	for _, r := range rows {
		if r.Payment == payment {
			found = append(found, r)
		}
	}
	return found
}

// Add returns rows with a further row. added is false if they have that booking already. Overlapping statements repeat
// bookings, and one may omit the IDs that the other has. ofDay is like the row's Occurrence, for its own day alone.
func (rows Rows) Add(row Row, ofDay uint32) (_ Rows, added bool) {
	rows = slices.Clone(rows)

	var repeats uint32
	anonymous := -1

	for i, old := range rows {
		switch {
		case old.Payment != row.Payment, old.Amount != row.Amount, !old.Day.Equal(row.Day):
		case row.ID() == "", old.names(row.Refund), old.names(row.Reference) && old.Refund == "":
			repeats++
			if repeats == ofDay && row.ID() != "" { // a longer statement may show that it is one of several
				rows[i].Occurrence = max(old.Occurrence, row.Occurrence)
			}
		case old.ID() == "":
			anonymous = i
		}
	}

	switch {
	case repeats >= ofDay:
		return rows, false
	case anonymous >= 0:
		return slices.Replace(rows, anonymous, anonymous+1, row), false
	default:
		return append(rows, row), true
	}
}

func (r Row) names(id string) bool { return id != "" && (id == r.Refund || id == r.Reference) }

func (r Row) size() int64 { return max(r.Amount, -r.Amount) }

// isCapture reports whether the row may be money that the customer has paid. Not every statement marks its reversals.
func (r Row) isCapture() bool { return r.Amount > 0 && !r.Reversal }

// Net returns the credits of the payment's rows, less their debits.
func (p Payment) Net() (sum int64) {
	for _, r := range p.Rows {
		sum += r.Amount
	}
	return sum
}

// largestCapture returns the row that is the payment itself, or its largest part. It returns nil if there is none.
func (rows Rows) largestCapture() (largest *Row) {
	for i, r := range rows {
		if r.isCapture() && (largest == nil || r.Amount > largest.Amount) {
			largest = &rows[i]
		}
	}
	return largest
}

// namesPayment reports whether the ID of r is that of its payment, or of the payment's capture.
func (rows Rows) namesPayment(r Row) bool {
	capture := rows.largestCapture()
	return r.ID() == r.Payment || capture != nil && capture.names(r.ID())
}

// Captures returns the sum of the rows that make up a payment of the given amount, and the other credits.
//
// Of credits of 54, 36 and 36 for a payment of 90, the last is a refund that has failed, or a double charge.
func (rows Rows) Captures(amount int64) (captured int64, others Rows) {
	largest := rows.largestCapture()
	if largest != nil {
		captured = largest.Amount
	}

	for i, r := range rows {
		isItsDebit := func(d Row) bool { return d.Amount == -r.Amount && d.names(r.ID()) && !rows.namesPayment(r) }

		switch {
		case r.Amount < 0, &rows[i] == largest:
		case r.isCapture() && captured+r.Amount <= amount && !slices.ContainsFunc(rows, isItsDebit):
			captured += r.Amount
		default:
			others = append(others, r)
		}
	}
	return captured, others
}

// IsOverdrawn reports whether the channel has paid back more than it has charged, as for the dispute of a refunded order.
func (p Payment) IsOverdrawn() bool { return p.Rows.largestCapture() != nil && p.Net() < 0 }

// Debit is money that has gone back according to a statement. Its Amount is positive.
type Debit struct {
	Row
	// Undone is set if a credit has taken it back.
	Undone bool
	// Uncaptured is set if it is no row, but the part of the payment that the captures lack.
	Uncaptured bool
}

// debits pairs the payment's rows. surplus is what the channel has charged beyond the payment's amount.
func (p Payment) debits() (debits []Debit, surplus int64) {
	for _, r := range p.Rows {
		if r.Amount < 0 {
			r.Amount = -r.Amount
			debits = append(debits, Debit{Row: r})
		}
	}

	captured, credits := p.Rows.Captures(p.Amount)
	for _, credit := range credits {
		switch d := undoneBy(credit, debits); {
		case d != nil:
			d.Undone = true
		case credit.Reversal: // its debit is in a statement that has not been imported
			debits = append(debits, Debit{Row: credit, Undone: true})
		default: // the customer was charged twice
			captured += credit.Amount
		}
	}

	// The shop has captured 30 of an authorization of 40. It reports the other 10 like a refund, which has no row.
	if uncaptured := p.Amount - captured; captured > 0 && uncaptured > 0 {
		debits = append(debits, Debit{Row: Row{Amount: uncaptured}, Uncaptured: true})
	}
	return debits, max(0, captured-p.Amount)
}

// undoneBy returns the debit that a credit takes back, or nil. It prefers the one with the credit's ID.
func undoneBy(credit Row, debits []Debit) (found *Debit) {
	for i := range debits {
		switch d := &debits[i]; {
		case d.Undone, d.Amount != credit.Amount:
		case d.names(credit.ID()):
			return d
		case !credit.Reversal || !d.isDistinctFrom(credit.ID()):
			found = d
		}
	}
	return found
}
