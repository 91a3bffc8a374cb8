package schema

import (
	"time"

	"github.com/coffer-ledger/coffer/ledger/casefile"
	"github.com/coffer-ledger/coffer/ledger/kv"
	"github.com/coffer-ledger/coffer/ledger/payment"
)

func (e *enc) transfer(t *payment.Transfer) {
	e.uvarint(uint64(t.State))
	e.time(t.Started)
	e.time(t.Settled)
	e.str(t.Ref)
	e.uvarint(uint64(t.Doubt.Result))
	e.svarint(t.Doubt.Amount)
	e.str(t.Doubt.Currency)
	e.time(t.Doubt.At)
}

func (d *dec) transfer() (t payment.Transfer) {
	t.State = payment.State(d.bounded(uint64(payment.Closed)))
	if !t.State.Valid() {
		d.fail(ErrValue)
	}
	t.Started, t.Settled, t.Ref = d.time(), d.time(), d.str()
	t.Doubt = payment.Doubt{Result: payment.Result(d.bounded(uint64(payment.ResultClosed))), Amount: d.svarint(), Currency: d.str(), At: d.time()}
	return t
}

func (d *dec) u32() uint32 { return uint32(d.bounded(1<<32 - 1)) }

// Tags of a payment.
const (
	paymentRevision tag = iota + 1
	paymentRound
	paymentSpread
)

// EncodePayment encodes a payment.
func EncodePayment(p *payment.Payment) []byte {
	e := enc(make([]byte, 0, 256+64*len(p.Reports)))
	e.uvarint(CodecVersion)
	e.transfer(&p.Transfer)
	e.uvarint(uint64(p.Attempt))
	e.str(p.Part)
	e.uvarint(uint64(p.Parts))
	e.svarint(p.Amount)
	e.str(p.Currency)
	e.str(p.Channel)
	e.str(p.Supersedes)
	e.flag(p.Waits)
	e.str(p.Correlation)
	e.uvarint(uint64(p.Version))
	e.time(p.Lost)
	e.str(p.Code)
	e.uvarint(uint64(p.Told))
	e.time(p.Since)
	e.time(p.Due)
	e.uvarint(uint64(p.Rung))
	e.flag(p.Stuck)
	e.uvarint(uint64(p.Dropped))
	e.uvarint(uint64(len(p.Refunds)))
	for i := range p.Refunds {
		r := &p.Refunds[i]
		e.transfer(&r.Transfer)
		e.str(r.ID)
		e.svarint(r.Amount)
		e.flag(r.Taken)
		e.flag(r.Undone)
		e.flag(r.Booked)
		e.lines(r.Lines)
	}
	e.uvarint(uint64(len(p.Reports)))
	for i := range p.Reports {
		r := &p.Reports[i]
		e.str(r.Refund)
		e.uvarint(uint64(r.Result))
		e.uvarint(uint64(r.Source))
		e.str(r.Ref)
		e.str(r.Code)
		e.str(r.Text)
		e.svarint(r.Amount)
		e.uvarint(uint64(r.Standing))
		e.time(r.At)
		e.time(r.Last)
		e.uvarint(uint64(r.Count))
	}
	e.flag(p.Absent)
	e.uvarint(uint64(len(p.Booked)))
	for _, k := range p.Booked {
		e.uvarint(k.ID)
		e.svarint(k.Amount)
	}
	e.uvarint(uint64(len(p.Accepted)))
	for _, a := range p.Accepted {
		e.uvarint(uint64(a.Kind))
		e.svarint(a.Amount)
	}
	e.tagged(paymentRevision, p.Revision != 0, func() { e.uvarint(p.Revision) })
	e.tagged(paymentRound, p.Round != 0, func() { e.uvarint(p.Round) })
	e.tagged(paymentSpread, p.Spread, func() {})
	return e
}

// DecodePayment decodes a payment.
func DecodePayment(tenant, order, id string, v []byte) (payment.Payment, error) {
	d := newDec(v)
	p := payment.Payment{Transfer: d.transfer()}
	p.Request = payment.Request{
		Tenant: tenant, ID: id, Order: order, Attempt: d.u32(), Part: d.str(), Parts: d.u32(), Amount: d.svarint(), Currency: d.str(), Channel: d.str(),
		Supersedes: d.str(), Waits: d.flag(), Correlation: d.str(),
	}
	p.Version, p.Lost, p.Code = d.u32(), d.time(), d.str()
	p.Told = payment.Told(d.bounded(uint64(payment.ToldSucceeded | payment.ToldFailed)))
	p.Since, p.Due, p.Rung, p.Stuck, p.Dropped = d.time(), d.time(), d.u32(), d.flag(), d.u32()
	for range d.bounded(payment.MaxRefunds + payment.MaxBooked) {
		r := payment.Refund{Transfer: d.transfer(), ID: d.str(), Amount: d.svarint(), Taken: d.flag(), Undone: d.flag(), Booked: d.flag()}
		r.Lines = d.lines(payment.MaxRefundLines)
		if p.Refunds = append(p.Refunds, r); d.err != nil {
			break
		}
	}
	for range d.bounded(payment.MaxReports) {
		r := payment.Report{
			Refund: d.str(), Result: payment.Result(d.bounded(255)), Source: payment.Source(d.bounded(255)), Ref: d.str(), Code: d.str(), Text: d.str(), Amount: d.svarint(),
			Standing: payment.Standing(d.bounded(255)), At: d.time(), Last: d.time(), Count: d.u32(),
		}
		if !r.Result.Valid() || !r.Source.Valid() || !r.Standing.Valid() {
			d.fail(ErrValue)
		}
		if p.Reports = append(p.Reports, r); d.err != nil {
			break
		}
	}
	p.Absent = d.flag()
	for range d.bounded(payment.MaxBooked) {
		p.Booked = append(p.Booked, payment.Booked{ID: d.uvarint(), Amount: d.svarint()})
	}
	for range d.bounded(255) {
		p.Accepted = append(p.Accepted, payment.Accepted{Kind: casefile.Kind(d.bounded(255)), Amount: d.svarint()})
	}
	d.tagged(paymentRevision, func() { p.Revision = d.uvarint() })
	d.tagged(paymentRound, func() { p.Round = d.uvarint() })
	d.tagged(paymentSpread, func() { p.Spread = true })
	return p, d.end()
}

