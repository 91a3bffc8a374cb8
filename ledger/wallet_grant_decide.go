package ledger

import (
	"cmp"
	"fmt"
	"strings"
	"time"
)

// hasGrantTerms reports whether a FUND creates a grant rather than adding unrestricted funds.
func (c *Command) hasGrantTerms() bool {
	return c.TTL != 0 || c.Priority != 0 || len(c.Kinds) > 0 || c.Terms != nil
}

// checkTerms validates the terms of a grant.
func (c *Command) checkTerms() *Rejection {
	ttlInRange := c.TTL >= time.Millisecond && c.TTL <= MaxGrantLife
	if c.TTL != 0 && !ttlInRange {
		return Invalid("expires_in", c.TTL.String(), "1ms to "+MaxGrantLife.String()+", or unset for no expiry", "is out of range")
	}
	if c.Priority > MaxPriority {
		return Invalid("priority", fmt.Sprint(c.Priority), fmt.Sprintf("0 to %d", MaxPriority), "is out of range")
	}
	if r := checkGrantKinds(c.Kinds); r != nil {
		return r
	}
	return cmp.Or(c.checkGrantTimes(), c.checkStoreCredit(), c.checkPrice(), c.checkRenewal(), c.checkOverage())
}

// checkGrantKinds requires sorted kinds without commas, because a receipt stores them as one comma-separated value.
func checkGrantKinds(kinds []string) *Rejection {
	if len(kinds) > MaxKinds {
		return Invalid("kinds", fmt.Sprint(len(kinds)), fmt.Sprintf("up to %d", MaxKinds), "exceeds the maximum count")
	}

	for i, k := range kinds {
		if r := checkID("kinds", k); r != nil {
			return r
		}

		wellFormed := len(k) <= MaxKindBytes && !strings.Contains(k, ",")
		ascends := i == 0 || kinds[i-1] < k
		if !wellFormed || !ascends {
			return Invalid("kinds", Excerpt(k), fmt.Sprintf("kinds of up to %d bytes without commas, each once", MaxKindBytes), "is not a valid kind, or is repeated")
		}
	}
	return nil
}

// grant adds credits to a wallet, now or at their start.
func grant(v *BudgetView, c *Command) BudgetDecision {
	if v.Budget.Kind != KindWallet {
		return BudgetDecision{Rejection: &Rejection{
			Code: BudgetKindMismatch, Field: "budget", Value: v.Budget.ID.String(), Limit: "a budget of kind WALLET",
			Message: fmt.Sprintf("is of kind %s, which does not support grants", v.Budget.Kind),
		}}
	}

	expires := grantExpiry(c.terms(), c.TTL, v.Now)
	if r := cmp.Or(c.checkExpiry(expires, v.Now), checkPaid(v, c), v.Buckets[0].admitPrice(c.Price)); r != nil {
		return BudgetDecision{Rejection: r}
	}

	startsLater := c.terms().Starts.After(v.Now)
	switch {
	case startsLater && c.Renewal() != nil:
		return BudgetDecision{Rejection: Invalid("start_time", formatTime(c.Terms.Starts), "up to "+formatTime(v.Now), "is in the future, which replaces excludes")}
	case startsLater:
		return scheduleGrant(v, c, expires)
	case c.terms().Overage:
		return billOverageNow(v, c)
	}

	g := Grant{Key: c.ID, Priority: c.Priority, Expires: expires, Kinds: c.Kinds, Free: c.terms().Free, Amount: c.Amount}
	return addCredits(v, c, g)
}

// checkExpiry rejects a grant that has ended, unless a payment has bought it.
func (c *Command) checkExpiry(expires, now time.Time) *Rejection {
	if c.Payment() != "" {
		return nil
	}
	return checkFuture("expire_time", expires, now)
}

// checkPaid rejects the grant of a redemption whose order was refunded while the grant waited for approval.
func checkPaid(v *BudgetView, c *Command) *Rejection {
	order, redeemed := c.PayingOrder()
	if !redeemed {
		return nil
	}

	a := v.Payment.Attempt(1)
	stillPaid := a != nil && a.Leg.taken() >= c.Amount
	if stillPaid {
		return nil
	}

	return &Rejection{
		Code: GrantIllegalState, Field: "order_id", Value: order.Order, Message: "was to pay for these credits, and has been refunded or archived",
		Instead: "grant the credits or redeem the code again with another key",
	}
}

// CreatedGrant reports whether the receipt's command is the FUND that created g, by comparing their terms. Because a
// refund can extend a grant's expiry, g may expire later than the FUND specified, but no later than refundExpiry.
// refundExpiry is the latest expiry that a refund gave the grant, or zero if there was no such refund.
func (r *BudgetReceipt) CreatedGrant(g *Grant, refundExpiry time.Time) bool {
	if r.Op != OpFund {
		return false
	}

	field := func(name string) string { return requestField(r.Op, r.Request, name) }
	sameTerms := field("free") == flagValue(g.Free) &&
		field("priority") == itoa(int64(g.Priority)) &&
		field("kinds") == strings.Join(g.Kinds, ",")

	fundedExpiry := r.GrantExpiry()
	extendedByRefund := fundedExpiry.Before(g.Expires) && !g.Expires.After(refundExpiry)
	return sameTerms && (g.Expires.Equal(fundedExpiry) || extendedByRefund)
}

// IsFundOf reports whether r is the receipt of a FUND of the given wallet. r may be nil.
func (r *BudgetReceipt) IsFundOf(wallet BudgetID) bool {
	return r != nil && r.Op == OpFund && r.Budget == wallet
}

// nothingDue answers a BREAKAGE that finds nothing to renew or write off.
func nothingDue(v *BudgetView) BudgetDecision {
	b := v.Buckets[0]
	nextDue := b.imminentRenewal(v.Now)
	for _, due := range b.DueTimes() {
		earliest := nextDue.IsZero() || due.At.Before(nextDue)
		if due.Seq != 0 && earliest {
			nextDue = due.At
		}
	}

	if nextDue.IsZero() {
		return BudgetDecision{Result: Result{Budget: v.Budget.ID, Definition: v.Budget, Totals: totalOf(v.Buckets), Replayed: true}}
	}
	return BudgetDecision{Rejection: &Rejection{
		Code: NotDue, State: v.Budget.State.String(), RetryAfter: nextDue.Sub(v.Now),
		Message: "the next grant of " + v.Budget.label() + " expires at " + formatTime(nextDue),
	}}
}
