package schema

import (
	"github.com/coffer-ledger/coffer/ledger/kv"
	"github.com/coffer-ledger/coffer/ledger/payment"
)

// PaymentBacklog returns the key of a payment's deferred notices.
func (s *Keys) PaymentBacklog(tenant, id string) Key {
	return s.payments(tenant, PaymentBacklogs).Str(id)
}

// PaymentBacklogOf returns the range that contains only the PaymentBacklog key.
func (s *Keys) PaymentBacklogOf(tenant, id string) kv.Range {
	k := s.PaymentBacklog(tenant, id)
	return kv.Range{Begin: k, End: kv.After(k)}
}

// EncodeBacklog encodes a backlog.
func EncodeBacklog(l *payment.Backlog) []byte {
	var e enc
	e.uvarint(CodecVersion)
	e.str(l.Order)
	e.str(l.Currency)
	e.flag(l.Overflow)
	e.uvarint(uint64(len(l.Notices)))
	for _, n := range l.Notices {
		e.flag(n.Report != nil)
		if r := n.Report; r != nil {
			e.str(r.Refund)
			e.uvarint(uint64(r.Result))
			e.uvarint(uint64(r.Source))
			e.str(r.Ref)
			e.str(r.Code)
			e.str(r.Text)
			e.svarint(r.Amount)
			continue
		}
		e.str(n.Return.ID)
		e.svarint(n.Return.Amount)
		e.flag(n.Return.Taken)
		e.lines(n.Return.Lines)
	}
	return e
}

// DecodeBacklogRow decodes a backlog from a row's key and value.
func (s *Keys) DecodeBacklogRow(row kv.KeyValue) (payment.Backlog, error) {
	k := s.Read(row.Key, TablePayment)
	l := payment.Backlog{Tenant: k.Str()}
	k.expect(PaymentBacklogs)
	l.Payment = k.Str()
	if err := k.End(); err != nil {
		return l, Corrupt("payment backlog key", err)
	}
	d := newDec(row.Value)
	l.Order, l.Currency, l.Overflow = d.str(), d.str(), d.flag()
	for range d.bounded(payment.MaxNotices) {
		if d.flag() {
			r := payment.Report{
				Refund: d.str(), Result: payment.Result(d.bounded(255)), Source: payment.Source(d.bounded(255)), Ref: d.str(), Code: d.str(), Text: d.str(), Amount: d.svarint(),
			}
			if !r.Result.Valid() || !r.Source.Valid() {
				d.fail(ErrValue)
			}
			l.Notices = append(l.Notices, payment.Notice{Report: &r})
			continue
		}
		r := payment.Return{ID: d.str(), Amount: d.svarint(), Taken: d.flag()}
		r.Lines = d.lines(payment.MaxRefundLines)
		l.Notices = append(l.Notices, payment.Notice{Return: &r})
	}
	if err := d.end(); err != nil {
		return l, Corrupt("backlog of payment "+l.Payment, err)
	}
	return l, nil
}
