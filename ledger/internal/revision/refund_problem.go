package revision

import (
	"fmt"
	"slices"
	"strings"

	"github.com/coffer-ledger/coffer/ledger"
	"github.com/coffer-ledger/coffer/ledger/money"
)

// RefundProblem returns the reason why a refund or its undo is not carried out, or nil.
func (h *History) RefundProblem(r *Refund, benefits Benefits) *Problem {
	if r.Waits() {
		mayFit := r.Code != ledger.Gone // nothing comes back from the archive
		return &Problem{Waits: mayFit, Code: r.Code, Reason: "refund " + ledger.Excerpt(r.ID) + " waits: " + r.Reason}
	}

	problem := h.unmovedProblem(r, benefits)
	if !r.Undone {
		return problem
	}
	if problem == nil {
		problem = h.revivedProblem(r, benefits)
	}
	return h.inOneCase(problem, benefits)
}

// unmovedProblem returns the problem of the shares whose steps were rejected, or nil.
func (h *History) unmovedProblem(r *Refund, benefits Benefits) *Problem {
	shares := h.Outstanding(r, benefits)
	if r.Reversal != nil && r.Undone && !h.wantsRest(r) {
		return nil
	}
	if r.Ready() || len(shares) == 0 {
		return nil
	}

	problem := Problem{Code: r.Code}
	var texts []string
	for _, s := range shares {
		a := benefits.Get(s.Benefit).Attempt(s.Attempt)
		problem.Missing = append(problem.Missing, Missing{Benefit: s.Benefit, Attempt: a, Amount: s.Amount})
		texts = append(texts, money.Text(s.Amount, s.Currency)+" of "+ledger.Excerpt(s.Benefit))
	}

	format := "refund %s could not return %s (%s); repeat it to try again"
	switch {
	case r.Cancelled():
		format = "refund %s is undone, but %s could not be taken back (%s); repeat the undo to try again"
	case r.Undone:
		format = "the order is paid again after reversal %s, but %s could not be spent again (%s); repeat the reversal to try again"
	}
	problem.Reason = fmt.Sprintf(format, ledger.Excerpt(r.ID), strings.Join(texts, ", "), r.Code)
	return &problem
}

// revivedProblem returns the problem of a payment whose case the undone refund r had closed, or nil.
func (h *History) revivedProblem(r *Refund, benefits Benefits) *Problem {
	if p := h.Payment(r.Request.Payment); r.Spare && p != nil && h.hasSecondPayment(p) {
		return h.paidTwiceAgain(r, p)
	}

	for i := range h.Payments {
		p := &h.Payments[i]
		if p.Outcome != Succeeded || h.lastUndoOf(p) != r {
			continue
		}
		if problem := h.Problem(p, benefits); problem != nil {
			return problem
		}
	}
	return nil
}

// hasSecondPayment reports whether the purchase of p has had a SecondPayment.
func (h *History) hasSecondPayment(p *Payment) bool {
	second := func(payer *Payment) bool { return payer.Fault == SecondPayment }
	return p.Pays() && slices.ContainsFunc(h.payers(p.purchase()), second)
}

// paidTwiceAgain returns the problem after the refund r of one of two payments has failed, whichever of them was first.
func (h *History) paidTwiceAgain(r *Refund, p *Payment) *Problem {
	if h.lastSpareUndoOf(p.purchase()) != r || !h.counts(p) || len(h.duplicates(p, p.purchase())) == 0 {
		return nil
	}
	return h.paidTwice(p)
}

// ReportedByUndo reports whether the fact of an undone refund has the case for the problem of p.
func (h *History) ReportedByUndo(p *Payment, benefits Benefits) bool {
	r := h.lastUndoOf(p)
	if p.Fault == SecondPayment {
		r = h.lastSpareUndoOf(p.Original)
	}
	return r != nil && r.Reported && h.revivedProblem(r, benefits) != nil
}

// lastUndoOf returns the last undone refund of all of p, or nil. Only that one reports the problem, in one case.
func (h *History) lastUndoOf(p *Payment) *Refund {
	return h.lastUndo(func(r *Refund) bool { return r.givesBack(p) })
}

// lastSpareUndoOf is like lastUndoOf for the duplicate payments of a purchase.
func (h *History) lastSpareUndoOf(purchase uint64) *Refund {
	payers := h.payers(purchase)
	return h.lastUndo(func(r *Refund) bool { return r.Spare && slices.ContainsFunc(payers, r.givesBack) })
}

func (h *History) lastUndo(match func(*Refund) bool) *Refund {
	for i := range slices.Backward(h.Refunds) {
		if r := &h.Refunds[i]; r.Undone && match(r) {
			return r
		}
	}
	return nil
}

// UnreportedRefunds returns the refunds that have a problem which nothing reports yet, and marks them as reported.
func (h *History) UnreportedRefunds(benefits Benefits) (found []*Refund) {
	for i := range h.Refunds {
		r := &h.Refunds[i]
		troubled := h.RefundProblem(r, benefits).NeedsCase()
		if troubled && !r.Reported {
			r.Reports++
			found = append(found, r)
		}
		r.Reported = troubled
	}
	return found
}
