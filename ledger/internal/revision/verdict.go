package revision

import (
	"slices"
	"time"

	"github.com/coffer-ledger/coffer/ledger"
	"github.com/coffer-ledger/coffer/ledger/internal/account"
)

// Bill returns the order's total, what is due, and the verdict. The history must be started.
func (h *History) Bill(now time.Time, benefits Benefits) ledger.Bill {
	current, paid := h.Current(), h.judged()
	bill := ledger.Bill{HoldsEnded: h.holdsEnded(current, now, benefits), Owed: h.Owed(benefits)}

	shown := current
	onOffer := h.Unpaid(current.Number) && current.End != Released
	if paid != nil && !onOffer {
		shown = paid
	}
	if shown.hasTotal() {
		a := h.accountOf(shown, benefits)
		bill.Total, bill.Currency = new(a.Total), shown.Price.Currency
		if due, known := a.Due(h.notToCharge(bill.Currency, benefits)); known {
			bill.Due = &due
		}
	}

	gap := h.compare(benefits)
	bill.Verdict = h.verdict(gap, benefits)
	if paid != nil && bill.Verdict != ledger.VerdictUnpaid {
		bill.Revision = paid.Number
	}
	if bill.Verdict == ledger.VerdictUnderpaid || bill.Verdict == ledger.VerdictOverpaid {
		bill.Difference = gap.Size()
	}
	return bill
}

// holdsEnded reports whether a payment for r might not find the benefits that r states.
func (h *History) holdsEnded(r *Revision, now time.Time, benefits Benefits) bool {
	if r.End != Live || h.ended(r.Number) || h.refundedAsWhole(r) {
		return true
	}

	return slices.ContainsFunc(r.Costs, func(cost Cost) bool {
		_, unspent := benefits.Lacks(&cost)
		return cost.State == Open && unspent && (!benefits.IsHeld(&cost) || benefits.Attempt(&cost).Overdue(now))
	})
}

// verdict completes the result of compare with what a person has accepted, and with what is still undecided.
func (h *History) verdict(gap account.Gap, benefits Benefits) ledger.Verdict {
	verdict := gap.Verdict
	if gap == h.Case.Accepted {
		verdict = ledger.VerdictShip

		allLinesBack := h.HasLines() && h.Account(benefits).Returns.AllGoodsBack
		if allLinesBack || h.refundedAsWhole(h.judged()) {
			verdict = ledger.VerdictRefunded
		}
	}

	settled := verdict == ledger.VerdictShip || verdict == ledger.VerdictUnpaid
	if settled && h.hasUndecided(benefits) || h.findRefund(h.isBlocked) != nil {
		return ledger.VerdictReview
	}
	return verdict
}

// isBlocked reports whether a payment has gone back with r, which cannot be booked yet, as for lack of an approval.
func (h *History) isBlocked(r *Refund) bool {
	return r.Waits() && r.Request.Everything && h.isSettledSuccess(r.Request.Payment)
}

// hasUndecided reports whether money has moved in a way that compare does not count. Each has a case of its own.
func (h *History) hasUndecided(benefits Benefits) bool {
	_, paid := h.Paid()

	uncounted := func(p *Payment) bool {
		outside := !h.arrived(p) || p.Settled && !paid
		return p.Outcome == Succeeded && outside && h.problemOf(p, benefits) != nil
	}
	stuck := func(r *Refund) bool { return r.Undone && !h.hasOneCase() && h.unmovedProblem(r, benefits) != nil }
	return h.findPayment(uncounted) != nil || h.findRefund(stuck) != nil
}

// compare compares the paid revision with what the customer has given.
func (h *History) compare(benefits Benefits) (gap account.Gap) {
	r := h.judged()
	switch {
	case r == nil:
		return account.Gap{Verdict: ledger.VerdictUnpaid}
	case r.hasTotal():
		gap = h.accountOf(r, benefits).Gap
	case h.Case.Reported.Amount != 0 && !h.refundedAsWhole(r): // an edit without a total settles no difference
		return h.Case.Reported
	default:
		gap = h.comparePayers(r, benefits)
	}

	for _, problem := range h.problems(benefits) {
		if problem.showsAs(r) == 0 {
			gap.Doubts++
		}
	}

	overdrawn := len(h.Rows) > 0 && slices.ContainsFunc(h.Money(), account.Payment.IsOverdrawn)
	if overdrawn || h.findRefund(h.reversesPayout) != nil {
		gap.Doubts++
	}
	if gap.Doubts > 0 && !gap.NeedsPerson() {
		gap.Verdict = ledger.VerdictReview
	}
	return gap
}

// comparePayers judges a revision without a total, by which payments stand.
func (h *History) comparePayers(r *Revision, benefits Benefits) account.Gap {
	untouched := len(h.Refunds)+len(h.Registered) == 0 && benefits.AnySpent() && h.Money().AllCaptured()
	if untouched {
		return account.Gap{Verdict: ledger.VerdictShip}
	}

	purchase := h.purchaseOf(r.Number)
	unpaid := !h.hasCapturedPayer(purchase)
	earlierUnpaid := h.findRefund(func(refund *Refund) bool {
		p := h.Payment(refund.Request.Payment)
		ofEarlier := refund.Scope == OnePayment && p != nil && p.purchase() < purchase && refund.Revision == purchase
		return ofEarlier && refund.inEffect() && !h.hasCapturedPayer(p.purchase())
	}) != nil
	allRefunded := len(r.Costs) > 0 && !slices.ContainsFunc(r.Costs, func(cost Cost) bool { return !benefits.refundedInFull(&cost) })

	switch {
	case h.refundedAsWhole(r):
		return account.Gap{Verdict: ledger.VerdictRefunded}
	case unpaid && !benefits.AnySpent():
		return account.Gap{Verdict: ledger.VerdictUnpaid}
	case unpaid, earlierUnpaid:
		return account.Gap{Verdict: ledger.VerdictUnderpaid}
	case allRefunded:
		return account.Gap{Verdict: ledger.VerdictRefunded}
	}

	gap := account.Gap{Verdict: ledger.VerdictShip}
	for _, p := range h.Money() {
		if b := p.Balance(); b.Reversed > 0 && !b.GoneBack {
			gap.Doubts++
		}
	}
	return gap
}
