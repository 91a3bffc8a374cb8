package payment

import (
	"fmt"
	"math"
	"slices"

	"github.com/coffer-ledger/coffer/ledger"
)

// Normalize fills in defaults.
func (r Request) Normalize() Request {
	r.Attempt, r.Parts = max(r.Attempt, 1), max(r.Parts, 1)
	return r
}

// Validate checks the fields of a normalized request.
func (r *Request) Validate() *ledger.Rejection {
	for _, f := range [][2]string{{"tenant", r.Tenant}, {"payment_id", r.ID}, {"order_id", r.Order}, {"channel", r.Channel}} {
		if rej := ledger.CheckID(f[0], f[1]); rej != nil {
			return rej
		}
	}
	for _, f := range [][2]string{{"part", r.Part}, {"supersedes", r.Supersedes}, {"correlation_id", r.Correlation}} {
		if rej := ledger.CheckOptionalID(f[0], f[1]); rej != nil {
			return rej
		}
	}
	switch {
	case r.Attempt > ledger.MaxAttempts:
		return invalid("attempt", fmt.Sprint(r.Attempt), fmt.Sprintf("1 to %d", ledger.MaxAttempts), "is out of range")
	case r.Revision > math.MaxInt64:
		return invalid("revision", fmt.Sprint(r.Revision), "0 to 9223372036854775807", "is out of range")
	case r.Parts > MaxParts:
		return invalid("parts", fmt.Sprint(r.Parts), fmt.Sprintf("1 to %d", MaxParts), "is out of range")
	case r.Amount <= 0 || r.Amount > ledger.MaxSum:
		return invalid("amount_minor", fmt.Sprint(r.Amount), fmt.Sprintf("1 to %d minor units", int64(ledger.MaxSum)), "is out of range")
	}
	return ledger.CheckUnit("currency", r.Currency)
}

// diffFields returns the names of the fields in which two requests differ.
func diffFields(a, b *Request) []string {
	var d ledger.Diff
	d.Add("order_id", a.Order == b.Order)
	d.Add("attempt", a.Attempt == b.Attempt)
	d.Add("part", a.Part == b.Part)
	d.Add("parts", a.Parts == b.Parts)
	d.Add("amount_minor", a.Amount == b.Amount)
	d.Add("currency", a.Currency == b.Currency)
	d.Add("channel", a.Channel == b.Channel)
	d.Add("supersedes", a.Supersedes == b.Supersedes)
	d.Add("not_sent", a.Waits == b.Waits)
	return d
}

// Conflict returns the rejection for an ID that was first used with different values.
func Conflict(id string, fields ...string) *ledger.Rejection {
	return &ledger.Rejection{Code: ledger.IdempotencyConflict, Fields: fields, Message: fmt.Sprintf("%s was first sent with different values", excerpt(id))}
}

// Start registers a payment, or moves it to a higher revision. A duplicate request returns the payment's current state.
func (v *View) Start(r Request) (Change, *ledger.Rejection) {
	if cur := v.Find(r.ID); cur != nil {
		return v.restart(cur, r)
	}
	if v.Reservations {
		return Change{}, &ledger.Rejection{
			Code: ledger.IllegalState, Field: "order_id", Value: excerpt(r.Order),
			Message: "has reservations, and no order with priced lines, so it takes no payment",
			Instead: "hold the order with its lines or its total under a new ID, or commit the reservations yourself once they are paid",
		}
	}
	if len(v.All) >= MaxPerOrder {
		return Change{}, &ledger.Rejection{
			Code: ledger.PaymentLimit, Field: "order_id", Value: excerpt(r.Order),
			Limit: fmt.Sprintf("%d payments of an order", MaxPerOrder), Message: "has the maximum number of payments",
		}
	}

	p := Payment{Request: r, Transfer: Transfer{State: Created, Started: v.Now}, Version: 1}
	if rej := v.bind(&p); rej != nil {
		return Change{}, rej
	}
	if rej := v.checkPart(&r, p.Round); rej != nil {
		return Change{}, rej
	}

	if !r.Waits {
		p.markSent(v)
	}
	return Change{Payment: p}, nil
}

// markSent puts the payment in flight, and starts its status queries.
func (p *Payment) markSent(v *View) {
	p.State = Processing
	p.Started = v.Now
	p.schedule(v, true)
}

// checkPart rejects a payment for a part that is already paid or may still be paid.
func (v *View) checkPart(r *Request, round uint64) *ledger.Rejection {
	if r.Supersedes != "" {
		if old := v.Find(r.Supersedes); old == nil || old.Part != r.Part {
			const allowed = "an earlier payment of the same part of the order"
			return invalid("supersedes", excerpt(r.Supersedes), allowed, "does not name such a payment")
		}
	}

	parts := map[string]bool{r.Part: true}
	for i := range v.All {
		p := &v.All[i]
		if !p.active() || p.Round != round || p.ID == r.ID {
			continue
		}

		if rej := v.checkBeside(r, p); rej != nil {
			return rej
		}
		parts[p.Part] = true
	}

	if len(parts) > int(r.Parts) {
		return invalid("part", excerpt(r.Part), fmt.Sprintf("the names of %d parts", r.Parts), "exceeds the order's number of parts")
	}
	return nil
}

// checkBeside rejects a request that could charge the customer twice, given another active payment of its round.
func (v *View) checkBeside(r *Request, p *Payment) *ledger.Rejection {
	superseded := r.Supersedes == p.ID || slices.ContainsFunc(v.All, func(o Payment) bool { return o.Supersedes == p.ID })

	switch {
	case p.Parts != r.Parts:
		message := "differs from the value in payment " + excerpt(p.ID) + " of the same order"
		return invalid("parts", fmt.Sprint(r.Parts), fmt.Sprint(p.Parts), message)
	case p.Part != r.Part:
		return nil
	case p.State == Succeeded:
		return &ledger.Rejection{
			Code: ledger.PaymentIllegalState, State: p.Status().String(),
			Message: fmt.Sprintf("this part of the order is paid by payment %s", excerpt(p.ID)),
		}
	case superseded: // if both succeed, Cases reports it
		return nil
	default:
		return &ledger.Rejection{
			Code: ledger.PaymentUnknown, State: p.State.String(),
			Message: fmt.Sprintf("payment %s of the same part may still succeed", excerpt(p.ID)),
		}
	}
}

// OnlyOfOrder returns the rejection of a call for registered payments that names the payment of a CommitOrder or a fact.
func OnlyOfOrder(id, order string) *ledger.Rejection {
	return &ledger.Rejection{
		Code: ledger.PaymentIllegalState, Field: "payment_id", Value: excerpt(id),
		Message: "is not registered, and only order " + excerpt(order) + " knows it",
		Instead: "tell the order: a refund with RefundOrder (coffer order payout), " +
			"and a chargeback or a late failure with ReversePayment (coffer order reverse-payment)",
	}
}
