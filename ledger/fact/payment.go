package fact

import (
	"slices"
	"time"

	"github.com/coffer-ledger/coffer/ledger"
)

// Outcome is the state of a registered payment, as far as it matters to benefits.
type Outcome uint8

// Outcomes of payments.
const (
	MaySucceed Outcome = iota + 1 // not yet sent, in flight or unknown
	Paid                          // succeeded and not fully refunded
	Refunded                      // succeeded and fully refunded
	NotPaid                       // failed or closed
)

// Payment summarizes a registered payment for planning.
type Payment struct {
	// Part names the part of the order's price that the payment covers, if the order is paid in several parts.
	ID, Part string
	Outcome  Outcome
	// Settled is zero while the payment may succeed.
	Started, Settled time.Time
	// Cart is the order's cart when the payment started. HasCart is false if none was recorded,
	// as before store format 3.
	Cart    Cart
	HasCart bool
	// Chargebacks lists the IDs of the refunds that the channel initiated.
	Chargebacks []string
}

// payment returns the registered payment whose success or failure a fact reports, or nil.
func (v *View) payment(f *Row) *Payment {
	if f.Kind != PaymentSucceeded && f.Kind != PaymentFailed {
		return nil
	}
	if i := slices.IndexFunc(v.Payments, func(p Payment) bool { return p.ID == f.Ref }); i >= 0 {
		return &v.Payments[i]
	}
	return nil
}

// RefundedInFull reports whether the order was paid by registered payments and all of them were fully refunded.
func (v *View) RefundedInFull() bool {
	hasOutcome := func(o Outcome) bool {
		return slices.ContainsFunc(v.Payments, func(p Payment) bool { return p.Outcome == o })
	}
	unregistered := func(id string) bool {
		return !slices.ContainsFunc(v.Payments, func(p Payment) bool { return p.ID == id })
	}
	return hasOutcome(Refunded) && !hasOutcome(Paid) && !slices.ContainsFunc(v.History.Funding().Buyers(), unregistered)
}

// CoveredBy returns the ID of an open or succeeded payment whose cart includes attempt a of the benefit, or "" if there
// is none. It ignores the payment whose ID is exceptID.
func (v *View) CoveredBy(benefit string, a *ledger.Attempt, exceptID string) string {
	for i := range v.Payments {
		if p := &v.Payments[i]; p.ID != exceptID && p.covers(benefit, a) {
			return p.ID
		}
	}
	return ""
}

// covers reports whether the payment has paid for attempt a of the benefit, or may still do so.
func (p *Payment) covers(benefit string, a *ledger.Attempt) bool {
	switch {
	case p.Outcome != MaySucceed && p.Outcome != Paid:
		return false
	case p.Cart.attempt(benefit) == a.Number:
		return true
	case p.HasCart:
		return false
	default: // without a recorded cart, it may be for any hold that preceded its result
		return p.Outcome == MaySucceed || !a.Created.After(p.Settled)
	}
}

func (v *View) isChargeback(refundID string) bool {
	return slices.ContainsFunc(v.Payments, func(p Payment) bool { return slices.Contains(p.Chargebacks, refundID) })
}

// paidCart returns the benefits that were paid for together with the given payment. An order may be paid in several
// parts, so it merges their carts.
func (v *View) paidCart(target *Payment) Cart {
	payments := v.paidParts(target)
	if len(payments) == 0 {
		return target.Cart
	}

	// If the carts disagree on a benefit, the earliest wins, so that a change between two payments is detected.
	slices.SortStableFunc(payments, func(a, b *Payment) int { return a.Started.Compare(b.Started) })

	var cart Cart
	for _, p := range payments {
		for _, l := range p.Cart {
			if cart.attempt(l.Benefit) == 0 {
				cart = append(cart, l)
			}
		}
	}
	return cart
}

// paidParts returns target and one successful payment for each other part. If target was refunded, another successful
// payment for the same part takes its place.
func (v *View) paidParts(target *Payment) (payments []*Payment) {
	parts := map[string]*Payment{}
	if target.Outcome != Refunded {
		parts[target.Part] = target
	}

	for i := range v.Payments {
		p := &v.Payments[i]
		startedAfterwards := !target.Settled.IsZero() && p.Started.After(target.Settled)
		if p.Outcome == Paid && parts[p.Part] == nil && !startedAfterwards {
			parts[p.Part] = p
		}

		if parts[p.Part] == p {
			payments = append(payments, p)
		}
	}
	return payments
}
