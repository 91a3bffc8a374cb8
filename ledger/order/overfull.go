package order

import (
	"fmt"
	"slices"

	"github.com/coffer-ledger/coffer/ledger"
)

// A command on a single benefit does not read its order, so it cannot enforce MaxBenefits. An order that such commands
// have taken past MaxReservations is overfull. It finishes the work that it has begun, on the benefits that it knew.
// After that, commands on the whole ID are rejected, those on single benefits are accepted, and a payment opens a case.

// MaxReservations is the maximum number of reservations of an order that is used as a whole: its benefits, the
// placeholder rows of a pending revision, and one wallet charge that has the same ID as the order.
const MaxReservations = MaxBenefits + ledger.MaxCartBenefits + 1

// Overfull returns the rejection of a command on a whole order that has more than MaxReservations.
func Overfull(id string) *ledger.Rejection {
	return &ledger.Rejection{
		Code: ledger.OperationLimit, Field: "order_id", Value: ledger.Excerpt(id),
		Message: fmt.Sprintf("has more than %d benefits", MaxBenefits), Instead: "use the commands on single benefits",
	}
}

// leaveOutExcess reduces an overfull order to the benefits that it knew, since its rows have no room for the others.
func (o *Order) leaveOutExcess() {
	if len(o.Benefits) <= MaxReservations {
		return
	}

	stored := 0
	for _, res := range o.Benefits {
		if res.InCart || hasAttempts(res) || isArchived(res) {
			stored++
		}
	}
	if stored <= MaxReservations {
		return
	}

	o.overfull = true
	o.Benefits = slices.DeleteFunc(o.Benefits, func(res *ledger.Reservation) bool { return !res.InCart })
}
