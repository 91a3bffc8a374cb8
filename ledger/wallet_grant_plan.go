package ledger

import (
	"cmp"
	"fmt"
	"slices"
	"time"
)

// MaxPlans is the maximum number of recurring and scheduled grants in a wallet.
const MaxPlans = 32

// Plan is a recurring grant, or a single grant that starts in the future.
type Plan struct {
	// Name is the plan's name, or the key of a single grant. Key is the idempotency key of the last command that
	// changed the plan.
	Name, Key string
	// Cycle defines the periods. Its Per is PerLifetime for a single grant.
	Cycle Cycle
	// Amount is granted each period, as a grant with this Priority and Kinds. Rollover is the maximum number of unspent
	// credits that are carried into the next period.
	Amount, Rollover int64
	Priority         uint16
	Kinds            []string
	// Ends is the time after which no new period starts, or the expiry of a single grant. Zero means never.
	Ends time.Time
	// Next is when the next period starts, or the first period if none has started yet.
	Next time.Time
	// NextEnd is the end of the period that starts at Next, if a change of the time zone has set it.
	NextEnd time.Time
	// Current is the grant of the current period. Only its Seq, Key and initial Amount are set. It is zero before the
	// first period, except that a single grant already has its Seq and Key.
	Current Grant
	// Free marks the plan's grants as free.
	Free bool
	// Notice is the Terms.Notice of a single grant. Receipts do not store it.
	Notice time.Duration
	// Price is that of each grant.
	Price Price
	// Sold is set if the wallet's books have had the price of a single grant since it was recorded.
	Sold bool
	// Overage is the Terms.Overage of a single grant.
	Overage bool
}

// Recurring reports whether the plan repeats.
func (p *Plan) Recurring() bool { return p.Cycle.Per != PerLifetime }

// SameTerms reports whether two plans are equal apart from Key, Next, NextEnd and Current.
func (p *Plan) SameTerms(o *Plan) bool {
	return p.Free == o.Free && p.Price == o.Price && p.Overage == o.Overage &&
		p.Name == o.Name && p.Cycle.Per == o.Cycle.Per && p.Cycle.Zone == o.Cycle.Zone && p.Cycle.Anchor.Equal(o.Cycle.Anchor) &&
		p.Amount == o.Amount && p.Rollover == o.Rollover && p.Priority == o.Priority && slices.Equal(p.Kinds, o.Kinds) && p.Ends.Equal(o.Ends)
}

// findPlan returns the index of the recurring plan or single grant with the given name, or -1.
func findPlan(plans []Plan, name string, recurring bool) int {
	return slices.IndexFunc(plans, func(p Plan) bool { return p.Name == name && p.Recurring() == recurring })
}

// decideOnGrants decides a command on a wallet's grant or plan.
func decideOnGrants(v *BudgetView, c *Command) BudgetDecision {
	switch {
	case v.Budget.Kind != KindWallet:
		return BudgetDecision{Rejection: notAWallet(v.Budget)}
	case c.Op == OpVoidGrant:
		return voidOrClaim(v, c)
	case c.Op == OpUndoVoid:
		return undoVoid(v, c)
	case v.Budget.State == BudgetClosed:
		return illegalBudgetState(v.Budget, c, "OPEN or FROZEN")
	case c.Op == OpUpdateGrant:
		return updateGrant(v, c)
	case c.Op == OpEndPlan:
		return endPlan(v, c)
	}

	if r := cmp.Or(v.Budget.checkCurrency(c), checkFuture("end_time", c.Terms.Ends, v.Now), v.Buckets[0].admitPrice(c.Price)); r != nil {
		return BudgetDecision{Rejection: r}
	}
	return setPlan(v, c)
}

// updateGrant changes or removes the expiry of a grant or a gift card.
func updateGrant(v *BudgetView, c *Command) BudgetDecision {
	if r := checkFuture("expire_time", c.Terms.Ends, v.Now); r != nil {
		return BudgetDecision{Rejection: r}
	}
	if c.extendsCard() {
		return extendCard(v, c)
	}
	return extendGrant(v, c)
}

// reschedule changes the expiry of a grant that has not started.
func (p *Plan) reschedule(c *Command) *Rejection {
	if p.Overage {
		return grantStateRejection(p.Name, "bills overage, and has no expiry", "")
	}

	expires := c.Terms.Ends
	if !expires.IsZero() && !expires.After(p.Next) {
		return Invalid("expire_time", formatTime(expires), "after "+formatTime(p.Next), "is not after the start")
	}

	p.Key, p.Ends = c.ID, expires
	return nil
}

