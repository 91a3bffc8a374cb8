package revision

import (
	"slices"

	"github.com/coffer-ledger/coffer/ledger"
	"github.com/coffer-ledger/coffer/ledger/internal/account"
)

// A paid order has one case for all that keeps it from being shipped.

// Case is the state of that case.
type Case struct {
	// Reported is the gap that the latest fact reports, or zero once it has closed. Reports counts those facts.
	Reported account.Gap
	Reports  uint32
	// Accepted is the gap that a person has accepted, or zero. It counts for as long as the order has exactly this gap.
	Accepted account.Gap
}

// hasOneCase reports whether the order is paid, and so has this case instead of one for each problem.
func (f Funding) hasOneCase() bool { return f.Paid.hasLines() }

// all returns the problems of the settled payments, and of the undos that the order's case covers.
func (pr Problems) all() (found []*Problem) {
	for p := range each(pr.history.Payments) {
		if p.Outcome == Succeeded && p.Settled {
			found = pr.withoutEquation(p).addTo(found)
		}
	}
	for r := range each(pr.history.Refunds) {
		if r.Undone && pr.hasOneCase() {
			found = pr.unmoved(r).addTo(found)
		}
	}
	return found
}

// addTo appends p to a list, unless it is nil.
func (p *Problem) addTo(list []*Problem) []*Problem {
	if p == nil {
		return list
	}
	return append(list, p)
}

// inOneCase returns a problem, which may be nil, as far as the order's case leaves it one. Payments add up, so a further
// payment and a missing benefit can make up for each other.
func (pr Problems) inOneCase(problem *Problem) *Problem {
	if problem == nil || problem.Waits || !pr.hasOneCase() {
		return problem
	}
	if !problem.explains(pr.openGap, pr.Paid) {
		return nil
	}

	problem.InOrderCase = true
	return problem
}

// explains reports whether the problem contributes to an open gap of the paid revision r.
func (p *Problem) explains(gap account.Gap, r *Revision) bool {
	shown := p.verdictIn(r)
	return gap != account.Gap{} && (shown == 0 || shown == gap.Verdict || gap.Verdict == ledger.VerdictReview)
}

// Missing returns what a payment has bought and the ledger has not spent, as far as the order lacks it, or nil.
func (pr Problems) Missing() (*Payment, []Missing) {
	for _, p := range slices.Backward(pr.history.Payments.Successes()) {
		if problem := pr.OfPayment(p); problem != nil && len(problem.Missing) > 0 {
			return p, problem.Missing
		}
	}
	return nil, nil
}

// AcceptGap records that a person accepts the order as it is.
func AcceptGap(s Standing) {
	h := s.history
	if s.OpenGap == (account.Gap{}) {
		return
	}

	// The lines take the difference into their prices, so that only doubts remain to be accepted.
	h.Owing.Concessions = s.Account.Accept()
	s = s.recomputed()
	h.Case.Accepted, h.Case.Reported = s.OpenGap, account.Gap{}
}

// GivenUp returns the money that the order has let go of so far: that of its returns and goodwill, and the shortfalls that
// a person has accepted or written off. No benefit has a receipt for it.
func (s Standing) GivenUp() int64 {
	return s.Account.Returns.InMoney + max(0, s.Account.Returns.Waived)
}

// ForgetAccepted ends the acceptance of a gap that has changed, so that it does not cover a later one of the same size.
// Neither may what is to collect.
func ForgetAccepted(s Standing) {
	h := s.history
	if !h.HasLines() {
		return
	}

	if left := s.Account.Returns.Concessions; left != h.Owing.Concessions {
		h.Owing.Concessions = left
		s = s.recomputed()
	}

	if !s.isAccepted() {
		h.Case.Accepted = account.Gap{}
	}
	s.forgetUnneeded()
}

// ReportPayments returns the successes that have a problem which nothing reports yet, and marks them as reported.
func ReportPayments(s Standing) (found []Payment) {
	if s.history.IsReservations(s.Benefits) {
		return nil
	}

	for p := range each(s.history.Payments) {
		if !p.Reported && p.Outcome == Succeeded && s.Problems().OfPayment(p).NeedsCase() {
			p.Tracked, p.Reported = true, true
			found = append(found, *p)
		}
	}
	return found
}

// ReportRefunds returns the refunds that have a problem which nothing reports yet, and marks them as reported.
func ReportRefunds(s Standing) (found []*Refund) {
	for r := range each(s.history.Refunds) {
		troubled := s.Problems().OfRefund(r).NeedsCase()
		if troubled && !r.Reported {
			r.Reports++
			found = append(found, r)
		}
		r.Reported = troubled
	}
	return found
}
