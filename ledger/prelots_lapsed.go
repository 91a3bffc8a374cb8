package ledger

import (
	"slices"
	"time"
)

// MaxLapsed is the maximum length of [Bucket.Lapsed].
const MaxLapsed = MaxGrants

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
		return false // nothing has expired, and the list kept what was defunded from the wallet's grants
	}
	oldest := slices.IndexFunc(b.Lapsed, func(g Grant) bool { return !g.Expires.IsZero() })
	return oldest < 0 || !b.Lapsed[oldest].Expires.Before(fund.At)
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
