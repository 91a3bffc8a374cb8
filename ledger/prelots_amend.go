package ledger

import (
	"slices"
	"time"
)

// voidGrant removes the unspent part of a grant. Unless Terms.KeepSpent is set, it also recovers the spent part by
// taking that amount from the wallet's other credits. If those are not enough, the rest becomes debt, even beyond the
// debt cap. Credits that already expired or were defunded are not removed again. From store format 4 on, credits that
// rolled over into a plan's grant stay.
func voidGrant(v *BudgetView, c *Command) BudgetDecision {
	d, b := editWallet(v)
	name, keepSpent := c.Terms.Name, c.Terms.KeepSpent
	g, r := v.findVoidable(name)
	if r != nil {
		return BudgetDecision{Rejection: r}
	}
	if c.Terms.Replaced {
		d.restore(c, g.Seq, time.Time{})
	}
	funded := b.Funded
	var period *PlanPeriod
	if i := slices.IndexFunc(b.Wallet.Plans, func(p Plan) bool { return p.Current.Seq == g.Seq }); i >= 0 {
		period = d.recordPeriod(&b.Wallet.Plans[i])
	}
	if i := findPlan(b.Wallet.Plans, name, false); i >= 0 {
		b.Wallet.Plans = slices.Delete(b.Wallet.Plans, i, i+1)
	} else if period != nil {
		d.voidPeriod(c, period, v.Now)
	} else if r := d.voidStarted(v, c, g, keepSpent); r != nil {
		return BudgetDecision{Rejection: r}
	}
	if len(d.Entries) == 0 {
		d.record(c, EntryVoid, 0, g.Seq, c.ID)
	}
	out := d.save(v, c)
	out.Receipt.Removed = funded - b.Funded
	out.Result.Outcome.Amount = out.Receipt.Removed
	if v.Grant.isFundOf(v.Budget.ID) {
		voided := *v.Grant
		voided.Voided = true
		out.Grant = &voided
	}
	return out
}

// voidPart takes back some of a grant's unspent credits. A later void does not take them again.
func voidPart(v *BudgetView, c *Command) BudgetDecision {
	d, b := editWallet(v)
	name, funded := c.Terms.Name, v.Grant.isFundOf(v.Budget.ID)
	g := b.liveGrant(name, v.Now)
	if g == nil {
		original, r := v.findVoidable(name)
		if r != nil {
			return BudgetDecision{Rejection: r}
		}
		g = &Grant{}
		if original.Seq == 0 { // it went to the general balance
			g.Amount = min(original.Amount, max(0, b.unrestricted()))
		}
	}
	if c.Amount > g.Amount {
		return BudgetDecision{Rejection: exceedsGrant(c, g.Amount)}
	}
	if r := d.add(c, EntryVoid, -c.Amount, g.Seq, c.ID); r != nil {
		return BudgetDecision{Rejection: r}
	}
	g.Amount -= c.Amount
	if funded {
		d.Grant = new(*v.Grant)
		d.Grant.Removed += c.Amount
	} else {
		d.lapse(&Grant{Seq: g.Seq}, c.Amount)
	}
	out := d.save(v, c)
	out.Receipt.Removed, out.Result.Outcome.Amount = c.Amount, c.Amount
	return out
}

// liveGrant returns the unexpired grant with the given key, or nil. After a merge there may be several, of which it
// returns the largest.
func (b *Bucket) liveGrant(key string, now time.Time) (found *Grant) {
	for i := range b.Grants {
		if g := &b.Grants[i]; g.Key == key && !g.Expired(now) && (found == nil || g.Amount > found.Amount) {
			found = g
		}
	}
	return found
}

// isFundOf reports whether r is the receipt of a FUND of the given wallet. r may be nil.
func (r *BudgetReceipt) isFundOf(wallet BudgetID) bool {
	return r != nil && r.Op == OpFund && r.Budget == wallet
}

