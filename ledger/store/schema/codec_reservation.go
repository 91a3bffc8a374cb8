package schema

import (
	"bytes"
	"slices"

	"github.com/coffer-ledger/coffer/ledger"
	"github.com/coffer-ledger/coffer/ledger/kv"
)

// Tags for the bucket of an encoded outcome.
const (
	bucketNone  = iota // no bucket, because the command wrote no ledger entry
	bucketOfLeg        // the attempt's own bucket
	bucketOther        // another bucket, whose ID follows
)

// Tags for the fields that follow an encoded attempt's correlation ID. A leg (ledger.Leg) is the attempt's bucket and
// amounts.
const (
	legNone    = iota // nothing follows: the attempt is a tombstone or void
	legPlain          // the leg follows
	legLimited        // attributes and limit usage follow, then the leg
)

// reservationCompact is the compact reservation encoding. It stores times as offsets from the attempt's own times, and
// omits a receipt's request if the request can be derived from the outcome.
const reservationCompact = 2

// reservationWithGrants is the version for wallet charges. It adds the grants from which each charge was paid.
const reservationWithGrants = 3

// reservationArchived is the version for an archived reservation's stub, which holds the archive file number; see also stubSale.
const reservationArchived = 4

// EncodeArchived encodes the stub of a reservation that is in the given archive file.
func EncodeArchived(number uint64) []byte {
	var e enc
	e.uvarint(reservationArchived)
	e.uvarint(number)
	return e
}

// AppendReservation appends the encoding of a reservation and its receipts.
func AppendReservation(dst []byte, r *ledger.Reservation) []byte {
	e := enc(slices.Grow(dst, 128+96*len(r.Attempts)+len(r.InlineOrder)))
	e.cartPrefix(r)
	version := uint64(reservationCompact)
	if paidByGrants(r) {
		version = reservationWithGrants
	}
	e.uvarint(version)
	e.uvarint(uint64(r.EventSeq))
	e.uvarint(uint64(len(r.Attempts)))
	for i := range r.Attempts {
		e.attempt(&r.Attempts[i])
	}
	if version == reservationWithGrants {
		e.receiptGrants(r)
	}
	e.overdrawn(r)
	e.charges(r)
	e.tagged(reservationOrder, r.InlineOrder != "", func() { e.str(r.InlineOrder) })
	e.unpaid(r)
	e.voided(r)
	e.unpaidParts(r)
	e.redeemedGrant(r)
	e.rejectedCommits(r)
	e.receiptSales(r)
	e.usages(r)
	e.sharedSales(r)
	e.beforeLots(r)
	e.usageCosts(r)
	e.totals(r)
	return e
}

func (e *enc) attempt(a *ledger.Attempt) {
	e.uvarint(uint64(a.Number))
	e.uvarint(uint64(a.State))
	e.time(a.Created)
	e.timeFrom(a.Created, a.Expires)
	e.uvarint(a.CommitSeq)
	e.flag(a.CaseOpened)
	e.str(a.Correlation)
	if a.Leg.Bucket.Budget.IsZero() {
		e.uvarint(legNone)
	} else {
		if len(a.Attributes)+len(a.Uses) == 0 {
			e.uvarint(legPlain)
		} else {
			e.uvarint(legLimited)
			e.uses(a)
		}
		l := &a.Leg
		e.bucketID(l.Bucket)
		e.str(l.Currency)
		e.svarint(l.Amount)
		e.svarint(l.Held)
		e.svarint(l.Lapsed)
		e.svarint(l.Committed)
		e.svarint(l.Reversed)
	}
	e.uvarint(uint64(len(a.Receipts)))
	for i := range a.Receipts {
		e.receipt(&a.Receipts[i], a)
	}
}

