package schema

import (
	"slices"

	"github.com/coffer-ledger/coffer/ledger"
	"github.com/coffer-ledger/coffer/ledger/internal/revision"
	"github.com/coffer-ledger/coffer/ledger/kv"
	"github.com/coffer-ledger/coffer/ledger/order"
	"github.com/coffer-ledger/coffer/ledger/payment"
)

// TableHistory holds the revisions and payment bindings of orders (format 4). Each revision has a row of its own,
// because its quotes can fill half a value. For short histories, see [InlineHistory].
const TableHistory = "h"

// Sub-tables of an order's history.
const (
	historyBindings = iota
	historyRevisions
	historyRefunds
)

// HistoryOf returns the key prefix of an order's history.
func (s *Keys) HistoryOf(tenant, id string) Key {
	return s.Table(TableHistory).Uint(orderSlot(tenant, id)).Str(tenant).Str(id)
}

// Bindings returns the key of the row that holds the payments of an order's history.
func (s *Keys) Bindings(tenant, id string) Key { return s.HistoryOf(tenant, id).Uint(historyBindings) }

// HistoryRows returns the rows that store an order's history, in key order.
func (s *Keys) HistoryRows(tenant, id string, h *revision.History) (rows []kv.KeyValue) {
	if h.HasBindings() {
		rows = append(rows, kv.KeyValue{Key: s.Bindings(tenant, id), Value: EncodeBindings(&h.Bindings)})
	}
	for i := range h.Revisions {
		r := &h.Revisions[i]
		rows = append(rows, kv.KeyValue{Key: s.HistoryOf(tenant, id).Uint(historyRevisions).Uint(r.Number), Value: EncodeRevision(r)})
	}
	for i := range h.Refunds {
		key := s.HistoryOf(tenant, id).Uint(historyRefunds).Uint(uint64(i))
		rows = append(rows, kv.KeyValue{Key: key, Value: EncodeOrderRefund(&h.Refunds[i])})
	}
	return rows
}

// DecodeHistory is the inverse of HistoryRows. It sets Accepted and Decided to the last revision; the order's row has
// their exact values.
func (s *Keys) DecodeHistory(rows []kv.KeyValue) (*revision.History, error) {
	h := &revision.History{}
	for _, row := range rows {
		k := s.Read(row.Key, TableHistory)
		k.Uint() // slot
		tenant, id := k.raw(), k.raw()
		var err error
		switch sub := k.Uint(); sub {
		case historyBindings:
			h.Bindings, err = DecodeBindings(row.Value)
		case historyRefunds:
			k.Uint() // index
			var r revision.Refund
			r, err = DecodeOrderRefund(string(tenant), row.Value)
			h.Refunds = append(h.Refunds, r)
		default:
			k.require(sub == historyRevisions)
			var r revision.Revision
			r, err = DecodeRevision(k.Uint(), row.Value)
			h.Revisions, h.Accepted, h.Decided = append(h.Revisions, r), r.Number, r.Number
		}
		if err == nil {
			err = k.End()
		}
		if err != nil {
			return nil, Corrupt("history of order "+ledger.Excerpt(string(id)), err)
		}
	}
	return h, nil
}

// revisionGross is the tag of a revision's row that has a flag for each cost's quote (formats 5 to 10). Nothing uses them.
const revisionGross tag = 1

// revisionFromCart marks a revision that HoldCart has made (format 8).
const revisionFromCart tag = 6

// EncodeRevision encodes a revision.
func EncodeRevision(r *revision.Revision) []byte {
	e := enc(make([]byte, 0, 8+32*len(r.Costs)))
	e.uvarint(CodecVersion)
	e.uvarint(uint64(r.End))
	e.uvarint(uint64(len(r.Costs)))
	for i := range r.Costs {
		cost := &r.Costs[i]
		e.str(cost.Benefit)
		e.uvarint(uint64(cost.Attempt))
		e.svarint(cost.Amount)
		e.svarint(cost.Refunded)
		e.uvarint(uint64(cost.State))
		if e.flag(cost.Quote != nil); cost.Quote != nil {
			e.quote(cost.Quote)
		}
	}
	e.revisionTotal(r)
	e.revisionLines(r)
	e.mark(revisionFromCart, r.FromCart)
	e.deferral(&r.Deferral)
	e.revisionGiftCards(r)
	e.revisionTaxes(r.Basket)
	return e
}

