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

// TenantBacklogs returns the ranges of a tenant's backlogs.
func (s *Keys) TenantBacklogs(tenant string) []kv.Range {
	return []kv.Range{s.payments(tenant, PaymentBacklogs).All()}
}

// EncodeBacklog encodes a backlog.
func EncodeBacklog(backlog *payment.Backlog) []byte {
	var e enc
	e.uvarint(CodecVersion)
	e.str(backlog.Order)
	e.str(backlog.Currency)
	e.flag(backlog.Overflow)
	e.uvarint(uint64(len(backlog.Notices)))
	for _, n := range backlog.Notices {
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
	backlog := payment.Backlog{Tenant: k.Str()}
	k.expect(PaymentBacklogs)
	backlog.Payment = k.Str()
	if err := k.End(); err != nil {
		return backlog, Corrupt("payment backlog key", err)
	}
	d := newDec(row.Value)
	backlog.Order, backlog.Currency, backlog.Overflow = d.str(), d.str(), d.flag()
	for range d.bounded(payment.MaxNotices) {
		if d.flag() {
			r := payment.Report{
				Refund: d.str(), Result: payment.Result(d.bounded(255)), Source: payment.Source(d.bounded(255)), Ref: d.str(), Code: d.str(), Text: d.str(), Amount: d.svarint(),
			}
			if !r.Result.Valid() || !r.Source.Valid() {
				d.fail(ErrValue)
			}
			backlog.Notices = append(backlog.Notices, payment.Notice{Report: &r})
			continue
		}
		r := payment.Return{ID: d.str(), Amount: d.svarint(), Taken: d.flag()}
		r.Lines = d.lines(payment.MaxRefundLines)
		backlog.Notices = append(backlog.Notices, payment.Notice{Return: &r})
	}
	if err := d.end(); err != nil {
		return backlog, Corrupt("backlog of payment "+backlog.Payment, err)
	}
	return backlog, nil
}
