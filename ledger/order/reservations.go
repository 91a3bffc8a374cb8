package order

import (
	"slices"

	"github.com/coffer-ledger/coffer/ledger"
	"github.com/coffer-ledger/coffer/ledger/internal/ownid"
	"github.com/coffer-ledger/coffer/ledger/internal/revision"
)

// This file keeps orders and reservations apart.

// callsOnOrder names the call that does for an order what a command does for a reservation.
var callsOnOrder = map[ledger.Op]string{
	ledger.OpReserve:   "send the next revision with HoldOrder (coffer order hold)",
	ledger.OpCommit:    "report the payment with CommitOrder (coffer order commit)",
	ledger.OpReclaim:   "report the payment with CommitOrder (coffer order commit), or repair the order's case (coffer case repair)",
	ledger.OpRelease:   "send a revision without it with HoldOrder, or cancel the order with ReleaseOrder (coffer order release)",
	ledger.OpReverse:   "return the goods with RefundOrder (coffer order return)",
	ledger.OpReinstate: "undo the refund with RefundOrder (coffer order refund --undo)",
}

// IsOnlyForReservations reports whether c is a command on one benefit that an order refuses. Its own steps are not, and nor
// are the commands that only change when a hold ends.
func IsOnlyForReservations(c *ledger.Command) bool {
	_, hasCall := callsOnOrder[c.Op]
	actsAsExpiry := c.Op == ledger.OpRelease && ownid.Lapses(c.ID)
	return hasCall && c.Step == nil && !actsAsExpiry
}

// CheckSingle rejects a new command on one benefit of an order. If the coupon of 10 in a cart of 100 were reversed alone, the
// total would become 90, although nothing has come back.
func (o *Order) CheckSingle(c *ledger.Command, res *ledger.Reservation) *ledger.Rejection {
	if !IsOnlyForReservations(c) || !res.InCart || !o.History.IsOrder() || c.Repeats(res) {
		return nil
	}

	return &ledger.Rejection{
		Code: ledger.IllegalState, Field: "benefit_key", Value: ledger.Excerpt(c.Key.Benefit),
		Message: "belongs to order " + ledger.Excerpt(o.ID) + ", which changes only as a whole", Instead: callsOnOrder[c.Op],
	}
}

// checkReserved rejects a revision with lines while a reservation of its ID has money. If the order took over 30 that no line
// accounts for, the campaign would pay them on top of the customer's payment.
func checkReserved(c call) *ledger.Rejection {
	if len(c.command.Order.Lines) == 0 {
		return nil
	}

	// The order could not tell such a row from its own. If the refund of its 9 were undone, the order would owe them in money.
	wasCommittedWithID := func(res *ledger.Reservation) bool { return res.InCart && lastPaid(res) != nil }
	if i := slices.IndexFunc(c.Benefits, wasCommittedWithID); i >= 0 && c.IsReservations() {
		return errReserved(c.Benefits[i], "use a new order ID")
	}

	if reserved := c.History.Reserved(c.Benefits); len(reserved) > 0 {
		return errReserved(reserved[0], "release or reverse the reservation first, or use a new order ID")
	}
	return nil
}

func errReserved(res *ledger.Reservation, instead string) *ledger.Rejection {
	return &ledger.Rejection{
		Code: ledger.IllegalState, Field: "order_id", Value: ledger.Excerpt(res.Key.Order),
		Message: "has reservation " + ledger.Excerpt(res.Key.Benefit) + ", which an order cannot take over", Instead: instead,
	}
}

// foreignNote says why an order beside a reservation needs a review, or returns "".
func foreignNote(s revision.Standing) string {
	if len(s.Foreign) == 0 {
		return ""
	}
	return "reservation " + ledger.Excerpt(s.Foreign[0].Key.Benefit) + " has the ID of the order, but is no part of it; release or reverse it"
}

// checkOfReservations rejects a refund of reservations, unless it is one of everything.
func (f refunder) checkOfReservations(request *ledger.RefundRequest) *ledger.Rejection {
	speaksOfMoney := request.Payment != "" || request.KeepWallets || request.Fee > 0 || request.Cards.IsStated()
	if request.Everything && !speaksOfMoney || !f.IsReservations() {
		return nil
	}

	return &ledger.Rejection{
		Code: ledger.IllegalState, Field: "order_id", Value: ledger.Excerpt(f.ID),
		Message: "has only reservations, and so no lines or payments",
		Instead: "refund everything, or reverse one reservation (coffer order refund ORDER BENEFIT)",
	}
}
