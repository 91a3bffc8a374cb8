package revision

import (
	"slices"

	"github.com/coffer-ledger/coffer/ledger"
	"github.com/coffer-ledger/coffer/ledger/internal/ownid"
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
	return h.Payments.pinned(r) && h.Payments.has(r.Number, registeredInFlight)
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
func (st Settlement) Amend() {
	var changed Benefits
	for _, res := range st.benefits {
		if Amended(res) && !st.Postpones(res) {
			changed = append(changed, res)
		}
	}

	r := st.Current()
	checked := r.checkedCommits(changed)

	if slices.ContainsFunc(changed, isActive) {
		r.reopen(st.benefits)
	}
	for _, res := range changed {
		r.amend(res)
	}

	for _, id := range changed.paymentIDs(anyCommit) {
		// A cart of 100 has expired, and a person reclaims its coupon of 10. Nobody has paid the other 90.
		mayBuy := !st.awaitsPayment() || slices.Contains(checked, id)
		st.ensureCommit(id, r, mayBuy)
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

// ensureCommit binds a payment that has committed single benefits. If it may buy r, it does so once nothing of r is open.
func (st Settlement) ensureCommit(id string, r *Revision, mayBuy bool) {
	complete := mayBuy && !r.open(st.benefits)

	// A commit without a payment ID has no later messages to bind, so it matters only as the purchase.
	purchase := complete && st.Payments.Unpaid(r.Number)
	if id == "" && !purchase {
		return
	}

	// The ID of a reclaim may be the operator's own, so the real report must not count as a second payment.
	provisional := r.hasTotal() && st.Payment(id) == nil && !slices.Contains(st.benefits.paymentIDs(isCommit), id)
	if provisional && !purchase {
		return
	}

	p := st.Payments.ensure(id, r.Number)
	p.Provisional = p.Provisional || provisional

	// As a buyer, a repair would keep the order paid after its real payment has gone back.
	isRepair := p.Outcome != Succeeded && r.reclaimsMissing(id, st.benefits)
	if isRepair {
		return
	}

	if complete && !p.Bought && p.Revision == r.Number {
		st.buy(p, r)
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
func (st Settlement) Adopt(released bool) {
	r := Revision{Number: st.Accepted}
	for _, res := range st.benefits {
		r.amend(res)
	}

	var buyers []string
	switch {
	case st.Accepted > 0:
		st.Revisions, buyers = unrecordedRevisions(r, st.benefits, released)
	case len(r.Costs) > 0:
		st.Revisions, buyers = []Revision{r}, st.benefits.paymentIDs(anyCommit)
	default:
		return
	}

	// The rules for single benefits have dealt with the payments that are decided.
	st.Payments = slices.DeleteFunc(st.Payments, func(p Payment) bool { return !p.Bound && p.Outcome.final() })
	st.Payments.bindWaiting(r.Number)

	for _, id := range buyers {
		st.ensureCommit(id, &st.Revisions[0], true)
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

	Settle(&folded, benefits).Amend()
	return &folded
}

// isFromPayment reports whether the ID of a commit on a single benefit is a payment's, or empty. The others are steps of the
// order, which the history already knows, or repairs of cases. A receipt has no other record of its sender than that ID.
func isFromPayment(rc *ledger.Receipt) bool {
	return !ownid.OfRevision(rc.ID) && !ownid.OfRepair(rc.ID)
}

// paymentIDs returns the payment IDs of the commits that satisfy match. The empty ID stands for commits without one.
func (b Benefits) paymentIDs(match func(*ledger.Receipt) bool) (ids []string) {
	for _, res := range b {
		for a := range each(res.Attempts) {
			for rc := range each(a.Receipts) {
				if spends(rc) && isFromPayment(rc) && match(rc) && !slices.Contains(ids, rc.ID) {
					ids = append(ids, rc.ID)
				}
			}
		}
	}
	return ids
}

func spends(rc *ledger.Receipt) bool {
	return (rc.Op == ledger.OpCommit || rc.Op == ledger.OpReclaim) && rc.Outcome.Seq != 0
}

func anyCommit(*ledger.Receipt) bool { return true }

func isCommit(rc *ledger.Receipt) bool { return rc.Op == ledger.OpCommit }
