package payment

import (
	"fmt"
	"slices"
	"time"
)

// Question is a status query for a payment or refund. Its JSON form is sent to the channel's endpoint or queue.
type Question struct {
	Payment string `json:"payment_id"`
	Refund  string `json:"refund_id,omitempty"`
	Order   string `json:"order_id"`
	Channel string `json:"channel"`
	// Reference is the channel's reference, if known.
	Reference string    `json:"channel_reference,omitempty"`
	Amount    int64     `json:"amount_minor,string"`
	Currency  string    `json:"currency"`
	Started   time.Time `json:"start_time"`
	// Number counts the queries since the outcome became unknown.
	Number uint32 `json:"number"`
}

// Answer is an endpoint's response to a Question. A response that is not a valid Answer is inconclusive.
type Answer struct {
	// Result is accepted, succeeded, declined, failed or not_found.
	Result    string `json:"result"`
	Reference string `json:"channel_reference,omitempty"`
	Code      string `json:"code,omitempty"`
	Message   string `json:"message,omitempty"`
	Amount    int64  `json:"amount_minor,string,omitempty"`
}

// Report converts the response to a report about the payment, or about the given refund.
func (a *Answer) Report(refund string) (Report, error) {
	for _, result := range []Result{ResultAccepted, ResultSucceeded, ResultDeclined, ResultFailed, ResultNotFound} {
		if a.Result == result.String() {
			r := Report{Refund: refund, Result: result, Source: ByQuery, Ref: a.Reference, Code: a.Code, Text: a.Message, Amount: a.Amount}
			if rej := r.validate(); rej != nil {
				return Report{}, rej
			}
			return r, nil
		}
	}
	return Report{}, fmt.Errorf("the result is %.40q (allowed: accepted, succeeded, declined, failed, not_found)", a.Result)
}

// schedule sets the time of the next status check. If restart is set, the query schedule starts over, as it must when a
// payment or refund was just sent or became unknown.
func (p *Payment) schedule(v *View, restart bool) {
	switch {
	case !p.hasOpenTransfer():
		p.Since, p.Due = time.Time{}, time.Time{}
		p.Rung = 0
	case restart:
		p.Since = v.Now
		p.Rung = 0
		p.Due = v.Channel.due(p.Since, p.Rung)
	}

	p.Stuck = p.Stuck && p.scheduleExhausted(v)
}

func (p *Payment) checkIsDue(now time.Time) bool { return !p.Due.IsZero() && !now.Before(p.Due) }

// scheduleExhausted reports whether the payment or one of its refunds is still open after its last scheduled query.
func (p *Payment) scheduleExhausted(v *View) bool {
	schedule := v.Channel.querySchedule()
	overdue := func(t *Transfer) bool {
		return t.State.open() && !v.Now.Before(t.Started.Add(schedule[len(schedule)-1]))
	}
	return overdue(&p.Transfer) || slices.ContainsFunc(p.Refunds, func(r Refund) bool { return overdue(&r.Transfer) })
}

// CheckStatus runs a payment's status check if it is due. It marks the payment and its refunds as unknown if they are
// still in flight, and returns a status query for each of them that has no outcome yet. Several missed checks result in
// a single query.
func (v *View) CheckStatus(p *Payment) Change {
	if !p.checkIsDue(v.Now) {
		return Change{Payment: *p, Replayed: true}
	}

	next := p.clone()
	for !next.Due.After(v.Now) {
		next.Rung++
		next.Due = v.Channel.due(next.Since, next.Rung)
	}
	next.Stuck = next.scheduleExhausted(v)
	next.Version++

	if next.State == Processing {
		next.Lost, next.Code = v.Now, ""
	}

	var questions []Question
	if next.State.open() {
		next.markTimedOut(v.Now, "", &next.Transfer)
		questions = append(questions, next.statusQuery("", next.Amount, &next.Transfer))
	}
	for i := range next.Refunds {
		if r := &next.Refunds[i]; r.State.open() {
			next.markTimedOut(v.Now, r.ID, &r.Transfer)
			questions = append(questions, next.statusQuery(r.ID, r.Amount, &r.Transfer))
		}
	}
	return Change{Payment: next, Questions: questions, Why: "a result was received"}
}

// markTimedOut makes an in-flight transfer unknown.
func (p *Payment) markTimedOut(now time.Time, refund string, t *Transfer) {
	if t.State == Processing {
		t.State = Unknown
		p.recordReport(now, Report{Refund: refund, Result: ResultUnknown, Source: ByTimeout, Text: "no result was reported in time", Standing: Applied})
	}
}

func (p *Payment) statusQuery(refund string, amount int64, t *Transfer) Question {
	return Question{
		Payment: p.ID, Refund: refund, Order: p.Order, Channel: p.Channel, Reference: t.Ref,
		Amount: amount, Currency: p.Currency, Started: t.Started, Number: p.Rung,
	}
}

// Postpone delays a due status check by d, for a channel that cannot be queried now.
func (v *View) Postpone(p *Payment, d time.Duration) Change {
	if !p.checkIsDue(v.Now) {
		return Change{Payment: *p, Replayed: true}
	}

	next := p.clone()
	next.Due = v.Now.Add(d)
	next.Version++
	return Change{Payment: next}
}

// ResetDue makes a payment's status check due now. It is used to recover after a clock ran ahead and scheduled checks
// too far in the future. A correctly scheduled check is brought forward too, which costs only an extra query.
func (v *View) ResetDue(p *Payment) Change {
	if p.Due.IsZero() || !p.Due.After(v.Now) {
		return Change{Payment: *p, Replayed: true}
	}
	next := p.clone()
	next.Due = v.Now
	if next.Since.After(v.Now) {
		next.Since = v.Now
	}
	next.Version++
	return Change{Payment: next}
}
