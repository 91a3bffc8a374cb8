package difference

import (
	"slices"

	"github.com/coffer-ledger/coffer/ledger/casefile"
)

// Kinds lists the kinds of cases that [Of] can return.
var Kinds = []casefile.Kind{
	casefile.PaidNotCommitted, casefile.CommittedNotPaid, casefile.HeldTwice, casefile.OrphanHold,
	casefile.RefundNotReversed, casefile.PaymentDiffers, casefile.NotInStatement, casefile.PaidWhileHeld,
	casefile.ForeignReservation,
}

// Of returns a case for each discrepancy in the order. It returns none for reservations.
func Of(o *Order) (cases []casefile.Case) {
	if o.IsReservations() {
		return nil
	}

	w := wholeOf(o)
	if !o.History.IsOrder() {
		return w.compareWithoutHistory()
	}

	// The order file and a failed payment can both call a benefit unpaid.
	for _, c := range slices.Concat(o.StatementCases(), w.compareFile().cases, w.compareFailures().cases, w.heldTwice(), o.ForeignCases()) {
		if !hasCase(cases, &c) {
			cases = append(cases, c)
		}
	}
	return cases
}

// Agrees reports whether a line of an order file shows no difference from an order that has its history.
func (o *Order) Agrees(l *Line) bool {
	withLine := *o
	withLine.File = l

	w := wholeOf(&withLine)
	return len(w.compareFile().cases) == 0 && len(w.heldTwice()) == 0
}
