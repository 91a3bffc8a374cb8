package revision

import (
	"cmp"
	"fmt"
	"strings"

	"github.com/coffer-ledger/coffer/ledger"
	"github.com/coffer-ledger/coffer/ledger/internal/account"
	"github.com/coffer-ledger/coffer/ledger/money"
)

// Problems finds out why a payment has not spent all of its revision, or a refund has not moved all of its shares. Nothing
// stores a problem, so it goes away with its cause.
type Problems struct {
	Funding
	benefits Benefits
	openGap  account.Gap
}

// Problems returns the problems of the order.
func (s Standing) Problems() Problems { return Problems{s.Funding, s.Benefits, s.OpenGap} }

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

// OfPayment returns the problem of a payment that has succeeded, or nil. It follows the reservations, so it goes away
// when an operator spends what is missing.
func (pr Problems) OfPayment(p *Payment) *Problem {
	return pr.inOneCase(pr.withoutEquation(p))
}

// NeedsCase reports whether p, which may be nil, needs a case of its own.
func (p *Problem) NeedsCase() bool { return p != nil && !p.InOrderCase }

// withoutEquation is like OfPayment, but knows nothing of totals.
func (pr Problems) withoutEquation(p *Payment) *Problem {
	goneBack := p.Refunded && !pr.history.Payments.otherPartStands(p) || pr.isGivenBack(p)

	switch {
	case goneBack:
		return nil
	case !p.Bound:
		return &Problem{Waits: true, Reason: "the order has no revision yet"}
	case !p.Settled && pr.history.LacksRevisionOf(p):
		return &Problem{Waits: true, Reason: p.describe("which has not arrived yet or was rejected")}
	case !p.Settled:
		return &Problem{Waits: true, Reason: p.describe("whose other parts are not paid yet")}
	case p.Bought:
		return cmp.Or(pr.unspent(p, p.Refusal), pr.voidedCredits(p))
	case p.Fault == SecondPayment && !pr.isOneTooMany(p):
		return cmp.Or(pr.inherited(p), pr.voidedCredits(p))
	default:
		return pr.boughtNothing(p)
	}
}

func (p *Payment) describe(clause string) string {
	return fmt.Sprintf("payment %s is for revision %d, %s", ledger.Excerpt(p.ID), p.Revision, clause)
}

// boughtNothing returns the problem of a payment with a fault, or nil.
func (pr Problems) boughtNothing(p *Payment) *Problem {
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
		return pr.paidTwice(p)
	case p.Fault == PaidTwice && !p.Anonymous && pr.paidByOther(p):
		return &Problem{Code: ledger.IllegalState, Reason: p.describe("which another payment has paid; refund one of them"), unneeded: true}
	}
	return nil
}

// paidTwice returns the problem of a payment that has a duplicate.
func (pr Problems) paidTwice(p *Payment) *Problem {
	clause := "which another payment has paid"
	if p.purchase() != p.Revision {
		clause += fmt.Sprint(" as revision ", p.purchase())
	}

	return &Problem{Code: CodePaidTwice, Reason: p.describe(clause), unneeded: true}
}

// inherited returns the problem of a second payment that is the only one left, or nil. Its customer gets the benefits that
// the first payment could not spend.
func (pr Problems) inherited(p *Payment) *Problem {
	buyer := pr.history.Payments.find(func(other *Payment) bool { return other.Bought && other.Revision == p.Original })

	asBuyer := Payment{ID: p.ID, Bought: true, Revision: p.Original}
	if buyer == nil || pr.isGivenBack(&asBuyer) {
		return nil
	}
	return pr.unspent(p, buyer.Refusal)
}

// unspent returns the problem of a payment that pays for a purchase, or nil if all that it has paid for is spent.
func (pr Problems) unspent(p *Payment, refusal ledger.Code) *Problem {
	r := pr.history.Revisions.Find(p.purchase())
	if r == nil || !r.isShort(pr.benefits) {
		return nil
	}

	problem := Problem{Code: refusal}
	var texts []string
	for cost := range r.EachCost() {
		amount, unspent := pr.benefits.Lacks(cost)
		if notBought := pr.history.Revisions.beyond(p, cost); notBought > 0 {
			amount -= notBought
			unspent = amount > 0
		}

		if cost.State == Short && unspent {
			m := Missing{Benefit: cost.Benefit, Attempt: pr.benefits.Attempt(cost), Amount: amount}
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
func (pr Problems) voidedCredits(p *Payment) (problem *Problem) {
	isOwn := func(id string) bool {
		spender := pr.history.Payment(id)
		inherited := spender != nil && !pr.isCaptured(spender)
		unnamed := id == "" && p.Anonymous || id == AnonymousID(p.Revision)
		return id == p.ID || unnamed || inherited
	}

	pr.benefits.eachSpent(func(benefit string, a *ledger.Attempt) {
		for rc := range each(a.Receipts) {
			if rc.Voided > 0 && isOwn(rc.ID) {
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
