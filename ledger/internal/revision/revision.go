package revision

import (
	"cmp"
	"fmt"
	"slices"
	"time"

	"github.com/coffer-ledger/coffer/ledger"
	"github.com/coffer-ledger/coffer/ledger/internal/account"
)

// Revision is an accepted state of the whole order.
type Revision struct {
	Number uint64
	End    End
	// Costs is sorted by benefit. It includes the paid benefits that the request omitted.
	Costs []Cost
	// Price is nil if the revision states no total.
	Price *account.Price

	// The remaining fields require store format 7.

	// Basket is nil if the revision has no priced lines.
	Basket *Basket
	// Expires is when the offer of an edit ends, even if it holds nothing. It is zero for the revisions of an unpaid order.
	Expires time.Time
}

// End is the reason why a revision holds nothing any more.
type End uint8

// Ends of revisions. Their numbers are stored.
const (
	Live          End = iota
	PaymentFailed     // its payment failed; it can still be bought
	Released          // the order was released; only a reported success can still buy it
	Void              // an earlier revision was paid instead
)

// Cost is what a revision states of one benefit.
type Cost struct {
	Benefit string
	// Attempt is the attempt that held the cost, which gives its budget and code.
	Attempt uint32
	// Amount is what the benefit is to have committed in the end. Refunded is the part of it that had been refunded when
	// the revision was made.
	Amount, Refunded int64
	// Quote takes effect when the cost is spent. It may be nil.
	Quote *ledger.Quote
	// Gross is set if Quote includes the refunded lines. Otherwise it omits what Refunded counts. It requires store
	// format 5.
	Gross bool
	State CostState

	// The remaining fields require store format 6.

	// Returned lists the order lines that Refunded counts, until the cost is spent.
	Returned []ledger.QuoteLine
	// Before lists the order lines that the benefit had paid for when this revision was bought. Units that had come back
	// by then are included, at the price of the others.
	Before []ledger.QuoteLine
}

// CostState says whether a cost was bought.
type CostState uint8

// States of costs. Their numbers are stored.
const (
	Open  CostState = iota
	Spent           // bought and committed
	Short           // bought, but not all of it could be committed
)

// Cost returns the cost of a benefit, or nil. r may be nil.
func (r *Revision) Cost(benefit string) *Cost {
	if r == nil {
		return nil
	}
	if i := slices.IndexFunc(r.Costs, func(cost Cost) bool { return cost.Benefit == benefit }); i >= 0 {
		return &r.Costs[i]
	}
	return nil
}

// open reports whether r has anything that nobody has bought yet. r may be nil.
func (r *Revision) open(benefits Benefits) bool {
	return r != nil && slices.ContainsFunc(r.Costs, func(cost Cost) bool {
		_, unspent := benefits.Lacks(&cost)
		return cost.State == Open && (unspent || cost.Quote != nil)
	})
}

// isShort reports whether part of r was bought and is still not spent.
func (r *Revision) isShort(benefits Benefits) bool {
	return slices.ContainsFunc(r.Costs, func(cost Cost) bool {
		_, unspent := benefits.Lacks(&cost)
		return cost.State == Short && unspent
	})
}

// held reports whether all that r has yet to spend is held.
func (r *Revision) held(benefits Benefits) bool {
	return !slices.ContainsFunc(r.Costs, func(cost Cost) bool { return !benefits.IsHeld(&cost) })
}

// includes reports whether r has at least the total of the earlier revision, and what that has yet to spend.
func (r *Revision) includes(earlier *Revision, benefits Benefits) bool {
	if r.hasLines() != earlier.hasLines() {
		return false
	}

	if r.hasTotal() && earlier.hasTotal() {
		if r.Price.Gross() < earlier.Price.Gross() || r.Price.Currency != earlier.Price.Currency {
			return false
		}
	}

	for i := range earlier.Costs {
		old := &earlier.Costs[i]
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

// StillRefunded returns how much of Refunded is not undone, given the cost's attempt. An undo adds to an unpaid edit.
func (cost *Cost) StillRefunded(a *ledger.Attempt) int64 {
	if cost.State != Open || a == nil {
		return cost.Refunded
	}
	return min(cost.Refunded, a.Leg.Reversed)
}

func (r *Revision) dropOpenCosts() {
	r.Costs = slices.DeleteFunc(r.Costs, func(cost Cost) bool { return cost.State == Open })
}

func (r *Revision) sortCosts() {
	slices.SortFunc(r.Costs, func(x, y Cost) int { return cmp.Compare(x.Benefit, y.Benefit) })
}

// Stale returns the rejection for a revision that is not the order's current one.
func Stale(number uint64, limit, message string) *ledger.Rejection {
	return &ledger.Rejection{Code: ledger.StaleRevision, Field: "revision", Value: fmt.Sprint(number), Limit: limit, Message: message}
}
