package order

import (
	"fmt"
	"slices"

	"github.com/coffer-ledger/coffer/ledger"
	"github.com/coffer-ledger/coffer/ledger/internal/basket"
)

// checkReplaced rejects an edit unless its lines name exactly the paid lines that lose units. Shoes of 100 are paid, and the
// shop adds a coat of 100, but sends only that line. The price of the shoes would pay for the coat, and both would ship.
func (c cart) checkReplaced() *ledger.Rejection {
	if !c.order.Raised || !c.hasLines() || c.Command.By.Resent {
		return nil
	}

	lines, lost := c.Command.Order.Lines, &basket.Table{}
	if paid := c.order.paidLines(); paid != nil {
		// After a chargeback, the price of the old lines pays for nothing.
		if c.order.standing().Gap.Verdict == ledger.VerdictUnpaid {
			return nil
		}
		lost = basket.EditOf(lines, paid.Table()).Lost
	}

	for i, l := range lines {
		for _, id := range l.Replaces.IDs() {
			if lost.Line(id) == nil {
				return errNothingToReplace(i, id)
			}
		}
	}

	for _, old := range lost.Lines {
		replacesIt := func(l ledger.PricedLine) bool { return slices.Contains(l.Replaces.IDs(), old.ID) }
		if !slices.ContainsFunc(lines, replacesIt) {
			return errNotReplaced(old.ID)
		}
	}
	return nil
}

func errNothingToReplace(line int, id string) *ledger.Rejection {
	return &ledger.Rejection{
		Code: ledger.InvalidArgument, Field: fmt.Sprintf("lines[%d].replaces", line), Value: ledger.Excerpt(id),
		Message: "is not a paid line that loses units in this revision",
		Instead: "list the paid lines (coffer order get), and leave out the units that are replaced",
	}
}

func errNotReplaced(id string) *ledger.Rejection {
	return &ledger.Rejection{
		Code: ledger.InvalidArgument, Field: "lines", Value: ledger.Excerpt(id),
		Message: "is a paid line that loses units, and no line replaces it",
		Instead: "send it with all its units, name it in replaces of the line that takes its place (coffer order hold --replaces NEW=OLD), " +
			"or return it first",
	}
}
