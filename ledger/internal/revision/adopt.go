package revision

import (
	"slices"

	"github.com/coffer-ledger/coffer/ledger"
)

// unrecordedRevisions reconstructs the revisions of an order from store format 3, given the one that its reservations show. It
// also returns the payments that have bought the first of them.
func unrecordedRevisions(last Revision, benefits Benefits, released bool) (revisions []Revision, buyers []string) {
	if released && !last.open(benefits) {
		last.addReleased(benefits)
	}
	if !last.open(benefits) {
		return []Revision{last}, benefits.paymentIDs(anyCommit)
	}

	// A commit of an ended hold may be all that a rejected CommitOrder left, so it proves no payment.
	buyers = benefits.paymentIDs(func(rc *ledger.Receipt) bool { return !rc.Outcome.Late })
	if len(buyers) == 0 {
		return []Revision{last}, nil
	}
	if last.wasCommittedInPart(benefits) {
		return []Revision{last}, buyers
	}
	return []Revision{last.paidPart(benefits), last}, buyers
}

// wasCommittedInPart reports whether the order's last commit has left a hold behind. What is open of r is then the rest
// of the cart, and no edit.
func (r *Revision) wasCommittedInPart(benefits Benefits) bool {
	var last ledger.Outcome
	benefits.eachSpent(func(_ string, a *ledger.Attempt) {
		for rc := range each(a.Receipts) {
			if spends(rc) && !rc.Outcome.At.Before(last.At) {
				last = rc.Outcome
			}
		}
	})

	return slices.ContainsFunc(r.Costs, func(cost Cost) bool {
		a := benefits.Attempt(&cost)
		if IsPaid(a) {
			return cost.State == Open && last.Held > 0 && a.Edit() == nil
		}
		return a.Created.Before(last.At)
	})
}

// addReleased adds the benefits that a ReleaseOrder has ended, so that a success can still take them.
func (r *Revision) addReleased(benefits Benefits) {
	for _, res := range benefits {
		a := Latest(res)
		ended := a != nil && (a.State == ledger.StateReleased || a.State == ledger.StateExpired)
		if ended && !a.Removed() {
			r.Costs = append(r.Costs, Cost{Benefit: res.Key.Benefit, Attempt: a.Number, Amount: a.Leg.Amount})
			r.End = Released
		}
	}
	r.sortCosts()
}

// paidPart returns the revision that was paid, given the unpaid edit r that followed it.
func (r *Revision) paidPart(benefits Benefits) Revision {
	paid := Revision{Number: r.Number - 1}
	for _, cost := range r.Costs {
		if a := benefits.Attempt(&cost); IsPaid(a) {
			cost.Amount, cost.State = a.Leg.Committed, Spent
			paid.Costs = append(paid.Costs, cost)
		}
	}
	return paid
}
