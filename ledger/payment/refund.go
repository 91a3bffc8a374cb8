package payment

import (
	"cmp"
	"fmt"
	"slices"

	"github.com/coffer-ledger/coffer/ledger"
	"github.com/coffer-ledger/coffer/ledger/fact"
)

// Return is a request to register a refund or chargeback.
type Return struct {
	ID string
	// Amount is in minor units; 0 means the whole unrefunded amount.
	Amount int64
	// Taken is set for a chargeback, which the channel has already executed.
	Taken bool
	// Lines must be empty in a new request; see [Payment.CheckNew].
	Lines []fact.Line
}

// validate checks the request. It also fills in the given attempt in the lines that have none.
func (r *Return) validate(attempt uint32) *ledger.Rejection {
	if rej := ledger.CheckID("refund_id", r.ID); rej != nil {
		return rej
	}
	if r.Amount < 0 {
		return invalid("amount_minor", fmt.Sprint(r.Amount), "a positive amount, or 0 for the full remainder", "is negative")
	}
	if r.Taken && r.Amount > ledger.MaxSum {
		return invalid("amount_minor", fmt.Sprint(r.Amount), fmt.Sprintf("up to %d minor units", int64(ledger.MaxSum)), "is out of range")
	}

	r.Lines = fact.Fact{Attempt: attempt, Lines: r.Lines}.Normalize().Lines
	return nil
}

// CheckNew rejects a caller's request that lists benefits, unless it repeats a refund of p.
func (p *Payment) CheckNew(r *Return) *ledger.Rejection {
	if p.refund(r.ID) != nil {
		return nil
	}
	return r.refuseLines()
}

func (r *Return) refuseLines() *ledger.Rejection {
	if len(r.Lines) == 0 {
		return nil
	}

	rej := invalid("lines", fmt.Sprint(len(r.Lines)), "none", "cannot be given, because the refund of a payment moves only money")
	rej.Instead = "report the goods with RefundOrder (coffer order return), and send this refund without lines"
	if r.Taken {
		rej.Instead = "send this chargeback without lines, and return the benefits with ReversePayment (coffer order reverse-payment)"
	}
	return rej
}

// Refund starts a refund or records a chargeback. A refund's outcome arrives later, through Report. While the refund is
// pending, its amount cannot be refunded again under another ID.
func (v *View) Refund(p *Payment, r Return) (Change, *ledger.Rejection) {
	if rej := r.validate(p.Attempt); rej != nil {
		return Change{}, rej
	}

	if old := p.refund(r.ID); old != nil {
		same := r.allowsAmount(old.Amount) && r.Taken == old.Taken && slices.Equal(r.Lines, old.Lines)
		if !same {
			return Change{}, Conflict(r.ID, "amount_minor", "lines", "chargeback")
		}
		return Change{Payment: *p, Replayed: true}, nil
	}

	// The order knows a refund only by its ID, so that must be unique across the order's payments.
	for i := range v.All {
		if v.All[i].refund(r.ID) != nil {
			return Change{}, Conflict(r.ID, "payment_id")
		}
	}
	if p.State != Succeeded {
		return Change{}, &ledger.Rejection{
			Code: ledger.PaymentIllegalState, State: p.State.String(), Message: "only a payment that succeeded can be refunded",
		}
	}

	next := p.clone()
	next.Version++

	// One event counts once, also if a statement has reported it first.
	if placeholder := next.placeholderFor(&r); placeholder != nil {
		placeholder.ID = r.ID
		placeholder.Taken = r.Taken
		placeholder.Lines = r.Lines
		return Change{Payment: next}, nil
	}

	if r.Taken {
		return v.chargeback(p, next, r), nil
	}

	r.Amount = cmp.Or(r.Amount, p.Unrefunded())
	if rej := p.checkRefund(&r); rej != nil {
		return Change{}, rej
	}

	sent := Transfer{State: Processing, Started: v.Now}
	next.Refunds = append(next.Refunds, Refund{Transfer: sent, ID: r.ID, Amount: r.Amount, Lines: r.Lines})
	next.schedule(v, true)
	return Change{Payment: next, Why: "the money was refunded"}, nil
}

// allowsAmount reports whether the request states the given amount, or none.
func (r *Return) allowsAmount(amount int64) bool { return r.Amount == 0 || r.Amount == amount }

// checkRefund rejects a refund that the merchant must not send.
func (p *Payment) checkRefund(r *Return) *ledger.Rejection {
	refunds := 0
	for i := range p.Refunds {
		if !p.Refunds[i].Taken {
			refunds++
		}
	}
	if refunds >= MaxRefunds || !p.hasRoom() {
		return &ledger.Rejection{
			Code: ledger.PaymentLimit, Field: "payment_id", Value: excerpt(p.ID),
			Limit: fmt.Sprintf("%d refunds of a payment", MaxRefunds), Message: "has the maximum number of refunds",
		}
	}

	if r.Amount == 0 || r.Amount > p.Unrefunded() {
		return &ledger.Rejection{
			Code: ledger.RefundExceedsPaid, Field: "amount_minor", Value: fmt.Sprint(r.Amount), State: p.Status().String(),
			Limit: fmt.Sprintf("up to %d", p.Unrefunded()), Message: "exceeds the paid amount not yet refunded",
		}
	}
	return nil
}

// chargeback records a chargeback in next, which is a clone of p. A chargeback is never rejected, because the channel
// has already executed it. If it exceeds the payment or does not fit in the row, it opens a case.
func (v *View) chargeback(p *Payment, next Payment, r Return) Change {
	// The amount defaults to the unrefunded amount. If that is 0, it is the amount that only pending refunds cover, or
	// else the payment's full amount.
	r.Amount = cmp.Or(r.Amount, p.Unrefunded(), max(0, p.Amount-p.RefundedAmount()), p.Amount)

	if !p.hasRoom() {
		repeated := p.hasReport(func(o Report) bool { return o.Refund == r.ID && o.Text == refundsFull })
		if repeated {
			return Change{Payment: *p, Replayed: true}
		}

		next.recordUnapplied(v.Now, r.Amount, Report{Refund: r.ID, Result: ResultSucceeded, Source: ByCaller, Text: refundsFull})
		return Change{Payment: next, Standing: Contrary, Why: "a chargeback could not be applied"}
	}

	executed := Transfer{State: Succeeded, Started: v.Now, Settled: v.Now}
	next.Refunds = append(next.Refunds, Refund{Transfer: executed, ID: r.ID, Amount: r.Amount, Taken: true, Lines: r.Lines})
	v.updateFacts(&next)
	next.schedule(v, false)
	return Change{Payment: next, Why: "the money was refunded"}
}

// refundsFull is the text of the report that records a chargeback for which the payment has no room.
const refundsFull = "the payment has no room for another chargeback"

// hasRoom reports whether the row can hold another refund.
func (p *Payment) hasRoom() bool { return len(p.Refunds) < MaxRefunds+MaxBooked }
