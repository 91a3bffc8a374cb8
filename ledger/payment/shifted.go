package payment

import "github.com/coffer-ledger/coffer/ledger/internal/account"

// MaxShiftDays is by how many days two statements may differ in the date of one booking.
const MaxShiftDays = account.MaxShiftDays

// occurrences returns how many bookings like this one its statement has at least, within MaxShiftDays.
func (booking *Booking) occurrences() uint32 {
	return max(booking.NearbyOccurrence, booking.Occurrence, 1)
}

// hasShifted reports whether another statement has had the booking under another date.
func (p *Payment) hasShifted(booking Booking) bool {
	_, captured := p.captures()
	fitsAsCapture := !booking.Back && !booking.Reversal && booking.Amount <= p.Amount-captured
	if !p.hasDistinctRef(booking) || fitsAsCapture {
		return false
	}

	opposite := booking
	opposite.Back = !booking.Back

	// Each dispute can be won once, and can then come again under its ID.
	possible := p.countNear(opposite, MaxShiftDays)
	if booking.Back {
		possible = 1 + p.countNear(opposite, -1)
	}
	return p.countNear(booking, MaxShiftDays) >= max(possible, booking.occurrences())
}

// countNear counts the recorded bookings that equal the given one but for their date, from MaxShiftDays before it until
// lastDay days after it.
func (p *Payment) countNear(booking Booking, lastDay int) (n uint32) {
	probe := booking
	for shift := -MaxShiftDays; shift <= lastDay; shift++ {
		probe.Day = booking.Day.AddDate(0, 0, shift)
		for probe.Occurrence = 1; p.bookingIndex(probe) >= 0; probe.Occurrence++ {
			n++
		}
	}
	return n
}
