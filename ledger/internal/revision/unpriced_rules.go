package revision

import (
	"fmt"
	"slices"

	"github.com/coffer-ledger/coffer/ledger"
	"github.com/coffer-ledger/coffer/ledger/internal/account"
)

// withoutTotal implements [totalRules] for a revision that states no total. Nothing says what it costs, so a purchase is paid
// for as long as one of its payments has not gone back as a whole.
type withoutTotal struct{ revision *Revision }

func (t withoutTotal) compare(s Standing) account.Gap {
	// An earlier revision had a total, and lacked 10. An edit without a total does not settle that.
	reported := s.history.Case.Reported
	if reported.Amount != 0 && !s.history.refundedAsWhole(t.revision) {
		return reported
	}
	return s.withDoubts(t.comparePayments(s))
}

// comparePayments judges the revision by which payments stand.
func (t withoutTotal) comparePayments(s Standing) account.Gap {
	h, r := s.history, t.revision
	untouched := len(h.Refunds)+len(h.Registered) == 0 && s.Benefits.AnySpent() && s.Money.AllCaptured()
	if untouched {
		return account.Gap{Verdict: ledger.VerdictShip}
	}

	purchase := h.Payments.purchaseOf(r.Number)
	unpaid := !s.hasCapturedPayment(purchase)
	earlierUnpaid := h.Refunds.has(func(refund *Refund) bool {
		p := h.Payment(refund.Request.Payment)
		ofEarlier := refund.Scope == OnePayment && p != nil && p.purchase() < purchase && refund.Revision == purchase
		return ofEarlier && refund.inEffect() && !s.hasCapturedPayment(p.purchase())
	})
	allRefunded := len(r.Costs) > 0 && !slices.ContainsFunc(r.Costs, func(cost Cost) bool { return !s.Benefits.refundedInFull(&cost) })

	switch {
	case h.refundedAsWhole(r):
		return account.Gap{Verdict: ledger.VerdictRefunded}
	case unpaid && !s.Benefits.AnySpent():
		return account.Gap{Verdict: ledger.VerdictUnpaid}
	case unpaid, earlierUnpaid:
		return account.Gap{Verdict: ledger.VerdictUnderpaid}
	case allRefunded:
		return account.Gap{Verdict: ledger.VerdictRefunded}
	}

	// 15 of a payment are disputed, and only a person can tell whether the rest is enough.
	gap := account.Gap{Verdict: ledger.VerdictShip}
	for _, p := range s.Money {
		if b := p.Balance(); b.Reversed > 0 && !b.GoneBack {
			gap.Doubts++
		}
	}
	return gap
}

func (t withoutTotal) describe(s Standing) []string {
	if s.Gap.Verdict == ledger.VerdictUnderpaid {
		return []string{fmt.Sprintf("revision %d states no total, and a payment that it needs is missing", t.revision.Number)}
	}
	return []string{fmt.Sprintf("revision %d states no total, so its payments cannot be checked", t.revision.Number)}
}

func (withoutTotal) verdictOf(*Problem) ledger.Verdict { return 0 }

func (withoutTotal) adviseDuplicate(f Funding, p *Payment) string {
	if slices.ContainsFunc(f.duplicates(p, p.purchase()), f.isCaptured) {
		return "; refund one of them"
	}
	return "; the refund of that one has returned the benefits, so refund this one too, or hold and commit them again"
}

// Only a ReversePayment is a reversal. scopeOf tells the refunds of everything apart.
func (withoutTotal) isReversal(Standing, *ledger.RefundRequest) bool { return false }

func (withoutTotal) scopeOf(s Standing, request *ledger.RefundRequest) (scope Scope, spare, postponed bool) {
	if request.Everything && s.isSpare(request.Payment) {
		return WholeOrder, true, false
	}

	h := s.history
	p := h.Payment(request.Payment)
	chargeback := request.Everything && request.KeepWallets && p != nil && p.Pays()
	if !chargeback {
		return WholeOrder, false, false
	}

	var others []*Payment
	for _, purchase := range h.Payments.purchases() {
		if payments := h.Payments.ofPurchase(purchase); !slices.Contains(payments, p) {
			others = append(others, payments...)
		}
	}

	// If a refund of the whole order has returned what the payment bought, the chargeback matters only after its undo.
	postponed = h.Refunds.has(func(r *Refund) bool { return r.Whole() && r.Scope == WholeOrder && r.Revision >= p.purchase() })

	switch {
	case len(others) == 0:
		return WholeOrder, false, false
	case postponed, slices.ContainsFunc(others, s.isCaptured):
		return OnePayment, false, postponed
	default:
		return LastPayment, false, false
	}
}

// Only a payment of its own pays for the revision.
func (withoutTotal) isCoveredWithout(Standing, map[string]int64) bool { return false }

func (t withoutTotal) spendsAgain(s Standing, r *Refund, reversed account.Payment) bool {
	replaced := s.isFunded(s.history.Payment(reversed.ID).purchase())
	paidAsOtherVersion := t.revision.Number > r.Revision && !t.revision.adds(s.history.Revisions.Find(r.Revision))
	return reversed.Balance().Captured || replaced || paidAsOtherVersion
}

// BoughtBy returns how much of a benefit is still spent only because of the given payment. A duplicate keeps as much
// spent as its own revision states, which is all of it unless that customer paid more for a smaller discount.
func (f Funding) BoughtBy(payment, benefit string, a *ledger.Attempt) (amount int64) {
	p := f.history.Payment(payment)
	for _, part := range f.portions(benefit, a, nil) {
		if !slices.Contains(part.payments, p) {
			continue
		}

		own := part.left
		for _, other := range f.duplicates(p, part.purchase) {
			unspent := max(0, part.cost.Amount-a.Leg.Committed) // after a late payment
			own = min(own, max(0, f.history.Revisions.beyond(other, part.cost)-unspent))
		}
		amount += own
	}
	return amount
}