// DecodeRevision decodes a revision.
func DecodeRevision(number uint64, v []byte) (revision.Revision, error) {
	d := newDec(v)
	r := revision.Revision{Number: number, End: revision.End(d.bounded(uint64(revision.Void)))}
	for range d.bounded(2 * order.MaxBenefits) {
		cost := revision.Cost{Benefit: d.str(), Attempt: uint32(d.bounded(ledger.MaxAttempts)), Amount: d.svarint(), Refunded: d.svarint()}
		cost.State = revision.CostState(d.bounded(uint64(revision.Short)))
		if d.flag() {
			cost.Quote = d.quote()
		}
		r.Costs = append(r.Costs, cost)
	}
	d.tagged(revisionGross, func() {
		for range r.Costs {
			d.flag()
		}
	})
	d.revisionTotal(&r)
	d.revisionLines(&r)
	r.FromCart = r.Price != nil && d.mark(revisionFromCart)
	d.deferral(&r.Deferral)
	d.revisionGiftCards(&r)
	d.revisionTaxes(r.Basket)
	return r, d.end()
}

// bindingFlags lists the flags of a binding in their stored order.
func bindingFlags(p *revision.Payment) [8]*bool {
	return [...]*bool{&p.Bound, &p.Refunded, &p.Settled, &p.Bought, &p.Anonymous, &p.Claimed, &p.Tracked, &p.Reported}
}

// bindingsPurchases is the tag of what relates payments to the purchases of other revisions (format 5).
const bindingsPurchases tag = 1

// bindingsResent marks a cause that was resent after a restore (format 8).
const bindingsResent tag = 10

// bindingsLogged is the tag of the number of entries in the order's log (format 10).
const bindingsLogged tag = bindingsCollecting + 1

// EncodeBindings encodes the payments of an order.
func EncodeBindings(b *revision.Bindings) []byte {
	e := enc(make([]byte, 0, 8+48*len(b.Payments)))
	e.uvarint(CodecVersion)
	e.str(b.Cause.Failure)
	e.str(b.Cause.By)
	e.str(b.Cause.Correlation)
	e.uvarint(uint64(len(b.Payments)))
	for i := range b.Payments {
		p := &b.Payments[i]
		e.str(p.ID)
		e.uvarint(p.Revision)
		e.str(p.Part)
		e.uvarint(uint64(p.Parts))
		e.uvarint(uint64(p.Outcome))
		e.uvarint(uint64(p.Fault))
		e.str(string(p.Refusal))
		for _, flag := range bindingFlags(p) {
			e.flag(*flag)
		}
	}
	related := func(p revision.Payment) bool { return p.LastHeld != 0 || p.Original != 0 || p.PaidBy != "" }
	e.tagged(bindingsPurchases, slices.ContainsFunc(b.Payments, related), func() {
		for i := range b.Payments {
			p := &b.Payments[i]
			e.uvarint(p.LastHeld)
			e.uvarint(p.Original)
			e.str(p.PaidBy)
		}
	})
	e.bindingsTotal(b)
	e.bindingsAccount(b)
	e.debt(&b.Owing)
	e.mark(bindingsResent, b.Cause.Resent)
	e.collecting(&b.Collecting)
	e.tagged(bindingsLogged, b.Logged > 0, func() { e.uvarint(uint64(b.Logged)) })
	e.boughtCards(b.Cards)
	return e
}

// DecodeBindings decodes the payments of an order.
func DecodeBindings(v []byte) (revision.Bindings, error) {
	d := newDec(v)
	b := revision.Bindings{Cause: revision.Cause{Failure: d.str(), By: d.str(), Correlation: d.str()}}
	for range d.bounded(revision.MaxPayments) {
		p := revision.Payment{ID: d.str(), Revision: d.uvarint(), Part: d.str(), Parts: uint32(d.bounded(payment.MaxParts))}
		p.Outcome = revision.Outcome(d.bounded(uint64(revision.Failed)))
		p.Fault = revision.Fault(d.bounded(uint64(revision.SecondPayment)))
		p.Refusal = ledger.Code(d.str())
		for _, flag := range bindingFlags(&p) {
			*flag = d.flag()
		}
		b.Payments = append(b.Payments, p)
	}
	d.tagged(bindingsPurchases, func() {
		for i := range b.Payments {
			p := &b.Payments[i]
			p.LastHeld, p.Original, p.PaidBy = d.uvarint(), d.uvarint(), d.str()
		}
	})
	d.bindingsTotal(&b)
	d.bindingsAccount(&b)
	d.debt(&b.Owing)
	b.Cause.Resent = d.mark(bindingsResent)
	d.collecting(&b.Collecting)
	d.tagged(bindingsLogged, func() { b.Logged = d.u32() })
	b.Cards = d.boughtCards()
	return b, d.end()
}