func (e *enc) receipt(r *ledger.Receipt, a *ledger.Attempt) {
	e.uvarint(uint64(r.Op))
	e.str(r.ID)
	derivable := bytes.Equal(r.Request, r.ImpliedRequest(a))
	e.flag(derivable)
	if !derivable {
		e.raw(r.Request)
	}
	e.flag(r.Void)
	e.str(string(r.Rejection))
	if r.Rejection != "" {
		e.svarint(r.Requested)
		e.svarint(r.Available)
	}
	if r.Rejection == ledger.LimitReachedCode {
		e.limitsReached(r.Limits)
	}
	if r.Rejection == ledger.CodeRefused {
		e.str(string(r.CodeReason))
	}
	o := &r.Outcome
	e.uvarint(uint64(o.State))
	e.svarint(o.Amount)
	e.svarint(o.Held)
	e.svarint(o.Committed)
	e.svarint(o.Reversed)
	e.timeFrom(a.Expires, o.Expires)
	e.timeFrom(a.Created, o.At)
	switch {
	case o.Bucket.Budget.IsZero():
		e.uvarint(bucketNone)
	case o.Bucket == a.Leg.Bucket:
		e.uvarint(bucketOfLeg)
	default:
		e.uvarint(bucketOther)
		e.bucketID(o.Bucket)
	}
	e.uvarint(o.Seq)
	e.flag(o.Late)
	e.flag(r.Sink != nil)
	if r.Sink != nil {
		e.bucketID(*r.Sink)
	}
	if r.Op == ledger.OpAdjust {
		e.adjustment(r.Adjustment)
	}
}

// DecodeReservation decodes a reservation with its receipts.
func DecodeReservation(k ledger.OrderKey, v []byte) (*ledger.Reservation, error) {
	r := &ledger.Reservation{Key: k}
	return r, ReadReservationValue(v, nil, r)
}

// ReadReservationValue decodes a row's value into r, reusing r's slices. r.Key must be set. If interned is not nil, r
// aliases v.
func ReadReservationValue(v []byte, interned Names, r *ledger.Reservation) error {
	d, version := newVersionedDec(readCartPrefix(v, r), reservationArchived)
	d.interned, d.legacyEncoding = interned, version < reservationCompact
	r.Archive, r.OrderStays, r.InlineOrder = 0, false, ""
	if version == reservationArchived {
		r.Archive, r.EventSeq, r.Attempts = d.uvarint(), 0, r.Attempts[:0]
		d.sale(stubSale)
		r.OrderStays = d.mark(stubOrderStays)
		return d.end()
	}
	r.EventSeq = uint32(d.bounded(1<<32 - 1))
	n := d.bounded(ledger.MaxAttempts)
	r.Attempts = slices.Grow(r.Attempts[:0], int(n))
	for i := 0; i < int(n) && d.err == nil; i++ {
		r.Attempts = r.Attempts[:i+1]
		d.attempt(r.Key.Tenant, &r.Attempts[i])
	}
	if version == reservationWithGrants {
		d.receiptGrants(r)
	}
	d.overdrawn(r)
	d.charges(r)
	d.tagged(reservationOrder, func() { r.InlineOrder = d.str() })
	d.unpaid(r)
	d.voided(r)
	d.unpaidParts(r)
	d.redeemedGrant(r)
	d.rejectedCommits(r)
	d.receiptSales(r)
	d.usages(r)
	d.sharedSales(r)
	d.beforeLots(r)
	d.usageCosts(r)
	d.totals(r)
	return d.end()
}

func (d *dec) state() ledger.State {
	s := ledger.State(d.bounded(255))
	if !s.Valid() {
		d.fail(ErrValue)
	}
	return s
}

func (d *dec) attempt(tenant string, a *ledger.Attempt) {
	receipts := a.Receipts[:0]
	*a = ledger.Attempt{
		Number: uint32(d.bounded(1<<32 - 1)), State: d.state(), Created: d.time(),
	}
	a.Expires = d.timeFrom(a.Created)
	a.CommitSeq, a.CaseOpened, a.Correlation = d.uvarint(), d.flag(), d.str()
	if leg := d.bounded(legLimited); leg != legNone {
		if leg == legLimited {
			d.uses(a)
		}
		l := &a.Leg
		l.Bucket = d.bucketID(tenant)
		l.Currency = d.internedStr()
		l.Amount, l.Held, l.Lapsed, l.Committed, l.Reversed = d.svarint(), d.svarint(), d.svarint(), d.svarint(), d.svarint()
	}
	n := d.bounded(ledger.MaxRowReceipts + ledger.MaxRefundReceipts)
	a.Receipts = slices.Grow(receipts, int(n))
	for i := 0; i < int(n) && d.err == nil; i++ {
		a.Receipts = a.Receipts[:i+1]
		d.receipt(tenant, a, &a.Receipts[i])
	}
}

