package ledger

import (
	"slices"
	"time"
)

const (
	// RenewalSpread is the longest delay between the end of a plan's period and its renewal by the expiry scanner. The
	// scanner delays each wallet by a different amount, to spread the load when many periods end at once. The delay is
	// invisible to users, because commands and reads apply due renewals themselves.
	RenewalSpread = 15 * time.Minute
	// maxCatchUp is the maximum number of missed periods for which one renewal grants credits. It bounds the size of
	// the renewal's transaction. Further missed periods are skipped.
	maxCatchUp = 1000
)

// Due is a time at which the expiry scanner must process a wallet.
type Due struct {
	// Seq identifies the grant that expires. It is 0 for a plan.
	Seq uint64
	At  time.Time
}

// Equal reports whether d and o have the same grant and time.
func (d Due) Equal(o Due) bool { return d.Seq == o.Seq && d.At.Equal(o.At) }

// DueTimes returns the times at which the expiry scanner must process the wallet: grant expiries and plan renewals. The
// expiry of a plan's current grant is not listed separately, because the plan's renewal handles it.
func (b *Bucket) DueTimes() (due []Due) {
	plans := b.Plans()
	for i := range b.Grants {
		g := &b.Grants[i]
		if !g.Expires.IsZero() && !slices.ContainsFunc(plans, func(p Plan) bool { return p.Current.Seq == g.Seq && p.Next.Equal(g.Expires) }) {
			due = append(due, Due{Seq: g.Seq, At: g.Expires})
		}
	}
	for i := range plans {
		due = append(due, b.RenewalTime(i))
	}
	return due
}

// RenewalTime returns the time at which the expiry scanner must renew plan i.
func (b *Bucket) RenewalTime(i int) Due {
	id := b.ID.Budget
	delay := time.Duration(Hash64(0, id.Tenant, id.Funder, id.Key)%uint64(RenewalSpread/time.Second)) * time.Second
	return Due{At: b.Wallet.Plans[i].Next.Add(delay)}
}

// duePlan returns the index of the plan whose renewal is most overdue, or -1 if none is due.
func (b *Bucket) duePlan(now time.Time) int {
	earliest, plans := -1, b.Plans()
	for i := range plans {
		if next := plans[i].Next; !next.After(now) && (earliest < 0 || next.Before(plans[earliest].Next)) {
			earliest = i
		}
	}
	return earliest
}

// RenewalDue reports whether one of the wallet's plans is due for renewal.
func (b *Bucket) RenewalDue(now time.Time) bool { return b.Wallet != nil && b.duePlan(now) >= 0 }

// RenewAtFormat returns the entries and state that result from all plan renewals due by now, in a store of the given
// format. The store applies them before it decides any command on the wallet, so no command sees a stale balance. The
// decision has no result or receipt.
func RenewAtFormat(b *Bucket, now time.Time, format uint64) BudgetDecision {
	d, _ := renewed(b, now, format)
	return d.BudgetDecision
}

// Renew is [RenewAtFormat] for store format 3.
//
// Deprecated: Use [RenewAtFormat].
func Renew(b *Bucket, now time.Time) BudgetDecision { return RenewAtFormat(b, now, 3) }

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
		start := p.Next
		if renewals > maxCatchUp {
			start = now
		}
		_, p.Next = p.Cycle.Window(start)
		g.Seq, g.Expires, g.Key = 0, p.Next, p.Name+"/"+start.In(location(p.Cycle.Zone)).Format(time.DateOnly)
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

// imminentRenewal returns the time of the next plan renewal if it is within an hour, and otherwise zero.
//
// The expiry scanner may process a wallet for a renewal that turns out not to be due. If the next renewal is within an
// hour, the clock has stepped back, and the scanner must retry. Otherwise a command has already renewed the plan.
func (b *Bucket) imminentRenewal(now time.Time) time.Time {
	if i := b.duePlan(now.Add(time.Hour)); i >= 0 {
		return b.Wallet.Plans[i].Next
	}
	return time.Time{}
}
