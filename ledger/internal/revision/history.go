package revision

import (
	"slices"
	"time"

	"github.com/coffer-ledger/coffer/ledger/internal/account"
)

// Bounds of a history.
const (
	// Recent is the number of latest revisions that are kept for a success that arrives late.
	Recent = 8
	// MaxPayments is the number of payments that an order remembers.
	MaxPayments = 128
	// maxKept is the number of revisions beyond which only the pinned ones and the paid one are kept.
	maxKept = 40
)

// History is what an order stores: its revisions, payments and refunds. It records messages, which needs no benefits. What
// they amount to is the order's [Standing].
type History struct {
	// Accepted is the last revision that was accepted. Decided is the last that was accepted, rejected or released. Both
	// are copied from the order's row.
	Accepted, Decided uint64

	Revisions Revisions
	Refunds   Refunds
	Bindings
}

// Bindings holds an order's payments.
type Bindings struct {
	Payments   Payments
	Registered RegisteredRefunds
	// Cause describes the latest message whose work is not done yet.
	Cause Cause
	Case  Case

	// The remaining fields require an order with a total.

	// Rows lists the bookings of statements, except those that a registered payment has matched.
	Rows account.Rows
	// Repairs holds the fingerprints of the latest repairs.
	Repairs []uint64
	// Changed is when a call last changed the order's money, which need not move a benefit.
	Changed time.Time
	Owing   Owing

	Collecting Collecting
	// Cards lists the gift cards whose sales have named the order, the oldest first.
	Cards []BoughtCard
	// Logged counts the entries of the order's log.
	Logged uint32
}

// HasBindings reports whether there is anything to store.
func (b *Bindings) HasBindings() bool { return len(b.Payments)+len(b.Rows)+len(b.Repairs) > 0 }

// Cause attributes the entries that a message leads to.
type Cause struct {
	// Failure is the command ID for the releases that follow from a failed payment. It is empty for other messages.
	Failure         string
	By, Correlation string
	Resent          bool
}

// Started reports whether the order has a revision. h may be nil.
func (h *History) Started() bool { return h != nil && len(h.Revisions) > 0 }

// Current returns the last accepted revision or, if that is void, the paid one. It returns nil if there is none. h may
// be nil.
func (h *History) Current() *Revision {
	if !h.Started() {
		return nil
	}

	r := h.Revisions.Find(h.Accepted)
	if r == nil || r.End == Void { // only a void one can be forgotten
		return h.lastBought()
	}
	return r
}

func (h *History) currentNumber() uint64 {
	if r := h.Current(); r != nil {
		return r.Number
	}
	return 0
}

func (h *History) lastBought() *Revision {
	if paid, ok := h.Payments.LastPurchase(); ok {
		return h.Revisions.Find(paid)
	}
	return nil
}

// HasLines reports whether the order has paid for priced lines. All its paid revisions then have them. h may be nil.
func (h *History) HasLines() bool { return h != nil && h.lastBought().hasLines() }

// HasUnpaidEdit reports whether a payment may yet change a paid order. h may be nil.
func (h *History) HasUnpaidEdit() bool {
	if !h.Started() {
		return false
	}

	paid, ok := h.Payments.LastPurchase()
	return ok && h.Accepted > paid
}

// RemembersPurchases reports whether the history still has every paid revision.
func (h *History) RemembersPurchases() bool {
	return !slices.ContainsFunc(h.Payments.purchases(), func(number uint64) bool { return h.Revisions.Find(number) == nil })
}

// Payment returns a payment's binding, or nil. h may be nil.
func (h *History) Payment(id string) *Payment {
	if h == nil {
		return nil
	}
	return h.Payments.get(id)
}

// arrived reports whether the revision of p has arrived. A payment that overtakes its hold must not change that hold.
func (h *History) arrived(p *Payment) bool { return p.Bound && !h.LacksRevisionOf(p) }

// LacksRevisionOf reports whether a payment names a revision that the order has not decided yet.
func (h *History) LacksRevisionOf(p *Payment) bool { return p.Revision > h.Decided }

// Refund returns the refund with the given ID, or nil. h may be nil.
func (h *History) Refund(id string) *Refund {
	if h == nil {
		return nil
	}
	return h.Refunds.get(id)
}

// HasWaitingRefund reports whether any refund has yet to be priced. h may be nil.
func (h *History) HasWaitingRefund() bool { return h != nil && h.Refunds.has((*Refund).Waits) }

// isBlocked reports whether a payment has gone back with r, which cannot be booked yet, as for lack of an approval.
func (h *History) isBlocked(r *Refund) bool {
	return r.Waits() && r.Request.Everything && h.Payments.isSettledSuccess(r.Request.Payment)
}

// refundedAsWhole reports whether a refund of the whole order has taken back the goods of r.
func (h *History) refundedAsWhole(r *Revision) bool {
	purchase := h.Payments.purchaseOf(r.Number)
	return h.Refunds.has(func(refund *Refund) bool {
		return refund.Whole() && refund.ofGoods() && refund.Revision >= purchase
	})
}
