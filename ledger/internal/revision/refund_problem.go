package revision

import (
	"fmt"
	"strings"

	"github.com/coffer-ledger/coffer/ledger"
	"github.com/coffer-ledger/coffer/ledger/money"
)

// RefundProblem returns the reason why a refund or its undo is not carried out, or nil.
func (h *History) RefundProblem(r *Refund, benefits Benefits) *Problem {
	if r.Waits() {
		return &Problem{Waits: true, Code: r.Code, Reason: "refund " + ledger.Excerpt(r.ID) + " waits: " + r.Reason}
	}
	if shares := h.Outstanding(r, benefits); r.Tried && len(shares) > 0 {
		return r.unmoved(shares, benefits)
	}
	if r.Undone {
		return h.revivedProblem(r, benefits)
	}
	return nil
}

// unmoved returns the problem of shares whose steps were rejected.
func (r *Refund) unmoved(shares []Share, benefits Benefits) *Problem {
	problem := Problem{Code: r.Code}
	var texts []string
	for _, s := range shares {
		a := benefits.Get(s.Benefit).Attempt(s.Attempt)
		problem.Missing = append(problem.Missing, Missing{Benefit: s.Benefit, Attempt: a, Amount: s.Amount})
		texts = append(texts, money.Text(s.Amount, s.Currency)+" of "+ledger.Excerpt(s.Benefit))
	}

	format := "refund %s could not return %s (%s); repeat it to try again"
	if r.Undone {
		format = "refund %s is undone, but %s could not be taken back (%s); repeat the undo to try again"
	}
	problem.Reason = fmt.Sprintf(format, ledger.Excerpt(r.ID), strings.Join(texts, ", "), r.Code)
	return &problem
}

// revivedProblem returns the problem of a payment whose case the undone refund r had closed, or nil.
func (h *History) revivedProblem(r *Refund, benefits Benefits) *Problem {
	for i := range h.Payments {
		p := &h.Payments[i]
		if !r.returns(p) || p.Outcome != Succeeded {
			continue
		}
		if problem := h.Problem(p, benefits); problem != nil {
			return problem
		}
	}
	return nil
}

// UnreportedRefunds returns the refunds that have a problem which nothing reports yet, and marks them as reported.
func (h *History) UnreportedRefunds(benefits Benefits) (found []*Refund) {
	for i := range h.Refunds {
		r := &h.Refunds[i]
		troubled := h.RefundProblem(r, benefits) != nil
		if troubled && !r.Reported {
			r.Reports++
			found = append(found, r)
		}
		r.Reported = troubled
	}
	return found
}
