package payments

import (
	"slices"

	"github.com/coffer-ledger/coffer/ledger/event"
	"github.com/coffer-ledger/coffer/ledger/internal/revision"
	"github.com/coffer-ledger/coffer/ledger/kv"
	"github.com/coffer-ledger/coffer/ledger/payment"
	"github.com/coffer-ledger/coffer/ledger/store/db"
	"github.com/coffer-ledger/coffer/ledger/store/facts"
	"github.com/coffer-ledger/coffer/ledger/store/internal/history"
	"github.com/coffer-ledger/coffer/ledger/store/schema"
)

// readOrder reads the payments and the history of an order into view.
func (d *paymentTxn) readOrder(tx kv.Tx, view *payment.View, order string) (err error) {
	s := d.store
	db.Prefetch(tx, s.keys.Meta(schema.MetaIncarnation)) // for announce
	d.history = history.ReadToChange(s.db, tx, d.key.Tenant, order)
	awaitGuard := d.readGuard(tx)

	if view.All, err = s.OrderPayments(tx, d.key.Tenant, order); err != nil {
		return err
	}
	if err := d.history.Wait(); err != nil {
		return err
	}

	view.History = d.history.History
	view.Reservations = facts.HasReservations(d.history)
	return awaitGuard()
}

// tellHistory passes the payment's new state to its order's history. old is its previous state, or nil. Reservations
// learn nothing, and neither does an order that has never heard of the payment. The payment's facts then open cases.
func (d *paymentTxn) tellHistory(tx kv.Tx, view *payment.View, old *payment.Payment) {
	p, h := &d.result.Payment, view.History
	for i := range p.Refunds {
		tx.Set(d.store.keys.RefundedOrders(p.Tenant, p.Refunds[i].ID).Str(p.Order), nil)
	}

	unheardOf := old != nil && h.Payment(p.ID) == nil
	if view.Reservations || unheardOf {
		return
	}

	if m := p.Message(); old == nil || old.Message() != m {
		m.Cause.By, m.Cause.Resent = d.actor, d.resent
		if m.Outcome == revision.Succeeded {
			m.Amount = revision.AmountOf(&p.Amount, p.Currency, p.Revision)
		}
		d.history.Record(tx, d.now, m)
		d.result.Unsettled = d.history.Unsettled()
	}

	if len(p.Refunds)+len(h.Registered) > 0 && !d.history.Overfull {
		d.history.Store(tx, d.now, tellRefunds(view, p))
		d.result.Unsettled = d.history.Unsettled()
	}
}

// tellRefunds passes what p has given back to its order's history. work reports whether the verdict may have changed.
func tellRefunds(view *payment.View, p *payment.Payment) (work bool) {
	h, refunds := view.History, p.Refunds

	// What only a statement has told the payment may be a refund that the shop has told the order.
	if h.Funding().HasAccount() && len(p.Booked) > 0 {
		registered, rows := view.SplitRefunds(p)

		var fits bool
		if work, fits = h.ReplaceRows(p.ID, rows); fits {
			refunds = registered
		}
	}
	return h.RecordRegistered(p.ID, registeredRefunds(p, refunds)) || work
}

// registeredRefunds converts some of a payment's refunds. If all of it is refunded, and no benefit with it, nothing says that
// goods have.
func registeredRefunds(p *payment.Payment, refunds []payment.Refund) (converted []revision.RegisteredRefund) {
	withBenefits := func(r payment.Refund) bool { return r.State == payment.Succeeded && len(r.Lines) > 0 }

	// Goodwill of 2 stays goodwill when a chargeback takes the other 4.
	var refunded int64
	for _, r := range p.Refunds {
		if r.State == payment.Succeeded && !r.Taken {
			refunded += r.Amount
		}
	}
	onlyPayment := refunded >= p.Amount && !slices.ContainsFunc(p.Refunds, withBenefits)

	for _, r := range refunds {
		kind := revision.OfMoney
		switch {
		case r.State != payment.Succeeded:
			continue
		case r.Taken, onlyPayment:
			kind = revision.OfPayment
		case withBenefits(r):
			kind = revision.OfGoods
		}
		converted = append(converted, revision.NewRegisteredRefund(p.ID, r.ID, min(r.Amount, p.Amount), kind))
	}
	return converted
}

// announce writes the event of a payment that has just succeeded or failed. old is its previous state, or nil.
func (d *paymentTxn) announce(tx kv.Tx, view *payment.View, old *payment.Payment) error {
	p := &d.result.Payment
	outcome := p.Message().Outcome
	decided := outcome == revision.Succeeded || outcome == revision.Failed
	if !decided || old != nil && old.Message().Outcome == outcome {
		return nil
	}
	m := event.Milestone{
		Kind: event.PaymentSucceeded, Sequence: uint64(p.Version), Order: p.Order, Revision: p.Revision,
		Payment: p.ID, Amount: p.Amount, Currency: p.Currency, Correlation: p.Correlation, Resent: d.resent,
	}
	if outcome == revision.Failed {
		m.Kind = event.PaymentFailed
	}
	if binding := view.History.Payment(p.ID); binding != nil {
		m.Revision = binding.Revision
	}
	incarnation, err := d.store.db.Incarnation(tx)
	if err != nil {
		return err
	}

	var milestones schema.Milestones
	milestones.AddOfOrder(new(d.history.Row()), m)
	milestones.Put(d.store.keys, tx, incarnation, 0, d.now)
	d.store.db.Signal(tx)
	return nil
}

// followRefund retries the open facts of an order's payments when the order becomes refunded in full, which ends their
// problems. A refund has no fact of its own that would trigger the retry. view has the payments before the change.
func (d *paymentTxn) followRefund(tx kv.Tx, view *payment.View, wasRefunded bool) error {
	p := &d.result.Payment
	if wasRefunded || view.Reservations || !payment.RefundedInFull(view.With(p), view.History) {
		return nil
	}
	return d.store.facts.ReopenPaymentFacts(tx, d.now, p.Tenant, p.Order)
}
