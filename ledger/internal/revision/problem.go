package revision

import (
	"cmp"
	"fmt"
	"slices"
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
	// InOrderCase is set if the order's one case reports it; see [Case].
	InOrderCase bool

	// unneeded is set if the payment has bought nothing.
	unneeded bool
}

// CodePaidTwice is the code of the problem of a second payment, by which its fact opens a critical case.
const CodePaidTwice = ledger.PaymentIllegalState

// Missing is the unspent part of a cost that was bought. Attempt is nil if the benefit is archived.
type Missing struct {
	Benefit string
	Attempt *ledger.Attempt
	Amount  int64
}

// Note returns the reason of a problem, or "" if p is nil.
func (p *Problem) Note() string {
	if p == nil {
		return ""
	}
	return p.Reason
}

// Problem returns the problem of a payment that has succeeded, or nil. It follows the reservations, so it goes away
// when an operator spends what is missing.
func (h *History) Problem(p *Payment, benefits Benefits) *Problem {
	return h.inOneCase(h.problemOf(p, benefits), benefits)
}

// NeedsCase reports whether p, which may be nil, needs a case of its own.
func (p *Problem) NeedsCase() bool { return p != nil && !p.InOrderCase }

// problemOf is like Problem, but knows nothing of totals.
func (h *History) problemOf(p *Payment, benefits Benefits) *Problem {
	moneyReturned := p.Refunded && !h.otherPartStands(p) || h.isGivenBack(p)

	switch {
	case moneyReturned:
		return nil
	case !p.Bound:
		return &Problem{Waits: true, Reason: "the order has no revision yet"}
	case !p.Settled && h.LacksRevisionOf(p):
		return &Problem{Waits: true, Reason: p.describe("which has not arrived yet or was rejected")}
	case !p.Settled:
		return &Problem{Waits: true, Reason: p.describe("whose other parts are not paid yet")}
	case p.Bought:
		return cmp.Or(h.missing(p, p.Refusal, benefits), h.voidedCredits(p, benefits))
	case p.Fault == SecondPayment && !h.isOneTooMany(p):
		return cmp.Or(h.inherited(p, benefits), h.voidedCredits(p, benefits))
	default:
		return h.boughtNothing(p)
	}
}

// LacksRevisionOf reports whether a payment names a revision that the order has not decided yet.
func (h *History) LacksRevisionOf(p *Payment) bool { return p.Revision > h.Decided }

func (p *Payment) describe(clause string) string {
	return fmt.Sprintf("payment %s is for revision %d, %s", ledger.Excerpt(p.ID), p.Revision, clause)
}

// boughtNothing returns the problem of a payment with a fault, or nil.
func (h *History) boughtNothing(p *Payment) *Problem {
	stale := func(clause string) *Problem {
		return &Problem{Code: ledger.StaleRevision, Reason: p.describe(clause + "; nothing was spent"), unneeded: true}
	}

	switch {
	case p.Fault == UnknownRevision:
		return stale("which the order has never held or no longer remembers")
	case p.Fault == VoidRevision:
		return stale("which is void because an earlier one was paid")
	case p.Fault == EarlierRevision:
		return stale("but a later one is paid")
	case p.Fault == SecondPayment:
		return h.paidTwice(p)
	case p.Fault == PaidTwice && !p.Anonymous && h.paidByOther(p):
		return &Problem{Code: ledger.IllegalState, Reason: p.describe("which another payment has paid; refund one of them"), unneeded: true}
	}
	return nil
}

// paidTwice returns the problem of a payment that has a duplicate.
func (h *History) paidTwice(p *Payment) *Problem {
	clause := "which another payment has paid"
	if p.purchase() != p.Revision {
		clause += fmt.Sprint(" as revision ", p.purchase())
	}

	advice := "; refund one of them"
	switch {
	case h.HasTotal(): // the verdict has the amount, which may be less than either payment
		advice = ""
	case !slices.ContainsFunc(h.duplicates(p, p.purchase()), h.isCaptured):
		advice = "; the refund of that one has returned the benefits, so refund this one too, or hold and commit them again"
	}
	return &Problem{Code: CodePaidTwice, Reason: p.describe(clause + advice), unneeded: true}
}