// findVoidable returns the Seq and original amount of the named grant, which must not be void yet. Seq is 0 if the
// credits were added to the unrestricted balance. For a plan, only the current period's grant can be found.
func (v *BudgetView) findVoidable(name string) (g Grant, r *Rejection) {
	var voided bool
	b := v.Buckets[0]
	if rc := v.Grant; rc.isFundOf(v.Budget.ID) {
		g = b.fundedGrant(rc, name)
		voided = rc.Voided
	} else if i := slices.IndexFunc(b.Plans(), func(p Plan) bool { return p.Current.Key == name }); i >= 0 {
		g = b.Wallet.Plans[i].Current
		period := b.Wallet.period(g.Seq)
		voided = b.Amendment(g.Seq) != nil || period != nil && !period.Voided.IsZero()
	} else if b.liveGrant(name, v.Now) != nil {
		return g, notVoidableWhole(name)
	} else {
		return g, grantMissing(v.Budget, name)
	}
	if voided {
		return g, alreadyVoid(name)
	}
	return g, nil
}

// voidStarted writes the entries that void the grant g, whose start time must have passed.
func (d *walletDecision) voidStarted(v *BudgetView, c *Command, g Grant, keepSpent bool) *Rejection {
	b, spent, unspent := d.wallet[0], g.Amount, int64(0)
	if g.Seq == 0 && keepSpent {
		return plainCannotEnd(c.Terms.Name)
	}
	uncertain := g.Seq != 0 && v.Grant.isFundOf(v.Budget.ID) && b.lapseMayBeEvicted(g.Seq, v.Grant, v.Now)
	b.Grants = slices.DeleteFunc(b.Grants, func(o Grant) bool {
		if o.Seq != g.Seq {
			return false
		}
		if spent -= o.Amount; o.Expired(v.Now) {
			return false // keep expired credits, for BREAKAGE to write off
		}
		unspent += o.Amount
		return true
	})
	if g.Seq == 0 {
		unspent = min(spent, max(0, b.unrestricted()))
		spent -= unspent
	}
	for _, l := range d.Lapsed {
		if l.Seq == g.Seq {
			spent -= l.Amount
		}
	}
	if uncertain && spent > 0 && !keepSpent {
		return tooOldToVoid(c.Terms.Name)
	}
	if unspent > 0 {
		d.record(c, EntryVoid, -unspent, g.Seq, c.ID)
	}
	if g.Seq != 0 {
		b.amend(Amendment{Seq: g.Seq, At: v.Now, Voided: true, Collected: !keepSpent})
	}
	switch {
	case !keepSpent:
		funded := b.Funded
		d.recoverSpent(c, spent, v.Now)
		if g.Seq == 0 {
			d.repaid(Grant{}, b.Funded-funded)
		}
	case unspent > 0:
		// Record the removed credits as lapsed, so that a refunded charge that later succeeds can use them.
		d.lapse(&Grant{Seq: g.Seq, Expires: v.Now}, unspent)
	}
	return nil
}

// lapseMayBeEvicted reports whether b.Lapsed may have dropped a record of a grant's expired or defunded credits because
// the list was full. The grant is identified by its Seq and the receipt of its FUND.
func (b *Bucket) lapseMayBeEvicted(seq uint64, fund *BudgetReceipt, now time.Time) bool {
	if len(b.Lapsed) < MaxLapsed {
		return false
	}
	terms := Grant{Expires: fund.GrantExpiry()}
	if a := b.Amendment(seq); a != nil {
		terms.Expires = a.Expires
	}
	if b.hasGrant(seq) && !terms.Expired(now) {
		return false // nothing has expired, and recordLapse keeps what was defunded
	}
	oldest := slices.IndexFunc(b.Lapsed, func(g Grant) bool { return !g.Expires.IsZero() })
	return oldest < 0 || !b.Lapsed[oldest].Expires.Before(fund.At)
}

