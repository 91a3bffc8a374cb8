package payments

import (
	"bytes"
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/coffer-ledger/coffer/ledger"
	"github.com/coffer-ledger/coffer/ledger/approval"
	"github.com/coffer-ledger/coffer/ledger/fact"
	"github.com/coffer-ledger/coffer/ledger/kv"
	"github.com/coffer-ledger/coffer/ledger/payment"
	"github.com/coffer-ledger/coffer/ledger/queue"
	"github.com/coffer-ledger/coffer/ledger/store/approvals"
	"github.com/coffer-ledger/coffer/ledger/store/cases"
	"github.com/coffer-ledger/coffer/ledger/store/db"
	"github.com/coffer-ledger/coffer/ledger/store/facts"
	"github.com/coffer-ledger/coffer/ledger/store/internal/history"
	"github.com/coffer-ledger/coffer/ledger/store/queues"
	"github.com/coffer-ledger/coffer/ledger/store/schema"
)

// Store stores payments, channels and statements. It is safe for concurrent use.
type Store struct {
	db        *db.DB
	keys      *schema.Keys
	cases     *cases.Cases
	approvals *approvals.Approvals
	facts     *facts.Store
	queues    *queues.Store
	channels  recentChannels
}

// New returns a Store backed by d.
func New(d *db.DB, c *cases.Cases, a *approvals.Approvals, f *facts.Store, q *queues.Store) *Store {
	return &Store{db: d, keys: &d.Keys, cases: c, approvals: a, facts: f, queues: q}
}

// Key identifies a payment.
type Key struct{ Tenant, ID string }

// StartPayment registers a payment before it is sent to the channel. The request must be normalized and valid.
func (s *Store) StartPayment(ctx context.Context, r payment.Request) (payment.Change, error) {
	start := func(view *payment.View, _ *payment.Payment) (payment.Change, *ledger.Rejection) {
		if isNew := view.Find(r.ID) == nil && !db.IsResent(ctx); isNew && view.History.IsOrder() {
			if rej := view.History.CheckNamed(r.Revision); rej != nil {
				return payment.Change{}, rej
			}
		}
		return view.Start(r)
	}
	return s.decidePayment(ctx, Key{r.Tenant, r.ID}, &r, start)
}

// ReportPayment applies a status report for a payment or one of its refunds.
func (s *Store) ReportPayment(ctx context.Context, k Key, r payment.Report) (payment.Change, error) {
	return s.notifyPayment(ctx, k, payment.Notice{Report: &r}, func(view *payment.View, p *payment.Payment) (payment.Change, *ledger.Rejection) {
		return view.Report(p, r)
	})
}

// RefundPayment starts a refund or records a chargeback.
func (s *Store) RefundPayment(ctx context.Context, k Key, r payment.Return) (payment.Change, error) {
	return s.notifyPayment(ctx, k, payment.Notice{Return: &r}, func(view *payment.View, p *payment.Payment) (payment.Change, *ledger.Rejection) {
		if rej := p.CheckNew(&r); rej != nil {
			return payment.Change{}, rej
		}
		return view.Refund(p, r)
	})
}

// CheckPayment runs a payment's scheduled check. If the channel has a queue, status queries are enqueued in the same
// transaction.
func (s *Store) CheckPayment(ctx context.Context, k Key) (payment.Change, error) {
	return s.changePayment(ctx, k, func(view *payment.View, p *payment.Payment) (payment.Change, *ledger.Rejection) {
		return view.CheckStatus(p), nil
	})
}

// PostponePayment delays a payment's scheduled check by d, for use when its channel cannot be queried.
func (s *Store) PostponePayment(ctx context.Context, k Key, d time.Duration) (payment.Change, error) {
	return s.changePayment(ctx, k, func(view *payment.View, p *payment.Payment) (payment.Change, *ledger.Rejection) {
		return view.Postpone(p, d), nil
	})
}

// paymentDecision computes a change to p. view holds all payments of p's order.
type paymentDecision func(view *payment.View, p *payment.Payment) (payment.Change, *ledger.Rejection)

// changePayment applies a decision to an existing payment.
func (s *Store) changePayment(ctx context.Context, k Key, decide paymentDecision) (payment.Change, error) {
	return s.decidePayment(ctx, k, nil, decide)
}

// decidePayment applies a decision. If start is nil the payment must exist; otherwise start is the request that may
// create it.
func (s *Store) decidePayment(ctx context.Context, k Key, start *payment.Request, decide paymentDecision) (payment.Change, error) {
	d := s.newPaymentTxn(ctx, k)
	d.start, d.decide = start, decide
	err := s.db.Transact(ctx, d.apply)
	return d.result, err
}

func (s *Store) newPaymentTxn(ctx context.Context, k Key) *paymentTxn {
	return &paymentTxn{store: s, key: k, now: s.db.Now(), actor: db.Actor(ctx), resent: db.IsResent(ctx)}
}

