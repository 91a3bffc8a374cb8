package ledger

import (
	"math"
	"slices"
	"time"
)

// CreatedValue returns by how much an accepted budget command can raise what customers ever spend, in minor units.
// Approval rules on funding apply to this amount. Where the view cannot tell, it errs on the high side: it assumes, for
// example, that everything held or spent may return.
func CreatedValue(v *BudgetView, c *Command, d *BudgetDecision) int64 {
	switch c.Op {
	case OpCreate:
		return c.Policy.Overdraft
	case OpFund:
		if e := d.Result.Effects; c.Renewal() != nil {
			return addCapped(c.Amount, e.Carried+e.Ended)
		}
		return c.Amount
	case OpUpdate:
		return policyValue(v, &v.Budget.Policy, &d.Budget.Policy)
	case OpUpdateGrant:
		return max(extensionValue(v, c, d), d.prolonged)
	case OpUndoVoid:
		return d.prolonged
	case OpSetPlan:
		return planValue(v, c, d)
	case OpTransferCredits: // as in a merge
		return c.Amount
	case OpClose:
		if v.Into != nil { // the credits escape their wallet's end and limits
			return d.Result.Outcome.Amount + v.Buckets[0].returnable()
		}
	}
	return 0
}

// MovedAmount returns the amount of an accepted budget command, for the approval rules of its own operation.
func MovedAmount(c *Command, d *BudgetDecision) int64 {
	o := &d.Result.Outcome
	if c.Op != OpVoidGrant {
		return max(c.Amount, o.Amount)
	}

	// A void that forgives 1,000 spent credits changes no balance, and gives up their price all the same.
	taken := o.Amount
	if e := d.Result.Effects; e != nil {
		taken += e.Forgiven + e.Unstarted
	}
	if c.Terms.Size == InTotal { // like the amount that it stands for
		taken += o.Expired
	}
	return max(c.Amount, taken)
}

// addCapped adds two amounts that are not negative.
func addCapped(a, b int64) int64 { return min(a, math.MaxInt64-b) + b }

// returnable returns what releases and refunds can bring back.
func (b Balances) returnable() int64 { return b.Reserved + b.Committed - b.Reversed }

// restorable returns the written-off credits, which a late success or an undone refund can bring back.
func (b *Bucket) restorable() int64 {
	if b.Lots == nil {
		return 0
	}
	return b.Lots.Expired
}

// policyValue covers a higher overdraft, and settings that let funds be spent for longer.
func policyValue(v *BudgetView, old, next *Policy) int64 {
	value := max(0, next.Overdraft-old.Overdraft)
	total := totalOf(v.Buckets)
	switch {
	case !old.Ends.IsZero() && (next.Ends.IsZero() || next.Ends.After(old.Ends)):
		return addCapped(value, total.Funded+old.Overdraft)
	case next.RefundGrace > old.RefundGrace && v.Buckets[0].Grants != nil:
		graced := addCapped(value, total.Funded-max(0, v.Buckets[0].unrestricted()))
		graced = addCapped(graced, v.Buckets[0].restorable())
		for _, p := range v.Buckets[0].Plans() {
			graced = addCapped(graced, p.Amount)
		}
		return graced
	}
	return value
}

// extensionValue covers the credits whose expiry changes, including those that are held or spent and may return.
func extensionValue(v *BudgetView, c *Command, d *BudgetDecision) int64 {
	value := d.Result.Outcome.Amount + v.Buckets[0].returnable()
	if v.Grant.IsFundOf(v.Budget.ID) && !c.extendsCard() {
		granted, _ := v.Grant.Amount()
		return min(addCapped(value, v.Buckets[0].restorable()), granted)
	}
	return value
}

// planValue covers what a plan grants now, what it will grant beyond its old terms, and the credits that no longer
// expire because more of them roll over. It is at least the amount of one period.
func planValue(v *BudgetView, c *Command, d *BudgetDecision) int64 {
	next := &d.Wallet.Plans[findPlan(d.Wallet.Plans, c.Terms.Name, true)]
	periods := next.periodsLeft(v.Now)
	value := timesCapped(next.Amount, periods)
	plans := v.Buckets[0].Plans()
	if i := findPlan(plans, next.Name, true); i >= 0 {
		old := &plans[i]
		oldPeriods := old.periodsLeft(v.Now)
		if slices.Equal(old.Kinds, next.Kinds) && value < math.MaxInt64 {
			value = max(0, value-timesCapped(old.Amount, oldPeriods))
		}
		kept := max(0, next.Rollover-old.Rollover)
		if !old.Ends.IsZero() && (next.Ends.IsZero() || next.Ends.After(old.Ends)) {
			kept = next.Rollover
		}
		value = addCapped(value, kept)
	}
	for i := range d.Entries {
		if en := &d.Entries[i].Entry; en.Type == EntryIssue {
			value = addCapped(value, en.Delta.Funded)
		}
	}
	return max(value, c.Amount)
}

// periodsLeft counts the periods that the plan has yet to start, for at most MaxGrantLife.
func (p *Plan) periodsLeft(now time.Time) (n int64) {
	horizon := Later(now, p.Next).Add(MaxGrantLife)
	for rest := *p; rest.Renews() && rest.Next.Before(horizon); n++ {
		_, rest.Next = rest.nextWindow()
		rest.NextEnd = time.Time{}
	}
	return n
}

// timesCapped multiplies two numbers that are not negative.
func timesCapped(amount, n int64) int64 {
	if n > 0 && amount > math.MaxInt64/n {
		return math.MaxInt64
	}
	return amount * n
}
