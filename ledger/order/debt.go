package order

import (
	"fmt"
	"slices"

	"github.com/coffer-ledger/coffer/ledger"
	"github.com/coffer-ledger/coffer/ledger/event"
	"github.com/coffer-ledger/coffer/ledger/internal/revision"
)

// CheckCredit rejects a grant of store credit that the order does not owe.
func (o *Order) CheckCredit(grant *ledger.Command) *ledger.Rejection {
	h := o.History

	switch {
	case slices.ContainsFunc(o.benefits(), isArchived):
		return o.benefits()[slices.IndexFunc(o.benefits(), isArchived)].Archived()
	case !o.exists():
		return errNotFound(o.ID)
	case !o.Due.IsZero(): // halfway through a return, the amounts prove nothing
		return ledger.OrderIsPending(o.ID)
	case !h.HasLines():
		return &ledger.Rejection{
			Code: ledger.RefundExceedsPaid, Field: "order_id", Value: ledger.Excerpt(o.ID),
			Message: "has not paid for priced lines, so it owes nothing", Instead: "grant the credits without the order",
		}
	case len(h.Owing.Credits) >= revision.MaxCredits:
		return &ledger.Rejection{
			Code: ledger.OperationLimit, Field: "order_id", Value: ledger.Excerpt(o.ID), Limit: fmt.Sprint(revision.MaxCredits, " grants"),
			Message: "has too many grants of store credit", Instead: "pay the rest out through a payment",
		}
	}

	a := o.standing().Account
	if grant.Currency != a.Price.Currency {
		return revision.OtherCurrency(grant.Currency, &a.Price)
	}
	if grant.Amount > a.Owed {
		return &ledger.Rejection{
			Code: ledger.RefundExceedsPaid, Field: "amount_minor", Value: fmt.Sprint(grant.Amount), Limit: fmt.Sprint("up to ", a.Owed),
			Currency: grant.Currency, Requested: grant.Amount, Available: a.Owed,
			Message: "exceeds what order " + ledger.Excerpt(o.ID) + " owes", Instead: "enter the return first (coffer order return), or grant less",
		}
	}
	return nil
}

// AnnounceDebt adds a milestone if the order owes another amount than it has last reported. No change may be pending.
func (o *Order) AnnounceDebt() (changed bool) {
	standing := o.standing()
	if standing.Owed == o.History.Owing.Reported {
		return false
	}

	o.Fence++
	r := standing.Accounted()
	cause := &ledger.Command{By: ledger.Caller{Resent: o.Resent}}
	announce(o, cause, event.Milestone{Kind: event.OrderOwed, Revision: r.Number, Amount: standing.Owed, Currency: r.Price.Currency})
	return true
}
