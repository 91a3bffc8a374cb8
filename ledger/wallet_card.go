package ledger

import (
	"slices"
	"time"
)

// A gift card is a wallet with a code. Its end is stored once, as the expiry of its credits.

// WholeCard is the grant name with which UPDATE_GRANT extends the grants of a wallet, including expired ones.
const WholeCard = "$card"

func (c *Command) extendsCard() bool { return c.Op == OpUpdateGrant && c.terms().Name == WholeCard }

// withCard returns v, or a copy with byCard set.
func (v *View) withCard(c *Command) *View {
	if v.Budget == nil || v.Budget.Policy.Overdraft == 0 {
		return v
	}
	a, viewCopy := v.Row.Attempt(c.Attempt), *v
	viewCopy.byCard = c.CodeID != "" || a != nil && a.CodeID() != ""
	return &viewCopy
}

// unlessCardRevoked returns d, the decision on a payment with a, unless it would spend from a revoked gift card.
//
// A thief's cart holds 50 of a stolen card, and support revokes the card. Those 50 are the owner's, so the thief's payment
// leaves the order underpaid by 50. A revoked coupon still pays, because the shop has promised its own money.
func unlessCardRevoked(v *View, a *Attempt, d Decision) Decision {
	spends := d.Entry != nil && d.Entry.Delta.Committed > d.Entry.Delta.Reversed
	if !spends || v.Budget.Kind != KindWallet {
		return d
	}

	if v.Budget.Revoked && a.CodeID() == "" {
		return reject(v.Budget.refuseRevoked())
	}
	if v.needsCode(a) {
		return Decision{Need: NeedCode}
	}
	if r := v.codeRefusal(); r != nil && r.CodeReason == CodeRevoked {
		return reject(r)
	}
	return d
}

// refuseRevoked returns the rejection for spending from a gift card whose codes are all revoked.
func (b *Budget) refuseRevoked() *Rejection {
	return &Rejection{
		Code: CodeRefused, CodeReason: CodeRevoked, Field: "wallet", Value: b.ID.String(),
		Message: "is a gift card whose codes are all revoked, or whose customer is erased",
		Instead: "pay in another way, or give the card a new code (coffer card replace)",
	}
}

// End returns when the last of the wallet's credits expire or have expired, or zero if some never do.
func (b *Bucket) End() (end time.Time) {
	permanent := func(g Grant) bool { return g.Expires.IsZero() }
	if b.unrestricted() > 0 || len(b.Plans()) > 0 || slices.ContainsFunc(b.Grants, permanent) {
		return end
	}
	if b.Lots != nil {
		end = b.Lots.LastEnd
	}
	for _, g := range slices.Concat(b.Grants, b.Lapsed) {
		end = Later(end, g.Expires)
	}
	return end
}

// Expiring returns the amounts of the wallet's credits by expiry, the earliest first. It omits permanent credits.
func (b *Bucket) Expiring() (parts []Grant) {
	for _, g := range b.Grants {
		if g.Amount > 0 && !g.Expires.IsZero() {
			parts = append(parts, Grant{Expires: g.Expires, Amount: g.Amount})
		}
	}

	slices.SortFunc(parts, compareGrants)
	return joinGrants(parts)
}

// Ended reports whether the wallet's End has passed.
func (b *Bucket) Ended(now time.Time) bool {
	end := b.End()
	return !end.IsZero() && !now.Before(end)
}

// extendCard gives a wallet's grants a new expiry, and restores those that have expired.
func extendCard(v *BudgetView, c *Command) BudgetDecision {
	if b := v.Buckets[0]; b.Wallet != nil && len(b.Wallet.Plans)+len(b.Wallet.Periods) > 0 {
		return refuseExtension(v, "has plans or scheduled grants", extendSingly)
	}
	return extendAllLots(v, c)
}

// hasPermanentBalance reports whether a card has credits that cannot get the end that a command names.
func (v *BudgetView) hasPermanentBalance(c *Command) bool {
	return v.Buckets[0].unrestricted() > 0 && !c.Terms.Ends.IsZero()
}

func generalCannotExpire(v *BudgetView) BudgetDecision {
	return refuseExtension(v, "has credits that belong to no grant, and so cannot expire", extendSingly)
}

const extendSingly = "change single grants (coffer wallet extend)"

func refuseExtension(v *BudgetView, message, advice string) BudgetDecision {
	return BudgetDecision{Rejection: &Rejection{
		Code: GrantIllegalState, Field: "wallet", Value: v.Budget.ID.String(), Message: message, Instead: advice,
	}}
}

func nothingToExtend(v *BudgetView) BudgetDecision {
	return refuseExtension(v, "has no grant that can be extended", grantAgainAdvice)
}
