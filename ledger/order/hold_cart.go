package order

import (
	"fmt"
	"slices"

	"github.com/coffer-ledger/coffer/ledger"
	"github.com/coffer-ledger/coffer/ledger/internal/revision"
)

// HoldCart sends a HoldOrder with the mark FromCart, and without a number. Only its resending after a restore has both.

func isHoldCart(request *ledger.OrderCommand) bool { return request.FromCart && request.Revision == 0 }

// checkUnpaid rejects a HoldCart for an order that is paid. A reload of its payment page would otherwise become an edit.
func checkUnpaid(c call) *ledger.Rejection {
	if !isHoldCart(c.command.Order) {
		return nil
	}

	s := c.standing()
	if s.Gap.Verdict == ledger.VerdictUnpaid { // or it has no total, and takes no lines
		return nil
	}
	return &ledger.Rejection{
		Code: ledger.OrderPaid, Field: "revision", Value: fmt.Sprint(s.Paid.Number), Message: "of order " + ledger.Excerpt(c.ID) + " is paid",
	}
}

// resendsKnownCart reports whether the restored store has the revision of a resent HoldCart. Its digest cannot tell, because
// the resent call states the amounts that its gift cards have got.
func resendsKnownCart(c call) bool {
	request := c.command.Order
	r := c.History.Revisions.Find(request.Revision)
	if !request.FromCart || !c.command.By.Resent || r == nil || !r.FromCart {
		return false
	}

	differs := func(b ledger.CartBenefit) bool { return r.Cost(b.Key) == nil || r.Cost(b.Key).Amount != b.Amount }
	return r.Price.Total == *request.Total && len(r.Costs) == len(request.Benefits) && !slices.ContainsFunc(request.Benefits, differs)
}

// keepsRevision reports whether the result r of a HoldCart is the current revision, which then keeps its number. The order
// remembers only its last revisions, so reloads must not push out the one that a payment page shows.
func (c cart) keepsRevision(r *revision.Revision) bool {
	h := c.order.History
	current := h.Current()
	return isHoldCart(c.Command.Order) && current != nil && h.Payments.Unpaid(current.Number) && current.OffersSameAs(r)
}

// checkCartCommit rejects a CommitOrder that leaves open which cart was paid. Another tab may have changed the cart from
// 120.00 to 100.00, so neither the current revision nor its amount due is a safe default.
func checkCartCommit(c call) *ledger.Rejection {
	request, current := c.command.Order, c.History.Current()
	const required = "is required, because HoldCart has made the order's revision"

	switch {
	case c.command.Op != ledger.OpCommitOrder, current == nil, !current.FromCart:
		return nil
	case request.Revision == 0:
		return ledger.Invalid("revision", "unset", "the revision that the customer has paid for", required)
	case request.PaysDue:
		return nil
	case request.Amount == nil:
		return ledger.Invalid("amount_minor", "unset", "the amount that was charged, or 0", required)
	case *request.Amount > 0 && !request.Paid:
		return ledger.Invalid("paid", "unset", "true, once the payment has succeeded", required)
	}
	return nil
}
