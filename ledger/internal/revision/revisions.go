package revision

import (
	"cmp"
	"fmt"
	"iter"
	"reflect"
	"slices"
	"time"

	"github.com/coffer-ledger/coffer/ledger"
	"github.com/coffer-ledger/coffer/ledger/internal/account"
)

// Revisions lists the revisions that an order keeps, sorted by number. The list knows nothing of payments.
type Revisions []Revision

// Find returns a revision, or nil if it is not kept.
func (rs Revisions) Find(number uint64) *Revision {
	return first(rs, func(r *Revision) bool { return r.Number == number })
}

// Revision is an accepted state of the whole order.
type Revision struct {
	Number uint64
	End    End
	// Costs is sorted by benefit. It includes the paid benefits that the request omitted.
	Costs []Cost
	// Price and Basket are the total and the lines. A revision from before store format 11 may lack the lines, or both.
	Price  *account.Price
	Basket *Basket
	// Expires is when the offer of an edit ends, even if it holds nothing. It is zero for the revisions of an unpaid order.
	Expires time.Time

	// FromCart is set if HoldCart has made the revision.
	FromCart bool
	Deferral
}

// End is the reason why a revision holds nothing any more.
type End uint8

// Ends of revisions. Their numbers are stored.
const (
	Live          End = iota
	PaymentFailed     // its payment failed; it can still be bought
	Released          // the order was released; only a reported success can still buy it
	Void              // nothing can buy it, because a payment or a refund has contradicted it
)

// Cost is what a revision states of one benefit.
type Cost struct {
	Benefit string
	// Attempt is the attempt that held the cost, which gives its budget and code.
	Attempt uint32
	// Amount is what the benefit is to have committed in the end. Refunded is the part of it that had been refunded when
	// the revision was made.
	Amount, Refunded int64
	// Quote takes effect when the cost is spent, and omits what Refunded counts. It may be nil.
	Quote *ledger.Quote
	State CostState
}

// CostState says whether a cost was bought.
type CostState uint8

// States of costs. Their numbers are stored.
const (
	Open  CostState = iota
	Spent           // bought and committed
	Short           // bought, but not all of it could be committed
)

// hasTotal reports whether r, which may be nil, states a total.
func (r *Revision) hasTotal() bool { return r != nil && r.Price != nil }

func (r *Revision) hasLines() bool { return r != nil && r.Basket != nil }

// Cost returns the cost of a benefit, or nil. r may be nil.
func (r *Revision) Cost(benefit string) *Cost {
	if r == nil {
		return nil
	}
	return first(r.Costs, func(cost *Cost) bool { return cost.Benefit == benefit })
}

// EachCost yields the costs of r.
func (r *Revision) EachCost() iter.Seq[*Cost] { return each(r.Costs) }

// open reports whether r has anything that nobody has bought yet. r may be nil.
func (r *Revision) open(benefits Benefits) bool {
	return r != nil && slices.ContainsFunc(r.Costs, func(cost Cost) bool {
		return benefits.isUnspent(&cost, Open) || cost.State == Open && cost.Quote != nil
	})
}

// isShort reports whether part of r was bought and is still not spent.
func (r *Revision) isShort(benefits Benefits) bool {
	return slices.ContainsFunc(r.Costs, func(cost Cost) bool { return benefits.isUnspent(&cost, Short) })
}

// held reports whether all that r has yet to spend is held.
func (r *Revision) held(benefits Benefits) bool {
	return !slices.ContainsFunc(r.Costs, func(cost Cost) bool { return !benefits.IsHeld(&cost) })
}

// includes reports whether r has at least the total of another revision, and what that has yet to spend.
func (r *Revision) includes(other *Revision, benefits Benefits) bool {
	if r.hasLines() != other.hasLines() {
		return false
	}

	if r.hasTotal() && other.hasTotal() {
		if r.Price.Gross() < other.Price.Gross() || r.Price.Currency != other.Price.Currency {
			return false
		}
	}

	for old := range other.EachCost() {
		if old.State != Open || benefits.refundedInFull(old) {
			continue
		}
		cost := r.Cost(old.Benefit)
		if cost == nil || cost.Amount < old.Amount || !benefits.sameSource(cost, old) {
			return false
		}
	}
	return true
}

// OffersSameAs reports whether r is live, and has the total, the holds and the lines of a new revision from HoldCart.
func (r *Revision) OffersSameAs(next *Revision) bool {
	if !r.FromCart || r.End != Live || r.hasLines() != next.hasLines() {
		return false
	}

	sameHold := func(x, y Cost) bool { return x.Benefit == y.Benefit && x.Attempt == y.Attempt && x.Amount == y.Amount }
	samePrice := r.Price.Total == next.Price.Total && r.Price.Currency == next.Price.Currency
	sameLines := !r.hasLines() || reflect.DeepEqual(r.Basket.Table, next.Basket.Table)
	return samePrice && slices.EqualFunc(r.Costs, next.Costs, sameHold) && sameLines
}

// StillRefunded returns how much of Refunded is not undone, given the cost's attempt. An undo adds to an unpaid edit.
func (cost *Cost) StillRefunded(a *ledger.Attempt) int64 {
	if cost.State != Open || a == nil {
		return cost.Refunded
	}
	return min(cost.Refunded, a.Leg.Reversed)
}

func (r *Revision) sortCosts() {
	slices.SortFunc(r.Costs, func(x, y Cost) int { return cmp.Compare(x.Benefit, y.Benefit) })
}

// Stale returns the rejection for a revision that is not the order's current one.
func Stale(number uint64, limit, message string) *ledger.Rejection {
	return &ledger.Rejection{Code: ledger.StaleRevision, Field: "revision", Value: fmt.Sprint(number), Limit: limit, Message: message}
}

// beyond returns how much more a paid cost states than the revision of another of its payments.
func (rs Revisions) beyond(other *Payment, paid *Cost) int64 {
	r := rs.Find(other.Revision)
	if other.Bought || r == nil {
		return 0
	}

	if cost := r.Cost(paid.Benefit); cost != nil {
		return max(0, paid.Amount-cost.Amount)
	}
	return paid.Amount
}

// voidLesser voids each later revision that lowers or removes anything of the paid one, which only a refund can do. A
// later one that only adds remains as an unpaid edit.
func (rs Revisions) voidLesser(paid *Revision, benefits Benefits) {
	for later := range each(rs) {
		if later.Number > paid.Number && !later.includes(paid, benefits) {
			later.End = Void
		}
	}
}

// releaseLaterCarts releases the revisions that HoldCart has made after the paid one. Two tabs have held 100 and 120, and the
// first is paid. The second is no edit that the customer has asked for, but its payment may still come.
func (h *History) releaseLaterCarts(paid *Revision) {
	for later := range each(h.Revisions) {
		if later.Number > paid.Number && later.FromCart && later.End != Void && !h.Payments.pinned(later) {
			later.End = Released
		}
	}
}

// follow points the unspent costs of all revisions to the attempt that has paid for the same benefit, so that they
// still count its commits after it is refunded.
func (rs Revisions) follow(paid Cost, attempt uint32, benefits Benefits) {
	for i := range rs {
		cost := rs[i].Cost(paid.Benefit)
		if cost != nil && benefits.sameSource(cost, &paid) && !IsPaid(benefits.Get(cost.Benefit).Attempt(cost.Attempt)) {
			cost.Attempt = attempt
		}
	}
}