// apply runs the decision in one transaction attempt and writes the change.
func (d *paymentTxn) apply(tx kv.Tx, a kv.Attempt) error {
	_, write, err := d.runDecision(tx, a)
	if err != nil || write == nil {
		return err
	}
	return write()
}

// SettlePayment applies an operator's decision on the outcome of a payment or one of its refunds. It may require
// approval.
func (s *Store) SettlePayment(ctx context.Context, k Key, r payment.Report, by ledger.Caller) (payment.Change, error) {
	d := paymentTxn{store: s, key: k, now: s.db.Now(), actor: by.Person, resent: by.Resent, decide: func(view *payment.View, p *payment.Payment) (payment.Change, *ledger.Rejection) {
		return view.Report(p, r)
	}}
	err := s.approvals.Change(ctx, func(tx kv.Tx, a kv.Attempt) (*approval.Request, func() error, error) {
		p, write, err := d.runDecision(tx, a)
		if err != nil || write == nil {
			return nil, nil, err
		}
		if next := &d.result.Payment; next.Fingerprint() == p.Fingerprint() && slices.Equal(next.Accepted, p.Accepted) {
			return nil, nil, nil // the same verdict is already recorded
		}
		id, amount := p.ID, p.Amount
		if r.Refund != "" {
			id += "/" + r.Refund
		}
		request := approval.NewAdministrative(ledger.OpSettlePayment, p.Tenant, p.Order, id, by, p.Fingerprint(), schema.EncodeVerdict(&r))
		request.Amount, request.Total, request.Currency = amount, amount, p.Currency
		return request, write, nil
	})
	if isNotFound(err) {
		err = cmp.Or(s.refuseOrdersPayment(ctx, k), err)
	}
	return d.result, err
}

// RedoSettlement executes an approved request to settle a payment, by repeating the SettlePayment call that needed
// approval.
func (s *Store) RedoSettlement(ctx context.Context, r *approval.Request) (payment.Change, error) {
	verdict, err := schema.DecodeVerdict(r.Change)
	if err != nil {
		return payment.Change{}, schema.Corrupt("approval request "+r.ID, err)
	}
	id := r.Command.ID
	if verdict.Refund != "" { // SettlePayment appended exactly this suffix
		id = strings.TrimSuffix(id, "/"+verdict.Refund)
	}
	return s.SettlePayment(ctx, Key{r.Tenant, id}, verdict, r.Command.By)
}

// paymentTxn holds the state of a payment decision across transaction attempts.
type paymentTxn struct {
	store  *Store
	key    Key
	now    time.Time
	start  *payment.Request
	decide paymentDecision
	// actor is the user who reports, books or settles the payment, if any.
	actor  string
	resent bool
	// notice is the status report or refund being applied. It is set only for calls that may defer it to the backlog.
	notice payment.Notice
	// unknownToOrders is set once no order has turned out to know the payment. Only then may a notice wait for its registration.
	unknownToOrders bool
	// backlog waits for the read of the payment's deferred notices and returns them.
	backlog func() (payment.Backlog, error)

	// history is the row and the history of the payment's order.
	history *history.Order
	// guard is set only for the bookings of a statement.
	guard *undoGuard

	result  payment.Change
	written []byte // the encoded payment, as written by the latest attempt
}

// runDecision runs the decision in one transaction attempt. It returns the previous payment (nil if new) and a function that
// writes the change (nil if nothing changed).
func (d *paymentTxn) runDecision(tx kv.Tx, a kv.Attempt) (p *payment.Payment, write func() error, err error) {
	s, k := d.store, d.key
	d.backlog = s.readBacklog(tx, k)
	order, known, err := s.orderOf(tx, k)
	switch {
	case err != nil:
		return nil, nil, err
	case known && d.start != nil && order != d.start.Order:
		return nil, nil, payment.Conflict(k.ID, "order_id")
	case !known && d.start == nil:
		return d.deferNotice(tx, nil, payment.NotFound(k.ID))
	case !known:
		order = d.start.Order
	}
	view := &payment.View{Now: d.now}
	if err := d.readOrder(tx, view, order); err != nil {
		return nil, nil, err
	}
	r := d.start
	p = view.Find(k.ID)
	switch {
	case p != nil:
		r = &p.Request
	case known:
		return nil, nil, schema.Corrupt("payment "+k.ID, errors.New("row is missing"))
	}
	if a.MayHaveCommitted && p != nil && bytes.Equal(schema.EncodePayment(p), d.written) {
		return p, nil, nil // the previous attempt committed; keep its result
	}
	if view.Channel, err = s.readChannel(tx, k.Tenant, r.Channel); err != nil {
		return nil, nil, err
	}
	var rej *ledger.Rejection
	if d.result, rej = d.decide(view, p); rej != nil {
		return d.deferNotice(tx, p, rej)
	}
	if d.result.Replayed {
		return p, nil, nil
	}
	return p, func() error {
		if d.start != nil && d.history.Unsettled() {
			return ledger.OrderIsPending(order)
		}
		if err := d.applyBacklog(tx, view); err != nil {
			return err
		}
		if p == nil {
			d.result.Payment.Spread = true
		}
		d.written = schema.EncodePayment(&d.result.Payment)
		wasRefunded := payment.RefundedInFull(view.All, view.History)
		d.tellHistory(tx, view, p)
		if err := d.announce(tx, view, p); err != nil {
			return err
		}
		if err := s.writePayment(tx, view, &d.result, d.written, ledger.Caller{Person: d.actor, Resent: d.resent}); err != nil {
			return err
		}
		return d.followRefund(tx, view, wasRefunded)
	}, nil
}

