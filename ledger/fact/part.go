package fact

import (
	"strings"

	"github.com/coffer-ledger/coffer/ledger/money"
)

// A split payment buys nothing until all its parts are paid. Each earlier part has a fact that waits for the others, so that
// its money is not kept in silence if they never come. The success of the last part reports all other problems.

// PartSuffix follows the digest in the event ID of the fact of a paid part.
const PartSuffix = "part-"

func (f *Fact) isPaidPart() bool {
	return f.Source == SourcePayment && f.Kind == PaymentSucceeded && strings.Contains(f.Event, "-"+PartSuffix)
}

// planPaidPart has f wait until the other parts are paid, or its own has gone back.
func (p *planner) planPaidPart(f *Row) Verdict {
	part := p.view.History.Payment(f.Ref)

	switch {
	case p.concernsReservations(f):
		return leaveToPerson(f, ofReservations)
	case part == nil: // the order cannot be judged any more, so a person must
		return leaveToPerson(f, notRecorded)
	case part.Settled:
		return p.conclude(f, step{reason: "the order is paid"})
	case part.Refunded, p.view.standing().Problems().OfPayment(part) == nil:
		return p.conclude(f, step{reason: "the part has gone back"})
	}

	paid := Stake{Amount: part.Amount.Minor, Currency: part.Amount.Currency}
	reason := "payment " + excerpt(f.Ref) + " has paid " + money.Text(paid.Amount, paid.Currency) +
		", but the order's other parts are not paid; collect them, or refund this part"
	return p.conclude(f, step{wait: true, reason: reason, stake: paid})
}
