package ledger

import (
	"slices"
	"time"
)

// MaxLapsed is the maximum length of [Bucket.Lapsed].
const MaxLapsed = MaxGrants

// recordLapse adds a grant's expired credits to lapsed, and drops the oldest element if the list is full. It may modify
// lapsed.
func recordLapse(lapsed []Grant, g *Grant, amount int64) []Grant {
	for i := range lapsed {
		if l := &lapsed[i]; l.Seq == g.Seq && l.Expires.Equal(g.Expires) {
			l.Amount += amount
			return lapsed
		}
	}
	lapsed = append(lapsed, Grant{Seq: g.Seq, Expires: g.Expires, Amount: amount})
	return lapsed[max(0, len(lapsed)-MaxLapsed):]
}

// returnedToGrants lists the credits that a refund, release or expiry of the attempt returned to grants, less any that
// the attempt has spent again. at is the time of the return.
func (a *Attempt) returnedToGrants() (returned []Grant, at time.Time) {
	for i := range a.Receipts {
		r := &a.Receipts[i]
		if r.Op == OpRefund && r.ID != "" {
			continue // a partial refund is final
		}
		for _, g := range r.Grants {
			known := slices.IndexFunc(returned, func(o Grant) bool { return o.Seq == g.Seq })
			switch {
			case known >= 0:
				returned[known].Amount -= g.Amount
			case g.Amount < 0:
				g.Amount, at = -g.Amount, r.Outcome.At
				returned = append(returned, g)
			}
		}
	}
	slices.SortFunc(returned, compareGrants)
	return returned, at
}

// withLapsed returns the view for charging amount again when a refunded or released charge later succeeds. Credits that
// the attempt returned to a grant and that expired unspent are used first, so the customer does not pay twice. Credits
// that were already written off are restored by a BREAKAGE entry with a positive amount.
func (v *View) withLapsed(c *Command, a *Attempt, amount int64) (*View, *Rejection) {
	if !v.Format3 || v.Bucket.Grants == nil {
		return v, nil
	}
	w, b := *v, *v.Bucket
	w.Bucket, b.Grants, b.Lapsed = &b, slices.Clone(b.Grants), slices.Clone(b.Lapsed)
	returned, at := a.returnedToGrants()
	for _, g := range returned {
		if amended := b.Amendment(g.Seq); amended != nil && amended.Collected {
			continue
		} else if amended != nil && !at.After(amended.At) {
			g.Expires = amended.expiry(&g)
		}
		want := min(amount, g.Amount)
		if want <= 0 || !g.Expired(v.Now) {
			continue
		}
		restored, unbooked := b.takeLapsed(&g, want, at, v.Now)
		if restored > 0 {
			en := Entry{
				Seq: b.Seq + 1, Type: EntryBreakage, Delta: Balances{Funded: restored, Available: restored},
				RefersTo: g.Seq, Cause: g.Key, Correlation: correlation(c, a),
			}
			var r *Rejection
			if en.After, r = apply(&b, en.Delta, v.Budget.Policy.Floor()); r != nil {
				return nil, r
			}
			b.Balances, b.Seq, w.restored = en.After, en.Seq, append(w.restored, en)
		}
		if g.Amount = restored + unbooked; g.Amount > 0 {
			w.ineligible, w.prepaid, amount = w.ineligible-unbooked, append(w.prepaid, g), amount-g.Amount
		}
	}
	return &w, nil
}

// takeLapsed takes up to want expired credits of grant g. returned is when the charge returned them to the grant.
// restored is the part that a BREAKAGE entry has already written off, and unbooked is the part still in the balance.
func (b *Bucket) takeLapsed(g *Grant, want int64, returned, now time.Time) (restored, unbooked int64) {
	matches := func(o Grant) bool { return o.Seq == g.Seq && o.Expired(now) && !o.Expires.Before(g.Expires) }
	recorded := len(b.Lapsed) == MaxLapsed || slices.ContainsFunc(b.Lapsed, matches)
	for i := range b.Grants {
		if o := &b.Grants[i]; matches(*o) && o.Amount > 0 {
			part := min(want-unbooked, o.Amount)
			o.Amount, unbooked = o.Amount-part, unbooked+part
			b.Lapsed = recordLapse(b.Lapsed, o, 0)
		}
	}
	if !recorded && g.Expired(returned) {
		// Format 2 does not record lapsed credits, but credits returned after the expiry cannot have been spent.
		return want - unbooked, unbooked
	}
	for i := range b.Lapsed {
		if l := &b.Lapsed[i]; matches(*l) {
			part := min(want-unbooked-restored, l.Amount)
			l.Amount, restored = l.Amount-part, restored+part
		}
	}
	return restored, unbooked
}