// inherited returns the problem of a second payment that is the only one left, or nil. Its customer gets the benefits that
// the first payment could not spend.
func (h *History) inherited(p *Payment, benefits Benefits) *Problem {
	first := h.findPayment(func(other *Payment) bool { return other.Bought && other.Revision == p.Original })

	asBuyer := Payment{ID: p.ID, Bought: true, Revision: p.Original}
	if first == nil || h.isGivenBack(&asBuyer) {
		return nil
	}
	return h.missing(p, first.Refusal, benefits)
}

// missing returns the problem of a payment that pays for a purchase, or nil if all that it has paid for is spent.
func (h *History) missing(p *Payment, refusal ledger.Code, benefits Benefits) *Problem {
	r := h.Find(p.purchase())
	if r == nil || !r.isShort(benefits) {
		return nil
	}

	problem := Problem{Code: refusal}
	var texts []string
	for i := range r.Costs {
		cost := &r.Costs[i]
		amount, unspent := benefits.Lacks(cost)
		if notBought := h.beyond(p, cost); notBought > 0 {
			amount -= notBought
			unspent = amount > 0
		}

		if cost.State == Short && unspent {
			m := Missing{Benefit: cost.Benefit, Attempt: benefits.Attempt(cost), Amount: amount}
			problem.Missing = append(problem.Missing, m)
			texts = append(texts, m.describe())
		}
	}
	if len(texts) == 0 {
		return nil
	}

	problem.Reason = p.describe("of which " + strings.Join(texts, ", ") + " could not be spent")
	if refusal != "" {
		problem.Reason += " (" + string(refusal) + ")"
	}
	return &problem
}

// voidedCredits returns the problem of a payment whose commit has spent credits that were taken back while they were
// held, or nil.
func (h *History) voidedCredits(p *Payment, benefits Benefits) (problem *Problem) {
	isOwn := func(id string) bool {
		spender := h.Payment(id)
		inherited := spender != nil && !h.isCaptured(spender)
		unnamed := id == "" && p.Anonymous || id == AnonymousID(p.Revision)
		return id == p.ID || unnamed || inherited
	}

	benefits.eachSpent(func(benefit string, a *ledger.Attempt) {
		for i := range a.Receipts {
			if rc := &a.Receipts[i]; rc.Voided > 0 && isOwn(rc.ID) {
				lost := Missing{Benefit: benefit, Attempt: a, Amount: rc.Voided}
				clause := "of which " + lost.describe() + " had been taken back, and became a debt of its wallet"
				problem = &Problem{Code: ledger.Voided, Reason: p.describe(clause)}
			}
		}
	})
	return problem
}

func (m Missing) describe() string {
	if m.Attempt == nil {
		return ledger.Excerpt(m.Benefit)
	}
	return money.Text(m.Amount, m.Attempt.Leg.Currency) + " of " + ledger.Excerpt(m.Benefit)
}

// Unspent returns how much of a benefit is not spent although the order is said to be paid, by a source that names no
// payment. Only the paid revision counts if there is one: an unpaid edit obliges nobody.
func (h *History) Unspent(benefit string, attempt uint32, benefits Benefits) int64 {
	r := h.Current()
	if paid, ok := h.Paid(); ok {
		r = h.Find(paid)
	}
	cost := r.Cost(benefit)
	if cost == nil || r.End == Released {
		return 0
	}
	if a := benefits.Attempt(cost); a == nil || a.Number != attempt {
		return 0
	}
	amount, _ := benefits.Lacks(cost)
	return amount
}

// Unreported returns the successes that have a problem which nothing reports yet, and marks them as reported.
func (h *History) Unreported(benefits Benefits) (found []Payment) {
	for i := range h.Payments {
		if p := &h.Payments[i]; !p.Reported && p.Outcome == Succeeded && h.Problem(p, benefits).NeedsCase() {
			p.Tracked, p.Reported = true, true
			found = append(found, *p)
		}
	}
	return found
}