// DecodePaymentRow decodes a payment from a row's key and value.
func (s *Keys) DecodePaymentRow(row kv.KeyValue) (payment.Payment, error) {
	return valueOf(Payments.Decode(s, row))
}

// EncodeVerdict encodes an operator's verdict on a payment, for an approval request.
func EncodeVerdict(r *payment.Report) []byte {
	var e enc
	e.uvarint(CodecVersion)
	e.str(r.Refund)
	e.uvarint(uint64(r.Result))
	e.str(r.Text)
	return e
}

// DecodeVerdict decodes a value written by EncodeVerdict.
func DecodeVerdict(v []byte) (payment.Report, error) {
	d := newDec(v)
	r := payment.Report{Refund: d.str(), Result: payment.Result(d.bounded(255)), Text: d.str(), Source: payment.ByPerson}
	return r, d.end()
}

// EncodePast encodes the final outcome of a past payment, for its channel's history.
func EncodePast(p payment.Past) []byte {
	var e enc
	e.uvarint(CodecVersion)
	e.str(p.Code)
	e.uvarint(uint64(p.Band))
	e.duration(p.Age)
	e.flag(p.Succeeded)
	return e
}

// DecodePast decodes a value written by EncodePast.
func DecodePast(v []byte) (payment.Past, error) {
	d := newDec(v)
	p := payment.Past{Code: d.str(), Band: int(d.bounded(19)), Age: d.duration(), Succeeded: d.flag()}
	return p, d.end()
}

// EncodeChannel encodes a channel, with its secret.
func EncodeChannel(c *payment.Channel) []byte {
	var e enc
	e.uvarint(CodecVersion)
	e.flag(c.Idempotent)
	e.flag(c.Statements)
	e.uvarint(uint64(len(c.Ladder)))
	for _, d := range c.Ladder {
		e.duration(d)
	}
	e.duration(c.Window)
	e.duration(c.NotPaidAfter)
	e.duration(c.Within)
	e.flag(c.TakeLate)
	e.flag(c.Paused)
	e.str(c.URL)
	e.str(c.KeyID)
	e.str(c.Secret)
	e.flag(c.Insecure)
	e.str(c.Queue)
	e.uvarint(uint64(c.Rate))
	e.uvarint(uint64(c.Version))
	return e
}

// DecodeChannel decodes a channel.
func DecodeChannel(tenant, name string, v []byte) (payment.Channel, error) {
	d := newDec(v)
	c := payment.Channel{Tenant: tenant, Name: name, Idempotent: d.flag(), Statements: d.flag()}
	for range d.bounded(payment.MaxRungs) {
		c.Ladder = append(c.Ladder, d.duration())
	}
	c.Window, c.NotPaidAfter, c.Within, c.TakeLate, c.Paused = d.duration(), d.duration(), d.duration(), d.flag(), d.flag()
	c.URL, c.KeyID, c.Secret, c.Insecure, c.Queue = d.str(), d.str(), d.str(), d.flag(), d.str()
	c.Rate, c.Version = d.u32(), d.u32()
	return c, d.end()
}

// EncodeStatement encodes a statement.
func EncodeStatement(s *payment.Statement) []byte {
	var e enc
	e.uvarint(CodecVersion)
	e.str(s.Name)
	e.time(s.To)
	e.uvarint(uint64(s.Bookings))
	e.uvarint(uint64(s.Unknown))
	e.svarint(s.UnknownAmount)
	e.str(s.Currency)
	e.time(s.Taken)
	e.str(s.Resolution)
	return e
}

// DecodeStatement decodes a statement from a row's key and value.
func (s *Keys) DecodeStatement(row kv.KeyValue) (payment.Statement, error) {
	r := s.Read(row.Key, TablePayment)
	st := payment.Statement{Tenant: r.Str()}
	r.expect(StatementRows)
	st.Channel, st.From, st.ID = r.Str(), time.UnixMilli(int64(r.Uint())).UTC(), r.Str()
	if err := r.End(); err != nil {
		return st, err
	}
	d := newDec(row.Value)
	st.Name, st.To, st.Bookings, st.Unknown, st.UnknownAmount = d.str(), d.time(), d.u32(), d.u32(), d.svarint()
	st.Currency, st.Taken, st.Resolution = d.str(), d.time(), d.str()
	return st, d.end()
}
