package payment

import (
	"cmp"
	"fmt"
	"slices"
	"time"

	"github.com/coffer-ledger/coffer/ledger"
)

func (r *Report) validate() *ledger.Rejection {
	if !r.Result.Valid() {
		return invalid("result", fmt.Sprint(uint8(r.Result)), "a known result", "is unknown")
	}
	if r.Result == ResultDeclined && r.Refund != "" {
		return invalid("result", r.Result.String(), "failed", "is not valid for a refund")
	}
	if r.Amount < 0 {
		return invalid("amount_minor", fmt.Sprint(r.Amount), "0 or more", "is negative")
	}
	for _, f := range [][2]string{{"refund_id", r.Refund}, {"channel_reference", r.Ref}, {"code", r.Code}} {
		if rej := ledger.CheckOptionalID(f[0], f[1]); rej != nil {
			return rej
		}
	}
	return nil
}

// Report applies a report about a payment or one of its refunds. A report that does not fit the state is still
// recorded, unless it comes from an operator, who gets a rejection instead.
func (v *View) Report(p *Payment, r Report) (Change, *ledger.Rejection) {
	if rej := r.validate(); rej != nil {
		return Change{}, rej
	}
	if r.Refund != "" && p.refund(r.Refund) == nil {
		return Change{}, &ledger.Rejection{
			Code: ledger.RefundNotFound, Field: "refund_id", Value: excerpt(r.Refund),
			Message: "is not a refund of payment " + excerpt(p.ID),
		}
	}
	r.Text = ledger.Truncate(r.Text, MaxText)

	next := p.clone()
	var refund *Refund
	if r.Refund != "" {
		v.rematch(&next, next.refund(r.Refund), &r)
		refund = next.refund(r.Refund) // only now, because rematch may have moved it
	}

	e := v.evaluate(&next, refund, &r)
	if r.Source == ByPerson && !e.fits() {
		return Change{}, &ledger.Rejection{
			Code: ledger.PaymentIllegalState, Field: "result", Value: r.Result.String(), State: next.Status().String(),
			Message: "is not valid in the payment's state; register returned money as a refund or chargeback",
		}
	}

	r.Standing = e.standing
	next.recordReport(v.Now, r)
	v.apply(&next, refund, e, &r)
	next.Version++

	if r.Source == ByPerson && refund == nil {
		next.accept(v)
	}
	return Change{Payment: next, Standing: e.standing, Why: r.resolution()}, nil
}

// resolution returns the text for the cases that the report closes.
func (r *Report) resolution() string {
	switch {
	case r.Source == ByPerson:
		return r.Text
	case r.Standing == Contrary:
		return "a different conflicting report was received"
	default:
		return "the payments now match their reports"
	}
}

// evaluate looks up a report's effect in the transition table, and adjusts it for the amount, the channel's policy
// and the source.
func (v *View) evaluate(p *Payment, refund *Refund, r *Report) effect {
	if refund != nil {
		return v.evaluateRefund(p, refund, r)
	}
	if r.succeedsWithOtherAmount(p.Amount) {
		return contrary
	}

	e := v.lookUp(&paymentTransitions, &p.Transfer, r.Result)
	lateSuccess := r.Result == ResultSucceeded && e.standing == Contrary
	accepted := r.Source == ByPerson || v.Channel.TakeLate
	if lateSuccess && accepted {
		return to(Succeeded)
	}
	return e
}

func (v *View) evaluateRefund(p *Payment, refund *Refund, r *Report) effect {
	if r.succeedsWithOtherAmount(refund.Amount) {
		return contrary
	}

	e := v.lookUp(&refundTransitions, &refund.Transfer, r.Result)
	lateSuccess := e == to(Succeeded) && !refund.State.open()
	refundedUnderOtherID := p.Unrefunded() < refund.Amount
	if lateSuccess && (v.undone(refund) || refundedUnderOtherID) {
		return contrary
	}
	return e
}

func (r *Report) succeedsWithOtherAmount(amount int64) bool {
	return r.Result == ResultSucceeded && r.Amount != 0 && r.Amount != amount
}

// lookUp returns the effect of a result on t. A channel that does not find t within its window may yet receive it.
func (v *View) lookUp(transitions *table, t *Transfer, result Result) effect {
	window := v.Channel.Window
	withinWindow := window == 0 || v.Now.Before(t.Started.Add(window))
	if result == ResultNotFound && withinWindow {
		return idle
	}
	return transitions[t.State][result]
}

// apply applies the effect e of report r. It changes the given refund, or the payment itself if refund is nil.
func (v *View) apply(p *Payment, refund *Refund, e effect, r *Report) {
	t := &p.Transfer
	if refund != nil {
		t = &refund.Transfer
	}

	if e.fits() {
		t.Ref = cmp.Or(r.Ref, t.Ref)
	}
	v.updateDoubt(&t.Doubt, p.Currency, e.standing, r)
	if e.standing != Applied {
		return
	}

	if refund != nil {
		refund.moveTo(e.to, v.Now)
	} else {
		p.moveTo(e.to, v.Now, r.Code)
	}
	v.updateFacts(p)
	p.schedule(v, e.to.open())

	// Only a payment that has succeeded has refunds, so the debits that were booked earlier are matched now.
	if refund == nil && e.to == Succeeded {
		v.reconcile(p, &Report{Source: ByStatement, Text: "booked in a statement"})
	}
}

// updateDoubt clears d if report r settles it, and replaces it if r is a new contradiction. currency is the payment's.
func (v *View) updateDoubt(d *Doubt, currency string, standing Standing, r *Report) {
	// Only recordUnapplied stores a Doubt in the payment's own currency. It stays until an operator settles the payment.
	unapplied := d.Currency == currency

	overtaken := standing == Applied && !unapplied
	refutedByStatement := standing == Agrees && r.Source == ByStatement && d.Currency == ""
	if overtaken || refutedByStatement || r.Source == ByPerson {
		*d = Doubt{}
	}

	repeated := d.Result == r.Result && d.Amount == r.Amount
	if standing == Contrary && !unapplied && !repeated {
		*d = Doubt{Result: r.Result, Amount: r.Amount, At: v.Now}
	}
}

// moveTo changes the state of the payment. code is the reason code of the report.
func (p *Payment) moveTo(s State, now time.Time, code string) {
	if p.State == Created {
		p.Started = now
	}
	if s == Unknown {
		p.Lost, p.Code = now, code
	}
	p.setState(s, now)
}

// moveTo changes the state of the refund.
func (r *Refund) moveTo(s State, now time.Time) {
	if r.State == Succeeded {
		r.Undone = true
	}
	r.setState(s, now)
}

func (t *Transfer) setState(s State, now time.Time) {
	t.State = s
	if s.undecided() {
		t.Settled = time.Time{}
	} else {
		t.Settled = now
	}
}

// recordReport stores a report, or counts it if it is a duplicate. If the list is full, it evicts the oldest report
// that did not change the state or, if there is no such report, the oldest of all.
func (p *Payment) recordReport(now time.Time, r Report) {
	for i := range p.Reports {
		if o := &p.Reports[i]; o.sameContent(&r) {
			o.Last = now
			o.Count++
			return
		}
	}

	if len(p.Reports) >= MaxReports {
		i := max(0, slices.IndexFunc(p.Reports, func(o Report) bool { return o.Standing != Applied }))
		p.Reports = slices.Delete(p.Reports, i, i+1)
		p.Dropped++
	}

	r.At, r.Last = now, now
	r.Count = 1
	p.Reports = append(p.Reports, r)
}
