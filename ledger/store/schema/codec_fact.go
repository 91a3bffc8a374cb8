package schema

import (
	"github.com/coffer-ledger/coffer/ledger"
	"github.com/coffer-ledger/coffer/ledger/fact"
	"github.com/coffer-ledger/coffer/ledger/kv"
)

// Encoding versions of a fact.
const (
	factWithUser = CodecVersion + 1 // adds the submitting user
	// factWithStake adds the amount at stake. It is written only in store format 3, since the amount comes from
	// format 3 data.
	factWithStake = CodecVersion + 2
)

// factRevision is the tag of the revision that a fact names.
const factRevision tag = 1

// factSpread tags a fact whose index entries are spread (store format 4).
const factSpread tag = 2

// factPayment tags what a fact says about a payment's money (store format 6).
const factPayment tag = 3

// factResent marks a fact that was resent after a restore (store format 8).
const factResent tag = 4

// EncodeFact encodes a fact.
func EncodeFact(r *fact.Row) []byte {
	e := enc(make([]byte, 0, 160+64*len(r.Effects)))
	version := uint64(CodecVersion)
	switch {
	case r.Stake != fact.Stake{}:
		version = factWithStake
	case r.By != "":
		version = factWithUser
	}
	e.uvarint(version)
	e.uvarint(uint64(r.State))
	e.uvarint(uint64(r.Version))
	e.uvarint(uint64(r.Kind))
	e.str(r.Ref)
	e.uvarint(uint64(r.Attempt))
	e.str(r.Currency)
	e.str(r.Correlation)
	e.lines(r.Lines)
	e.str(r.Reason)
	e.str(string(r.Code))
	e.time(r.Received)
	e.time(r.Settled)
	e.time(r.Deadline)
	e.time(r.Due)
	e.uvarint(uint64(r.Tries))
	e.str(r.Resolution)
	e.uvarint(uint64(len(r.Effects)))
	for i := range r.Effects {
		e.effect(&r.Effects[i])
	}
	if version >= factWithUser {
		e.str(r.By)
	}
	if version >= factWithStake {
		e.svarint(r.Stake.Amount)
		e.str(r.Stake.Currency)
	}
	e.tagged(factRevision, r.Revision != 0, func() { e.uvarint(r.Revision) })
	e.tagged(factSpread, r.Spread, func() {})
	e.tagged(factPayment, r.Amount != nil || r.Payment != "", func() {
		e.optionalAmount(r.Amount)
		e.str(r.Payment)
		e.uvarint(uint64(r.Wallets))
	})
	e.mark(factResent, r.Resent)
	return e
}

func (e *enc) lines(lines []fact.Line) {
	e.uvarint(uint64(len(lines)))
	for _, l := range lines {
		e.str(l.Benefit)
		e.uvarint(uint64(l.Attempt))
		e.svarint(l.Amount)
	}
}

func (d *dec) lines(limit uint64) (lines []fact.Line) {
	for range d.bounded(limit) {
		if lines = append(lines, fact.Line{Benefit: d.str(), Attempt: d.u32(), Amount: d.svarint()}); d.err != nil {
			break
		}
	}
	return lines
}

func (e *enc) effect(f *fact.Effect) {
	e.uvarint(uint64(f.Op))
	e.str(f.Benefit)
	e.uvarint(uint64(f.Attempt))
	o := &f.Outcome
	e.uvarint(uint64(o.State))
	e.svarint(o.Amount)
	e.svarint(o.Held)
	e.svarint(o.Committed)
	e.svarint(o.Reversed)
	e.time(o.Expires)
	e.time(o.At)
	e.flag(!o.Bucket.Budget.IsZero())
	if !o.Bucket.Budget.IsZero() {
		e.bucketID(o.Bucket)
	}
	e.uvarint(o.Seq)
	e.flag(o.Late)
}

// DecodeFact decodes a fact.
func DecodeFact(order string, id fact.ID, v []byte) (fact.Row, error) {
	d, version := newVersionedDec(v, factWithStake)
	r := fact.Row{Fact: fact.Fact{ID: id, Order: order}}
	r.State = fact.State(d.bounded(255))
	r.Version = uint32(d.bounded(1<<32 - 1))
	r.Kind = fact.Kind(d.bounded(255))
	if !r.State.Valid() || !r.Kind.Valid() {
		d.fail(ErrValue)
	}
	r.Ref = d.str()
	r.Attempt = uint32(d.bounded(1<<32 - 1))
	r.Currency, r.Correlation = d.str(), d.str()
	r.Lines = d.lines(fact.MaxLines)
	r.Reason, r.Code = d.str(), ledger.Code(d.str())
	r.Received, r.Settled, r.Deadline, r.Due = d.time(), d.time(), d.time(), d.time()
	r.Tries = uint32(d.bounded(1<<32 - 1))
	r.Resolution = d.str()
	for range d.bounded(2 * fact.MaxLines) {
		r.Effects = append(r.Effects, d.effect(id.Tenant))
		if d.err != nil {
			break
		}
	}
	if version >= factWithUser {
		r.By = d.str()
	}
	if version >= factWithStake {
		r.Stake = fact.Stake{Amount: d.svarint(), Currency: d.str()}
	}
	d.tagged(factRevision, func() { r.Revision = d.uvarint() })
	d.tagged(factSpread, func() { r.Spread = true })
	d.tagged(factPayment, func() {
		r.Amount = d.optionalAmount()
		r.Payment = d.str()
		r.Wallets = fact.Wallets(d.bounded(uint64(fact.WalletsKeep)))
	})
	r.Resent = d.mark(factResent)
	return r, d.end()
}

func (d *dec) effect(tenant string) fact.Effect {
	f := fact.Effect{Op: d.op(), Benefit: d.str(), Attempt: uint32(d.bounded(1<<32 - 1))}
	o := &f.Outcome
	o.State = d.state()
	o.Amount, o.Held, o.Committed, o.Reversed = d.svarint(), d.svarint(), d.svarint(), d.svarint()
	o.Expires, o.At = d.time(), d.time()
	if d.flag() {
		o.Bucket = d.bucketID(tenant)
	}
	o.Seq = d.uvarint()
	o.Late = d.flag()
	return f
}

// DecodeFactRow decodes a fact from a row's key and value.
func (s *Keys) DecodeFactRow(row kv.KeyValue) (fact.Row, error) {
	return valueOf(Facts.Decode(s, row))
}

// DecodeInbox returns the order ID stored in an inbox row.
func DecodeInbox(v []byte) (order string, err error) {
	d := newDec(v)
	order = d.str()
	return order, d.end()
}

// EncodeInbox encodes an inbox row, which holds a fact's order ID.
func EncodeInbox(order string) []byte {
	var e enc
	e.uvarint(CodecVersion)
	e.str(order)
	return e
}
