package fact

import (
	"fmt"
	"slices"
	"strings"

	"github.com/coffer-ledger/coffer/ledger"
	"github.com/coffer-ledger/coffer/ledger/money"
)

// Cart lists the benefits included in an order's price at one time, each with its attempt and reserved amount.
type Cart []Line

// attempt returns the benefit's attempt number in the cart, or 0 if the benefit is not in the cart.
func (c Cart) attempt(benefit string) uint32 {
	if i := slices.IndexFunc(c, func(l Line) bool { return l.Benefit == benefit }); i >= 0 {
		return c[i].Attempt
	}
	return 0
}

// amount returns the benefit's amount in the cart, or 0 if the benefit is not in the cart.
func (c Cart) amount(benefit string) int64 {
	if i := slices.IndexFunc(c, func(l Line) bool { return l.Benefit == benefit }); i >= 0 {
		return c[i].Amount
	}
	return 0
}

// Cart returns the order's current cart. It includes holds that expired or that a failed payment released, because
// the customer still pays the same price. It excludes benefits that the caller released or whose latest reserve was
// rejected.
func (v *View) Cart() Cart {
	var cart Cart
	for res := range v.benefits {
		if a := v.current(res); a != nil {
			cart = append(cart, Line{Benefit: res.Key.Benefit, Attempt: a.Number, Amount: cartAmount(a)})
		}
	}
	return cart
}

// repriced reports whether a revision changed the amount of a hold after the cart was recorded, and the hold is still
// unsettled.
func (c Cart) repriced(benefit string, a *ledger.Attempt) bool {
	if a.LastAdjustment() == nil {
		return false
	}

	unsettled := a.State == ledger.StateReserved || !a.Paid() || a.Edit() != nil
	return unsettled && c.amount(benefit) != a.Leg.Amount
}

// benefits iterates over the order's reservations. It skips the row of a wallet charge whose job ID equals the order
// ID.
func (v *View) benefits(yield func(*ledger.Reservation) bool) {
	for i := range v.Reservations {
		if res := &v.Reservations[i]; !res.Key.IsCharge() && !yield(res) {
			return
		}
	}
}

// reservation returns the row of a benefit, or nil.
func (v *View) reservation(benefit string) *ledger.Reservation {
	if i := slices.IndexFunc(v.Reservations, func(r ledger.Reservation) bool { return r.Key.Benefit == benefit }); i >= 0 {
		return &v.Reservations[i]
	}
	return nil
}

// current returns the attempt of res that belongs in the order's current cart, or nil if there is none.
func (v *View) current(res *ledger.Reservation) *ledger.Attempt {
	a := latest(res, func(a *ledger.Attempt) bool { return a.State != ledger.StateNone })
	if a == nil || a.State.HoldsMoney() {
		return a
	}

	ended := a.State == ledger.StateExpired || a.State == ledger.StateReleased
	if ended && !v.removedByCaller(a) {
		return a
	}
	return nil
}

// removedByCaller reports whether the caller released attempt a before any of it was paid. A release caused by a failed
// payment does not count. A later reclaim does not change the result.
func (v *View) removedByCaller(a *ledger.Attempt) bool {
	if a.Withdrawal() != nil || a.Removed() {
		return true
	}
	rc := firstAccepted(a, ledger.OpRelease)
	if rc == nil || rc.Outcome.Committed > 0 {
		return false
	}
	return !slices.ContainsFunc(v.Facts, func(f Row) bool { return f.Kind == PaymentFailed && CommandID(f.ID) == rc.ID })
}

// latest returns the attempt that holds money. If no attempt does, it returns the highest-numbered attempt that
// satisfies match, or nil.
func latest(res *ledger.Reservation, match func(*ledger.Attempt) bool) (last *ledger.Attempt) {
	for i := range res.Attempts {
		a := &res.Attempts[i]
		if a.State.HoldsMoney() {
			return a
		}
		if match(a) && !a.Discarded() && (last == nil || a.Number > last.Number) {
			last = a
		}
	}
	return last
}

// tookEffect reports whether an attempt was reserved or cancelled, as opposed to absent, rejected or voided.
func tookEffect(a *ledger.Attempt) bool {
	return a != nil && a.State != ledger.StateNone && a.State != ledger.StateRejected && a.State != ledger.StateVoid
}

// firstAccepted returns the receipt of the attempt's first accepted command among ops, or nil.
func firstAccepted(a *ledger.Attempt, ops ...ledger.Op) *ledger.Receipt {
	for i := range a.Receipts {
		if rc := &a.Receipts[i]; !rc.Void && rc.Rejection == "" && slices.Contains(ops, rc.Op) {
			return rc
		}
	}
	return nil
}

// describe formats a cart for messages.
func (v *View) describe(c Cart) string {
	if len(c) == 0 {
		return "nothing"
	}
	items := make([]string, len(c))
	for i, l := range c {
		currency := ""
		if a := v.reservation(l.Benefit).Attempt(l.Attempt); a != nil {
			currency = a.Leg.Currency
		}
		items[i] = fmt.Sprintf("%s %s (attempt %d)", excerpt(l.Benefit), money.Text(l.Amount, currency), l.Attempt)
	}
	return ledger.Truncate(strings.Join(items, ", "), maxReasonText/3)
}
