package difference

import (
	"slices"
	"time"

	"github.com/coffer-ledger/coffer/ledger"
	"github.com/coffer-ledger/coffer/ledger/casefile"
	"github.com/coffer-ledger/coffer/ledger/fact"
	"github.com/coffer-ledger/coffer/ledger/internal/revision"
	"github.com/coffer-ledger/coffer/ledger/payment"
)

// Order is a snapshot of all records of an order.
type Order struct {
	Tenant, ID   string
	Reservations []ledger.Reservation
	Payments     []payment.Payment
	Facts        []fact.Row
	// Carts are the recorded carts of the payments, by payment id.
	Carts map[string]fact.Cart
	// History holds the order's revisions and what its payments buy. It may be nil.
	History *revision.History
	// Wallets lists the budgets among [Order.MeansOfPayment] that are wallets.
	Wallets []ledger.BudgetID
	// RegistersPayments is set if the tenant registers its payments, so that the amounts in File must match them.
	RegistersPayments bool
	// File is the order's line in an order file, or nil.
	File *Line
	// Open lists the cases that earlier comparisons have opened.
	Open []casefile.Case
}

// view converts the order to the input of the fact planner.
func (o *Order) view() *fact.View {
	return &fact.View{Facts: o.Facts, Reservations: o.Reservations, Payments: payment.Summaries(o.Payments, o.Carts), History: o.History}
}

// MeansOfPayment returns the budgets whose kind [Of] needs to know. A wallet is a means of payment, not a discount, so it
// is not expected to follow the failure or the refund of another payment, or to be in an order file. Most orders agree
// without knowing that.
func (o *Order) MeansOfPayment() (budgets []ledger.BudgetID) {
	failed := slices.ContainsFunc(o.Facts, func(f fact.Row) bool { return f.Kind == fact.PaymentFailed })
	refunded := slices.ContainsFunc(o.Payments, func(p payment.Payment) bool { return len(p.Refunds) > 0 })
	refundedInFile := o.File != nil && o.File.Refunded > 0

	spendingInDoubt := failed || refunded || refundedInFile || o.File.mayOmit(o.Reservations)
	refundsAreKnown := len(o.Payments) > 0 || o.File != nil
	asWhole := o.File != nil && o.HasAccount()

	for i := range o.Reservations {
		for j := range o.Reservations[i].Attempts {
			leg := &o.Reservations[i].Attempts[j].Leg
			mayDiffer := leg.Committed > 0 && spendingInDoubt || leg.Reversed > 0 && refundsAreKnown
			if (mayDiffer || asWhole && !leg.Bucket.Budget.IsZero()) && !slices.Contains(budgets, leg.Bucket.Budget) {
				budgets = append(budgets, leg.Bucket.Budget)
			}
		}
	}
	return budgets
}

// RefundedInFull reports whether the order was paid by registered payments and all of them were fully refunded.
func (o *Order) RefundedInFull() bool { return o.view().RefundedInFull() }

// Changed returns the time of the order's last change, or zero if it is empty.
func (o *Order) Changed() (last time.Time) {
	observe := func(times ...time.Time) {
		for _, t := range times {
			if t.After(last) {
				last = t
			}
		}
	}
	for i := range o.Reservations {
		for j := range o.Reservations[i].Attempts {
			a := &o.Reservations[i].Attempts[j]
			observe(a.Created)
			for k := range a.Receipts {
				observe(a.Receipts[k].Outcome.At)
			}
		}
	}
	for i := range o.Payments {
		p := &o.Payments[i]
		observe(p.Started, p.Settled)
		for j := range p.Refunds {
			observe(p.Refunds[j].Started, p.Refunds[j].Settled)
		}
	}
	for i := range o.Facts {
		// The report of a verdict is no change. A statement may have caused it.
		f := &o.Facts[i]
		isReport := f.Kind == fact.OrderUnbalanced || f.Kind.AwaitsDate()
		if !isReport || !o.HasAccount() {
			observe(f.Received)
		}
	}
	return last
}

// At returns the order as of time t. File is kept unchanged.
func (o *Order) At(t time.Time) *Order {
	past := *o
	past.Reservations, past.Payments, past.Facts = nil, nil, nil

	for i := range o.Reservations {
		if res := reservationAt(&o.Reservations[i], t); len(res.Attempts) > 0 {
			past.Reservations = append(past.Reservations, res)
		}
	}
	for i := range o.Payments {
		if p := &o.Payments[i]; !p.Started.After(t) {
			past.Payments = append(past.Payments, paymentAt(p, t))
		}
	}
	for i := range o.Facts {
		if f := &o.Facts[i]; !f.Received.After(t) {
			past.Facts = append(past.Facts, *f)
		}
	}
	return &past
}

// reservationAt returns a reservation with the attempts that it had at time t.
func reservationAt(res *ledger.Reservation, t time.Time) ledger.Reservation {
	past := ledger.Reservation{Key: res.Key, Archive: res.Archive}
	for i := range res.Attempts {
		if a, existed := attemptAt(&res.Attempts[i], t); existed {
			past.Attempts = append(past.Attempts, a)
		}
	}
	return past
}

// attemptAt rebuilds an attempt from its receipts up to time t. It returns false if the attempt did not exist yet.
func attemptAt(a *ledger.Attempt, t time.Time) (ledger.Attempt, bool) {
	later := func(r ledger.Receipt) bool { return r.Outcome.At.After(t) }
	if !slices.ContainsFunc(a.Receipts, later) {
		return *a, !a.Created.After(t)
	}

	past := *a
	past.Receipts = slices.DeleteFunc(slices.Clone(a.Receipts), later)

	// An outcome has the attempt's state and totals, except for the lapsed amount.
	last := ledger.Outcome{State: ledger.StateNone}
	var lapsed int64
	for i := range past.Receipts {
		r := &past.Receipts[i]
		if !tookEffect(r) {
			continue
		}

		last = r.Outcome
		switch {
		case r.Op == ledger.OpExpire:
			lapsed = r.Outcome.Amount
		case r.Outcome.Late, r.Op == ledger.OpReclaim:
			lapsed = max(0, lapsed-r.Outcome.Amount)
		}
	}

	past.State = last.State
	past.Leg.Held = last.Held
	past.Leg.Committed = last.Committed
	past.Leg.Reversed = last.Reversed
	past.Leg.Lapsed = lapsed
	return past, past.State != ledger.StateNone
}

// tookEffect reports whether the receipt's command was accepted.
func tookEffect(r *ledger.Receipt) bool { return !r.Void && r.Rejection == "" }

// paymentAt returns a payment and its refunds as of time t.
func paymentAt(p *payment.Payment, t time.Time) payment.Payment {
	past := *p
	past.Refunds = nil
	if p.Settled.After(t) {
		unsettle(&past.Transfer)
		past.Told = 0
		return past
	}

	for _, r := range p.Refunds {
		if r.Started.After(t) {
			continue
		}
		if r.Settled.After(t) {
			unsettle(&r.Transfer)
			r.Undone = false
		}
		past.Refunds = append(past.Refunds, r)
	}
	return past
}

// unsettle puts a payment or refund back in flight, so that no conclusion is drawn from it.
func unsettle(t *payment.Transfer) {
	t.State = payment.Processing
	t.Settled = time.Time{}
}
