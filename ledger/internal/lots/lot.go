package lots

import (
	"cmp"
	"math"
	"slices"
	"time"
)

// ID identifies a lot or a debt within a tenant. It never changes.
type ID struct {
	// Wallet is the wallet that created it.
	Wallet string
	Number uint64
	// Period tells the lots of one plan apart, which share their Number.
	Period uint32
}

// After reports whether a wallet created id later than other, of two lots of one plan.
func (id ID) After(other ID) bool {
	return cmp.Or(cmp.Compare(id.Number, other.Number), cmp.Compare(id.Period, other.Period)) > 0
}

// Terms say when and for what credits are spent.
type Terms struct {
	// Plain credits have no other terms, and are spent last.
	Plain    bool
	Priority uint16
	// Expires is zero for credits that never expire.
	Expires time.Time
	// Kinds lists the kinds of charges that the credits pay for. Empty means all.
	Kinds []string
	// Notice, if positive, is how long before the expiry the owner is to be told of it.
	Notice time.Duration
}

// Listing is the grant under which a wallet shows a lot. Lots that roll over share the listing of the current period.
type Listing struct {
	Wallet, Name string
	// Entry is the number by which the wallet's entries refer to the grant. The caller assigns it when it is 0.
	Entry uint64
}

// Lot is one arrival of credits.
type Lot struct {
	ID ID
	// Root is the lot with which the credits arrived. It differs from ID after a transfer or a grace period.
	Root ID
	// Grant names that arrival, and Free is set if nobody paid for it.
	Grant   string
	Free    bool
	Created time.Time
	Terms
	Listing Listing

	// Amount is the sum of the five other amounts. Moved has gone to child lots.
	Amount, Unspent, Allocated, Expired, Removed, Moved int64
	// Forfeited is the part of Removed for which no money went back, and ForfeitsVoided what partial voids have
	// taken out of that part since.
	Forfeited, ForfeitsVoided int64
	// Voided lists the debts and pardons that stand in for allocated units that a void has taken back.
	Voided []Allocation
	// Voids is nil until a void that can be undone reaches the lot.
	Voids *Voids
	// LastRepaid is the Order of the latest allocation with which the lot has repaid a debt.
	LastRepaid uint64

	// Ended is set once the lot has expired or is void. It has no unspent credits then.
	Ended, Void bool
	// Collected is set if the void has also taken back what was spent, so that the lot pays for nothing.
	Collected bool
	// Graced is set if the credits have had their grace period, and Extended if their expiry was changed.
	Graced, Extended bool
	// Noticed is set once the owner has been told of the current expiry.
	Noticed bool
	// Pooled is set if the lot's amounts are not those of one whole grant, so that a void must be told how much to take.
	Pooled bool
	// Pardon is set if the lot pays for what a void has forgiven. It is no grant, and has no value.
	Pardon bool
	// Carried is set if a renewal lists the credits, which another grant has brought.
	Carried bool

	// OfPlan is set if a plan granted the lot, and Current while the period that it began lasts.
	OfPlan, Current bool
	// Period is the latest period into which the lot has rolled over.
	Period uint32
	// Room is the rollover cap less the plan's unspent credits, at the end of the period that the lot began. If it is
	// negative, that many credits expired there.
	Room int64

	// Price is nil unless the grant has stated one.
	Price *Price
	Purpose
}

// Allocation is an amount that a lot pays, or that a debt stands in for.
type Allocation struct {
	Source ID
	IsDebt bool
	// Period is the lot's Period when the credits left it.
	Period uint32
	// Order is the wallet's Clock when the allocation was made. Lists of allocations are sorted by it.
	Order  uint64
	Amount int64
}

// Sum returns the total amount of allocations.
func Sum(allocations []Allocation) (sum int64) {
	for i := range allocations {
		sum += allocations[i].Amount
	}
	return sum
}

// withAllocation puts an allocation back in its place in a list.
func withAllocation(list []Allocation, a Allocation) []Allocation {
	i := len(list)
	for i > 0 && list[i-1].Order > a.Order {
		i--
	}

	if i > 0 && list[i-1].Order == a.Order && list[i-1].sameSource(a) {
		list[i-1].Amount += a.Amount
		return list
	}
	return slices.Insert(list, i, a)
}

func (a *Allocation) sameSource(other Allocation) bool {
	return a.Source == other.Source && a.IsDebt == other.IsDebt && a.Period == other.Period
}

func withoutEmpty(list []Allocation) []Allocation {
	return slices.DeleteFunc(list, func(a Allocation) bool { return a.Amount == 0 })
}

// Rank is a lot's place in the spending order: by priority, then expiry, then age.
type Rank [5]int64

func (l *Lot) rank() Rank {
	priority, expiry := int64(l.Priority), int64(math.MaxInt64)
	if l.Plain {
		priority = math.MaxUint16
	}
	if !l.Expires.IsZero() {
		expiry = l.Expires.UnixMilli()
	}
	return Rank{priority, expiry, l.Created.UnixMilli(), int64(l.ID.Number), int64(l.ID.Period)}
}

func (r Rank) compare(other Rank) int { return slices.Compare(r[:], other[:]) }

func inSpendingOrder(a, b *Lot) int {
	return cmp.Or(a.rank().compare(b.rank()), cmp.Compare(a.ID.Wallet, b.ID.Wallet))
}

// overdue reports whether the lot is past its expiry, but has not ended yet.
func (l *Lot) overdue(now time.Time) bool { return !l.Ended && passed(l.Expires, now) }

// NoticeDue returns when the lot's notice is to be given, or zero if there is nothing to tell.
func (l *Lot) NoticeDue() time.Time {
	if l.Notice == 0 || l.Noticed || l.Unspent == 0 || l.Expires.IsZero() {
		return time.Time{}
	}
	if at := l.Expires.Add(-l.Notice); at.After(l.Created) {
		return at
	}
	return l.Created
}

// due returns when the lot next needs attention, for its notice or its expiry, or zero if it never does.
func (l *Lot) due() time.Time { return cmp.Or(l.NoticeDue(), l.Expires) }

func passed(expiry, now time.Time) bool { return !expiry.IsZero() && !now.Before(expiry) }

// Listed reports whether the wallet shows the lot as a grant, as it also does for a while once the lot is spent.
func (l *Lot) Listed() bool { return !l.Plain && !l.Ended && l.Listing.Entry != 0 }

func (l Lot) clone() Lot {
	l.Voided = slices.Clone(l.Voided)
	return l
}
