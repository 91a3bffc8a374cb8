package revision

import "fmt"

// A shop may commit without a payment ID, and its provider then report the same payment by name. That is one purchase, so
// the first success that fits claims the commit.

// AnonymousID returns the ID of a command that only its revision identifies, such as a commit without a payment ID.
func AnonymousID(number uint64) string { return fmt.Sprint("revision ", number) }

// unclaimed reports whether p is a commit without a payment ID that no success has claimed.
func (p *Payment) unclaimed() bool { return (p.Anonymous || p.Provisional) && p.Bought && !p.Claimed }

// oldestUnclaimed returns the oldest unclaimed commit, or nil.
func (ps Payments) oldestUnclaimed() *Payment { return ps.find((*Payment).unclaimed) }

// unclaimedOf returns the unclaimed commit of a revision, or nil.
func (ps Payments) unclaimedOf(number uint64) *Payment {
	return ps.find(func(p *Payment) bool { return p.unclaimed() && p.Revision == number })
}

// mayClaim reports whether a payment can be the one behind a commit. amount is 0 if the payment states none.
//
// A gift card has paid all, by a commit of 0. A payment of 14 is not that commit, and must remain free to buy an exchange.
func (h *History) mayClaim(amount int64, commit *Payment) bool {
	return commit.unclaimed() && (amount == 0 || !h.Funding().MoneyOf(commit).IsFree())
}

// claim records that p is the payment behind a commit without a payment ID.
func (h *History) claim(p, commit *Payment) {
	commit.Claimed = true
	for r := range each(h.Refunds) {
		if repaid := r.repaid(commit.ID); repaid != nil {
			repaid.ID = p.ID
		}
		if r.Repair != nil && r.Request.Payment == commit.ID {
			r.Request.Payment = p.ID
		}
	}

	p.Bought, p.Settled = true, true
	p.Refusal = commit.Refusal

	// A commit with a date has stated 0, which says nothing about its first collection.
	if !p.Amount.Stated && !h.IsBoughtOnCredit(commit.Revision) {
		p.Amount = commit.Amount
	}
}

// Commits reports whether anything was spent on the word of p, or by a commit without a payment ID for its revision.
func (ps Payments) Commits(p *Payment) bool { return p.Bought || ps.unclaimedOf(p.Revision) != nil }

func (p *Payment) awaitsClaim() bool { return p.Provisional && p.unclaimed() }
