package ledger

import (
	"slices"
	"time"
)

// MaxLapsed is the maximum length of [Bucket.Lapsed].
const MaxLapsed = MaxGrants

// recordLapse adds an amount of g's expired credits to a list of lapsed credits, and returns the list. If the list is
// full, it drops the oldest element, except those for what was defunded from the bucket's grants. It may modify the
// list in place.
func (b *Bucket) recordLapse(lapsed []Grant, g *Grant, amount int64) []Grant {
	for i := range lapsed {
		if l := &lapsed[i]; l.Seq == g.Seq && l.Expires.Equal(g.Expires) {
			l.Amount += amount
			return lapsed
		}
	}
	if len(lapsed) >= MaxLapsed {
		i := max(0, slices.IndexFunc(lapsed, func(l Grant) bool { return !l.Expires.IsZero() || !b.hasGrant(l.Seq) }))
		lapsed = slices.Delete(lapsed, i, i+1)
	}
	record := *g
	record.Amount = amount
	return append(lapsed, record)
}

// lapse adds an amount of g's credits to the decision's lapsed credits.
func (d *walletDecision) lapse(g *Grant, amount int64) {
	if !d.format4 {
		g = &Grant{Seq: g.Seq, Expires: g.Expires}
	}
	d.Lapsed = d.wallet[0].recordLapse(d.Lapsed, g, amount)
}

// returnedToGrants lists the credits that a refund, release or expiry of the attempt returned to grants, less any that
// the attempt has spent again. It also returns the time at which they were returned.
func (a *Attempt) returnedToGrants() (returned []Grant, returnedAt time.Time) {
	for i := range a.Receipts {
		r := &a.Receipts[i]
		if r.Op == OpRefund && r.ID != "" {
			continue // a later success does not undo a partial refund
		}
		for _, g := range r.Grants {
			index := slices.IndexFunc(returned, func(o Grant) bool { return o.Seq == g.Seq })
			switch {
			case index >= 0:
				returned[index].Amount -= g.Amount
			case g.Amount < 0:
				g.Amount, returnedAt = -g.Amount, r.Outcome.At
				returned = append(returned, g)
			}
		}
	}
	slices.SortFunc(returned, compareGrants)
	return returned, returnedAt
}

// withLapsed returns a view in which expired credits can pay for a refunded or released charge that later succeeds.
// The refund or release returned credits to their grants, and some may since have expired unspent. Those credits pay
// the amount first, so that the customer does not pay twice. If they were already written off, a BREAKAGE entry with a
// positive amount restores them.
func (v *View) withLapsed(c *Command, a *Attempt, amount int64) (*View, *Rejection) {
	if !v.atLeast(3) || v.Bucket.Grants == nil {
		return v, nil
	}
	viewCopy, b := *v, *v.Bucket
	viewCopy.Bucket, b.Grants, b.Lapsed = &b, slices.Clone(b.Grants), slices.Clone(b.Lapsed)
	b.Wallet = b.Wallet.withOwnPeriods()
	returned, returnedAt := a.returnedToGrants()
	for _, g := range returned {
		if amendment := b.Amendment(g.Seq); amendment != nil && amendment.Collected {
			continue
		} else if amendment != nil && !returnedAt.After(amendment.At) {
			g.Expires = amendment.expiry(&g)
		}
		want := min(amount, g.Amount)
		for _, source := range b.Wallet.lapsesOf(g, returnedAt) {
			paid, r := viewCopy.prepay(source, want, returnedAt, correlation(c, a))
			if r != nil {
				return nil, r
			}
			want -= paid
			amount -= paid
		}
	}
	return &viewCopy, nil
}

// prepay pays up to the wanted amount with the expired credits of g, and returns the amount paid. v must be the copy
// that withLapsed builds.
func (v *View) prepay(g Grant, want int64, returnedAt time.Time, correlation string) (int64, *Rejection) {
	b := v.Bucket
	period := b.Wallet.period(g.Seq)
	if period != nil {
		returnedAt = time.Time{} // every lapse of a recorded period is listed, so takeLapsed need not infer one
	}
	if period.isVoid(&g) {
		want -= b.spendableOf(g.Seq, v.Now) // credits that rolled over pay first
	}
	if want <= 0 || !g.Expired(v.Now) {
		return 0, nil
	}
	restored, inBalance := b.takeLapsed(&g, want, returnedAt, v.Now)
	if restored > 0 {
		en := Entry{
			Seq: b.Seq + 1, Type: EntryBreakage, Delta: Balances{Funded: restored, Available: restored},
			RefersTo: g.Seq, Cause: g.Key, Correlation: fundsCorrelation(correlation, g.Free),
		}
		var r *Rejection
		if en.After, r = apply(b, en.Delta, v.Budget.Policy.Floor()); r != nil {
			return 0, r
		}
		b.Balances, b.Seq, v.restored = en.After, en.Seq, append(v.restored, en)
	}
	g.Amount = restored + inBalance
	if g.Amount > 0 {
		v.ineligible -= inBalance
		v.prepaid = append(v.prepaid, g)
	}
	if period.isVoid(&g) {
		period.Spent = min(period.Granted, period.Spent+g.Amount)
	}
	return g.Amount, nil
}

// lapsedFrom reports whether g has expired, and may include credits that were returned to its grant.
func (g *Grant) lapsedFrom(returned *Grant, now time.Time) bool {
	return g.Seq == returned.Seq && g.Expired(now) && !g.Expires.Before(returned.Expires)
}

// takeLapsed takes up to the wanted amount from the expired credits of grant g. returnedAt is when the charge returned
// those credits to the grant. It returns the amount taken in two parts: the credits that a BREAKAGE entry has already
// written off, and the credits that are still in the balance.
func (b *Bucket) takeLapsed(g *Grant, want int64, returnedAt, now time.Time) (restored, inBalance int64) {
	matches := func(o Grant) bool { return o.lapsedFrom(g, now) }
	recorded := len(b.Lapsed) == MaxLapsed || slices.ContainsFunc(b.Lapsed, matches)
	for i := range b.Grants {
		if o := &b.Grants[i]; matches(*o) && o.Amount > 0 {
			part := min(want-inBalance, o.Amount)
			o.Amount, inBalance = o.Amount-part, inBalance+part
			b.Lapsed = b.recordLapse(b.Lapsed, o, 0)
		}
	}
	if !recorded && g.Expired(returnedAt) {
		// There is no record of the lapse, because store format 2 keeps none. But credits that were returned after the
		// grant expired cannot have been spent, so all of them must have lapsed.
		return want - inBalance, inBalance
	}
	for i := range b.Lapsed {
		if l := &b.Lapsed[i]; matches(*l) {
			part := min(want-inBalance-restored, l.Amount)
			l.Amount, restored = l.Amount-part, restored+part
		}
	}
	return restored, inBalance
}
