package revision

import (
	"fmt"
	"slices"
	"strings"

	"github.com/coffer-ledger/coffer/ledger"
	"github.com/coffer-ledger/coffer/ledger/money"
)

// OfRefund returns the reason why a refund or its undo is not carried out, or nil.
func (pr Problems) OfRefund(r *Refund) *Problem {
	if r.Waits() {
		mayFit := r.Code != ledger.Gone // nothing comes back from the archive
		return &Problem{Waits: mayFit, Code: r.Code, Reason: "refund " + ledger.Excerpt(r.ID) + " waits: " + r.Reason}
	}

	problem := pr.unmoved(r)
	if !r.Undone {
		return problem
	}
	if problem == nil {
		problem = pr.revived(r)
	}
	return pr.inOneCase(problem)
}

// unmoved returns the problem of the shares whose steps were rejected, or nil.
func (pr Problems) unmoved(r *Refund) *Problem {
	shares := ProgressOf(r, pr.history, pr.benefits).Outstanding()

	// The shares of a reversal that could not be spent again matter only while the order is paid and counts on them.
	if r.Reversal != nil && r.Undone && !(pr.countsOnShares(r) && pr.listMoney().HasFunds()) {
		return nil
	}
	if r.Ready() || len(shares) == 0 {
		return nil
	}

	problem := Problem{Code: r.Code}
	var texts []string
	for _, s := range shares {
		a := pr.benefits.Get(s.Benefit).Attempt(s.Attempt)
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

// revived returns the problem of a payment whose case the undone refund r had closed, or nil.
func (pr Problems) revived(r *Refund) *Problem {
	if !pr.history.IsOrder() {
		return nil
	}

	for p := range each(pr.history.Payments) {
		if p.Outcome != Succeeded || pr.history.Refunds.lastUndoOf(p) != r {
			continue
		}
		if problem := pr.OfPayment(p); problem != nil {
			return problem
		}
	}
	return nil
}

// ReportedByUndo reports whether the fact of an undone refund has the case for the problem of p.
func (pr Problems) ReportedByUndo(p *Payment) bool {
	r := pr.history.Refunds.lastUndoOf(p)

	return r != nil && r.Reported && pr.revived(r) != nil
}

// UnusablePart returns how much of a share the customer could not spend when it returned, unless r is undone.
func (r *Refund) UnusablePart(s *Share, benefits Benefits) int64 {
	switch rc := Receipt(benefits.Get(s.Benefit).Attempt(s.Attempt), ledger.OpReverse, r.ID); {
	case r.Undone, !s.Done, rc == nil:
		return 0
	case slices.Contains(r.Unusable, s.Benefit):
		return s.Amount
	default:
		return rc.Outcome.Expired
	}
}
