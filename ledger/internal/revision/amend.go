package revision

import (
	"slices"

	"github.com/coffer-ledger/coffer/ledger"
)

// Amended reports whether a command on one benefit has changed the reservation since the order last saw it.
func Amended(res *ledger.Reservation) bool {
	return res.Amended || !res.InCart && len(res.Attempts) > 0
}

// Postpones reports whether a benefit was released while a registered payment for it is in flight. The customer pays for
// the benefit all the same, so the release amends the revision only if the payment does not succeed.
func (h *History) Postpones(res *ledger.Reservation) bool {
	r := h.Current()
	cost := r.Cost(res.Key.Benefit)
	if cost == nil || cost.State != Open || !justReleased(Latest(res)) {
		return false
	}

	registeredInFlight := func(p *Payment) bool { return p.IsRegistered() && p.pins() }
	return h.pinned(r) && h.hasPayment(r.Number, registeredInFlight)
}

// justReleased reports whether nothing but refunds has followed a release of a, which may be nil. The repair of a
// chargeback releases an edit in order to refund, and the edit's own payment may still succeed.
func justReleased(a *ledger.Attempt) bool {
	if a == nil {
		return false
	}

	for i := range slices.Backward(a.Receipts) {
		if op := a.Receipts[i].Op; op != ledger.OpReverse {
			return op == ledger.OpRelease
		}
	}
	return false
}

// Amend folds the commands on single benefits into the current revision.
func (h *History) Amend(benefits Benefits) {
	var changed Benefits
	for _, res := range benefits {
		if Amended(res) && !h.Postpones(res) {
			changed = append(changed, res)
		}
	}

	r := h.Current()
	if slices.ContainsFunc(changed, isActive) {
		r.reopen(benefits)
	}
	for _, res := range changed {
		r.amend(res)
	}

	for _, id := range changed.paymentIDs(anyCommit) {
		h.ensureCommit(id, r, benefits)
	}
}

func isActive(res *ledger.Reservation) bool { return Active(res) != nil }

// reopen makes an ended revision live again. What the caller has released is no longer part of it.
func (r *Revision) reopen(benefits Benefits) {
	if r.End == Released {
		r.dropOpenCosts()
		for _, res := range benefits {
			if isActive(res) {
				r.amend(res)
			}
		}
	}
	r.End = Live
}

// amend makes the cost of a benefit say what its reservation does.
func (r *Revision) amend(res *ledger.Reservation) {
	key := res.Key.Benefit

	switch a, cost := InCart(res), r.Cost(key); {
	case a == nil:
		r.Costs = slices.DeleteFunc(r.Costs, func(cost Cost) bool { return cost.Benefit == key })
	case cost != nil:
		*cost = cost.amended(a)
	default:
		r.Costs = append(r.Costs, Cost{Benefit: key}.amended(a))
		r.sortCosts()
	}
}

// amended returns the cost as it follows from the benefit's attempt.
func (cost Cost) amended(a *ledger.Attempt) Cost {
	next := Cost{Benefit: cost.Benefit, Attempt: a.Number, Amount: Taken(a) + a.Leg.Lapsed, Refunded: a.Leg.Reversed, Before: cost.Before}
	if !a.State.HoldsMoney() {
		next.Amount = a.Leg.Amount
	}

	switch same := cost.Attempt == a.Number; {
	case same && cost.State == Short: // an operator may spend what is missing in several steps
		next.Amount = max(cost.Amount, a.Leg.Committed)
		next.Refunded = cost.Refunded
		next.State = Short

	case IsPaid(a) && next.Amount == a.Leg.Committed:
		next.State = Spent

	case same && cost.State == Open: // the rest of the hold may belong to a pinned revision
		next.Amount = max(min(cost.Amount, next.Amount), a.Leg.Committed)
		next.Refunded = cost.Refunded
	}
	return next
}

// ensureCommit binds a payment that has committed single benefits. It has bought r if nothing else of r is open.
func (h *History) ensureCommit(id string, r *Revision, benefits Benefits) {
	complete := !r.open(benefits)

	// A commit without a payment ID has no later messages to bind, so it matters only as the purchase.
	purchase := complete && h.Unpaid(r.Number)
	if id == "" && !purchase {
		return
	}

	// The ID of a reclaim may be the operator's own. If it counted as a payment of 40, the webhook would bring 40 too much.
	provisional := h.Format7 && r.hasTotal() && h.Payment(id) == nil && !slices.Contains(benefits.paymentIDs(isCommit), id)
	if provisional && !purchase {
		return
	}

	p := h.ensure(id, r.Number)
	p.Provisional = p.Provisional || provisional

	// As a buyer, a repair would keep the order paid after its real payment has gone back.
	isRepair := p.Outcome != Succeeded && r.reclaimsMissing(id, benefits)
	if isRepair {
		return
	}

	if complete && !p.Bought && p.Revision == r.Number {
		h.buy(p, r, benefits)
		p.Settled = true
	}
}

// reclaimsMissing reports whether id is that of a reclaim of something that the purchase of r could not spend.
func (r *Revision) reclaimsMissing(id string, benefits Benefits) bool {
	return slices.ContainsFunc(r.Costs, func(cost Cost) bool {
		return cost.State == Short && Receipt(benefits.Attempt(&cost), ledger.OpReclaim, id) != nil
	})
}

// Adopt starts the history of an order that has reservations from before it had one: those of commands on single
// benefits, or of revisions in store format 3. released is set if the order's last command was a ReleaseOrder. It does
// nothing if there is nothing to adopt.
func (h *History) Adopt(benefits Benefits, released bool) {
	r := Revision{Number: h.Accepted}
	for _, res := range benefits {
		r.amend(res)
	}

	var buyers []string
	switch {
	case h.Accepted > 0:
		h.Revisions, buyers = fromFormat3(r, benefits, released)
	case len(r.Costs) > 0:
		h.Revisions, buyers = []Revision{r}, benefits.paymentIDs(anyCommit)
	default:
		return
	}

	// The rules for single benefits have dealt with the payments that are decided.
	h.Payments = slices.DeleteFunc(h.Payments, func(p Payment) bool { return !p.Bound && p.Outcome.final() })
	h.bindWaiting(r.Number)

	for _, id := range buyers {
		h.ensureCommit(id, &h.Revisions[0], benefits)
	}
}

// Folded returns the history as its next command will see it, and leaves h as it is.
func (h *History) Folded(benefits Benefits) *History {
	if !slices.ContainsFunc(benefits, Amended) {
		return h
	}

	folded := *h
	folded.Payments, folded.Revisions = slices.Clone(h.Payments), slices.Clone(h.Revisions)
	for i := range folded.Revisions {
		folded.Revisions[i].Costs = slices.Clone(h.Revisions[i].Costs)
	}

	folded.Amend(benefits)
	return &folded
}
