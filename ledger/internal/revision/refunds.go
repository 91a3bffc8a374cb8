package revision

import (
	"fmt"
	"slices"
)

// Refunds lists the refunds and reversals of an order, in the order in which they were first recorded. The list knows
// payments and benefits only by their IDs.
type Refunds []Refund

func (rs Refunds) get(id string) *Refund {
	return rs.find(func(r *Refund) bool { return r.HasID(id) })
}

// find returns the oldest refund that satisfies match, or nil.
func (rs Refunds) find(match func(*Refund) bool) *Refund { return first(rs, match) }

func (rs Refunds) has(match func(*Refund) bool) bool { return rs.find(match) != nil }

// Last returns the latest refund that satisfies match, or nil.
func (rs Refunds) Last(match func(*Refund) bool) *Refund {
	for i := range slices.Backward(rs) {
		if match(&rs[i]) {
			return &rs[i]
		}
	}
	return nil
}

func (rs Refunds) paymentOf(id string) string {
	if r := rs.get(id); r != nil {
		return r.Request.Payment
	}
	return ""
}

// HasReversal reports whether the order has ever counted a reversal.
func (rs Refunds) HasReversal() bool {
	return rs.has(func(r *Refund) bool { return r.Reversal != nil && r.Priced })
}

// lastUndoOf returns the last undone refund of all of p, or nil. Only that one reports the problem, in one case.
func (rs Refunds) lastUndoOf(p *Payment) *Refund {
	return rs.Last(func(r *Refund) bool { return r.Undone && r.givesBack(p) })
}

// hasFailedPayoutAfter reports whether a payout of p has failed that followed the refund with the given index. A refund of
// everything has said that all 40 are back, and the provider then reports that very money, and its failure. From then on
// only payouts count, so the 40 are owed.
func (rs Refunds) hasFailedPayoutAfter(index int, p *Payment) bool {
	hasFailed := func(r Refund) bool {
		isPayout := r.Request.Payment == p.ID && r.Request.PaymentAmount != nil && !r.Request.Reversal
		return r.Undone && (isPayout || r.ID == rs[index].providerID())
	}
	return slices.ContainsFunc(rs[index+1:], hasFailed)
}

// RepairFor returns the repair that has stood in for the refund or reversal with the given ID, or nil.
func (rs Refunds) RepairFor(id string) *Refund {
	return rs.find(func(r *Refund) bool { return r.Repair != nil && r.Repair.For == id })
}

// ClaimantOf returns the call that has claimed r, or nil if r is no repair or nothing has claimed it.
func (rs Refunds) ClaimantOf(r *Refund) *Refund {
	if r.Repair == nil {
		return nil
	}
	return rs.get(r.Repair.For)
}

// StepID returns the command ID of a commit that the refund r, or its undo, leads to.
func (rs Refunds) StepID(r *Refund) string {
	kind := "refund"
	if r.Undone {
		kind = "undo"
	}

	position := 1 + slices.IndexFunc(rs, func(other Refund) bool { return other.ID == r.ID })
	return fmt.Sprintf("%s %s %d", AnonymousID(r.Revision), kind, position)
}

// Uncover takes up what was postponed, after the undo of a refund of the whole order.
func (rs Refunds) Uncover() {
	unmoved := func(s Share) bool { return !s.Done }

	for r := range each(rs) {
		switch {
		case r.Undone && r.Reversal == nil && slices.ContainsFunc(r.Shares, unmoved):
			r.Advance(Retry)
		case r.Postponed:
			r.Advance(Uncovered)
		}
	}
}

// Withdraw takes back a repair that has mistaken a refund for a reversal, so that its shares are spent again.
func (rs Refunds) Withdraw(repair *Refund) {
	repair.Repair.For, repair.Reversal.Cancelled = "", true
	rs.Uncover()
}
