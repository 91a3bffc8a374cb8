package fact

import (
	"cmp"
	"fmt"
	"slices"

	"github.com/coffer-ledger/coffer/ledger"
)

// selectCart selects the attempts for a successful payment by comparing its recorded cart with the order's current
// holds.
func (v *View) selectCart(f *Row, cart Cart) Selection {
	var sel, removed, added Selection
	var replaced, addedUnpaid bool

	for res := range v.benefits {
		switch a, change := v.changeSince(f, cart, res); change {
		case holdKept:
			sel.add(res, a)
		case holdRemoved:
			removed.add(res, a)
		case holdReplaced:
			replaced = true
		case holdAdded:
			added.add(res, a)
			if a != nil && !a.Paid() {
				addedUnpaid = true
			}
		}
	}

	swapped := len(removed.Lines) > 0 && len(added.Lines) > 0
	switch {
	case replaced, swapped && addedUnpaid: // the ledger cannot tell which of the two carts the customer received
		v.recordConflict(f, cart, &sel)
	case swapped: // the new benefits were already committed in place of the old ones
		sel.Lines = append(sel.Lines, added.Lines...)
	default:
		sel.Lines = slices.Concat(sel.Lines, removed.Lines, added.Lines)
	}
	return sel
}

// holdChange is what has happened to a benefit since a payment recorded its cart.
type holdChange uint8

const (
	holdKept     holdChange = iota // it is the same, or as good as the same
	holdAdded                      // the recorded cart lacks it
	holdRemoved                    // the current cart lacks it
	holdReplaced                   // it has another amount or budget
)

// changeSince compares a benefit with the cart of the payment f. It also returns the attempt that f would pay, or nil.
func (v *View) changeSince(f *Row, cart Cart, res *ledger.Reservation) (*ledger.Attempt, holdChange) {
	if spent := committedAttempt(f, res); spent != nil {
		return spent, holdKept
	}

	key := res.Key.Benefit
	recorded := res.Attempt(cart.attempt(key))
	current := v.current(res)

	switch {
	case recorded == nil:
		return current, holdAdded
	case recorded.State == ledger.StateReversed:
		return recorded, holdKept
	case current == nil:
		return recorded, holdRemoved

	case current != recorded:
		named := current.Number == f.Attempt
		equivalent := current.Leg.Amount == cart.amount(key) && current.Leg.Bucket.Budget == recorded.Leg.Bucket.Budget
		if current.Paid() || named || equivalent {
			return current, holdKept
		}
		return nil, holdReplaced

	case cart.repriced(key, current) && !v.ExcludesEdit(f, key, current):
		return nil, holdReplaced
	case v.removedByCaller(recorded):
		return recorded, holdRemoved
	default:
		return recorded, holdKept
	}
}

// recordConflict records in sel that the cart changed during a payment.
func (v *View) recordConflict(f *Row, paid Cart, sel *Selection) {
	const format = "the cart changed after payment %s started. It paid for %s; the order now has %s. " +
		"Commit the new benefits if the customer received them, or release them if not"
	sel.Conflict = fmt.Sprintf(format, excerpt(f.Ref), v.describe(paid), v.describe(v.Cart()))

	for _, l := range paid {
		a := v.reservation(l.Benefit).Attempt(l.Attempt)
		selected := Cart(sel.Lines).attempt(l.Benefit) != 0
		if a != nil && !selected {
			sel.Stake.add(l.Amount-a.Leg.Committed, a.Leg.Currency)
		}
	}
}

// selectPaid selects the attempts for a successful payment that has no recorded cart.
func (v *View) selectPaid(f *Row) (sel Selection) {
	for res := range v.benefits {
		sel.add(res, v.paidAttempt(f, res))
	}
	return sel
}

// paidAttempt returns the attempt of one benefit for selectPaid, or nil.
func (v *View) paidAttempt(f *Row, res *ledger.Reservation) *ledger.Attempt {
	if a := v.spentBy(f, res); a != nil {
		return a
	}
	if a := explicitAttempt(f, res); a != nil {
		return a
	}
	if a := v.current(res); a != nil {
		return a
	}

	// A benefit that has left the cart is not part of the price, but that of a cancelled order is.
	if a := latest(res, tookEffect); a != nil && v.releasedWithOrder(a) {
		return a
	}
	return nil
}

// committedAttempt returns the attempt that was committed or reclaimed under the fact's payment ID, or nil.
func committedAttempt(f *Row, res *ledger.Reservation) *ledger.Attempt {
	if a := attemptWithReceipt(f, res, ledger.OpCommit, ledger.OpReclaim); a != nil && a.Paid() {
		return a
	}
	return nil
}

// spentBy returns the attempt that the payment f paid for, or nil. It is like committedAttempt, but also finds an
// attempt that was committed under another ID and then refunded. It ignores attempts reserved after the fact arrived,
// because those belong to another purchase.
func (v *View) spentBy(f *Row, res *ledger.Reservation) *ledger.Attempt {
	if a := committedAttempt(f, res); a != nil {
		return a
	}
	if cur := v.current(res); cur != nil && !cur.Created.After(f.Received) {
		return nil
	}
	for i := range slices.Backward(res.Attempts) {
		if a := &res.Attempts[i]; a.State == ledger.StateReversed && !a.Created.After(f.Received) {
			return a
		}
	}
	return nil
}

// releasedWithOrder reports whether attempt a was released because the whole order was cancelled, and not because the
// cart changed. The order counts as cancelled if nothing was reserved after the release, and the caller also released
// every other benefit that was still active.
func (v *View) releasedWithOrder(a *ledger.Attempt) bool {
	release := cmp.Or(a.Withdrawal(), firstAccepted(a, ledger.OpRelease))
	if release == nil {
		return false
	}
	laterReserve := func(rc ledger.Receipt) bool { return rc.Op == ledger.OpReserve && follows(&rc, release) }

	for res := range v.benefits {
		for i := range res.Attempts {
			other := &res.Attempts[i]
			if slices.ContainsFunc(other.Receipts, laterReserve) {
				return false
			}
			if other != a && v.outlives(res, other, release) {
				return false
			}
		}
	}
	return true
}

// outlives reports whether attempt a of res has remained part of the order after the release of another attempt.
func (v *View) outlives(res *ledger.Reservation, a *ledger.Attempt, release *ledger.Receipt) bool {
	if !tookEffect(a) || v.removedByCaller(a) {
		return false
	}

	// A void receipt means that the caller removed the benefit from the cart after its hold had ended. If another benefit
	// is still in the cart, the order was not cancelled.
	if release.Void && a == v.current(res) {
		return true
	}

	end := firstAccepted(a, ledger.OpRelease, ledger.OpExpire)
	return end == nil || end.Outcome.Committed > 0 || follows(end, release)
}

// follows reports whether rc is known to be later than other. Sequence numbers order only the entries of one bucket.
func follows(rc, other *ledger.Receipt) bool {
	x, y := &rc.Outcome, &other.Outcome
	if !x.At.Equal(y.At) {
		return x.At.After(y.At)
	}
	return x.Bucket == y.Bucket && x.Seq > y.Seq
}
