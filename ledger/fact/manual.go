package fact

import (
	"fmt"
	"strings"

	"github.com/coffer-ledger/coffer/ledger"
)

// Facts apply to whole orders. A new fact that lists benefits is refused. Any other fact that no order can take moves
// nothing, and opens a case.

// insteadOfLines says, for each kind, what to send in place of a fact that lists benefits.
var insteadOfLines = map[Kind]string{
	PaymentSucceeded: "send the fact with the revision, amount_minor and reference_id of the payment, and without lines",
	RefundSucceeded: "report the goods with RefundOrder (coffer order return), " +
		"and send this fact with payment_id and amount_minor, and without lines",
}

// CheckNew rejects a fact that is no duplicate of a stored one, if it lists benefits.
func (f *Fact) CheckNew() *ledger.Rejection {
	if len(f.Lines) == 0 {
		return nil
	}

	r := invalid("lines", fmt.Sprint(len(f.Lines)), "none", "cannot be given, because a fact applies to a whole order or charge")
	r.Instead = "send the fact without lines"
	if instead, ok := insteadOfLines[f.Kind]; ok {
		r.Instead = instead
	}
	if !f.Kind.isCharge() {
		r.Instead += "; for a reservation, call Commit, Release or Reverse"
	}
	return r
}

// Reasons of facts that only a person can settle.
const (
	ofReservations = "the ID has reservations, and no order with priced lines, so this fact moves nothing; " +
		"commit, release or refund the reservations as it requires, and then resolve it"
	listsBenefits = "the fact lists benefits, so it moves nothing more; " +
		"compare it with the order, report what is missing as a commit, a release or a return, and then resolve it"
	notRecorded = "the order has no record of this payment; if it pays for the order, report it with coffer order commit --paid; " +
		"then resolve this fact"
)

// concernsReservations reports whether the ID of f has reservations, or had them when f was planned. A cancellation of
// those must not release an order that takes the ID later.
func (p *planner) concernsReservations(f *Row) bool {
	return p.view.History.IsReservations(p.view.benefits()) || strings.HasPrefix(f.Reason, ofReservations)
}

// leaveToPerson makes f an exception. One that is an exception already keeps its case.
func leaveToPerson(f *Row, reason string) Verdict {
	v := Verdict{ID: f.ID, Version: f.Version, State: Exception, Reason: reason, Effects: f.Effects}
	if f.State == Exception {
		v.Code, v.Reason, v.Stake = f.Code, f.Reason, f.Stake
	}
	return v
}

func tooManyRows(f *Row) Verdict {
	const format = "the ID has more than %d benefits, too many for a fact; make the call that this fact stands for, and then resolve it"
	return leaveToPerson(f, fmt.Sprintf(format, MaxLines))
}
