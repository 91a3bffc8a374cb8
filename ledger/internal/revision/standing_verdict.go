package revision

import (
	"slices"
	"time"

	"github.com/coffer-ledger/coffer/ledger"
	"github.com/coffer-ledger/coffer/ledger/internal/account"
)

// Bill returns the order's total, what is due, and the verdict. The history must be started, and only an order has
// a verdict. During an unpaid edit, the
// total and what is due are those of the edit, while the verdict and what is owed are those of the paid revision.
func (s Standing) Bill(now time.Time) ledger.Bill {
	current, paid := s.history.Current(), s.Paid
	bill := ledger.Bill{HoldsEnded: s.holdsEnded(current, now), Owed: s.Owed}
	bill.ToCollect, bill.CollectBy, bill.WrittenOff = s.Account.ToCollect, s.CollectBy(), s.Account.WrittenOff()

	shown := current
	onOffer := s.history.Payments.Unpaid(current.Number) && current.End != Released
	if paid != nil && !onOffer {
		shown = paid
	}
	if shown.hasTotal() {
		a := s.accountOf(shown)
		bill.Total, bill.Currency = new(a.Total), shown.Price.Currency
		if due, known := a.Due(s.notToCharge(bill.Currency)); known {
			bill.Due = &due
		}
	}

	if !s.history.IsOrder() {
		return bill
	}

	bill.Verdict = s.verdict()
	if paid != nil && bill.Verdict != ledger.VerdictUnpaid {
		bill.Revision = paid.Number
	}
	if bill.Verdict == ledger.VerdictUnderpaid || bill.Verdict == ledger.VerdictOverpaid {
		bill.Difference = s.Gap.Size()
	}
	return bill
}

// holdsEnded reports whether a payment for r might not find the benefits that r states.
func (s Standing) holdsEnded(r *Revision, now time.Time) bool {
	if r.End != Live || s.ended(r.Number) || s.history.refundedAsWhole(r) {
		return true
	}

	return slices.ContainsFunc(r.Costs, func(cost Cost) bool {
		return s.Benefits.isUnspent(&cost, Open) && (!s.Benefits.IsHeld(&cost) || s.Benefits.Attempt(&cost).Overdue(now))
	})
}

// verdict completes the gap with what a person has accepted, and with what is still undecided.
func (s Standing) verdict() ledger.Verdict {
	verdict := s.Gap.Verdict
	if s.isAccepted() {
		verdict = ledger.VerdictShip
		if s.Account.Returns.AllGoodsBack || s.history.refundedAsWhole(s.Paid) {
			verdict = ledger.VerdictRefunded
		}
	}

	settled := verdict == ledger.VerdictShip || verdict == ledger.VerdictUnpaid
	if settled && s.hasUndecided() || s.history.Refunds.has(s.history.isBlocked) || len(s.Foreign) > 0 {
		return ledger.VerdictReview
	}
	return verdict
}

// hasUndecided reports whether money has moved in a way that the gap does not count. Each has a case of its own.
func (s Standing) hasUndecided() bool {
	_, paid := s.history.Payments.LastPurchase()

	uncounted := func(p *Payment) bool {
		outside := !s.history.arrived(p) || p.Settled && !paid
		return p.Outcome == Succeeded && outside && s.Problems().withoutEquation(p) != nil
	}

	return s.history.Payments.find(uncounted) != nil
}

// withDoubts counts what the amount of a gap cannot show. An order that would ship then needs a review.
func (s Standing) withDoubts(gap account.Gap) account.Gap {
	for _, problem := range s.Problems().all() {
		if problem.verdictIn(s.Paid) == 0 {
			gap.Doubts++
		}
	}

	overdrawn := slices.ContainsFunc(s.Money, account.Payment.IsOverdrawn)
	if overdrawn || s.history.Refunds.has(s.reversesPayout) {
		gap.Doubts++
	}

	if gap.Doubts > 0 && !gap.NeedsPerson() {
		gap.Verdict = ledger.VerdictReview
	}
	return gap
}

// isAccepted reports whether a person has accepted the order's gap.
func (s Standing) isAccepted() bool { return s.Gap == s.history.Case.Accepted }
