package ledger

import (
	"slices"
	"time"
)

// voidGrant removes what is left of a grant. Unless the command keeps what was spent, it also takes that back: from
// the wallet's other credits, or else as debt, whatever the debt cap. Credits that expired or were defunded are not
// taken again.
func voidGrant(v *BudgetView, c *Command) BudgetDecision {
	d, b := editWallet(v)
	name, keepSpent := c.Terms.Name, c.Terms.KeepSpent
	g, r := v.findVoidable(name)
	if r != nil {
		return BudgetDecision{Rejection: r}
	}
	if i := findPlan(b.Wallet.Plans, name, false); i >= 0 {
		b.Wallet.Plans = slices.Delete(b.Wallet.Plans, i, i+1)
	} else if r := d.takeBack(v, c, g, keepSpent); r != nil {
		return BudgetDecision{Rejection: r}
	}
	if len(d.Entries) == 0 {
		d.record(c, EntryVoid, 0, g.Seq, c.ID)
	}
	out := d.save(v, c)
	out.Receipt.Removed = v.Buckets[0].Funded - b.Funded
	out.Result.Outcome.Amount = out.Receipt.Removed
	if v.Grant.funded(v.Budget.ID) {
		voided := *v.Grant
		voided.Voided = true
		out.Grant = &voided
	}
	return out
}

// funded reports whether r is the receipt of a FUND of the given wallet. r may be nil.
func (r *BudgetReceipt) funded(wallet BudgetID) bool {
	return r != nil && r.Op == OpFund && r.Budget == wallet
}

// findVoidable returns the Seq and the original amount of a grant that has not been voided. Seq is 0 if the credits
// went to the general balance. Of a plan's grants, only that of the current period can be found.
func (v *BudgetView) findVoidable(name string) (g Grant, r *Rejection) {
	var voided bool
	b := v.Buckets[0]
	if rc := v.Grant; rc.funded(v.Budget.ID) {
		if i := slices.IndexFunc(rc.Grants, func(g Grant) bool { return g.Key == name }); i >= 0 {
			g.Seq = rc.Grants[i].Seq
		} else if i := findPlan(rc.Plans, name, false); i >= 0 {
			g.Seq = rc.Plans[i].Current.Seq
		}
		g.Amount, _ = rc.Amount()
		voided = rc.Voided
	} else if i := slices.IndexFunc(b.Plans(), func(p Plan) bool { return p.Current.Key == name }); i >= 0 {
		g = b.Wallet.Plans[i].Current
		voided = b.Amendment(g.Seq) != nil
	} else {
		return g, grantMissing(v.Budget, name)
	}
	if voided {
		return g, grantState(name, "is already void", "")
	}
	return g, nil
}

// takeBack writes the entries that void g, a grant that has started.
func (d *walletDecision) takeBack(v *BudgetView, c *Command, g Grant, keepSpent bool) *Rejection {
	const instead = "take the amount with a defund (coffer budget defund)"
	b, spent, left := d.wallet[0], g.Amount, int64(0)
	switch {
	case g.Seq == 0 && keepSpent:
		return grantState(c.Terms.Name, "went to the general balance, so its unspent part is unknown", instead)
	case g.Seq != 0 && !keepSpent && v.Grant.funded(v.Budget.ID) && b.mayHaveForgotten(g.Seq, v.Grant.At):
		return grantState(c.Terms.Name, "is too old for the wallet to know how much of it expired", instead)
	}
	b.Grants = slices.DeleteFunc(b.Grants, func(o Grant) bool {
		if o.Seq != g.Seq {
			return false
		}
		if spent -= o.Amount; o.Expired(v.Now) {
			return false // left to BREAKAGE
		}
		left += o.Amount
		return true
	})
	if g.Seq == 0 {
		left = min(spent, max(0, b.unrestricted()))
		spent -= left
	}
	for _, l := range d.Lapsed {
		if l.Seq == g.Seq {
			spent -= l.Amount
		}
	}
	if left > 0 {
		d.record(c, EntryVoid, -left, g.Seq, c.ID)
	}
	if g.Seq != 0 {
		b.amend(Amendment{Seq: g.Seq, At: v.Now, Voided: true, Collected: !keepSpent})
	}
	switch {
	case !keepSpent:
		d.collect(c, spent, v.Now)
	case left > 0: // a refunded charge that later succeeds still uses these credits
		d.Lapsed = recordLapse(d.Lapsed, &Grant{Seq: g.Seq, Expires: v.Now}, left)
	}
	return nil
}