// orderOf returns the order that a payment belongs to.
func (s *Store) orderOf(r kv.Reader, k Key) (order string, known bool, err error) {
	raw, ok, err := r.Get(s.keys.PaymentName(k.Tenant, k.ID)).Wait()
	if err != nil || !ok {
		return "", false, err
	}
	if order, err = schema.DecodeInbox(raw); err != nil {
		return "", false, schema.Corrupt("payment ID index", err)
	}
	return order, true, nil
}

// OrderPayments reads the payments of an order.
func (s *Store) OrderPayments(r kv.Reader, tenant, order string) ([]payment.Payment, error) {
	return schema.Payments.DecodeAll(s.keys, s.keys.OrderPayments(r, tenant, order))
}

// writePayment writes a payment and its index rows, submits its new facts, enqueues its status queries and updates
// its order's cases.
func (s *Store) writePayment(tx kv.Tx, view *payment.View, c *payment.Change, encoded []byte, by ledger.Caller) error {
	next, old := &c.Payment, view.Find(c.Payment.ID)
	var oldFacts []fact.Fact
	if old != nil {
		oldFacts = old.Facts()
	}
	schema.Payments.Replace(s.keys, tx, schema.Payments.Footprint(s.keys, old), next, encoded)
	s.db.MarkChanged(tx, view.Now, next.Tenant, next.Order)
	for _, f := range slices.Concat(next.Facts(), view.RefundFacts(next), view.PartFacts(next)) {
		if !slices.ContainsFunc(oldFacts, func(o fact.Fact) bool { return o.ID == f.ID }) {
			f.By, f.Resent = by.Person, by.Resent
			if err := s.facts.SubmitInternal(tx, view.Now, f); err != nil {
				return err
			}
		}
	}
	updatedPayments := view.With(next)
	if err := s.enqueueQueries(tx, view, c); err != nil {
		return err
	}
	return s.cases.Change(tx, view.Now, payment.Cases(view.All), payment.Cases(updatedPayments), c.Why)
}

// enqueueQueries enqueues a task for each status query if the channel has a queue. If the tenant's queues are full,
// the query is dropped and the next scheduled check repeats it.
func (s *Store) enqueueQueries(tx kv.Tx, view *payment.View, c *payment.Change) error {
	if view.Channel.Queue == "" || len(c.Questions) == 0 {
		return nil
	}
	openTasks, err := s.db.Count(tx, s.keys.OpenTasks(c.Payment.Tenant))
	if err != nil {
		return err
	}
	for i := range c.Questions {
		q := &c.Questions[i]
		payload, err := json.Marshal(q)
		if err != nil {
			return err
		}
		r := queue.Request{
			Key:     queue.Key{Tenant: c.Payment.Tenant, Queue: view.Channel.Queue, ID: fmt.Sprintf("%016x-%d-%d", ledger.Hash64(0, q.Payment, q.Refund), c.Payment.Version, i)},
			Payload: payload, Correlation: c.Payment.Correlation, Policy: queue.Policy{Keep: 24 * time.Hour},
		}.Normalize()
		if _, err := s.queues.EnqueueIn(tx, view.Now, nil, r, openTasks+int64(i)); err != nil {
			return err
		}
	}
	return nil
}

// RepairPaymentDueTimes reschedules payments that are due after the given time. It undoes the effect of a clock that
// ran ahead.
func (s *Store) RepairPaymentDueTimes(ctx context.Context, latest time.Time) error {
	return s.db.Scan(ctx, s.keys.LaneOf(schema.LanePayment).All(), func(rows []kv.KeyValue) error {
		for _, row := range rows {
			tenant, _, id, due, err := s.keys.ReadPaymentDue(row.Key)
			if err != nil || !due.After(latest) {
				continue
			}
			if err := s.repairDueTime(ctx, Key{tenant, id}); err != nil && !isNotFound(err) {
				return err
			}
		}
		return nil
	})
}

func (s *Store) repairDueTime(ctx context.Context, k Key) error {
	_, err := s.changePayment(ctx, k, func(view *payment.View, p *payment.Payment) (payment.Change, *ledger.Rejection) {
		return view.ResetDue(p), nil
	})
	return err
}
