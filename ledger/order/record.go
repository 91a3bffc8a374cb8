package order

import (
	"iter"
	"slices"
	"time"

	"github.com/coffer-ledger/coffer/ledger"
	"github.com/coffer-ledger/coffer/ledger/internal/revision"
)

// Most carts have no benefit, so the row itself has what is needed to list an order, to erase its customer and to delete it.

// keepAttributes stores the attributes of the pending revision r in the row, unless benefits have always had them.
func keepAttributes(o *Order, r *revision.Revision) {
	stated := o.Pending.Command.Attributes
	inRow := len(r.Costs) == 0 || len(o.Attributes) > 0
	changed := len(stated) > 0 && !slices.Equal(stated, o.Attributes)

	// An exchange that states only its store must not hide a paid order from its customer's erasure.
	dropsCustomer := o.paid() && ledger.AttributeValue(stated, ledger.CustomerAttribute) == ""

	if inRow && changed && !dropsCustomer {
		o.Attributes, o.Named = stated, o.Now
	}
}

// keepCorrelation stores the correlation ID of the commit c in the row, if c has bought r and no ledger entry has that ID.
// Only the first is kept, so that an order has one such key at most.
func keepCorrelation(o *Order, c *ledger.Command, r *revision.Revision) {
	if len(r.Costs) == 0 && o.Correlation == "" {
		o.Correlation = c.Correlation
	}
}

// CurrentAttributes returns the attributes in the order's row. Without those, it returns the attributes of a benefit that
// is paid, or else of the latest one.
func (o *Order) CurrentAttributes() []ledger.Attribute {
	if len(o.Attributes) > 0 {
		return o.Attributes
	}
	for a := range paidAttempts(o) {
		if len(a.Attributes) > 0 {
			return a.Attributes
		}
	}

	latest := &ledger.Attempt{}
	for a := range allAttempts(o) {
		if len(a.Attributes) > 0 && !a.Created.Before(latest.Created) {
			latest = a
		}
	}
	return latest.Attributes
}

// Stamp sets Paid and Idle in a row that has changed.
func (o *Order) Stamp() {
	if o.Paid.IsZero() && hasPayment(o) {
		o.Paid = firstPaid(o)
	}

	current := o.History.Current()
	withoutBenefit := current == nil || len(current.Costs) == 0

	o.Idle = time.Time{}
	if o.Paid.IsZero() && withoutBenefit {
		o.Idle = o.Now
	}
}

// hasPayment reports whether the customer has paid, even if that has bought nothing.
func hasPayment(o *Order) bool { return o.paid() || len(o.History.Payments.Successes()) > 0 }

// firstPaid returns the earliest time at which the order is known to have been paid. Only an order from before store
// format 8 can have one before Now.
func firstPaid(o *Order) time.Time {
	first := o.Now
	for a := range paidAttempts(o) {
		if at := firstSpent(a); at.Before(first) {
			first = at
		}
	}
	return first
}

// PaidWithoutBenefit reports whether the order is paid, and has never spent a benefit.
func (o *Order) PaidWithoutBenefit() bool {
	mayBeSpent := func(res *ledger.Reservation) bool { return isArchived(res) || lastPaid(res) != nil }
	return hasPayment(o) && !slices.ContainsFunc(o.benefits(), mayBeSpent)
}

func allAttempts(o *Order) iter.Seq[*ledger.Attempt] {
	return func(yield func(*ledger.Attempt) bool) {
		for _, res := range o.benefits() {
			for i := range res.Attempts {
				if !yield(&res.Attempts[i]) {
					return
				}
			}
		}
	}
}

func paidAttempts(o *Order) iter.Seq[*ledger.Attempt] {
	return func(yield func(*ledger.Attempt) bool) {
		for a := range allAttempts(o) {
			if revision.IsPaid(a) && !yield(a) {
				return
			}
		}
	}
}

// firstSpent returns when a paid attempt was first committed.
func firstSpent(a *ledger.Attempt) time.Time {
	for i := range a.Receipts {
		rc := &a.Receipts[i]
		if spends := rc.Op == ledger.OpCommit || rc.Op == ledger.OpReclaim; spends && rc.Outcome.Seq > 0 {
			return rc.Outcome.At
		}
	}
	return a.Created
}
