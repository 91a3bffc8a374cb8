package revision

import (
	"slices"

	"github.com/coffer-ledger/coffer/ledger"
)

// portion is the part of a benefit that one purchase has added.
type portion struct {
	purchase uint64
	cost     *Cost
	payments []*Payment
	// left is what is not refunded of it.
	left int64
}

// deduct takes up to amount from what is left, and returns how much it took.
func (part *portion) deduct(amount int64) int64 {
	taken := max(0, min(amount, part.left))
	part.left -= taken
	return taken
}

// refunded reports whether every payment is registered, and refunded in full.
func (part *portion) refunded() bool {
	return len(part.payments) > 0 && !slices.ContainsFunc(part.payments, func(p *Payment) bool { return !p.Refunded })
}

// portions divides what an attempt has spent over the purchases.
func (f Funding) portions(benefit string, a *ledger.Attempt) (parts []portion) {
	var before int64
	for _, number := range f.history.Payments.purchases() {
		cost := f.history.Revisions.Find(number).Cost(benefit)
		if cost == nil || cost.Attempt != a.Number {
			continue
		}

		after := max(before, min(cost.Amount, a.Leg.Committed))
		parts = append(parts, portion{purchase: number, cost: cost, payments: f.history.Payments.ofPurchase(number), left: after - before})
		before = after
	}

	// A refund that names its payment lowers what that payment bought.
	rest := a.Leg.Reversed
	for _, rc := range a.StandingRefunds() {
		p := f.history.Payment(f.history.Refunds.paymentOf(rc.ID))
		amount := rc.Outcome.Amount
		for i := range parts {
			if slices.Contains(parts[i].payments, p) || f.history.Refund(rc.ID).ends(parts[i].purchase) {
				taken := parts[i].deduct(amount)
				amount -= taken
				rest -= taken
			}
		}
	}

	// Any other refund since a purchase is taken to follow that purchase's money, if that has gone back.
	for part := range each(parts) {
		if part.refunded() {
			rest -= part.deduct(min(rest, a.Leg.Reversed-part.cost.Refunded))
		}
	}

	// The rest is for the oldest goods.
	for i := range parts {
		rest -= parts[i].deduct(rest)
	}
	return parts
}
