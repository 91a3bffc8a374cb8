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

// History is the record of an order's revisions and payments.
type History struct {
	// Accepted is the last revision that was accepted. Decided is the last that was accepted, rejected or released. Both
	// are copied from the order's row.
	Accepted, Decided uint64
	// Format5 to Format7 are set if the transaction may write that store format, and so decides by its rules. They are
	// not stored.
	Format5, Format6, Format7 bool
	// Revisions is sorted by number. Revision 0 is what the order had before its first HoldOrder.
	Revisions []Revision
	// Refunds is in the order in which they were first recorded.
	Refunds []Refund
	Bindings
}

// Bindings holds an order's payments.
type Bindings struct {
	// Payments is in the order in which they were first recorded, or succeeded.
	Payments []Payment
	// Cause describes the latest message whose work is not done yet.
	Cause Cause
	// Registered lists what the registered payments have given back.
	Registered []RegisteredRefund
	Case       Case

	// The remaining fields require store format 7, and an order with a total.

	// Rows lists the bookings of statements, except those that a registered payment has matched.
	Rows []account.Row
	// Repairs holds the fingerprints of the latest repairs.
	Repairs []uint64
	// Changed is when a call last changed the order's money, which need not move a benefit.
	Changed time.Time
	Owing   Owing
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

// Started reports whether the order has a revision. Until then, the rules for single benefits apply to it. h may be
// nil.
func (h *History) Started() bool { return h != nil && len(h.Revisions) > 0 }

// Find returns a revision, or nil if it is not kept.
func (h *History) Find(number uint64) *Revision {
	if i := slices.IndexFunc(h.Revisions, func(r Revision) bool { return r.Number == number }); i >= 0 {
		return &h.Revisions[i]
	}
	return nil
}

// Current returns the last accepted revision or, if that is void, the paid one. It returns nil if there is none. h may
// be nil.
func (h *History) Current() *Revision {
	if !h.Started() {
		return nil
	}

	r := h.Find(h.Accepted)
	if r != nil && r.End == Void {
		paid, _ := h.Paid()
		return h.Find(paid)
	}
	return r
}

func (h *History) currentNumber() uint64 {
	if r := h.Current(); r != nil {
		return r.Number
	}
	return 0
}

// Paid returns the number of the latest revision that was bought, and false if there is none.
func (h *History) Paid() (number uint64, ok bool) {
	for i := range h.Payments {
		if p := &h.Payments[i]; p.Bought {
			number, ok = max(number, p.Revision), true
		}
	}
	return number, ok
}

// Unpaid reports whether no payment has bought the given revision or a later one.
func (h *History) Unpaid(number uint64) bool {
	paid, ok := h.Paid()
	return !ok || number > paid
}

// Accept makes r the current revision.
func (h *History) Accept(r Revision, benefits Benefits) {
	if previous := h.Current(); previous != nil && previous.End != Released {
		h.inheritQuotes(&r, previous, benefits)
	}

	if r.hasLines() {
		Lines{h, &r, benefits}.complete()
	}
	if r.hasTotal() {
		h.completePrice(&r, benefits)
	}

	h.Revisions = append(h.Revisions, r)
	h.Accepted, h.Decided = r.Number, r.Number

	h.bindWaiting(r.Number)
	h.forget()
}

// Release ends every unpaid revision, and with it every pin.
func (h *History) Release() {
	for i := range h.Revisions {
		r := &h.Revisions[i]
		switch {
		case h.bought(r.Number): // commands on single benefits may have added to a paid revision
			r.dropOpenCosts()
		case h.Unpaid(r.Number) && r.End != Void:
			r.End = Released
		}
	}
}

// forget drops the revisions that no payment can need any more.
func (h *History) forget() {
	if len(h.Revisions) <= Recent {
		return
	}
	paid, hasPaid := h.Paid()

	var kept []Revision
	for _, r := range slices.Backward(h.Revisions) {
		needed := len(kept) < Recent || hasPaid && r.Number == paid || h.pinned(&r)
		useful := h.hasPayment(r.Number, anyPayment)
		if needed || useful && len(kept) < maxKept {
			kept = append(kept, r)
		}
	}

	slices.Reverse(kept)
	h.Revisions = kept
}
