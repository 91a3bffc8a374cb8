package revision

import (
	"fmt"
	"slices"
	"strings"

	"github.com/coffer-ledger/coffer/ledger"
	"github.com/coffer-ledger/coffer/ledger/internal/account"
	"github.com/coffer-ledger/coffer/ledger/money"
)

// A paid order with a total or a reversal has one case for all that keeps it from being shipped.

// Case is the state of that case. It requires store format 6.
type Case struct {
	// Reported is the gap that the latest fact reports, or zero once it has closed. Reports counts those facts.
	Reported account.Gap
	Reports  uint32
	// Accepted is the gap that a person has accepted, or zero. It counts for as long as the order has exactly this gap.
	Accepted account.Gap
}

// hasOneCase reports whether the order has this case, instead of one for each problem.
func (h *History) hasOneCase() bool {
	r := h.judged()
	return r != nil && (r.hasTotal() || h.HasReversal() || h.Case.Reports > 0)
}

// OpenGap returns the gap that needs the order's case, or zero.
func (h *History) OpenGap(benefits Benefits) account.Gap {
	if !h.hasOneCase() {
		return account.Gap{}
	}

	gap := h.compare(benefits)
	if !gap.NeedsPerson() || gap == h.Case.Accepted {
		return account.Gap{}
	}
	return gap
}

// AcceptGap records that a person accepts the order as it is.
func (h *History) AcceptGap(benefits Benefits) {
	gap := h.OpenGap(benefits)
	if gap == (account.Gap{}) {
		return
	}

	if h.HasLines() {
		h.Owing.Concessions = h.Account(benefits).Accept()
		gap = h.OpenGap(benefits)
	}
	h.Case.Accepted, h.Case.Reported = gap, account.Gap{}
}

// ForgetAccepted ends the acceptance of a gap that has changed, so that it does not cover a later one of the same size.
func (h *History) ForgetAccepted(benefits Benefits) {
	if h.HasLines() {
		h.Owing.Concessions = h.Account(benefits).Returns.Concessions
	}
	if !h.isAccepted(benefits) {
		h.Case.Accepted = account.Gap{}
	}
}

func (h *History) isAccepted(benefits Benefits) bool {
	return h.Case.Accepted != account.Gap{} && h.compare(benefits) == h.Case.Accepted
}

// waived returns the Amount of the accepted gap, which is not due again with an edit.
func (h *History) waived(benefits Benefits) int64 {
	if !h.isAccepted(benefits) {
		return 0
	}
	return h.Case.Accepted.Amount
}

// problems returns those of the settled payments, and of the undos that the order's case covers.
func (h *History) problems(benefits Benefits) (found []*Problem) {
	for i := range h.Payments {
		if p := &h.Payments[i]; p.Outcome == Succeeded && p.Settled {
			found = append(found, h.problemOf(p, benefits))
		}
	}
	for i := range h.Refunds {
		if r := &h.Refunds[i]; r.Undone && h.hasOneCase() {
			found = append(found, h.unmovedProblem(r, benefits))
		}
	}
	return slices.DeleteFunc(found, func(p *Problem) bool { return p == nil })
}

// showsAs returns the verdict by which the equation of r shows the problem, or 0 if it cannot show it.
func (p *Problem) showsAs(r *Revision) ledger.Verdict {
	if !r.hasTotal() {
		return 0
	}
	outside := func(m Missing) bool {
		return m.Amount == 0 || m.Attempt == nil || m.Attempt.Leg.Currency != r.Price.Currency
	}

	switch {
	case p.unneeded:
		return ledger.VerdictOverpaid
	case len(p.Missing) > 0 && !slices.ContainsFunc(p.Missing, outside):
		return ledger.VerdictUnderpaid
	default:
		return 0
	}
}

// inOneCase returns a problem, which may be nil, as far as the order's case leaves it one. Payments add up, so a further
// payment and a missing benefit can make up for each other.
func (h *History) inOneCase(problem *Problem, benefits Benefits) *Problem {
	if problem == nil || problem.Waits || !h.hasOneCase() {
		return problem
	}
	if !problem.explains(h.OpenGap(benefits), h.judged()) {
		return nil
	}

	problem.InOrderCase = true
	return problem
}

// explains reports whether the problem contributes to an open gap of the paid revision r.
func (p *Problem) explains(gap account.Gap, r *Revision) bool {
	shown := p.showsAs(r)
	return gap != account.Gap{} && (shown == 0 || shown == gap.Verdict || gap.Verdict == ledger.VerdictReview)
}

// Missing returns what a payment has bought and the ledger has not spent, as far as the order lacks it, or nil.
func (h *History) Missing(benefits Benefits) (*Payment, []Missing) {
	for _, p := range slices.Backward(h.Successes()) {
		if problem := h.Problem(p, benefits); problem != nil && len(problem.Missing) > 0 {
			return p, problem.Missing
		}
	}
	return nil, nil
}

// DescribeGap returns the evidence for an open gap, and the currency of its amount.
func (h *History) DescribeGap(gap account.Gap, benefits Benefits) (evidence, currency string) {
	r := h.judged()

	var parts []string
	switch {
	case r.hasTotal():
		currency = r.Price.Currency
		parts = describeAccount(r.Number, h.accountOf(r, benefits))
	case gap.Verdict == ledger.VerdictUnderpaid:
		parts = []string{fmt.Sprintf("revision %d states no total, and a payment that it needs is missing", r.Number)}
	default:
		parts = []string{fmt.Sprintf("revision %d states no total, so its payments cannot be checked", r.Number)}
	}

	if twice := h.findRefund(h.reversesPayout); twice != nil {
		const format = "payment %s was paid out in full and also reversed (%s), so the customer has got money back twice"
		parts = append(parts, fmt.Sprintf(format, ledger.Excerpt(twice.Request.Payment), ledger.Excerpt(twice.ID)))
	}

	for _, problem := range h.problems(benefits) {
		if problem.explains(gap, r) {
			parts = append(parts, problem.Reason)
		}
	}
	return strings.Join(parts, "; "), currency
}

func describeAccount(number uint64, a account.Account) (parts []string) {
	text := func(amount int64) string { return money.Text(amount, a.Price.Currency) }

	const format = "revision %d costs %s, benefits have paid %s, and payments %s"
	parts = append(parts, fmt.Sprintf(format, number, text(a.Total), text(a.Benefits.Spent), text(a.Settled.Amount)))

	if credited := a.Returns.Credited; credited > 0 {
		parts = append(parts, text(credited)+" have gone back as store credit or outside Coffer")
	}
	if a.Owed > 0 {
		parts = append(parts, text(a.Owed)+" are owed for returns")
	}
	if a.Returns.HasLines && a.Gap.Amount < 0 && a.PaidBack() > a.Returns.InMoney {
		parts = append(parts, "payouts exceed the returns, so enter any missing return or goodwill (coffer order refund)")
	}

	for _, p := range a.Money {
		parts = append(parts, describeRows(p, a.Price.Currency)...)
	}

	if a.Settled.Unknown > 0 {
		parts = append(parts, "a payment in another currency or of an unknown amount is not counted")
	}
	if a.Price.Unclear {
		parts = append(parts, "when it was held, a benefit was archived, or a payment or refund had not stated its amount")
	}
	return parts
}
