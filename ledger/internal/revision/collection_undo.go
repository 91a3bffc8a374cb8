package revision

import (
	"fmt"

	"github.com/coffer-ledger/coffer/ledger"
)

// A collection that was recorded by mistake is undone by a reversal that says so. An order has 90 to collect, and 50 are
// recorded:
//
//	                             payments  to collect  verdict
//	the bank takes the 50 back          0          40  underpaid by 50
//	the 50 were never received          0          90  ship
//
// No benefit moves, because a collection has bought none.

// FollowsPurchase reports whether the revision of p was bought without p. The first collection after a commit with a date
// claims that commit, but has spent nothing.
func (h *History) FollowsPurchase(p *Payment) bool {
	return !p.Bought || h.IsBoughtOnCredit(p.Revision)
}

// IsUndoneCollection reports whether a payment was recorded by mistake.
func (h *History) IsUndoneCollection(payment string) bool {
	return h.Refunds.has(func(r *Refund) bool {
		return r.Request.NeverReceived && r.Request.Payment == payment && r.reversesNow()
	})
}

// CheckUndoCollection rejects a payment that is no collection, or that Coffer knows to have been received.
func CheckUndoCollection(s Standing, payment string) *ledger.Rejection {
	reject := func(message, instead string) *ledger.Rejection {
		return &ledger.Rejection{Code: ledger.IllegalState, Field: "payment_id", Value: ledger.Excerpt(payment), Message: message, Instead: instead}
	}
	const reverseIt = "if its money has gone back, report a reversal (coffer order reverse-payment)"

	h := s.history
	if !h.Payments.isSettledSuccess(payment) {
		return reject("is not a payment of the order", "list its payments (coffer order get)")
	}

	p := h.Payment(payment)
	m := s.MoneyOf(p)

	switch {
	case !h.FollowsPurchase(p) || !s.InForce.hasLines():
		return reject("is not a collection, which follows the commit that has bought the order's priced lines", reverseIt)
	case h.IsUndoneCollection(payment):
		return reject("is undone already", "record the right collection under a new payment ID")
	case p.IsRegistered() || len(m.Rows) > 0:
		return reject("was confirmed by its provider or by a statement", reverseIt)
	case m.Balance().Left != m.Amount:
		// 90 were recorded, and 36 of them paid out. Without the payment, the order would forget the 36.
		return reject("has given money back", "undo its payouts and reversals first")
	}
	return nil
}

// IsCollection reports whether a payment can be undone as a mistaken collection.
func (s Standing) IsCollection(payment string) bool { return CheckUndoCollection(s, payment) == nil }

// UndoCollection adds r, whose payment [CheckUndoCollection] has accepted, to the order's refunds.
func UndoCollection(before Standing, r Refund) {
	h := before.history
	KeepBenefits(before.Funding, &r)
	h.Refunds = append(h.Refunds, r)

	after := before.recomputed()
	paid := after.InForce
	if paid.CollectBy.IsZero() {
		return
	}

	// The mistake may have had consequences. A collection of 90 has revoked a write-off of 90, or made the shop pay out 36 of
	// another payment for a return. All that its undo adds to the shortfall is to collect.
	added := after.Account.Shortfall() - before.Account.Shortfall()
	wanted := before.Account.ToCollect + added

	// If it seemed to repay a chargeback of 90, the order is underpaid again.
	wanted = min(wanted, after.Account.Shortfall()-after.chargedBack())

	if wanted > after.Account.ToCollect {
		paid.WrittenOff -= wanted - Lines{after, paid}.outstanding()
	}
}

// chargedBack returns what reversals have taken of the payments that were received.
func (s Standing) chargedBack() (sum int64) {
	for _, p := range s.Money {
		if !s.history.IsUndoneCollection(p.ID) {
			sum += p.Balance().Reversed
		}
	}
	return sum
}

// CheckUndoneCollections is for the audit. It returns an error if the undo of a collection does more than reverse its payment.
func (h *History) CheckUndoneCollections() error {
	for r := range each(h.Refunds) {
		movesOnlyMoney := r.Reversal != nil && r.Priced && r.Scope == NoBenefit && len(r.Shares) == 0
		if r.Request.NeverReceived && !movesOnlyMoney {
			return fmt.Errorf("refund %s undoes a collection, but is not a reversal that leaves every benefit spent", ledger.Excerpt(r.ID))
		}
	}
	return nil
}