// Tags of an order's row.
const (
	orderDue tag = iota + 1
	orderRecorded
	orderHistory
	orderTotal
	orderLines
	orderResent
	orderFromCart
	orderMinimumCharge
	orderAttributes
	orderPaid
	orderIdle
	orderOwnPartition
	orderCollectBy
	orderGiftCards
	orderCorrelation
	orderTaxes
	orderReplaces
)

// orderTags appends what formats 4 to 11 add to an order's row.
func (e *enc) orderTags(o *order.Row) {
	p := o.Pending
	e.tagged(orderDue, p == nil && !o.Due.IsZero(), func() { e.time(o.Due) })
	e.tagged(orderRecorded, p != nil && p.Recorded, func() {
		cart := p.Command.Order
		e.flag(cart.Net)
		e.flag(cart.Paid)
		e.svarint(cart.UpToTotal)
		e.uvarint(uint64(len(p.Targets)))
		for _, t := range p.Targets {
			e.str(t.Benefit)
			e.uvarint(uint64(t.Attempt))
			e.svarint(t.Amount)
			e.flag(t.Keep)
		}
		e.uvarint(uint64(len(p.Moved)))
		for _, key := range p.Moved {
			e.str(key)
		}
	})
	e.tagged(orderHistory, o.InlineHistory != "", func() { e.str(o.InlineHistory) })
	e.changeTotal(p)
	e.changeLines(p)
	e.mark(orderResent, p != nil && p.Command.By.Resent)
	e.mark(orderFromCart, p != nil && p.Command.Order.FromCart)
	e.tagged(orderMinimumCharge, p != nil && p.Command.Order.MinimumCharge != 0, func() { e.svarint(p.Command.Order.MinimumCharge) })
	e.orderRecord(o)
	e.changeDate(p)
	e.changeGiftCards(p)
	e.tagged(orderCorrelation, o.Correlation != "", func() { e.str(o.Correlation) })
	e.changeTaxes(p)
	e.changeReplaces(p)
}

func (d *dec) orderTags(o *order.Row) {
	if o.Pending == nil {
		d.tagged(orderDue, func() { o.Due = d.time() })
	} else {
		d.recordedChange(o.Pending)
	}
	d.tagged(orderHistory, func() { o.InlineHistory = d.str() })
	d.changeTotal(o.Pending)
	d.changeLines(o.Pending)
	if o.Pending != nil {
		o.Pending.Command.By.Resent = d.mark(orderResent)
		o.Pending.Command.Order.FromCart = d.mark(orderFromCart)
		d.tagged(orderMinimumCharge, func() { o.Pending.Command.Order.MinimumCharge = d.svarint() })
	}
	d.orderRecord(o)
	d.changeDate(o.Pending)
	d.changeGiftCards(o.Pending)
	d.tagged(orderCorrelation, func() { o.Correlation = d.str() })
	d.changeTaxes(o.Pending)
	d.changeReplaces(o.Pending)
}

func (d *dec) recordedChange(p *order.Change) {
	d.tagged(orderRecorded, func() {
		cart := p.Command.Order
		p.Recorded, cart.Net, cart.Paid, cart.UpToTotal = true, d.flag(), d.flag(), d.svarint()
		for range d.bounded(2 * order.MaxBenefits) {
			t := revision.Target{Benefit: d.str(), Attempt: uint32(d.bounded(ledger.MaxAttempts)), Amount: d.svarint(), Keep: d.flag()}
			p.Targets = append(p.Targets, t)
		}
		for range d.bounded(ledger.MaxCartBenefits) {
			p.Moved = append(p.Moved, d.str())
		}
	})
}