// addPlan adds a plan. b must own its state.
func (b *Bucket) addPlan(p Plan) *Rejection {
	if len(b.Wallet.Plans) >= MaxPlans {
		return &Rejection{
			Code: GrantLimit, Field: "wallet", Value: b.ID.Budget.String(), Limit: fmt.Sprintf("%d at once", MaxPlans),
			Message: "has the maximum number of plans and scheduled grants", Instead: "end a plan or void a scheduled grant first (coffer wallet get)",
		}
	}
	b.Wallet.Plans = append(b.Wallet.Plans, p)
	return nil
}

// scheduleGrant records a grant that starts in the future. It is not part of the balance until then.
func scheduleGrant(v *BudgetView, c *Command, expires time.Time) BudgetDecision {
	b := editWallet(v)
	p := Plan{
		Name: c.ID, Key: c.ID, Amount: c.Amount, Priority: c.Priority, Kinds: c.Kinds, Free: c.Terms.Free, Price: c.Price,
		Next: c.Terms.Starts, Ends: expires, Notice: c.Terms.Notice, Current: Grant{Seq: b.Seq + 1, Key: c.ID}, Overage: c.Terms.Overage,
	}
	_, overflow := apply(b, Balances{Funded: c.Amount, Available: c.Amount}, v.Budget.Policy.Floor())
	if r := cmp.Or(overflow, b.addPlan(p)); r != nil {
		return BudgetDecision{Rejection: r}
	}

	if p.Price.Stated() && !p.Overage { // the price of an overage is not known before its start
		return sellAhead(v, c, p)
	}
	return savePlans(v, c, b, p.Current.Seq)
}

// planNamed returns a recurring plan, which it adds if necessary. b must own its state.
func (b *Bucket) planNamed(v *BudgetView, name string) (*Plan, *Rejection) {
	i := findPlan(b.Wallet.Plans, name, true)
	if i < 0 {
		i = len(b.Wallet.Plans)
		if r := b.addPlan(Plan{Name: name, Cycle: Cycle{Anchor: v.Now}}); r != nil {
			return nil, r
		}
	}
	return &b.Wallet.Plans[i], nil
}

// setTerms replaces a plan's terms. A new plan grants the full amount for the current period, and nothing for earlier
// periods. New terms apply from the next period. With Terms.Immediate, that period starts now.
func (p *Plan) setTerms(c *Command, now time.Time) *Rejection {
	t, before := c.Terms, *p
	p.Key, p.Amount, p.Rollover, p.Priority, p.Kinds, p.Ends = c.ID, c.Amount, t.Rollover, c.Priority, c.Kinds, t.Ends
	p.Free, p.Price = t.Free, c.Price
	p.Cycle = Cycle{Per: t.Per, Anchor: cmp.Or(t.Starts, p.Cycle.Anchor), Zone: t.Zone}

	switch {
	case p.Current.Seq == 0:
		p.Next = Later(now, p.Cycle.Anchor)
		if !p.Renews() {
			return Invalid("end_time", formatTime(p.Ends), "after "+formatTime(p.Next), "is not after the anchor")
		}
	case t.Immediate:
		p.Next = now
	}

	p.keepPeriods(&before)
	return nil
}

// endPlan stops a plan's renewals. The credits of the current period last until it ends.
func endPlan(v *BudgetView, c *Command) BudgetDecision {
	b := editWallet(v)
	if findPlan(b.Wallet.Plans, c.Terms.Name, true) < 0 {
		return BudgetDecision{Rejection: &Rejection{
			Code: GrantNotFound, Field: "plan", Value: Excerpt(c.Terms.Name), Message: "is not a plan of " + v.Budget.label(),
		}}
	}
	b.endPlans(c, v.Now, func(p *Plan) bool { return p.Name == c.Terms.Name })
	return savePlans(v, c, b, 0)
}

// endPlans ends the selected recurring plans, and removes those that have not started. b must own its state.
func (b *Bucket) endPlans(c *Command, now time.Time, selected func(*Plan) bool) {
	for i := range b.Wallet.Plans {
		if p := &b.Wallet.Plans[i]; p.Recurring() && selected(p) {
			p.Key, p.Ends = c.ID, now
		}
	}
	b.Wallet.Plans = slices.DeleteFunc(b.Wallet.Plans, func(p Plan) bool { return !p.Renews() && p.Current.Seq == 0 })
}

// closeWallet completes the decision of a CLOSE: it ends the wallet's recurring plans, if any.
func closeWallet(v *BudgetView, c *Command, d BudgetDecision) BudgetDecision {
	if d.Rejection != nil || len(v.Buckets[0].Plans()) == 0 {
		return d
	}
	b := editWallet(v)
	b.endPlans(c, v.Now, func(*Plan) bool { return true })
	d.Wallet, d.Grants = b.Wallet, b.Grants
	d.Result.Wallet, d.Receipt.Plans = b.Wallet, b.Plans()
	return d
}
