package payments

import (
	"slices"

	"github.com/coffer-ledger/coffer/ledger/event"
	"github.com/coffer-ledger/coffer/ledger/fact"
	"github.com/coffer-ledger/coffer/ledger/internal/revision"
	"github.com/coffer-ledger/coffer/ledger/kv"
	"github.com/coffer-ledger/coffer/ledger/payment"
	"github.com/coffer-ledger/coffer/ledger/store/db"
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
	if err := d.history.Adopt(); err != nil {
		return err
	}

	view.History = d.history.History
	return awaitGuard()
}

// tellHistory passes the payment's new state to its order's history. old is its previous state, or nil. A payment that
// began before store format 4 has no binding, and keeps the rules that it began under.
func (d *paymentTxn) tellHistory(tx kv.Tx, view *payment.View, old *payment.Payment) {
	p, h := &d.result.Payment, view.History
	if old != nil && h.Payment(p.ID) == nil {
		return
	}

	// So do the later parts of its price, or each set of rules would wait for the parts that the other has.
	unboundPart := func(other payment.Payment) bool {
		return other.Parts > 1 && other.Round == p.Round && h.Payment(other.ID) == nil
	}
	if old == nil && p.Parts > 1 && h.Payment(p.ID) == nil && slices.ContainsFunc(view.All, unboundPart) {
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

	for i := range p.Refunds {
		tx.Set(d.store.keys.RefundedOrders(p.Tenant, p.Refunds[i].ID).Str(p.Order), nil)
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

// followRefund does what is due when an order becomes refunded in full, or ceases to be. view has the payments before the
// change.
func (d *paymentTxn) followRefund(tx kv.Tx, view *payment.View, wasRefunded bool) (err error) {
	p := &d.result.Payment
	refunded := refundedInFull(view.With(p), view.History)
	if refunded == wasRefunded {
		return nil
	}
	// A full refund resolves the order's payment facts that are in EXCEPTION, so they must be retried. They are
	// reopened explicitly because a refund without lines creates no fact that would trigger the retry.
	if refunded {
		err = d.store.facts.ReopenPaymentFacts(tx, d.now, p.Tenant, p.Order)
	}
	if err != nil {
		return err
	}
	return d.store.facts.FollowFullRefund(tx, d.now, p.Tenant, p.Order, refunded)
}

func refundedInFull(payments []payment.Payment, h *revision.History) bool {
	return (&fact.View{Payments: payment.Summaries(payments, nil), History: h}).RefundedInFull()
}
