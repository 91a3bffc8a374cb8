package views

import (
	"time"

	"github.com/coffer-ledger/coffer/ledger"
	"github.com/coffer-ledger/coffer/ledger/casefile"
)

// addCaseEvents appends the openings and closings of each case to the timeline, and lists those that are open.
func addCaseEvents(ex *Explanation, orderCases []casefile.Case) {
	for i := range orderCases {
		c := &orderCases[i]
		if c.Kind == casefile.ApprovalAsked {
			continue // approvalEvents already describes approval requests
		}
		opened := TimelineEvent{Time: c.Opened, About: "case", AboutID: c.ID(), Text: "case " + c.ID() + " was opened"}

		// The evidence of these kinds follows the order. A case about 90 to collect says 50 once 40 are collected.
		if !c.Kind.OfFact() {
			opened.Text += ": " + c.Evidence
		}

		opened.Benefit, opened.Attempt, opened.Op = rejectedCommand(c, ex.Reservations)
		ex.Timeline = append(ex.Timeline, opened)

		add := func(at time.Time, text string) {
			ex.Timeline = append(ex.Timeline, TimelineEvent{Time: at, About: "case", AboutID: c.ID(), Text: "case " + c.ID() + text})
		}
		for _, earlier := range c.Closings() {
			add(earlier.Closed, " was closed: "+earlier.Resolution)
			if !earlier.Reopened.IsZero() {
				add(earlier.Reopened, " was reopened")
			}
		}

		if c.State == casefile.Closed {
			add(c.Closed, " was closed: "+c.Resolution)
		} else {
			ex.OpenCases = append(ex.OpenCases, c.ID())
		}
	}
}

// rejectedCommand identifies the command whose rejection opened a LATE_COMMIT or UNPAID_WORK case. It returns zero
// values for other cases.
func rejectedCommand(c *casefile.Case, reservations []ledger.Reservation) (benefit string, attempt uint32, op ledger.Op) {
	op, ok := map[casefile.Kind]ledger.Op{casefile.LateCommit: ledger.OpCommit, casefile.UnpaidWork: ledger.OpReclaimCharge}[c.Kind]
	for i := range reservations {
		for j := range reservations[i].Attempts {
			if n := reservations[i].Attempts[j].Number; ok && casefile.SubjectOf(reservations[i].Key, n) == c.Subject {
				return reservations[i].Key.Benefit, n, op
			}
		}
	}
	return "", 0, 0
}
