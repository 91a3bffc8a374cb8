package payments

import (
	"context"

	"github.com/coffer-ledger/coffer/ledger"
	"github.com/coffer-ledger/coffer/ledger/kv"
	"github.com/coffer-ledger/coffer/ledger/payment"
	"github.com/coffer-ledger/coffer/ledger/store/db"
	"github.com/coffer-ledger/coffer/ledger/store/schema"
)

// notifyPayment applies a notice (a status report or refund). A notice that arrives before the payment can accept it is
// stored in the payment's backlog.
func (s *Store) notifyPayment(ctx context.Context, k Key, n payment.Notice, decide paymentDecision) (payment.Change, error) {
	d := paymentTxn{store: s, key: k, now: s.db.Now(), actor: db.Actor(ctx), resent: db.IsResent(ctx), notice: n, decide: decide}
	prefetch := false
	apply := func(tx kv.Tx, a kv.Attempt) error {
		// a.Stale is set only on a remote engine. There, this attempt and its retries prefetch the tenant's recently
		// used channels, which saves a round trip.
		if prefetch = prefetch || a.Stale; prefetch {
			for _, name := range s.channels.get(k.Tenant) {
				tx.Get(s.keys.Channel(k.Tenant, name)) // the transaction caches the result for readChannel
			}
		}
		return d.apply(tx, a)
	}

	err := s.db.TransactRecent(ctx, apply)
	if isNotFound(err) {
		if err := s.refuseOrdersPayment(ctx, k); err != nil {
			return payment.Change{}, err
		}

		d.unknownToOrders = true
		err = s.db.TransactRecent(ctx, apply)
	}

	if prefetch {
		s.channels.add(k.Tenant, d.result.Payment.Channel)
	}
	return d.result, err
}

// readBacklog starts reading a payment's deferred notices and returns a function that waits for the result.
func (s *Store) readBacklog(r kv.Reader, k Key) func() (payment.Backlog, error) {
	key := s.keys.PaymentBacklog(k.Tenant, k.ID)
	row := r.Get(key)
	return func() (payment.Backlog, error) {
		raw, ok, err := row.Wait()
		if err != nil || !ok {
			return payment.Backlog{Tenant: k.Tenant, Payment: k.ID}, err
		}
		return s.keys.DecodeBacklogRow(kv.KeyValue{Key: key, Value: raw})
	}
}

// deferNotice handles a rejected decision. If the only problem is that the notice arrived early, deferNotice returns a
// function that adds the notice to the backlog. Otherwise it returns the rejection. The results have the same meaning as
// those of runDecision. p is nil if the payment is not registered.
func (d *paymentTxn) deferNotice(tx kv.Tx, p *payment.Payment, rejection *ledger.Rejection) (*payment.Payment, func() error, error) {
	mayWait := p != nil || d.unknownToOrders
	if !mayWait || !d.notice.Early(p, rejection) {
		return nil, nil, rejection
	}
	old, err := d.backlog()
	if err != nil {
		return nil, nil, err
	}
	next := old
	changed, rej := next.Add(p, d.notice)
	if rej != nil {
		return nil, nil, rej
	}
	d.result = payment.Change{Standing: payment.Deferred, Replayed: !changed}
	if d.result.Payment.Request = (payment.Request{Tenant: d.key.Tenant, ID: d.key.ID}); p != nil {
		d.result.Payment = *p
	}
	if !changed {
		return p, nil, nil
	}
	return p, func() error { return d.putBacklog(tx, &old, &next) }, nil
}

// applyBacklog applies the deferred notices that have become applicable and updates the backlog.
func (d *paymentTxn) applyBacklog(tx kv.Tx, view *payment.View) error {
	old, err := d.backlog()
	if err != nil || old.Empty() {
		return err
	}
	next := old
	view.Drain(&d.result, &next)
	return d.putBacklog(tx, &old, &next)
}

func (d *paymentTxn) putBacklog(tx kv.Tx, old, next *payment.Backlog) error {
	if key := d.store.keys.PaymentBacklog(d.key.Tenant, d.key.ID); next.Empty() {
		tx.Clear(key)
	} else {
		tx.Set(key, schema.EncodeBacklog(next))
	}
	return d.store.cases.Change(tx, d.now, old.Cases(), next.Cases(), "all deferred reports and refunds were applied")
}
