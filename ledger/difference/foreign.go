package difference

import (
	"fmt"

	"github.com/coffer-ledger/coffer/ledger/casefile"
	"github.com/coffer-ledger/coffer/ledger/internal/revision"
)

// ForeignCases returns a case for each reservation that has money held or spent under the ID of an order. Reserve does
// not read the order, so nothing else notices it. The cases require store format 11.
func (o *Order) ForeignCases() (cases []casefile.Case) {
	if !o.History.IsOrder() {
		return nil
	}

	const format = "a reservation of %s has the order's ID, but is no benefit of the order, whose verdict is REVIEW meanwhile; " +
		"release or refund the reservation (coffer order release or coffer order refund, with its key)"

	for _, res := range o.History.Reserved(revision.BenefitsOf(o.Reservations)) {
		s := heldAndSpent(res)
		cases = append(cases, o.caseOf(casefile.ForeignReservation, s, fmt.Sprintf(format, describeStakes([]stake{s}))))
	}
	return cases
}
