package revision

import (
	"slices"

	"github.com/coffer-ledger/coffer/ledger"
)

// An order ID names either an order or reservations. Only an order has a verdict, payments, facts and reconciliation. An
// ID that is neither has nothing yet, so a payment for it waits for its revision.

// IsOrder reports whether the paid revision, or else the current one, has priced lines. h may be nil.
func (h *History) IsOrder() bool {
	if !h.Started() {
		return false
	}
	if paid := h.lastBought(); paid != nil {
		return paid.hasLines()
	}
	return h.Current().hasLines()
}

// IsReservations reports whether the ID is no order, and has had a hold or a revision without lines. h may be nil.
func (h *History) IsReservations(rows Benefits) bool {
	if h.IsOrder() {
		return false
	}

	// A fenced hold may belong to the first revision of an order, which is not accepted yet.
	isReservation := func(res *ledger.Reservation) bool { return WasHeld(res) && res.Fence == 0 }
	hasRevision := h.Started() || h != nil && h.Accepted > 0
	return hasRevision || slices.ContainsFunc(rows, isReservation)
}

// WasHeld reports whether a row has had a hold, other than one of a rejected revision.
func WasHeld(res *ledger.Reservation) bool {
	a := Latest(res)
	return a != nil && a.State.HasLeg()
}

// IsForeign reports whether a row is a reservation that no command on the whole ID has used. An order takes no part of it.
// The stub of an archived row has lost InCart, and so may be a benefit.
func IsForeign(res *ledger.Reservation) bool { return len(res.Attempts) > 0 && !res.InCart }

// WithoutForeign returns the rows that can be benefits of an order.
func (b Benefits) WithoutForeign() Benefits {
	if !slices.ContainsFunc(b, IsForeign) {
		return b
	}
	return slices.DeleteFunc(slices.Clone(b), IsForeign)
}

// Reserved returns the rows that have money held or spent, and are no benefits of an order. h may be nil.
func (h *History) Reserved(rows Benefits) (reserved Benefits) {
	isOrder := h.IsOrder()
	for _, res := range rows {
		if Active(res) != nil && (!isOrder || IsForeign(res)) {
			reserved = append(reserved, res)
		}
	}
	return reserved
}

// ForgetWithoutLines drops the revisions of an order that were stored without lines, so that no payment buys one.
func (h *History) ForgetWithoutLines() {
	lacksLines := func(r Revision) bool { return !r.hasLines() }
	if h.IsOrder() {
		h.Revisions = slices.DeleteFunc(h.Revisions, lacksLines)
	}
}

// HasUnpaidRevision reports whether the current revision is still on offer.
func (h *History) HasUnpaidRevision() bool {
	r := h.Current()
	return r != nil && r.End != Released && h.Payments.Unpaid(r.Number)
}

// HasBought reports whether a commit, which may name no payment or no revision, repeats a purchase that the history records.
func (h *History) HasBought(payment string, named uint64) bool {
	if payment == "" {
		return named != 0 && h.IsBought(named)
	}

	p := h.Payment(payment)
	return p != nil && p.Bought && (named <= p.Revision || h.IsBought(named))
}
