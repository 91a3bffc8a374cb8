package ledger

import (
	"slices"
	"time"
)

// applyToGrants distributes a change in a wallet's available balance over its grants, and updates a.Overdrawn. An
// increase goes back to the grants that paid for the attempt.
//
// It returns each grant's part of the change, and the wallet's updated grants and state. All are nil if the wallet
// never had a grant.
func (v *View) applyToGrants(a *Attempt, change int64) (moved, grants []Grant, state *WalletState) {
	if v.Bucket.Grants != nil {
		grants = slices.Clone(v.Bucket.Grants)
		if change > 0 {
			return v.returnToGrants(a, change, grants)
		}
		moved, state = v.drawOnGrants(-change, grants), v.Bucket.Wallet
	}
	if v.atLeast(4) {
		debt := max(0, sumCredits(grants)-v.Bucket.Available-change)
		a.Overdrawn = max(0, a.Overdrawn+min(debt, -change-sumCredits(moved)))
	}
	return moved, grants, state
}

// drawOnGrants takes an amount from v.prepaid, then from where v.undone has put it, and then from the eligible grants
// in spending order. It returns what the grants paid, and leaves the rest to unrestricted funds.
func (v *View) drawOnGrants(amount int64, grants []Grant) (moved []Grant) {
	moved = slices.Clone(v.prepaid)
	amount -= sumCredits(v.prepaid)
	draw := func(g *Grant, most int64) {
		paid := *g
		paid.Amount = min(amount, most, g.Amount)
		if paid.Amount > 0 && g.canPay(v.kind, v.Now) {
			g.Amount -= paid.Amount
			amount -= paid.Amount
			moved = append(moved, paid)
		}
	}
	if refund := v.undone; refund != nil {
		for _, returned := range slices.Backward(refund.Grants) {
			for i := range grants {
				if grants[i].Seq == returned.Seq {
					draw(&grants[i], -returned.Amount)
				}
			}
		}
		general := max(0, v.Bucket.unrestricted()-sumCredits(v.prepaid))
		amount -= min(amount, general, refund.Outcome.Amount+sumCredits(refund.Grants))
	}
	for i := range grants {
		draw(&grants[i], amount)
	}
	return moved
}

// returnToGrants returns an attempt's money to the grants that paid for it. Money that is not restricted to kinds, and
// has not expired, first repays the wallet's debt.
func (v *View) returnToGrants(a *Attempt, change int64, grants []Grant) (moved, updated []Grant, state *WalletState) {
	t := v.traceReturn(a, 0, change)
	state = t.state
	debt := max(0, v.Bucket.Debt()-t.unpaid)
	for _, g := range slices.Insert(t.grants, 0, Grant{Amount: t.general}) {
		expires := v.expiryOnReturn(g)
		lost := v.atLeast(4) && (&Grant{Expires: expires}).Expired(v.Now)
		if len(g.Kinds) == 0 && !lost {
			repayment := min(debt, g.Amount)
			debt -= repayment
			g.Amount -= repayment
			if v.atLeast(4) {
				state = state.withRepayment(g, repayment, v.Bucket.Seq+1)
			}
		}
		if g.Seq == 0 || g.Amount == 0 {
			continue
		}
		g.Expires = expires
		var ok bool
		if grants, ok = v.creditGrant(grants, &g); ok {
			g.Amount = -g.Amount
			moved = append(moved, g)
		}
	}
	slices.SortFunc(grants, compareGrants)
	return moved, grants, state
}

// expiryOnReturn returns the expiry of credits that return to the grant g. If the grant has expired, they are valid for
// the policy's refund grace period, if any.
func (v *View) expiryOnReturn(g Grant) time.Time {
	voided := v.Bucket.Wallet.period(g.Seq).isVoid(&g)
	if a := v.Bucket.Amendment(g.Seq); a != nil && !voided {
		g.Expires, voided = a.expiry(&g), a.Voided
	}
	if grace := v.Budget.Policy.RefundGrace; g.Expired(v.Now) && grace > 0 && !voided {
		return v.Now.Add(grace)
	}
	return g.Expires
}

// creditGrant adds g.Amount back to the grant that g identifies, and returns the updated list. It returns false, and the
// money becomes unrestricted, if the grant was evicted and the list has no room for it.
func (v *View) creditGrant(grants []Grant, g *Grant) ([]Grant, bool) {
	for i := range grants {
		if existing := &grants[i]; existing.Seq == g.Seq && existing.Expired(v.Now) == g.Expired(v.Now) {
			if g.Expires.After(existing.Expires) {
				existing.Expires = g.Expires
			}
			g.Expires, g.Free = existing.Expires, existing.Free
			existing.Amount += g.Amount
			return grants, true
		}
	}
	grants, ok := evictExhausted(grants)
	if ok {
		grants = append(grants, *g)
	}
	return grants, ok
}
