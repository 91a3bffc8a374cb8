package payment

import (
	"cmp"
	"fmt"
	"slices"
	"strconv"
	"time"

	"github.com/coffer-ledger/coffer/ledger"
)

// Booking is a line of a channel's statement: a credit or debit for one payment.
type Booking struct {
	// Payment is the merchant's payment ID. Refund is the refund ID, if the statement has one.
	Payment, Refund string
	// Back is set for a debit, which returns money to the customer.
	Back     bool
	Amount   int64
	Currency string
	// Ref is the ID that the channel assigned.
	Ref string
	// Day is the booking date.
	Day time.Time
	// Occurrence numbers identical bookings within one statement, from 1. It distinguishes a real repeat, such as a
	// double charge, from a line that two overlapping statements both contain.
	Occurrence uint32
	// NearbyOccurrence is like Occurrence, but also counts those that are dated up to MaxShiftDays apart.
	NearbyOccurrence uint32
	// OriginalAmount and OriginalCurrency, if set, are the amount before the channel converted it.
	OriginalAmount   int64
	OriginalCurrency string
	// Order is the payment's order, if the statement has it. Reversal is set for a credit that takes back a debit.
	Order    string
	Reversal bool
}

// in returns the booking in the given currency if it has an amount in it, and otherwise unchanged.
func (booking *Booking) in(currency string) Booking {
	b := *booking
	if b.Currency != currency && b.OriginalCurrency == currency && b.OriginalAmount > 0 {
		b.Amount, b.Currency = b.OriginalAmount, currency
	}
	return b
}

// id returns the booking's fingerprint, which is stored as Booked.ID.
func (booking *Booking) id() uint64 {
	return ledger.Hash64(
		uint64(max(booking.Occurrence, 1)),
		booking.Payment, booking.Refund, booking.Ref,
		strconv.FormatInt(booking.Amount, 10), booking.Currency,
		booking.Day.Format(time.DateOnly), strconv.FormatBool(booking.Back),
	)
}

// signedAmount returns the amount, which is negative for a debit.
func (booking *Booking) signedAmount() int64 {
	if booking.Back {
		return -booking.Amount
	}
	return booking.Amount
}

// Bookings applies several bookings of one payment as a unit. It returns the result of each booking and the combined
// change. Only the final state counts: for example, a chargeback followed by its reversal opens no case.
func (v *View) Bookings(p *Payment, channel string, bookings []Booking) (changes []Change, rejections []*ledger.Rejection, total Change) {
	changes = make([]Change, len(bookings))
	rejections = make([]*ledger.Rejection, len(bookings))
	total = Change{Payment: *p, Replayed: true}

	view := *v
	for _, i := range p.bookingOrder(bookings) {
		changes[i], rejections[i] = view.Booking(&total.Payment, channel, bookings[i])
		if rejections[i] == nil && !changes[i].Replayed {
			total = changes[i]
			view.All = view.With(&total.Payment)
		}
	}

	// If these bookings both paid and fully refunded the payment, publish its success only if it still buys.
	next := &total.Payment
	newSuccess := next.toldSuccess() && !p.toldSuccess()
	if newSuccess && next.Unrefunded() == 0 && !v.History.Funding().BuysAlthoughRefunded(p.ID) {
		next.Told = p.Told
		v.updateFacts(next)
	}

	consistent := v.bookingStanding(p, next) != Contrary
	for i := range changes {
		changes[i].Payment = *next
		if consistent && changes[i].Standing == Contrary {
			changes[i].Standing = Agrees
		}
	}
	return changes, rejections, total
}

// bookingOrder returns the indexes of the bookings in the order in which to apply them: by day, except that the credit
// for the payment itself comes first.
func (p *Payment) bookingOrder(bookings []Booking) []int {
	order := make([]int, len(bookings))
	for i := range order {
		order[i] = i
	}
	slices.SortStableFunc(order, func(i, j int) int { return bookings[i].Day.Compare(bookings[j].Day) })

	isOwnCredit := func(i int) bool { return !bookings[i].Back && bookings[i].in(p.Currency).Amount == p.Amount }
	position := slices.IndexFunc(order, isOwnCredit)
	alreadyCredited := p.countBooked(p.Amount) > 0
	if position <= 0 || alreadyCredited {
		return order
	}

	credit := order[position]
	order = slices.Delete(order, position, position+1)
	return slices.Insert(order, 0, credit)
}

// Booking applies one statement booking. A duplicate, such as one from an overlapping statement, changes nothing. The
// final result does not depend on the order of the bookings.
func (v *View) Booking(p *Payment, channel string, booking Booking) (Change, *ledger.Rejection) {
	if channel != p.Channel {
		return Change{}, invalid("channel", excerpt(channel), excerpt(p.Channel), "is not the channel of payment "+excerpt(p.ID))
	}

	booking = booking.in(p.Currency)
	if p.hasBooking(booking) || p.hasShifted(booking) {
		return Change{Payment: *p, Replayed: true, Standing: Agrees}, nil
	}

	next := p.clone()
	v.recordBooking(&next, booking)
	next.Version++

	why := "it appears in the statement of " + booking.Day.Format(time.DateOnly)
	return Change{Payment: next, Standing: v.bookingStanding(p, &next), Why: why}, nil
}

