package schema

import (
	"bytes"
	"slices"

	"github.com/coffer-ledger/coffer/ledger"
	"github.com/coffer-ledger/coffer/ledger/kv"
)

// How a stored outcome names its bucket.
const (
	placeNone = iota // wrote no entry
	placeLeg         // the attempt's own bucket
	placeOther
)

// What follows the correlation id of a stored attempt.
const (
	legNone    = iota // it is a tombstone or void
	legPlain          // the leg
	legLimited        // attributes and uses of limits, then the leg
)

// reservationShort is the second form of a reservation. It says once what the first
// form repeated: times are counted from those of the attempt, and a request that
// follows from its outcome is left out.
const reservationShort = 2

// reservationPaid is the form of a job's row that says last which grants paid.
const reservationPaid = 3

// reservationArchived is the form of a row that has left for the archive: what stays is the number of its file.
const reservationArchived = 4

// EncodeArchived makes the stored form of a reservation that is in a file of the archive.
func EncodeArchived(number uint64) []byte {
	var e enc
	e.u(reservationArchived)
	e.u(number)
	return e
}

// AppendReservation appends the stored form of a reservation with its receipts.
func AppendReservation(to []byte, r *ledger.Reservation) []byte {
	e := enc(slices.Grow(to, 128+96*len(r.Attempts)))
	form := uint64(reservationShort)
	if paidByGrants(r) {
		form = reservationPaid
	}
	e.u(form)
	e.u(uint64(r.EventSeq))
	e.u(uint64(len(r.Attempts)))
	for i := range r.Attempts {
		e.attempt(&r.Attempts[i])
	}
	if form == reservationPaid {
		e.paid(r)
	}
	return e
}

func (e *enc) attempt(a *ledger.Attempt) {
	e.u(uint64(a.Number))
	e.u(uint64(a.State))
	e.time(a.Created)
	e.timeFrom(a.Created, a.Expires)
	e.u(a.CommitSeq)
	e.flag(a.CaseOpened)
	e.str(a.Correlation)
	if a.Leg.Bucket.Budget.IsZero() {
		e.u(legNone)
	} else {
		if len(a.Attributes)+len(a.Uses) == 0 {
			e.u(legPlain)
		} else {
			e.u(legLimited)
			e.uses(a)
		}
		l := &a.Leg
		e.place(l.Bucket)
		e.str(l.Currency)
		e.i(l.Amount)
		e.i(l.Held)
		e.i(l.Lapsed)
		e.i(l.Committed)
		e.i(l.Reversed)
	}
	e.u(uint64(len(a.Receipts)))
	for i := range a.Receipts {
		e.receipt(&a.Receipts[i], a)
	}
}

func (e *enc) receipt(r *ledger.Receipt, a *ledger.Attempt) {
	e.u(uint64(r.Op))
	e.str(r.ID)
	usual := bytes.Equal(r.Request, r.UsualRequest(a))
	e.flag(usual)
	if !usual {
		e.raw(r.Request)
	}
	e.flag(r.Void)
	e.str(string(r.Rejection))
	if r.Rejection != "" {
		e.i(r.Requested)
		e.i(r.Available)
	}
	if r.Rejection == ledger.LimitReachedCode {
		e.limitsReached(r.Limits)
	}
	o := &r.Outcome
	e.u(uint64(o.State))
	e.i(o.Amount)
	e.i(o.Held)
	e.i(o.Committed)
	e.i(o.Reversed)
	e.timeFrom(a.Expires, o.Expires)
	e.timeFrom(a.Created, o.At)
	switch {
	case o.Bucket.Budget.IsZero():
		e.u(placeNone)
	case o.Bucket == a.Leg.Bucket:
		e.u(placeLeg)
	default:
		e.u(placeOther)
		e.place(o.Bucket)
	}
	e.u(o.Seq)
	e.flag(o.Late)
	e.flag(r.Sink != nil)
	if r.Sink != nil {
		e.place(*r.Sink)
	}
}

// DecodeReservation reads a reservation with its receipts.
func DecodeReservation(k ledger.OrderKey, v []byte) (*ledger.Reservation, error) {
	r := &ledger.Reservation{Key: k}
	return r, ReadReservationValue(v, nil, r)
}

// ReadReservationValue reads a row but for its key, which r has already, into the slices that r
// has. With shared names it is valid only as long as the row is.
func ReadReservationValue(v []byte, shared Names, r *ledger.Reservation) error {
	d, form := newDecUpTo(v, reservationArchived)
	d.shared, d.long = shared, form < reservationShort
	if r.Archive = 0; form == reservationArchived {
		r.Archive, r.EventSeq, r.Attempts = d.u(), 0, r.Attempts[:0]
		return d.end()
	}
	r.EventSeq = uint32(d.max(1<<32 - 1))
	n := d.max(ledger.MaxAttempts)
	r.Attempts = slices.Grow(r.Attempts[:0], int(n))
	for i := 0; i < int(n) && d.err == nil; i++ {
		r.Attempts = r.Attempts[:i+1]
		d.attempt(r.Key.Tenant, &r.Attempts[i])
	}
	if form == reservationPaid {
		d.paid(r)
	}
	return d.end()
}

func (d *dec) state() ledger.State {
	s := ledger.State(d.max(255))
	if !s.Valid() {
		d.fail(ErrValue)
	}
	return s
}