func (d *dec) receipt(tenant string, a *ledger.Attempt, r *ledger.Receipt) {
	*r = ledger.Receipt{Op: d.op(), ID: d.str()}
	derivable := !d.legacyEncoding && d.flag()
	if !derivable {
		r.Request = d.raw()
	}
	r.Void, r.Rejection = d.flag(), ledger.Code(d.internedStr())
	if r.Rejection != "" {
		r.Requested, r.Available = d.svarint(), d.svarint()
	}
	if r.Rejection == ledger.LimitReachedCode {
		r.Limits = d.limitsReached()
	}
	if r.Rejection == ledger.CodeRefused {
		r.CodeReason = ledger.CodeReason(d.internedStr())
	}
	o := &r.Outcome
	o.State = d.state()
	o.Amount, o.Held, o.Committed, o.Reversed = d.svarint(), d.svarint(), d.svarint(), d.svarint()
	o.Expires, o.At = d.timeFrom(a.Expires), d.timeFrom(a.Created)
	switch d.bounded(bucketOther) {
	case bucketOfLeg:
		o.Bucket = a.Leg.Bucket
	case bucketOther:
		o.Bucket = d.bucketID(tenant)
	}
	o.Seq = d.uvarint()
	o.Late = d.flag()
	if d.flag() {
		sink := d.bucketID(tenant)
		r.Sink = &sink
	}
	if r.Op == ledger.OpAdjust {
		r.Adjustment = d.adjustment()
	}
	if derivable {
		r.Request = r.ImpliedRequest(a)
	}
}

// DueItem is one attempt listed in an expiry row.
type DueItem struct {
	Order, Benefit string
	Attempt        uint32
}

// DueGrants is the zero DueItem. In an expiry row, it means that a wallet's grants or plans are due, rather than a
// hold.
var DueGrants DueItem

// expiryCompact is the compact expiry row encoding. An item omits its benefit if the previous item has the same one.
const expiryCompact = 2

// EncodeExpiry encodes an expiry row, which lists items that are due at the same time.
func EncodeExpiry(items []DueItem) []byte {
	e := enc(make([]byte, 0, 8+24*len(items)))
	e.uvarint(expiryCompact)
	e.uvarint(uint64(len(items)))
	benefit := ""
	for _, it := range items {
		e.str(it.Order)
		e.strOrRepeat(it.Benefit, benefit)
		e.uvarint(uint64(it.Attempt))
		benefit = it.Benefit
	}
	return e
}

// DecodeExpiry decodes an expiry row.
func DecodeExpiry(v []byte) ([]DueItem, error) {
	items := []DueItem{}
	err := EachDue(v, nil, func(it DueItem) { items = append(items, it) })
	return items, err
}

// EachDue calls visit for each item of an expiry row. Items that precede a decoding error are still visited.
func EachDue(v []byte, interned Names, visit func(DueItem)) error {
	d, version := newVersionedDec(v, expiryCompact)
	d.interned, d.legacyEncoding = interned, version < expiryCompact
	benefit := ""
	for n := d.bounded(MaxDueItems); n > 0; n-- {
		it := DueItem{Order: d.str(), Benefit: d.strOrRepeat(benefit), Attempt: uint32(d.bounded(1<<32 - 1))}
		benefit = it.Benefit
		if d.err != nil {
			break
		}
		visit(it)
	}
	return d.end()
}

// ReceiptOf returns an attempt's receipt for an operation, or nil if there is none.
func ReceiptOf(a *ledger.Attempt, op ledger.Op, id string) *ledger.Receipt {
	for i := range a.Receipts {
		if r := &a.Receipts[i]; r.Op == op && r.ID == id {
			return r
		}
	}
	return nil
}

// DecodeReservationRow decodes a reservation from a row's key and value.
func (s *Keys) DecodeReservationRow(row kv.KeyValue) (*ledger.Reservation, error) {
	res := new(ledger.Reservation)
	if err := s.ReadReservation(row, nil, res); err != nil {
		return nil, err
	}
	return res, nil
}

// ReadReservation decodes a row into res, reusing its slices. If interned is not nil, res aliases the row.
func (s *Keys) ReadReservation(row kv.KeyValue, interned Names, res *ledger.Reservation) (err error) {
	if res.Key, err = s.ReservationOf(row.Key, interned); err != nil {
		return Corrupt("reservation key", err)
	}
	if err = ReadReservationValue(row.Value, interned, res); err != nil {
		return Corrupt("reservation "+res.Key.String(), err)
	}
	return nil
}

// ReservationOf parses a reservation's key.
func (s *Keys) ReservationOf(k []byte, interned Names) (ledger.OrderKey, error) {
	r := s.Read(k, TableReservation)
	r.interned = interned
	r.Uint() // order hash
	key := ledger.OrderKey{Tenant: r.internedStr(), Order: r.Str(), Benefit: r.internedStr()}
	return key, r.End()
}