// recordBooking adds a booking to p. One that cannot be applied becomes a doubt, and so a case.
func (v *View) recordBooking(p *Payment, booking Booking) {
	day := booking.Day.Format(time.DateOnly)
	report := Report{Refund: v.refundOf(p, &booking), Result: ResultSucceeded, Source: ByStatement, Ref: booking.Ref, Text: "booked on " + day}
	booked := Booked{ID: booking.id()}
	earliest := Day(p.Started).Add(-v.Channel.maxBackdating())

	switch i := p.findUnreferenced(booking); {
	case i >= 0: // only its reference is new
		p.Booked[i].ID = booked.ID
		report.Standing = Agrees
		if booking.Back {
			report.Refund = cmp.Or(booking.Refund, placeholderPrefix+day)
		}
		p.recordReport(v.Now, report)

	case len(p.Booked) >= MaxBooked:
		report.Text += fmt.Sprintf(", and a payment holds up to %d bookings", MaxBooked)
		p.recordUnapplied(v.Now, booking.Amount, report)

	case booking.Currency != p.Currency:
		p.Booked = append(p.Booked, booked)
		p.Absent = false
		p.Doubt = Doubt{Result: ResultSucceeded, Amount: booking.Amount, Currency: booking.Currency, At: v.Now}

	case booking.Day.Before(earliest):
		report.Text += ", long before the payment began on " + p.Started.UTC().Format(time.DateOnly)
		p.Booked = append(p.Booked, booked)
		p.recordUnapplied(v.Now, booking.Amount, report)

	default:
		booked.Amount = booking.signedAmount()
		v.postBooking(p, booked, &report, booking.Reversal)
	}
}

// postBooking records a booking, and updates the state of the payment and its refunds to match.
func (v *View) postBooking(p *Payment, booking Booked, report *Report, isReversal bool) {
	p.Booked = append(p.Booked, booking)
	p.Absent = false

	// A refund of all 40 has failed. If its reference became the payment's, the next debit of 40 would look like a repeat.
	undoesDebit := isReversal && p.State == Succeeded
	isLastCapture := booking.Amount > 0 && !isReversal && p.joinCaptures()
	if booking.Amount == p.Amount && !undoesDebit || isLastCapture {
		v.applyCredit(p, *report)
	}
	if booking.Amount < 0 {
		v.matchEarlierReversal(p, -booking.Amount, report)
	}
	v.reconcile(p, report)

	// Bookings that cancel out no longer contradict a payment that has not succeeded.
	consistent := p.State != Succeeded && p.netBooked() == 0
	if consistent && p.Doubt.Currency == "" {
		p.Doubt = Doubt{}
	}
}

// applyCredit treats a credit of the payment's amount as a report of its success.
func (v *View) applyCredit(p *Payment, r Report) {
	r.Refund = ""
	e := v.evaluate(p, nil, &r)
	r.Standing = e.standing
	p.recordReport(v.Now, r)

	if e.standing == Contrary { // a contradicting booking is only recorded; Cases reports it
		return
	}
	if p.countBooked(p.Amount) > 1 {
		r.Ref = "" // a reversal or a second charge does not replace the payment's reference
	}
	v.apply(p, nil, e, &r)
}

// maxBackdating returns how long before a payment's start its booking may be dated. An older booking probably belongs
// to another payment with the same ID. For a channel without regular statements, the limit is a year, so that
// historical data can be imported.
func (c *Channel) maxBackdating() time.Duration {
	if c.Statements {
		return max(c.Within, DefaultWithin)
	}
	return 365 * oneDay
}

// recordUnapplied records a reported amount that cannot be applied. This raises a case, which stays open until an
// operator settles the payment.
func (p *Payment) recordUnapplied(now time.Time, amount int64, r Report) {
	r.Amount = amount
	r.Standing = Contrary
	p.recordReport(now, r)

	p.Doubt = Doubt{Result: ResultSucceeded, Amount: amount, Currency: p.Currency, At: now}
}

// bookingStanding classifies the effect of a booking: Contrary if it opens a case, Applied if it changes the payment,
// and otherwise Agrees.
func (v *View) bookingStanding(old, next *Payment) Standing {
	before := Cases(v.All)
	for _, c := range Cases(v.With(next)) {
		if !slices.Contains(before, c) {
			return Contrary
		}
	}
	if old.State != next.State || old.Unrefunded() != next.Unrefunded() || old.Status() != next.Status() {
		return Applied
	}
	return Agrees
}

// Missing records that a payment is absent from the statements that cover its booking window. If the payment is still
// open and the channel is configured to send statements, the payment fails. If the payment has succeeded, it gets a
// case, which stays open until a statement includes the payment.
func (v *View) Missing(p *Payment) Change {
	switch {
	case len(p.Booked) > 0, p.Absent: // it is not missing, or is known to be

	case p.State.open() && v.Channel.Statements:
		const text = "missing from the statements that cover its booking window"
		c, _ := v.Report(p, Report{Result: ResultFailed, Source: ByStatement, Text: text})
		return c

	case p.State == Succeeded:
		next := p.clone()
		next.Absent = true
		next.Version++
		return Change{Payment: next}
	}
	return Change{Payment: *p, Replayed: true}
}
