package account

import (
	"cmp"
	"slices"
	"time"
)

// Two reports can date one booking differently: by their time zones, or by its booking day and its value day. The order
// stores both rows, and this file counts them once on each read, so the order of their import does not matter.

// MaxShiftDays is by how many days the dates of one booking may differ. It allows for a weekend.
const MaxShiftDays = 3

// Bookings returns the rows of one payment by date, each booking once. amount is that of the payment.
func (rows Rows) Bookings(amount int64) (bookings Rows) {
	if len(rows) < 2 {
		return rows
	}

	sorted := rows.byDate()
	var repeats Rows
	for _, r := range sorted {
		if bookings.have(r, sorted.occurrences(r)) {
			repeats = append(repeats, r)
		} else {
			bookings = append(bookings, r)
		}
	}

	// Captures of 45 and 45 can share the reference of their payment of 90, and so can refunds. That reference tells no
	// bookings apart, so such rows count for as long as they fit the payment.
	for _, r := range repeats {
		if sorted.namesPayment(r) && !r.Reversal && bookings.sumLike(r)+r.size() <= amount {
			bookings = append(bookings, r)
		}
	}
	return bookings
}

// byDate returns a sorted copy. On one day, a capture precedes the debits, and those precede the credits that undo them.
func (rows Rows) byDate() Rows {
	byDay := slices.Clone(rows)
	slices.SortStableFunc(byDay, func(x, y Row) int { return x.Day.Compare(y.Day) })

	rank := func(r Row) int {
		switch {
		case r.isCapture() && byDay.namesPayment(r):
			return 0
		case r.Amount < 0:
			return 1
		default:
			return 2
		}
	}
	return slices.SortedStableFunc(slices.Values(byDay), func(x, y Row) int { return cmp.Or(x.Day.Compare(y.Day), rank(x)-rank(y)) })
}

// have reports whether earlier bookings include r, of which one statement has had the given number.
func (rows Rows) have(r Row, occurrences uint32) bool {
	var found uint32
	for _, earlier := range rows {
		switch {
		case !earlier.resembles(r):
		case earlier.Amount == r.Amount:
			found++
		default: // a dispute of 20 was won, so the next debit of 20 under its ID is a second dispute
			found = 0
		}
	}
	return found > 0 && found >= occurrences
}

// occurrences returns the largest number of rows like r that one statement has had.
func (rows Rows) occurrences(r Row) (most uint32) {
	for _, other := range rows {
		if other.Amount == r.Amount && other.resembles(r) {
			most = max(most, other.Occurrence)
		}
	}
	return most
}

// resembles reports whether two rows have the same ID and size, and nearly the same date. The rows that a registered payment
// passes on have no date, because that payment has counted them.
func (r Row) resembles(other Row) bool {
	ofOtherRefund := r.Refund != "" && other.Refund != "" && r.Refund != other.Refund
	sameID := (r.names(other.Refund) || r.names(other.Reference)) && !ofOtherRefund

	near := !r.Day.IsZero() && r.Day.Sub(other.Day).Abs() <= MaxShiftDays*24*time.Hour
	return sameID && near && r.size() == other.size()
}

// sumLike adds up the captures if r is a credit, and otherwise the debits.
func (rows Rows) sumLike(r Row) (sum int64) {
	for _, other := range rows {
		if !other.Reversal && other.isCapture() == r.isCapture() {
			sum += other.size()
		}
	}
	return sum
}