// recoverSpent recovers the spent part of a voided grant from the credits that would otherwise have paid: first grants
// without kinds, in spending order, and then the unrestricted balance, which may go into debt.
func (d *walletDecision) recoverSpent(c *Command, spent int64, now time.Time) {
	b := d.wallet[0]
	// Recover at most the wallet's funded total less its remaining grants. Any excess was defunded, not spent.
	spent = min(spent, b.Funded-b.Available+b.unrestricted())
	for i := range b.Grants {
		g := &b.Grants[i]
		if part := min(spent, g.Amount); part > 0 && g.canPay("", now) {
			g.Amount, spent = g.Amount-part, spent-part
			d.record(c, EntryVoid, -part, g.Seq, c.ID)
			d.repaid(*g, part)
		}
	}
	if spent > 0 {
		d.record(c, EntryVoid, -spent, 0, c.ID)
		d.repaid(Grant{}, max(0, spent-b.Debt()))
		b.Wallet.MaxDebt = max(b.Wallet.MaxDebt, -b.unrestricted())
	}
}

func (format4Rules) extend(v *BudgetView, c *Command) BudgetDecision {
	name, expires := c.Terms.Name, c.Terms.Ends
	d, b := editWallet(v)
	var g Grant
	if i := findPlan(b.Wallet.Plans, name, false); i >= 0 {
		p := &b.Wallet.Plans[i]
		if r := p.reschedule(c); r != nil {
			return BudgetDecision{Rejection: r}
		}
		g = Grant{Seq: p.Current.Seq, Amount: p.Amount}
	} else if i := slices.IndexFunc(b.Grants, func(g Grant) bool { return g.Key == name && !g.Expired(v.Now) }); i < 0 {
		return BudgetDecision{Rejection: noValidGrant(v.Budget, name)}
	} else if g = b.Grants[i]; slices.ContainsFunc(b.Wallet.Plans, func(p Plan) bool { return p.Current.Seq == g.Seq }) {
		return BudgetDecision{Rejection: endsWithPlan(name)}
	}
	b.setExpiry(g.Seq, expires, v.Now)
	d.record(c, EntrySchedule, 0, g.Seq, c.ID)
	out := d.save(v, c)
	out.Result.Outcome.Amount = g.Amount // reported so that an approval rule can compare it with its threshold
	return out
}

// setExpiry changes the expiry of a grant. b must be a working copy from editWallet.
func (b *Bucket) setExpiry(seq uint64, expires, now time.Time) {
	for i := range b.Grants {
		if g := &b.Grants[i]; g.Seq == seq && !g.Expired(now) {
			g.Expires = expires
		}
	}
	b.amend(Amendment{Seq: seq, At: now, Expires: expires})
}

// MaxAmendments is the maximum length of [WalletState.Amendments].
const MaxAmendments = 2 * MaxGrants

// Amendment records that a grant's terms changed after it was created. The receipts of earlier charges still have the
// old terms, so refunds apply the amendment first.
type Amendment struct {
	// Seq identifies the grant.
	Seq uint64
	At  time.Time
	// Expires is the new expiry, or zero for none. It is ignored for a voided grant, which ends at the time At.
	Expires time.Time
	// Voided is set if the grant was voided, and Collected if its spent credits were also recovered.
	Voided, Collected bool
}

// expiry returns the amended expiry of g.
func (a *Amendment) expiry(g *Grant) time.Time {
	switch {
	case !a.Voided:
		return a.Expires
	case g.Expired(a.At):
		return g.Expires
	}
	return a.At
}

// Amendment returns the amendment of the grant with the given Seq, or nil.
func (b *Bucket) Amendment(seq uint64) *Amendment {
	if b.Wallet != nil {
		for i := range b.Wallet.Amendments {
			if a := &b.Wallet.Amendments[i]; a.Seq == seq {
				return a
			}
		}
	}
	return nil
}

// amend records an amendment. If the list is full, it evicts the oldest amendment of a grant that the wallet no longer
// holds. b must be a working copy from editWallet.
func (b *Bucket) amend(a Amendment) {
	list := slices.DeleteFunc(b.Wallet.Amendments, func(o Amendment) bool { return o.Seq == a.Seq })
	if len(list) == MaxAmendments {
		i := max(0, slices.IndexFunc(list, func(o Amendment) bool { return !b.hasGrant(o.Seq) }))
		list = slices.Delete(list, i, i+1)
	}
	b.Wallet.Amendments = append(list, a)
}
