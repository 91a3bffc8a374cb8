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
		if g.Seq != 0 && !g.Expires.IsZero() && !slices.ContainsFunc(plans, func(p Plan) bool { return p.Current.Seq == g.Seq && p.Next.Equal(g.Expires) }) {
			due = append(due, Due{Seq: g.Seq, At: g.Expires})
		}
	}
	due = append(due, b.lotsDue()...)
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
		if p := &plans[i]; !p.Next.After(now) && (earliest < 0 || p.precedes(&plans[earliest])) {
			earliest = i
		}
	}
	return earliest
}

// precedes reports whether a plan renews before another. At one moment an overage grant goes first, or March's 10,000
// credits would repay the 5,000 that February has overdrawn, and nothing would be billed.
func (p *Plan) precedes(other *Plan) bool {
	if p.Next.Equal(other.Next) {
		return p.Overage && !other.Overage
	}
	return p.Next.Before(other.Next)
}

// RenewalDue reports whether one of the wallet's plans is due for renewal.
func (b *Bucket) RenewalDue(now time.Time) bool { return b.Wallet != nil && b.duePlan(now) >= 0 }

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