func (d *dec) attempt(tenant string, a *ledger.Attempt) {
	receipts := a.Receipts[:0]
	*a = ledger.Attempt{
		Number: uint32(d.max(1<<32 - 1)), State: d.state(), Created: d.time(),
	}
	a.Expires = d.timeFrom(a.Created)
	a.CommitSeq, a.CaseOpened, a.Correlation = d.u(), d.flag(), d.str()
	if leg := d.max(legLimited); leg != legNone {
		if leg == legLimited {
			d.uses(a)
		}
		l := &a.Leg
		l.Bucket = d.place(tenant)
		l.Currency = d.name()
		l.Amount, l.Held, l.Lapsed, l.Committed, l.Reversed = d.i(), d.i(), d.i(), d.i(), d.i()
	}
	n := d.max(ledger.MaxRowReceipts)
	a.Receipts = slices.Grow(receipts, int(n))
	for i := 0; i < int(n) && d.err == nil; i++ {
		a.Receipts = a.Receipts[:i+1]
		d.receipt(tenant, a, &a.Receipts[i])
	}
}

func (d *dec) receipt(tenant string, a *ledger.Attempt, r *ledger.Receipt) {
	*r = ledger.Receipt{Op: d.op(), ID: d.str()}
	usual := !d.long && d.flag()
	if !usual {
		r.Request = d.raw()
	}
	r.Void, r.Rejection = d.flag(), ledger.Code(d.name())
	if r.Rejection != "" {
		r.Requested, r.Available = d.i(), d.i()
	}
	if r.Rejection == ledger.LimitReachedCode {
		r.Limits = d.limitsReached()
	}
	o := &r.Outcome
	o.State = d.state()
	o.Amount, o.Held, o.Committed, o.Reversed = d.i(), d.i(), d.i(), d.i()
	o.Expires, o.At = d.timeFrom(a.Expires), d.timeFrom(a.Created)
	switch d.max(placeOther) {
	case placeLeg:
		o.Bucket = a.Leg.Bucket
	case placeOther:
		o.Bucket = d.place(tenant)
	}
	o.Seq = d.u()
	o.Late = d.flag()
	if d.flag() {
		sink := d.place(tenant)
		r.Sink = &sink
	}
	if usual {
		r.Request = r.UsualRequest(a)
	}
}

// DueItem is one reservation named by an expiry row.
type DueItem struct {
	Order, Benefit string
	Attempt        uint32
}

// DueGrants stands for the grants of the row's wallet.
var DueGrants DueItem

// expiryShort is the second form of an expiry row: an item names its benefit where it
// is another one than that of the item before.
const expiryShort = 2

// EncodeExpiry makes the stored form of an expiry row: what is due together.
func EncodeExpiry(items []DueItem) []byte {
	e := enc(make([]byte, 0, 8+24*len(items)))
	e.u(expiryShort)
	e.u(uint64(len(items)))
	benefit := ""
	for _, it := range items {
		e.str(it.Order)
		e.again(it.Benefit, benefit)
		e.u(uint64(it.Attempt))
		benefit = it.Benefit
	}
	return e
}

// DecodeExpiry reads an expiry row: what is due together.
func DecodeExpiry(v []byte) ([]DueItem, error) {
	items := []DueItem{}
	err := EachDue(v, nil, func(it DueItem) { items = append(items, it) })
	return items, err
}

// EachDue visits what an expiry row names. The error comes after the items
// before it.
func EachDue(v []byte, shared Names, visit func(DueItem)) error {
	d, form := newDecUpTo(v, expiryShort)
	d.shared, d.long = shared, form < expiryShort
	benefit := ""
	for n := d.max(MaxDueItems); n > 0; n-- {
		it := DueItem{Order: d.str(), Benefit: d.again(benefit), Attempt: uint32(d.max(1<<32 - 1))}
		benefit = it.Benefit
		if d.err != nil {
			break
		}
		visit(it)
	}
	return d.end()
}

// ReceiptOf finds the receipt of an operation of an attempt, nil for none.
func ReceiptOf(a *ledger.Attempt, op ledger.Op, id string) *ledger.Receipt {
	for i := range a.Receipts {
		if r := &a.Receipts[i]; r.Op == op && r.ID == id {
			return r
		}
	}
	return nil
}

// DecodeReservationRow reads a reservation with its key.
func (s *Keys) DecodeReservationRow(row kv.KeyValue) (*ledger.Reservation, error) {
	res := new(ledger.Reservation)
	if err := s.ReadReservation(row, nil, res); err != nil {
		return nil, err
	}
	return res, nil
}

// ReadReservation reads a reservation into the slices that res has. With
// shared names it is valid only as long as the row is.
func (s *Keys) ReadReservation(row kv.KeyValue, shared Names, res *ledger.Reservation) (err error) {
	if res.Key, err = s.ReservationOf(row.Key, shared); err != nil {
		return Corrupt("reservation key", err)
	}
	if err = ReadReservationValue(row.Value, shared, res); err != nil {
		return Corrupt("reservation "+res.Key.String(), err)
	}
	return nil
}

// ReservationOf takes a reservation's key apart.
func (s *Keys) ReservationOf(k []byte, shared Names) (ledger.OrderKey, error) {
	r := s.Read(k, TableReservation)
	r.shared = shared
	r.Uint() // h(order)
	key := ledger.OrderKey{Tenant: r.name(), Order: r.Str(), Benefit: r.name()}
	return key, r.End()
}
