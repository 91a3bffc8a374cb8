package payment

import "slices"

// Booked is a recorded booking. Amount is negative for a debit, and 0 for a booking that was not applied, such as one
// in another currency. Of the captures that add up to the payment, one has their sum and the others have 0.
type Booked struct {
	ID     uint64
	Amount int64
}

// hasDistinctRef reports whether the booking's reference distinguishes it from others with the same day and amount. Some
// statements have no references, or repeat the payment's reference on its refunds.
func (p *Payment) hasDistinctRef(booking Booking) bool {
	return booking.Ref != "" && !(booking.Back && p.isPaymentReference(booking.Ref))
}

func (p *Payment) bookingIndex(booking Booking) int {
	id := booking.id()
	return slices.IndexFunc(p.Booked, func(o Booked) bool { return o.ID == id })
}

// hasBooking reports whether the booking is already recorded. One statement may list a booking with a reference and
// another without. The nth occurrence of a booking without a reference therefore also counts as recorded if at least n
// otherwise identical bookings were recorded with references.
func (p *Payment) hasBooking(booking Booking) bool {
	if p.bookingIndex(booking) >= 0 {
		return true
	}
	if p.hasDistinctRef(booking) {
		return false
	}

	// Only the fingerprints of bookings are stored, so try the reference of each report.
	probe := booking
	probe.Occurrence = 1
	referenced := map[string]bool{}
	for i := range p.Reports {
		probe.Ref = p.Reports[i].Ref
		if p.hasDistinctRef(probe) && p.bookingIndex(probe) >= 0 {
			referenced[probe.Ref] = true
		}
	}
	return int(max(booking.Occurrence, 1)) <= len(referenced)
}

// findUnreferenced looks for an earlier record of this booking, from a statement that gave it no distinct reference. It
// returns the record's index in p.Booked, or -1.
func (p *Payment) findUnreferenced(booking Booking) int {
	if !p.hasDistinctRef(booking) {
		return -1
	}
	refs := []string{""}
	if booking.Back {
		refs = append(refs, p.references(true)...)
	}
	for n := range p.Booked {
		for _, ref := range refs {
			booking.Ref, booking.Occurrence = ref, uint32(n)+1
			if i := p.bookingIndex(booking); i >= 0 {
				return i
			}
		}
	}
	return -1
}

// netBooked returns the booked credits less the booked debits.
func (p *Payment) netBooked() (sum int64) {
	for _, booking := range p.Booked {
		sum += booking.Amount
	}
	return sum
}

// countBooked returns the number of bookings with the given amount, which is negative for debits.
func (p *Payment) countBooked(amount int64) (n int) {
	for _, booking := range p.Booked {
		if booking.Amount == amount {
			n++
		}
	}
	return n
}

// extraCredits returns the number of booked credits of the given amount, not counting the credit for the payment
// itself.
func (p *Payment) extraCredits(amount int64) int {
	n := p.countBooked(amount)
	if amount == p.Amount && p.State == Succeeded {
		n--
	}
	return max(0, n)
}

// excess returns the sum of the extra credits of the given amount that no debit has returned.
func (p *Payment) excess(amount int64) int64 {
	unreturned := max(0, p.extraCredits(amount)-p.countBooked(-amount))
	return amount * int64(unreturned)
}

// excessOfOtherAmounts returns the excess of all credits whose amount is not the payment's.
func (p *Payment) excessOfOtherAmounts() (sum int64) {
	for i, booking := range p.Booked {
		otherCredit := booking.Amount > 0 && booking.Amount != p.Amount
		counted := slices.ContainsFunc(p.Booked[:i], func(o Booked) bool { return o.Amount == booking.Amount })
		if otherCredit && !counted {
			sum += p.excess(booking.Amount)
		}
	}
	return sum
}
