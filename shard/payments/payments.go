// Package payments processes payment events. It applies the resulting facts, extends an order's holds while one of
// its payments is open, and polls channels for missing outcomes. It imports ledger, ledger/payment and ledger/store.
// Its commands go through the executor like any others.
//
// There are three flows:
//
//   - Start, Report and Refund store the payment with its facts and cases. They then resume the order, which
//     commits or releases its revision, and plan its facts.
//   - PollDue marks each due payment as unknown, schedules its next poll, queries its channel and calls Report.
//   - ExtendHolds extends the expiring holds of orders with an open payment.
//
// A failure to settle does not affect the response, because the periodic fact scanner applies the facts later. Holds
// are extended only once they are due. An overdue hold stays valid until it is explicitly expired, so an outage
// cannot end a hold whose payment may still succeed.
package payments

import (
	"context"
	"errors"
	"fmt"
	"time"

	"github.com/rs/zerolog"
	"golang.org/x/sync/errgroup"

	"github.com/coffer-ledger/coffer/ledger"
	"github.com/coffer-ledger/coffer/ledger/approval"
	"github.com/coffer-ledger/coffer/ledger/payment"
	"github.com/coffer-ledger/coffer/ledger/store/db"
	"github.com/coffer-ledger/coffer/ledger/store/payments"
	"github.com/coffer-ledger/coffer/ledger/store/schema"
)

const (
	// concurrency is the number of payments that one PollDue or BookAll call processes concurrently.
	concurrency = 16
	// pausedRetry is the delay before a payment on a paused channel is checked again.
	pausedRetry = 5 * time.Minute
	// minExtension is the minimum duration by which a hold is extended.
	minExtension = 5 * time.Minute
	// lifetimeMargin is subtracted from a hold's maximum lifetime, so that an extension is not rejected because of
	// the time it spends in flight.
	lifetimeMargin = 5 * time.Second
)

// Store persists payments. It is implemented by *due.Store.
type Store interface {
	Now() time.Time
	StartPayment(ctx context.Context, r payment.Request) (payment.Change, error)
	ReportPayment(ctx context.Context, k payments.Key, r payment.Report) (payment.Change, error)
	SettlePayment(ctx context.Context, k payments.Key, r payment.Report, by ledger.Caller) (payment.Change, error)
	// RedoSettlement applies an operator's decision that was held for approval and has now been approved.
	RedoSettlement(ctx context.Context, r *approval.Request) (payment.Change, error)
	RefundPayment(ctx context.Context, k payments.Key, r payment.Return) (payment.Change, error)
	// CheckPayment advances a due payment and returns, in Change.Questions, the status queries to send.
	CheckPayment(ctx context.Context, k payments.Key) (payment.Change, error)
	// PostponePayment delays a payment's next poll by d.
	PostponePayment(ctx context.Context, k payments.Key, d time.Duration) (payment.Change, error)
	DuePayments(ctx context.Context, tenant string, n int) ([]payments.View, error)
	// HoldsAwaitingPayment filters holds: it returns those whose order has a payment that may still succeed, or whose success has
	// yet to be applied.
	HoldsAwaitingPayment(ctx context.Context, holds []schema.DueKey) ([]payments.PendingHold, error)

	// BookPayments applies the bookings of one payment from a channel's statement, in one transaction.
	BookPayments(ctx context.Context, tenant, channel string, bookings []payment.Booking) ([]payment.Change, []*ledger.Rejection, error)
	// BookOnOrders records, on their orders, the bookings of payments that are not registered.
	BookOnOrders(ctx context.Context, tenant, channel string, bookings []payment.Booking, dryRun bool) ([]payment.Change, []*ledger.Rejection, error)
	// TryBookings returns the results that the bookings would have, without storing anything.
	TryBookings(ctx context.Context, tenant, channel string, bookings []payment.Booking) (changes []payment.Change, rejections []*ledger.Rejection, err error)
	PutStatement(ctx context.Context, st payment.Statement) error
	// MissingPayments returns one page of the payments that should have appeared in a statement but did not.
	MissingPayments(ctx context.Context, st *payment.Statement, token string) (missing []payments.Key, next string, err error)
	// MarkPaymentMissing records that a payment is missing from the statements that should contain it.
	MarkPaymentMissing(ctx context.Context, k payments.Key) (payment.Change, error)
	// MarkMissingCommits does the same for one page of the payments that only commits have named.
	MarkMissingCommits(ctx context.Context, st *payment.Statement, token string) (missing int, next string, err error)
}

