package revision

import (
	"fmt"
	"strings"

	"github.com/coffer-ledger/coffer/ledger"
	"github.com/coffer-ledger/coffer/ledger/money"
)

// Problem is the reason why a successful payment has not spent all of its revision.
type Problem struct {
	Reason string
	// Waits is set if the problem may go away by itself.
	Waits bool
	Code  ledger.Code
	// Missing lists what the customer received and the ledger has not spent.
	Missing []Missing
}

// Missing is the unspent part of a line that was bought. Attempt is nil if the benefit is archived.
type Missing struct {
	Benefit string
	Attempt *ledger.Attempt
	Amount  int64
}

// Problem returns the problem of a payment that has succeeded, or nil. It follows the reservations, so it goes away
// when an operator spends what is missing.
func (h *History) Problem(p *Payment, benefits Benefits) *Problem {
	name := fmt.Sprintf("payment %s is for revision %d", ledger.Excerpt(p.ID), p.Revision)
	partPaid := h.hasPayment(p.Revision, func(other *Payment) bool {
		return other.Bought && !other.Refunded && p.sharesPrice(other)
	})
	switch {
	case p.Refunded && !partPaid, h.givenBack(p):
		return nil
	case !p.Bound:
		return &Problem{Waits: true, Reason: "the order has no revision yet"}
	case !p.Settled && p.Revision > h.Decided:
		return &Problem{Waits: true, Reason: name + ", which has not arrived yet or was rejected"}
	case !p.Settled:
		return &Problem{Waits: true, Reason: name + ", whose other parts are not paid yet"}
	case p.Bought:
		return h.missing(p, name, benefits)
	case p.Fault == UnknownRevision:
		return &Problem{Code: ledger.StaleRevision, Reason: name + ", which the order has never held or no longer remembers; nothing was spent"}
	case p.Fault == VoidRevision:
		return &Problem{Code: ledger.StaleRevision, Reason: name + ", which is void because an earlier one was paid; nothing was spent"}
	case p.Fault == EarlierRevision:
		return &Problem{Code: ledger.StaleRevision, Reason: name + ", but a later one is paid; nothing was spent"}
	case p.Fault == PaidTwice && !p.Anonymous && h.paidByOther(p):
		return &Problem{Code: ledger.IllegalState, Reason: name + ", which another payment has paid; refund one of them"}
	}
	return nil
}

// missing returns the problem of a payment that has bought its revision, or nil if all of it is spent.
func (h *History) missing(p *Payment, name string, benefits Benefits) *Problem {
	r := h.Find(p.Revision)
	if r == nil {
		return nil
	}
	problem := Problem{Code: p.Refusal}
	var texts []string
	for i := range r.Lines {
		l := &r.Lines[i]
		amount, due := benefits.Lacks(l)
		if l.State != Owed || !due {
			continue
		}
		m, text := Missing{Benefit: l.Benefit, Attempt: benefits.Attempt(l), Amount: amount}, ledger.Excerpt(l.Benefit)
		if m.Attempt != nil {
			text = money.Text(amount, m.Attempt.Leg.Currency) + " of " + text
		}
		problem.Missing, texts = append(problem.Missing, m), append(texts, text)
	}
	if texts == nil {
		return nil
	}
	problem.Reason = fmt.Sprintf("%s, of which %s could not be spent", name, strings.Join(texts, ", "))
	if p.Refusal != "" {
		problem.Reason += " (" + string(p.Refusal) + ")"
	}
	return &problem
}

// Unspent returns how much of a benefit is not spent although the order is said to be paid, by a source that names no
// payment. Only the paid revision counts if there is one: an unpaid edit is nobody's debt.
func (h *History) Unspent(benefit string, attempt uint32, benefits Benefits) int64 {
	r := h.Current()
	if paid, ok := h.Paid(); ok {
		r = h.Find(paid)
	}
	l := r.Line(benefit)
	if l == nil || r.End == Released {
		return 0
	}
	if a := benefits.Attempt(l); a == nil || a.Number != attempt {
		return 0
	}
	amount, _ := benefits.Lacks(l)
	return amount
}

// Buyers returns the IDs of the payments that have paid for the order, even as the second. h may be nil.
func (h *History) Buyers() (ids []string) {
	for i := 0; h != nil && i < len(h.Payments); i++ {
		if p := &h.Payments[i]; p.Bought && !p.Claimed || p.Fault == PaidTwice && !p.Anonymous {
			ids = append(ids, p.ID)
		}
	}
	return ids
}

// Commits reports whether anything was spent on the word of p, or by a commit without a payment ID for its revision.
func (h *History) Commits(p *Payment) bool {
	return p.Bought || h.unclaimed(func(other *Payment) bool { return other.Revision == p.Revision }) != nil
}

// Unreported returns the successes that have a problem which nothing reports yet, and marks them as reported.
func (h *History) Unreported(benefits Benefits) (found []Payment) {
	for i := range h.Payments {
		if p := &h.Payments[i]; !p.Reported && p.Outcome == Succeeded && h.Problem(p, benefits) != nil {
			p.Tracked, p.Reported = true, true
			found = append(found, *p)
		}
	}
	return found
}
