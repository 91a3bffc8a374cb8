package revision

import (
	"cmp"
	"slices"

	"github.com/coffer-ledger/coffer/ledger"
)

// A purchase is a paid revision. The first one buys the order, and each later one buys what it adds.

// purchases returns the numbers of the paid revisions, in ascending order.
func (h *History) purchases() (numbers []uint64) {
	for i := range h.Payments {
		if p := &h.Payments[i]; p.Bought {
			numbers = append(numbers, p.Revision)
		}
	}

	slices.Sort(numbers)
	return slices.Compact(numbers)
}

// purchase returns the purchase that p has paid for, given that it [Payment.Pays].
func (p *Payment) purchase() uint64 {
	if p.Fault == SecondPayment {
		return p.Original
	}
	return p.Revision
}

// payers returns the payments that have paid for a purchase, oldest first. Each appears once, by name if it has one.
func (h *History) payers(purchase uint64) (payers []*Payment) {
	for i := range h.Payments {
		p := &h.Payments[i]
		if !p.Pays() || p.purchase() != purchase {
			continue
		}

		switch {
		case p.Payer != "":
			payers = append(payers, cmp.Or(h.Payment(p.Payer), p))
		case !p.Anonymous && !p.Claimed, p.unclaimed():
			payers = append(payers, p)
		}
	}
	return payers
}

// RemembersPurchases reports whether the history still has every paid revision.
func (h *History) RemembersPurchases() bool {
	return !slices.ContainsFunc(h.purchases(), func(number uint64) bool { return h.Find(number) == nil })
}

// portion is the part of a benefit that one purchase has added.
type portion struct {
	purchase uint64
	cost     *Cost
	payers   []*Payment
	// left is what is not refunded of it.
	left int64
}

// deduct takes up to amount from what is left, and returns how much it took.
func (part *portion) deduct(amount int64) int64 {
	taken := max(0, min(amount, part.left))
	part.left -= taken
	return taken
}

// refunded reports whether every payer is a registered payment that is refunded in full.
func (part *portion) refunded() bool {
	return len(part.payers) > 0 && !slices.ContainsFunc(part.payers, func(p *Payment) bool { return !p.Refunded })
}

// portions divides what an attempt has spent over the purchases. registered gives the payments of registered refunds, by
// refund ID, and may be nil.
func (h *History) portions(benefit string, a *ledger.Attempt, registered map[string]string) (parts []portion) {
	var before int64
	for _, number := range h.purchases() {
		cost := h.Find(number).Cost(benefit)
		if cost == nil || cost.Attempt != a.Number {
			continue
		}

		after := max(before, min(cost.Amount, a.Leg.Committed))
		parts = append(parts, portion{purchase: number, cost: cost, payers: h.payers(number), left: after - before})
		before = after
	}

	// A refund that names its payment lowers what that payment bought.
	rest := a.Leg.Reversed
	for _, rc := range a.StandingRefunds() {
		p := h.Payment(cmp.Or(registered[rc.ID], h.paymentOfRefund(rc.ID)))
		amount := rc.Outcome.Amount
		for i := range parts {
			if slices.Contains(parts[i].payers, p) || h.Refund(rc.ID).ends(parts[i].purchase) {
				taken := parts[i].deduct(amount)
				amount -= taken
				rest -= taken
			}
		}
	}

	// Any other refund since a purchase is taken to follow that purchase's money, if that has gone back.
	for i := range parts {
		if part := &parts[i]; part.refunded() {
			rest -= part.deduct(min(rest, a.Leg.Reversed-part.cost.Refunded))
		}
	}

	// The rest is for the oldest goods.
	for i := range parts {
		rest -= parts[i].deduct(rest)
	}
	return parts
}

func (h *History) paymentOfRefund(id string) string {
	if r := h.Refund(id); r != nil {
		return r.Request.Payment
	}
	return ""
}