// Settler applies the facts of an order. It is implemented by *facts.Intake.
type Settler interface {
	Settle(ctx context.Context, tenant, order string) error
}

// Executor runs commands. It is implemented by *shard.Executor.
type Executor interface {
	DoAll(ctx context.Context, cmds []ledger.Command) []ledger.Reply
}

// Asker queries payment status from channels that have an endpoint.
type Asker interface {
	// Wait returns the time until the channel may be queried, or 0 if it may be queried now.
	Wait(c *payment.Channel) time.Duration
	// Ask sends a status query and returns the response as a report, which may be inconclusive.
	Ask(ctx context.Context, c *payment.Channel, q *payment.Question) payment.Report
}

// Payments is the payment service. It is safe for concurrent use.
type Payments struct {
	store Store
	facts Settler
	exec  Executor
	asker Asker
	log   zerolog.Logger
}

// New returns a payment service backed by st.
func New(st Store, facts Settler, exec Executor, asker Asker, log zerolog.Logger) *Payments {
	return &Payments{store: st, facts: facts, exec: exec, asker: asker, log: log}
}

// Start records a payment before it is sent to its channel.
func (p *Payments) Start(ctx context.Context, r payment.Request) (payment.Change, error) {
	r = r.Normalize()
	if rej := r.Validate(); rej != nil {
		return payment.Change{}, rej
	}
	c, err := p.store.StartPayment(ctx, r)
	if errors.Is(err, &ledger.Rejection{Code: ledger.OrderPending}) { // a change to the order's cart is unfinished; complete it first
		if p.exec.DoAll(ctx, []ledger.Command{ledger.ResumeOrder(r.Tenant, r.Order)})[0].Err == nil {
			c, err = p.store.StartPayment(ctx, r)
		}
	}
	return p.settleAfter(ctx)(c, err)
}

// Report records a status report for a payment or one of its refunds.
func (p *Payments) Report(ctx context.Context, k payments.Key, r payment.Report) (payment.Change, error) {
	ctx = db.WithFollowUp(ctx)
	return p.settleAfter(ctx)(p.store.ReportPayment(ctx, k, r))
}

// Settle records an operator's decision on a payment or one of its refunds. The decision may require approval.
func (p *Payments) Settle(ctx context.Context, k payments.Key, r payment.Report, by ledger.Caller) (payment.Change, error) {
	return p.settleAfter(ctx)(p.store.SettlePayment(ctx, k, r, by))
}

// Redo applies an operator's decision after it has been approved.
func (p *Payments) Redo(ctx context.Context, r *approval.Request) error {
	_, err := p.settleAfter(ctx)(p.store.RedoSettlement(ctx, r))
	return err
}

// Refund records a chargeback, or a refund before it is sent to the channel.
func (p *Payments) Refund(ctx context.Context, k payments.Key, r payment.Return) (payment.Change, error) {
	ctx = db.WithFollowUp(ctx)
	return p.settleAfter(ctx)(p.store.RefundPayment(ctx, k, r))
}

// settleAfter returns a function that settles the order affected by a store call and passes the call's results
// through.
func (p *Payments) settleAfter(ctx context.Context) func(payment.Change, error) (payment.Change, error) {
	return func(c payment.Change, err error) (payment.Change, error) {
		if err != nil {
			return c, err
		}
		pay := &c.Payment
		if c.Unsettled { // if this fails, the order is due and the scanner does the work
			resume := ledger.ResumeOrder(pay.Tenant, pay.Order)
			resume.By.Resent = db.IsResent(ctx)
			p.exec.DoAll(ctx, []ledger.Command{resume})
		}

		mayHaveFacts := len(pay.Facts()) > 0 || pay.Parts > 1 && pay.State == payment.Succeeded
		if !c.Replayed && mayHaveFacts {
			if err := p.facts.Settle(ctx, pay.Tenant, pay.Order); err != nil {
				p.log.Debug().Err(err).Str("tenant", pay.Tenant).Str("order", pay.Order).Msg("cannot settle order after payment change; the fact scanner will retry")
			}
		}
		return c, nil
	}
}

