package account

import (
	"cmp"
	"slices"
	"time"
)

// Row is a booking of a channel's statement. It requires store format 7.
type Row struct {
	Payment string
	// Refund is the shop's ID of a refund, and Reference the channel's ID of the booking. Both may be empty.
	Refund, Reference string
	// Amount is negative for a debit.
	Amount int64
	// Reversal is set if the statement says that a credit takes back a debit.
	Reversal bool
	// Day and Occurrence, which numbers equal rows of one statement from 1, tell a second booking from a second import.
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
// bookings, and one may omit the IDs that the other has.
func (rows Rows) Add(row Row) (_ Rows, added bool) {
	var repeats uint32
	anonymous := -1

	for i, old := range rows {
		switch {
		case old.Payment != row.Payment, old.Amount != row.Amount, !old.Day.Equal(row.Day):
		case row.ID() == "", old.names(row.Refund), old.names(row.Reference) && old.Refund == "":
			repeats++
		case old.ID() == "":
			anonymous = i
		}
	}

	switch {
	case repeats >= row.Occurrence:
		return rows, false
	case anonymous >= 0:
		return slices.Replace(slices.Clone(rows), anonymous, anonymous+1, row), false
	default:
		return append(slices.Clip(rows), row), true
	}
}

func (r Row) names(id string) bool { return id != "" && (id == r.Refund || id == r.Reference) }

// Net returns the credits of the payment's rows, less their debits.
func (p Payment) Net() (sum int64) {
	for _, r := range p.Rows {
		sum += r.Amount
	}
	return sum
}

// Charge returns the row in which the channel has booked the payment itself, or nil.
func (p Payment) Charge() (charge *Row) {
	// Not every statement marks its reversals. Of credits of 16 and 40, the 16 are a refund that has failed.
	for i := range p.Rows {
		r := &p.Rows[i]
		if r.Amount > 0 && !r.Reversal && (charge == nil || r.Amount > charge.Amount) {
			charge = r
		}
	}
	return charge
}

// IsOverdrawn reports whether the channel has paid back more than it has charged, as for the dispute of a refunded order.
func (p Payment) IsOverdrawn() bool { return p.Charge() != nil && p.Net() < 0 }

// Debit is money that has gone back according to a statement. Its Amount is positive.
type Debit struct {
	Row
	// Undone is set if a credit has taken it back.
	Undone bool
}

// debits pairs the payment's rows. surplus is what the channel has charged beyond the payment's amount.
func (p Payment) debits() (debits []Debit, surplus int64) {
	for _, r := range p.Rows {
		if r.Amount < 0 {
			r.Amount = -r.Amount
			debits = append(debits, Debit{Row: r})
		}
	}

	charge := p.Charge()
	for i, credit := range p.Rows {
		if credit.Amount < 0 || &p.Rows[i] == charge {
			continue
		}

		switch d := undoneBy(credit, debits); {
		case d != nil:
			d.Undone = true
		case credit.Reversal: // its debit is in a statement that has not been imported
			debits = append(debits, Debit{Row: credit, Undone: true})
		default: // the customer was charged twice
			surplus += credit.Amount
		}
	}

	if charge == nil {
		return debits, surplus
	}

	// The shop has captured 30 of an authorization of 40. It reports the other 10 like a refund, which has no row.
	if uncaptured := p.Amount - charge.Amount; uncaptured > 0 {
		return append(debits, Debit{Row: Row{Amount: uncaptured}}), surplus
	}
	return debits, surplus + charge.Amount - p.Amount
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