// mayHaveForgotten reports whether the list of lapsed credits may have dropped those of a grant created at the given
// time.
func (b *Bucket) mayHaveForgotten(seq uint64, created time.Time) bool {
	same := func(g Grant) bool { return g.Seq == seq }
	older := func(g Grant) bool { return !g.Expires.IsZero() && g.Expires.Before(created) }
	return len(b.Lapsed) == MaxLapsed && !slices.ContainsFunc(b.Grants, same) && !slices.ContainsFunc(b.Lapsed, same) && !slices.ContainsFunc(b.Lapsed, older)
}

// collect takes the spent part of a voided grant from the credits that would otherwise have paid: grants without
// kinds in spending order, then the general balance, which may go into debt.
func (d *walletDecision) collect(c *Command, spent int64, now time.Time) {
	b := d.wallet[0]
	spent = min(spent, b.Funded-b.Available+b.unrestricted()) // the rest was defunded
	for i := range b.Grants {
		g := &b.Grants[i]
		if part := min(spent, g.Amount); part > 0 && g.canPay("", now) {
			g.Amount, spent = g.Amount-part, spent-part
			d.record(c, EntryVoid, -part, g.Seq, c.ID)
		}
	}
	if spent > 0 {
		d.record(c, EntryVoid, -spent, 0, c.ID)
		b.Wallet.MaxDebt = max(b.Wallet.MaxDebt, -b.unrestricted())
	}
}

// updateGrant gives a grant another expiry, or none.
func updateGrant(v *BudgetView, c *Command) BudgetDecision {
	name, expires := c.Terms.Name, c.Terms.Ends
	if r := checkFuture("expire_time", expires, v.Now); r != nil {
		return BudgetDecision{Rejection: r}
	}
	d, b := editWallet(v)
	var g Grant
	if i := findPlan(b.Wallet.Plans, name, false); i >= 0 {
		p := &b.Wallet.Plans[i]
		if !expires.IsZero() && !expires.After(p.Next) {
			return BudgetDecision{Rejection: Invalid("expire_time", formatTime(expires), "after "+formatTime(p.Next), "is not after the start")}
		}
		p.Key, p.Ends, g = c.ID, expires, Grant{Seq: p.Current.Seq, Amount: p.Amount}
	} else if i := slices.IndexFunc(b.Grants, func(g Grant) bool { return g.Key == name && !g.Expired(v.Now) }); i < 0 {
		r := grantMissing(v.Budget, name)
		r.Message += " that is still valid and has an expiry, a priority or kinds"
		return BudgetDecision{Rejection: r}
	} else if g = b.Grants[i]; slices.ContainsFunc(b.Wallet.Plans, func(p Plan) bool { return p.Current.Seq == g.Seq }) {
		return BudgetDecision{Rejection: grantState(name, "expires with its plan's period", "change the plan's rollover cap instead (coffer wallet plan set)")}
	}
	b.setExpiry(g.Seq, expires, v.Now)
	d.record(c, EntrySchedule, 0, g.Seq, c.ID)
	out := d.save(v, c)
	out.Result.Outcome.Amount = g.Amount // approval rules apply to the credits that are affected
	return out
}

// setExpiry changes the expiry of a grant in a working copy.
func (b *Bucket) setExpiry(seq uint64, expires, now time.Time) {
	for i := range b.Grants {
		if g := &b.Grants[i]; g.Seq == seq && !g.Expired(now) {
			g.Expires = expires
		}
	}
	b.amend(Amendment{Seq: seq, At: now, Expires: expires})
}

func grantMissing(b *Budget, name string) *Rejection {
	return &Rejection{Code: GrantNotFound, Field: "grant", Value: Excerpt(name), Message: "is not a grant of " + b.label()}
}

func grantState(name, message, instead string) *Rejection {
	return &Rejection{Code: GrantIllegalState, Field: "grant", Value: Excerpt(name), Message: message, Instead: instead}
}