// ExtendHolds extends each expiring hold whose order has a payment that may still succeed or has yet to commit it, up to
// the budget's maximum hold lifetime.
func (p *Payments) ExtendHolds(ctx context.Context, holds []schema.DueKey) error {
	candidates, err := p.store.HoldsAwaitingPayment(ctx, holds)
	if err != nil {
		return err
	}
	var cmds []ledger.Command
	for i := range candidates {
		h := &candidates[i]
		if d := extensionTTL(p.store.Now(), h); d > 0 {
			cmds = append(cmds, ledger.Command{
				Op: ledger.OpExtend, Key: h.Key, Attempt: h.Attempt.Number, Budget: h.Budget.ID, TTL: d, Correlation: h.Payment.Correlation,
				ID: fmt.Sprintf("payment:%d", h.Attempt.Expires.UnixMilli()), // so that each expiry is extended only once
			})
		}
	}
	if len(cmds) == 0 {
		return nil
	}
	for _, r := range p.exec.DoAll(ctx, cmds) {
		var rej *ledger.Rejection
		if r.Err != nil && (!errors.As(r.Err, &rej) || rej.Code.Retryable()) { // other rejections are final: the hold has ended or was already extended
			err = errors.Join(err, r.Err)
		}
	}
	return err
}

// extensionTTL returns the new TTL of a hold, or 0 if it is not due or cannot be extended. Each extension is as long as
// the hold's current age, so even a hold that lasts a year needs only a few extensions.
func extensionTTL(now time.Time, h *payments.PendingHold) time.Duration {
	a := &h.Attempt
	if h.Budget == nil || a.Expires.After(now) {
		return 0
	}
	until := now.Add(max(minExtension, now.Sub(a.Revised())))
	if latestAllowed := a.Revised().Add(h.Budget.Policy.MaxLifetime - lifetimeMargin); until.After(latestAllowed) {
		until = latestAllowed
	}
	if !until.After(now) {
		return 0
	}
	return until.Sub(now).Truncate(time.Millisecond)
}

// PollDue processes up to n due payments of a tenant and polls their channels. It returns when all channels have
// responded or timed out.
func (p *Payments) PollDue(ctx context.Context, tenant string, n int) (done int, err error) {
	due, readErr := p.store.DuePayments(ctx, tenant, n) // after a corrupt row, due has the other payments
	errs := make([]error, len(due))                     // collected here, so that the errors of all payments are returned
	var g errgroup.Group
	g.SetLimit(concurrency)
	for i := range due {
		g.Go(func() error {
			if err := p.poll(ctx, &due[i]); err != nil {
				errs[i] = fmt.Errorf("payment %s: %w", due[i].ID, err)
			}
			return nil
		})
	}
	_ = g.Wait()
	return len(due), errors.Join(errors.Join(errs...), readErr)
}

// poll queries the channel of one due payment and records its responses. It postpones the payment if the channel is
// paused or may not be queried yet.
func (p *Payments) poll(ctx context.Context, due *payments.View) error {
	k, ch := payments.Key{Tenant: due.Tenant, ID: due.ID}, &due.Channel
	wait := time.Duration(0)
	switch {
	case ch.Paused:
		wait = pausedRetry
	case ch.URL != "":
		wait = p.asker.Wait(ch)
	}
	if wait > 0 {
		_, err := p.settleAfter(ctx)(p.store.PostponePayment(ctx, k, wait))
		return err
	}
	c, err := p.settleAfter(ctx)(p.store.CheckPayment(ctx, k))
	if err != nil || ch.URL == "" {
		return err
	}
	for i := range c.Questions {
		_, reportErr := p.Report(ctx, k, p.asker.Ask(ctx, ch, &c.Questions[i]))
		err = errors.Join(err, reportErr)
	}
	return err
}
