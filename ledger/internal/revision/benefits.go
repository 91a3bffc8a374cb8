package revision

import (
	"cmp"
	"slices"

	"github.com/coffer-ledger/coffer/ledger"
)

// Benefits holds an order's reservations, sorted by benefit key.
type Benefits []*ledger.Reservation

// BenefitsOf returns the benefits among an order's rows, which are sorted by key. A wallet charge with the order's ID
// is not one of them.
func BenefitsOf(rows []ledger.Reservation) Benefits {
	benefits := make(Benefits, 0, len(rows))
	for i := range rows {
		if !rows[i].Key.IsCharge() {
			benefits = append(benefits, &rows[i])
		}
	}
	return benefits
}

// Get returns the reservation of a benefit, or nil.
func (b Benefits) Get(key string) *ledger.Reservation {
	i, ok := slices.BinarySearchFunc(b, key, func(r *ledger.Reservation, key string) int {
		return cmp.Compare(r.Key.Benefit, key)
	})
	if !ok {
		return nil
	}
	return b[i]
}

// Attempt returns the attempt that spends a cost: its own, or a later hold of the same budget and code. It returns nil
// if the benefit is archived.
func (b Benefits) Attempt(cost *Cost) *ledger.Attempt {
	res := b.Get(cost.Benefit)
	own := res.Attempt(cost.Attempt)
	if own == nil || IsPaid(own) {
		return own
	}
	if a := Active(res); a != nil && sameSource(a, own) {
		return a
	}
	return own
}

// Lacks returns how much of a cost is still to be committed. unspent is also set for a cost of 0 that lacks its commit.
func (b Benefits) Lacks(cost *Cost) (amount int64, unspent bool) {
	if cost.State == Spent {
		return 0, false
	}
	a := b.Attempt(cost)
	if a == nil {
		return cost.Amount, true
	}
	amount = max(0, cost.Amount-a.Leg.Committed)
	return amount, amount > 0 || !IsPaid(a)
}

// isUnspent reports whether a cost is in the given state, and lacks a commit.
func (b Benefits) isUnspent(cost *Cost, state CostState) bool {
	_, unspent := b.Lacks(cost)
	return unspent && cost.State == state
}

// IsHeld reports whether all that a cost lacks is held.
func (b Benefits) IsHeld(cost *Cost) bool {
	_, unspent := b.Lacks(cost)
	a := b.Attempt(cost)
	return !unspent || a != nil && a.State == ledger.StateReserved && Taken(a) >= cost.Amount
}

// refundedInFull reports whether all of a cost was spent and has come back, as that of a new quote may have.
func (b Benefits) refundedInFull(cost *Cost) bool {
	a := b.Attempt(cost)
	return a != nil && a.State == ledger.StateReversed && cost.Amount <= a.Leg.Committed
}

// AnySpent reports whether a benefit is paid and not refunded in full.
func (b Benefits) AnySpent() bool {
	return slices.ContainsFunc(b, func(res *ledger.Reservation) bool {
		a := Active(res)
		return a != nil && IsPaid(a)
	})
}

// eachSpent calls visit for each benefit that is paid and not refunded in full.
func (b Benefits) eachSpent(visit func(benefit string, a *ledger.Attempt)) {
	for _, res := range b {
		if a := Active(res); a != nil && IsPaid(a) {
			visit(res.Key.Benefit, a)
		}
	}
}

// spent returns what the benefits in a currency have paid, less refunds.
func (b Benefits) spent(currency string) (sum int64) {
	b.eachSpent(func(_ string, a *ledger.Attempt) {
		if a.Leg.Currency == currency {
			sum += NetSpent(a)
		}
	})
	return sum
}

// sameSource reports whether two costs of one benefit have the same budget and code.
func (b Benefits) sameSource(x, y *Cost) bool {
	res := b.Get(x.Benefit)
	a, other := res.Attempt(x.Attempt), res.Attempt(y.Attempt)
	return a != nil && other != nil && sameSource(a, other)
}

func sameSource(x, y *ledger.Attempt) bool {
	return x.Leg.Bucket.Budget == y.Leg.Bucket.Budget && x.CodeID() == y.CodeID()
}

// Latest returns the attempt that holds or has spent money, or else the latest attempt that was not discarded, or nil.
func Latest(res *ledger.Reservation) (last *ledger.Attempt) {
	for a := range each(res.Attempts) {
		if a.State.HoldsMoney() {
			return a
		}
		if a.State != ledger.StateNone && !a.Discarded() && (last == nil || a.Number > last.Number) {
			last = a
		}
	}
	return last
}

// InCart returns the benefit's attempt that the caller has not removed or refunded in full, or nil. Its hold may have
// expired, or been released by a failed payment.
func InCart(res *ledger.Reservation) *ledger.Attempt {
	if a := Latest(res); a != nil && (a.State.HoldsMoney() || a.Lapsed() && a.Withdrawal() == nil) {
		return a
	}
	return nil
}

// Active returns the attempt that holds or has spent money, or nil.
func Active(res *ledger.Reservation) *ledger.Attempt {
	if a := Latest(res); a != nil && a.State.HoldsMoney() {
		return a
	}
	return nil
}

// Taken returns the held and committed amount of an attempt.
func Taken(a *ledger.Attempt) int64 { return a.Leg.Held + a.Leg.Committed }

// NetSpent returns what an attempt has committed and not refunded.
func NetSpent(a *ledger.Attempt) int64 { return a.Leg.Committed - a.Leg.Reversed }

// IsPaid reports whether an attempt has had a commit. Unlike Attempt.Paid, it also holds for a free benefit while an
// edit of it is held.
func IsPaid(a *ledger.Attempt) bool { return a.CommitSeq != 0 }

// Receipt returns the receipt of a command on a, or nil. a may be nil.
func Receipt(a *ledger.Attempt, op ledger.Op, id string) *ledger.Receipt {
	if a == nil {
		return nil
	}
	return first(a.Receipts, func(rc *ledger.Receipt) bool { return rc.Op == op && rc.ID == id })
}

// HasRefunds reports whether an attempt has had a refund, even one that was undone.
func HasRefunds(a *ledger.Attempt) bool {
	return slices.ContainsFunc(a.Receipts, func(rc ledger.Receipt) bool { return rc.Op == ledger.OpReverse && !rc.Void })
}
