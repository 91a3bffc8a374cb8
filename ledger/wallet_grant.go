package ledger

import (
	"cmp"
	"math"
	"slices"
	"time"

	"github.com/coffer-ledger/coffer/ledger/internal/lots"
)

// Bounds of grants.
const (
	// MaxGrants is the number of grants that a receipt names. Before lots, it was also the most in a wallet.
	MaxGrants = 64
	// MaxPriority is the largest priority value. Grants with this value are spent last.
	MaxPriority = 1000
	// MaxGrantLife is the maximum lifetime of a grant.
	MaxGrantLife = 10 * 366 * 24 * time.Hour
	// MaxKinds is the maximum number of kinds per grant, and MaxKindBytes the maximum length of each.
	MaxKinds     = 4
	MaxKindBytes = 32
)

// KindAttribute is the charge attribute that is matched against Grant.Kinds.
const KindAttribute = "kind"

// Grant is wallet credit with an expiry, a priority or a restriction to kinds of charges. In a wallet, Amount is the
// remaining credit. In a receipt, it is the amount that the grant paid, negative for a refund.
type Grant struct {
	// Seq and Key are the sequence number and idempotency key of the FUND that created the grant.
	Seq uint64
	Key string
	// Priority orders the grants of a wallet: the lowest is spent first.
	Priority uint16
	// Expires is the expiry time, or zero if the grant never expires.
	Expires time.Time
	// Kinds lists the kinds of charges that the grant may pay for. Empty means all.
	Kinds  []string
	Amount int64
	// Free is set if the customer has not paid for the credits.
	Free bool
}

// Expired reports whether the grant can no longer be spent.
func (g *Grant) Expired(now time.Time) bool { return !g.Expires.IsZero() && !now.Before(g.Expires) }

// canPay reports whether the grant may pay for a charge of the given kind.
func (g *Grant) canPay(kind string) bool { return len(g.Kinds) == 0 || slices.Contains(g.Kinds, kind) }

// compareGrants defines the spending order: by priority, then expiry, then creation.
func compareGrants(a, b Grant) int {
	return cmp.Or(cmp.Compare(a.Priority, b.Priority), cmp.Compare(a.expiryMillis(), b.expiryMillis()), cmp.Compare(a.Seq, b.Seq))
}

// expiryMillis returns the expiry in Unix milliseconds, or math.MaxInt64 if there is none.
func (g *Grant) expiryMillis() int64 {
	if g.Expires.IsZero() {
		return math.MaxInt64
	}
	return g.Expires.UnixMilli()
}

// unrestricted returns the part of the available balance that is in no grant. A negative value is debt.
func (b *Bucket) unrestricted() int64 { return b.Available - sumCredits(b.Grants) }

func sumCredits(grants []Grant) (sum int64) {
	for i := range grants {
		sum += grants[i].Amount
	}
	return sum
}

// Ineligible returns the part of the available balance that cannot pay for a charge of the given kind, because it is in
// grants that are restricted to other kinds.
func (b *Bucket) Ineligible(kind string) (n int64) {
	for i := range b.Grants {
		if g := &b.Grants[i]; !g.canPay(kind) {
			n += g.Amount
		}
	}
	return n
}

// ExpiredCredits returns the part of the available balance that has expired but has no BREAKAGE entry yet.
func (b *Bucket) ExpiredCredits(now time.Time) (n int64) {
	for i := range b.Grants {
		if g := &b.Grants[i]; g.Expired(now) {
			n += g.Amount
		}
	}
	return n
}

// WalletAt returns the wallet of a budget command's result, without the grants that have expired by now. A retry is
// answered from its receipt, whose grants may have expired long ago. The bucket has no lots.
func (r *Result) WalletAt(now time.Time) *Bucket {
	b := &Bucket{Balances: r.Totals, Grants: slices.Clone(r.Grants), Wallet: r.Wallet}

	expired := b.ExpiredCredits(now)
	b.Funded -= expired
	b.Available -= expired
	b.Grants = slices.DeleteFunc(b.Grants, func(g Grant) bool { return g.Expired(now) })
	return b
}

// Current returns a copy of the bucket as it is effectively at the given time: renewals that are due are applied, and
// expired grants and their credits are removed. Expired credits cannot be spent, even if the scanner has not written
// their BREAKAGE entry yet. The result is exact unless the wallet's queue is overdue.
func (b *Bucket) Current(now time.Time) Bucket {
	if !b.RefreshDue(now) {
		return *b
	}

	inRow, stored := *b, *cmp.Or(b.Lots, &lots.Wallet{})
	if b.Lots != nil {
		inRow.Lots = new(stored)
		inRow.Lots.Queue, inRow.Lots.HasRows = nil, false
	}
	w := beginWallet(nil, &Budget{}, &inRow, now)
	w.mayExceedDebt = true // the policy is not known here
	w.refresh()

	current, refreshed := w.home.Bucket, w.lots.Wallet(w.home.name)
	refreshed.Queue, refreshed.HasRows = stored.Queue, stored.HasRows
	current.SetLots(refreshed)
	current.Seq = b.Seq // the entries are not written yet
	return current
}

// withEligibility returns a copy of v in which the fields kind and ineligible are set for the command. It returns v
// itself if the bucket never had a grant.
func (v *View) withEligibility(c *Command) *View {
	if v.Bucket == nil || v.Bucket.Grants == nil && v.owner == nil {
		return v
	}
	viewCopy, attributes := *v, c.Attributes
	if a := v.Row.Attempt(c.Attempt); a != nil && !c.Op.Opens() {
		attributes = a.Attributes
	}
	for _, a := range attributes {
		if a.Name == KindAttribute {
			viewCopy.kind = a.Value
		}
	}
	eligible := v.payer().Available - v.payer().Ineligible(viewCopy.kind)
	viewCopy.ineligible = v.Bucket.Available - eligible
	return &viewCopy
}

// payer returns the bucket whose funds pay for the command.
func (v *View) payer() *Bucket { return cmp.Or(v.owner, v.Bucket) }

// available returns the part of the available balance that may pay for the command.
func (v *View) available() int64 { return v.Bucket.Available - v.ineligible }

// overdraftAllowance returns how far a new charge may exceed v.available(). Normally that is the policy's overdraft.
//
// A wallet can be in debt and still hold grants, because grants that are restricted to kinds do not repay debt. Those
// grants stay fully spendable, but v.available() has the debt subtracted. So if a grant can pay for the charge, the
// allowance is at least the debt.
func (v *View) overdraftAllowance() int64 {
	overdraft := v.Budget.Policy.Overdraft
	if v.byCard {
		overdraft = 0
	}
	overdraft = max(overdraft, v.formerDebt)
	if unrestricted := v.payer().unrestricted(); v.available() > unrestricted {
		return max(overdraft, -unrestricted)
	}
	return overdraft
}

// Debt returns what the wallet owes.
func (b *Bucket) Debt() int64 { return max(0, -b.unrestricted()) }

// Extended reports whether the expiry of one of the wallet's Grants was changed after it was granted.
func (b *Bucket) Extended(g *Grant) bool {
	return slices.ContainsFunc(b.Lots.Lots, func(l lots.Lot) bool { return l.Extended && l.Listing.Entry == g.Seq })
}
