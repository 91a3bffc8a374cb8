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

// cost is the part of a benefit that one purchase has added.
type cost struct {
	purchase uint64
	line     *Line
	payers   []*Payment
	// left is what is not refunded of it.
	left int64
}

// deduct takes up to amount from what is left, and returns how much it took.
func (c *cost) deduct(amount int64) int64 {
	taken := max(0, min(amount, c.left))
	c.left -= taken
	return taken
}

// refunded reports whether every payer is a registered payment that is refunded in full.
func (c *cost) refunded() bool {
	return len(c.payers) > 0 && !slices.ContainsFunc(c.payers, func(p *Payment) bool { return !p.Refunded })
}

// costs divides what an attempt has spent over the purchases. registered gives the payments of registered refunds, by
// refund ID, and may be nil.
func (h *History) costs(benefit string, a *ledger.Attempt, registered map[string]string) (costs []cost) {
	var before int64
	for _, number := range h.purchases() {
		l := h.Find(number).Line(benefit)
		if l == nil || l.Attempt != a.Number {
			continue
		}

		after := max(before, min(l.Amount, a.Leg.Committed))
		costs = append(costs, cost{purchase: number, line: l, payers: h.payers(number), left: after - before})
		before = after
	}

	// A refund that names its payment lowers what that payment bought.
	rest := a.Leg.Reversed
	for _, rc := range a.StandingRefunds() {
		p := h.Payment(cmp.Or(registered[rc.ID], h.paymentOfRefund(rc.ID)))
		amount := rc.Outcome.Amount
		for i := range costs {
			if slices.Contains(costs[i].payers, p) || h.Refund(rc.ID).ends(costs[i].purchase) {
				taken := costs[i].deduct(amount)
				amount -= taken
				rest -= taken
			}
		}
	}

	// Any other refund since a purchase is taken to follow that purchase's money, if that has gone back.
	for i := range costs {
		if c := &costs[i]; c.refunded() {
			rest -= c.deduct(min(rest, a.Leg.Reversed-c.line.Refunded))
		}
	}

	// The rest is for the oldest goods.
	for i := range costs {
		rest -= costs[i].deduct(rest)
	}
	return costs
}

func (h *History) paymentOfRefund(id string) string {
	if r := h.Refund(id); r != nil {
		return r.Request.Payment
	}
	return ""
}
