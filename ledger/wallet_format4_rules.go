package ledger

import (
	"fmt"
	"slices"
	"time"
)

// The files wallet_format4_*.go hold the rules of wallets up to store format 4, which infer what has paid for a charge from its
// receipts and from lists in the wallet's row. They run until a store's format is raised.

// format4Rules implements [creditRules] for those formats.
type format4Rules struct{}

func (format4Rules) fund(v *BudgetView, c *Command, g Grant) BudgetDecision {
	switch {
	case c.hasGrantTerms():
		return addGrant(v, c, g)
	case v.atLeast(4) && v.Buckets[0].Debt() > 0:
		return topUp(v, c)
	}
	return applyShares(v, c, EntryFund, []int64{c.Amount}, 1)
}

func (format4Rules) defund(v *BudgetView, c *Command) BudgetDecision {
	if v.Buckets[0].Grants != nil {
		return withdraw(v, c)
	}
	return applyShares(v, c, EntryDefund, []int64{c.Amount}, -1)
}

func (format4Rules) void(v *BudgetView, c *Command) BudgetDecision {
	if into := v.Buckets[0].MergedInto(); !into.IsZero() {
		const advice = "take an amount from that wallet (coffer wallet void --amount, or coffer wallet defund)"
		return BudgetDecision{Rejection: grantStateRejection(c.Terms.Name, "has moved to wallet "+into.String(), advice)}
	}
	if c.Amount != 0 {
		return voidPart(v, c)
	}
	return voidGrant(v, c)
}

// merge only names the successor. The store then keeps the closed wallet empty: it passes on the credits that return to
// it, and fetches those that its orders need again.
func (format4Rules) merge(v *BudgetView, _ *Command, d BudgetDecision) BudgetDecision {
	if _, _, moved := MoveCredits(v.Buckets[0], v.IntoBucket, MaxSum, nil, v.Now); moved < d.Receipt.Removed {
		return BudgetDecision{Rejection: &Rejection{Code: GrantLimit, Field: "into", Value: v.Into.ID.String(), Message: "has no room for the credits"}}
	}

	edit, b := editWallet(v)
	b.Wallet.MergedInto = v.Into.ID.String()
	d.Wallet, d.Grants, d.Lapsed = b.Wallet, b.Grants, edit.Lapsed
	return d
}

// addGrant adds a grant to a wallet. If the wallet is in debt and the grant is not restricted to kinds, the amount first
// repays the debt. The repayment gets its own FUND entry, so that the other FUND entry has exactly the grant's amount.
func addGrant(v *BudgetView, c *Command, g Grant) BudgetDecision {
	b := v.Buckets[0]
	grants, ok := evictExhausted(slices.Clone(b.Grants))
	if !ok {
		return BudgetDecision{Rejection: &Rejection{
			Code: GrantLimit, Field: "wallet", Value: v.Budget.ID.String(), Limit: fmt.Sprintf("%d grants at once", MaxGrants), Message: "has the maximum number of unspent grants",
		}}
	}
	d, repayment := newWalletDecision(v), int64(0)
	if len(c.Kinds) == 0 {
		repayment = min(c.Amount, max(0, -b.unrestricted()))
	}
	if repayment > 0 {
		if r := d.add(c, EntryFund, repayment, 0, c.ID); r != nil {
			return BudgetDecision{Rejection: r}
		}
	}
	g.Seq, g.Amount = d.wallet[0].Seq, c.Amount-repayment
	if g.Amount > 0 {
		g.Seq++
		if r := d.add(c, EntryFund, g.Amount, g.Seq, c.ID); r != nil {
			return BudgetDecision{Rejection: r}
		}
		grants = append(grants, g)
		slices.SortFunc(grants, compareGrants)
	}
	d.repaid(g, repayment)
	if d.Wallet != nil && grants == nil {
		grants = []Grant{} // nil would leave the wallet's state unchanged
	}
	return d.end(v, c, grants)
}

// withdraw defunds a wallet that has grants, in reverse spending order: unrestricted funds first, then the grants
// from last to first.
func withdraw(v *BudgetView, c *Command) BudgetDecision {
	b, d := v.Buckets[0], newWalletDecision(v)
	grants, rest := slices.Clone(b.Grants), c.Amount
	take := func(part int64, grantSeq uint64) *Rejection {
		if part <= 0 {
			return nil
		}
		rest -= part
		return d.add(c, EntryDefund, -part, grantSeq, c.ID)
	}
	r := take(min(rest, b.unrestricted()), 0)
	for i := len(grants) - 1; i >= 0 && r == nil; i-- {
		if g := &grants[i]; !g.Expired(v.Now) {
			part := min(rest, g.Amount)
			g.Amount -= part
			r = take(part, g.Seq)
			// Record the defunded part, so that voiding the grant later does not remove it again.
			if v.atLeast(3) && part > 0 {
				d.lapse(&Grant{Seq: g.Seq}, part)
			}
		}
	}
	if r != nil {
		return BudgetDecision{Rejection: r}
	}
	return d.end(v, c, grants)
}

