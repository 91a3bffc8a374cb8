package ledger

import (
	"slices"
	"time"
)

// RenewAtFormat returns the entries and state that result from all plan renewals due by now, in a store of the given
// format, up to 4. The store applies them before it decides any command on the wallet, so no command sees a stale balance. The
// decision has no result or receipt.
func RenewAtFormat(b *Bucket, now time.Time, format uint64) BudgetDecision {
	d, _ := renewed(b, now, format)
	return d.BudgetDecision
}

// renewed returns the decision of [RenewAtFormat] and the resulting bucket.
func renewed(b *Bucket, now time.Time, format uint64) (*walletDecision, *Bucket) {
	d, after := editWallet(&BudgetView{Budget: &Budget{}, Buckets: []*Bucket{b}, Format: format})
	d.renew(now)
	d.Grants = after.Grants
	return d, after
}

// renew applies all plan renewals that are due by now, in time order.
func (d *walletDecision) renew(now time.Time) {
	b := d.wallet[0]
	for renewals, i := 1, b.duePlan(now); i >= 0; renewals, i = renewals+1, b.duePlan(now) {
		p := &b.Wallet.Plans[i]
		if p.Rollover > 0 {
			d.recordPeriod(p)
		}
		previousSeq, carried := p.Current.Seq, d.endPeriod(p)
		if !p.Renews() {
			b.Wallet.Plans = slices.Delete(b.Wallet.Plans, i, i+1)
			continue
		}
		g := Grant{Seq: p.Current.Seq, Key: p.Name, Priority: p.Priority, Expires: p.Ends, Kinds: p.Kinds, Free: p.Free}
		if !p.Recurring() {
			d.issue(g, p.Amount, 0, 0)
			b.Wallet.Plans = slices.Delete(b.Wallet.Plans, i, i+1)
			continue
		}
		g.Key = p.advance(now, renewals)
		g.Seq, g.Expires = 0, p.Next
		p.Current = d.issue(g, p.Amount, carried, previousSeq)
		d.linkPeriods(p, previousSeq, carried)
	}
	slices.SortFunc(b.Grants, compareGrants)
}

// endPeriod removes the grant of a plan's current period and writes off the credits that do not roll over. It returns
// the amount that rolls over, which stays in the wallet's balance.
func (d *walletDecision) endPeriod(p *Plan) (carried int64) {
	if !p.Recurring() || p.Current.Seq == 0 {
		return 0
	}
	b, old := d.wallet[0], Grant{Seq: p.Current.Seq, Expires: p.Next}
	b.Grants = slices.DeleteFunc(b.Grants, func(g Grant) bool {
		if g.Seq != old.Seq || !g.Expires.Equal(p.Next) {
			return false
		}
		old.Amount += g.Amount
		return true
	})
	if a := b.Amendment(old.Seq); p.Renews() && (a == nil || !a.Voided) {
		carried = min(old.Amount, p.Rollover)
	}
	expired := old.Amount - carried
	if expired > 0 {
		d.lapse(&old, expired)
	}
	if expired > 0 || !p.Renews() { // a plan's removal needs an entry even if nothing is left
		d.record(&Command{}, EntryBreakage, -expired, old.Seq, p.Current.Key)
	}
	return carried
}

// issue adds the grant g with the given amount, plus the credits carried over from the grant whose Seq is previousSeq.
// As with a FUND, the amount first repays debt. The amount is reduced if it would overflow the wallet's balances. The
// returned Grant has only its Seq, Key and total Amount set.
func (d *walletDecision) issue(g Grant, amount, carried int64, previousSeq uint64) Grant {
	b, c, repayment := d.wallet[0], &Command{Terms: &Terms{Free: g.Free}}, int64(0)
	amount = min(amount, MaxSum-b.Funded)
	if len(g.Kinds) == 0 {
		repayment = min(amount, max(0, carried-b.unrestricted()))
	}
	if repayment > 0 {
		d.record(c, EntryIssue, repayment, 0, g.Key)
	}
	if g.Seq == 0 {
		g.Seq = b.Seq + 1
	}
	if g.Free {
		d.free = append(d.free, g.Seq)
	}
	d.repaid(g, repayment)
	d.record(c, EntryIssue, amount-repayment, g.Seq, g.Key)
	if carried > 0 {
		d.record(c, EntryRollover, -carried, previousSeq, g.Key)
		d.record(c, EntryRollover, carried, g.Seq, g.Key)
	}
	g.Amount = amount - repayment + carried
	b.Grants, _ = evictExhausted(b.Grants) // ignore a full list: a plan's grant is added even beyond MaxGrants
	b.Grants = append(b.Grants, g)
	return Grant{Seq: g.Seq, Key: g.Key, Amount: amount + carried}
}

func (format4Rules) setPlan(v *BudgetView, c *Command) BudgetDecision {
	d, b := editWallet(v)
	p, r := b.planNamed(c.Terms.Name, v.Now)
	if r != nil {
		return BudgetDecision{Rejection: r}
	}

	period := d.recordPeriod(p)
	if r := p.setTerms(c, v.Now, v.Format); r != nil {
		return BudgetDecision{Rejection: r}
	}

	if c.Terms.Immediate && p.Current.Seq != 0 {
		if period != nil {
			period.Ends = v.Now
		}
		// Expire the current grant unless it was voided. An amendment of a plan's current grant can only be a void.
		if b.Amendment(p.Current.Seq) == nil {
			b.setExpiry(p.Current.Seq, v.Now, v.Now)
		}
	}

	d.record(c, EntrySchedule, 0, 0, c.ID)
	d.renew(v.Now)
	return d.save(v, c)
}
