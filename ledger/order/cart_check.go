package order

import (
	"fmt"

	"github.com/coffer-ledger/coffer/ledger"
	"github.com/coffer-ledger/coffer/ledger/internal/revision"
	"github.com/coffer-ledger/coffer/ledger/money"
)

// The checks of this file reject a request before its change starts, so the revision's number stays unused.

// checkBenefits rejects a cart with a benefit that is incompatible with its reservation.
func (c cart) checkBenefits() *ledger.Rejection {
	var refusals refusalList
	for i := range c.benefits() {
		b := &c.benefits()[i]
		refusals.add(b.Key, c.checkBenefit(b))
	}

	if refusals == nil {
		return nil
	}
	return refuseHold(refusals)
}

func (c cart) checkBenefit(b *ledger.CartBenefit) *ledger.Rejection {
	res := c.order.benefit(b.Key)
	if isArchived(res) {
		return res.Archived()
	}

	// The 30 that a reservation has spent and refunded would count as a refund of the order's earlier revisions.
	if c.order.History.IsOrder() && revision.IsForeign(res) && lastPaid(res) != nil {
		return &ledger.Rejection{Code: ledger.IllegalState, Message: "its key belongs to a reservation", Instead: "use another benefit key"}
	}

	a := revision.Active(res)
	if !c.continues(b, a) {
		return c.checkRoom(b, res)
	}

	if r := checkSameSource(b, a); r != nil {
		return r
	}
	return c.checkAmount(b, a)
}

// checkRoom rejects a new hold that the order's rows have no room for.
func (c cart) checkRoom(b *ledger.CartBenefit, res *ledger.Reservation) *ledger.Rejection {
	switch {
	case !hasAttempts(res) && c.lifetimeBenefits() > MaxBenefits:
		return &ledger.Rejection{
			Code:    ledger.OperationLimit,
			Message: fmt.Sprintf("an order can have at most %d different benefits over its lifetime", MaxBenefits),
			Instead: "continue with a new order id",
		}
	case c.nextAttempt(b, res) > ledger.MaxAttempts:
		return &ledger.Rejection{
			Code:    ledger.OperationLimit,
			Message: fmt.Sprintf("its hold has expired, been released or been replaced %d times", ledger.MaxAttempts),
			Instead: "continue with a new benefit key or order id",
		}
	}
	return nil
}

// lifetimeBenefits returns the number of distinct benefits in the order's lifetime, including those of the cart.
func (c cart) lifetimeBenefits() (n int) {
	for _, res := range c.order.Benefits {
		if hasAttempts(res) || isArchived(res) || c.requested(res.Key.Benefit) != nil {
			n++
		}
	}
	return n
}

// checkSameSource rejects another code, budget or currency for an attempt that stays.
func checkSameSource(b *ledger.CartBenefit, a *ledger.Attempt) *ledger.Rejection {
	const instead = "refund the benefit first, or use another benefit key"

	switch {
	case b.CodeID != a.CodeID(): // before the budget check, whose error would reveal whether the code exists
		return &ledger.Rejection{
			Code: ledger.IllegalState, State: a.State.String(), Field: "code",
			Message: "is not the code that the benefit was paid with", Instead: instead,
		}
	case b.Budget != a.Leg.Bucket.Budget:
		return &ledger.Rejection{
			Code: ledger.BudgetMismatch, Field: "budget", Value: b.Budget.String(), Limit: a.Leg.Bucket.Budget.String(),
			Message: "is not the budget that paid", Instead: instead,
		}
	case b.Currency != a.Leg.Currency:
		return &ledger.Rejection{
			Code: ledger.CurrencyMismatch, Field: "currency", Value: b.Currency, Limit: a.Leg.Currency,
			Message: "is not the currency of the hold",
		}
	}
	return nil
}

// checkAmount checks the amount and quote of b against the attempt that it continues. A revision cannot lower what was
// paid: only a refund returns money.
func (c cart) checkAmount(b *ledger.CartBenefit, a *ledger.Attempt) *ledger.Rejection {
	paid := revision.NetSpent(a)

	switch {
	case b.Amount < paid:
		r := refuseAmount(ledger.IllegalState, b, a, "is less than the committed amount")
		r.Limit = fmt.Sprint("at least ", paid)
		r.Requested, r.Available = b.Amount, paid
		r.Instead = fmt.Sprintf("refund the difference of %s (coffer order refund)", money.Text(paid-b.Amount, a.Leg.Currency))
		return r

	case c.isAmbiguous(b, a):
		r := refuseAmount(ledger.AmbiguousAmount, b, a, "is ambiguous: it is what was paid before a refund, but amounts exclude refunds")
		r.Instead = fmt.Sprintf("send %s to keep the benefit as it is, or set net to raise it", money.Text(paid, a.Leg.Currency))
		return r

	case b.Amount > ledger.MaxSum-a.Leg.Reversed:
		return refuseAmount(ledger.AmountOverflow, b, a, "is out of range")
	}
	return a.CheckRequote(b.Quote)
}

func refuseAmount(code ledger.Code, b *ledger.CartBenefit, a *ledger.Attempt, message string) *ledger.Rejection {
	return &ledger.Rejection{
		Code: code, State: a.State.String(), Field: "amount_minor", Value: fmt.Sprint(b.Amount), Currency: a.Leg.Currency,
		Message: message,
	}
}