// expire renews the plans that are due and writes off expired grants, with one entry per grant for its unspent
// amount, even if that is zero. It needs no receipt because a retry finds nothing to do.
func (format4Rules) expire(v *BudgetView, c *Command) BudgetDecision {
	d := newWalletDecision(v)
	if v.Buckets[0].RenewalDue(v.Now) {
		d, _ = renewed(v.Buckets[0], v.Now, v.Format)
		d.floor = v.Budget.Policy.Floor()
	}
	b := d.wallet[0]
	var grants []Grant
	for _, g := range b.Grants {
		if g.Expired(v.Now) {
			if r := d.add(c, EntryBreakage, -g.Amount, g.Seq, g.Key); r != nil {
				return BudgetDecision{Rejection: r}
			}
			// An empty grant is recorded only if it is the wallet's last, so that a gift card remembers its end.
			hasCredits := v.atLeast(3) && g.Amount > 0
			isLast := v.atLeast(4) && len(b.Grants) == 1 && len(d.Lapsed) == 0
			if hasCredits || isLast {
				d.lapse(&g, g.Amount)
			}
			continue
		}
		grants = append(grants, g)
	}
	if len(d.Entries) == 0 {
		return nothingDue(v)
	}
	out := d.end(v, c, append([]Grant{}, grants...)) // never nil, which would leave the grants unchanged
	out.Receipt = nil
	return out
}

func (format4Rules) extendCard(v *BudgetView, c *Command) BudgetDecision {
	if v.hasPermanentBalance(c) {
		return generalCannotExpire(v)
	}

	d, b := editWallet(v)
	end := c.Terms.Ends
	extended := false
	for _, g := range slices.Concat(b.Grants, d.Lapsed) {
		if a := b.Amendment(g.Seq); g.Key != "" && (a == nil || !a.Voided) {
			d.restore(c, g.Seq, end)
			b.amend(Amendment{Seq: g.Seq, At: v.Now, Expires: end})
			extended = true
		}
	}
	switch {
	case !extended:
		return nothingToExtend(v)
	case len(b.Grants) > MaxGrants || b.Funded > MaxSum:
		return refuseExtension(v, "has too many expired grants to restore", extendSingly)
	}
	d.record(c, EntrySchedule, 0, 0, c.ID)
	out := d.save(v, c)
	out.Result.Outcome.Amount = b.Available - b.unrestricted()
	return out
}

// restore gathers a grant's credits, whether or not they have expired, under a new expiry. Credits that were written off
// below store format 4 stay lost, because their terms are unknown.
func (d *walletDecision) restore(c *Command, seq uint64, expires time.Time) {
	b := d.wallet[0]
	belongs := func(g Grant) bool { return g.Seq == seq && g.Key != "" }
	var whole Grant
	for i, g := range slices.Concat(d.Lapsed, b.Grants) {
		if !belongs(g) {
			continue
		}
		if i < len(d.Lapsed) && g.Amount > 0 {
			d.record(c, EntryBreakage, g.Amount, seq, g.Key)
		}
		g.Amount += whole.Amount
		whole = g
	}
	if whole.Seq == 0 {
		return
	}
	whole.Expires = expires
	d.Lapsed = slices.DeleteFunc(d.Lapsed, belongs)
	b.Grants = append(slices.DeleteFunc(b.Grants, belongs), whole)
}

// evictExhausted removes exhausted grants if the list is full, and reports whether another grant fits.
func evictExhausted(grants []Grant) ([]Grant, bool) {
	if len(grants) >= MaxGrants {
		grants = slices.DeleteFunc(grants, func(g Grant) bool { return g.Amount == 0 })
	}
	return grants, len(grants) < MaxGrants
}

// hasGrant reports whether the wallet lists the grant with the given Seq.
func (b *Bucket) hasGrant(seq uint64) bool {
	return slices.ContainsFunc(b.Grants, func(g Grant) bool { return g.Seq == seq })
}

// spendableOf returns the unexpired credits of the grant with the given Seq.
func (b *Bucket) spendableOf(seq uint64, now time.Time) (n int64) {
	for i := range b.Grants {
		if g := &b.Grants[i]; g.Seq == seq && !g.Expired(now) {
			n += g.Amount
		}
	}
	return n
}
