package order

import (
	"time"

	"github.com/coffer-ledger/coffer/ledger"
)

// Phase is a stage of a change; see the package comment.
type Phase uint8

// Phases. Their numbers are stored.
const (
	Raise      Phase = iota + 1 // open and increase holds
	Swap                        // the increases that need a decrease first, all in one transaction
	Lower                       // decrease, remove and renew holds, and accept the revision
	Undo                        // take back the increases, and reject the revision
	CommitLate                  // commit the reservations that have expired
	Commit                      // commit the other reservations
	Release                     // end every unpaid hold
	Retake                      // hold again what a revision lacks
	Untake                      // take back what Retake held, and reject the commit
	Spend                       // commit a revision's holds
	Trim                        // return the holds that no revision needs
	Refund                      // move the shares of a refund, or of its undo
	Requote                     // only in stored changes, and has no steps
)

// finished follows the last phase of a change.
const finished Phase = 0

// outcome is how a phase has ended.
type outcome uint8

const (
	passed      outcome = iota
	refused             // a rejected step rejects the command
	needsSwap           // an increase may still fit after a decrease
	needsCommit         // an undo has held a stand-in
	outcomes
)

// transitions holds the next phase for each outcome. An outcome that is not listed finishes the change.
type transitions [outcomes]Phase

// phases is the state machine of a change.
var phases = [...]struct {
	// steps returns the steps that have yet to take effect, judging by the row and the reservations alone.
	steps func(*Order) []ledger.Command
	// end records the phase's result, given its rejected steps.
	end  func(*Order, []ledger.Refusal) outcome
	next transitions
}{
	// HoldOrder; see beginHold.
	Raise: {raiseSteps, endRaise, transitions{passed: Lower, refused: Undo, needsSwap: Swap}},
	Swap:  {swapSteps, endSwap, transitions{passed: Lower, refused: Undo}},
	Lower: {lowerSteps, acceptRevision, transitions{}},
	Undo:  {undoSteps, rejectRevision, transitions{}},

	// CommitOrder, and a reported success; see beginCommit and startPaymentWork.
	Retake: {retakeSteps, endRetake, transitions{passed: Spend, refused: Untake}},
	Spend:  {spendSteps, endSpend, transitions{}},
	Untake: {trimSteps, endTrim, transitions{}},

	// Changes of one phase; see beginRelease and startPaymentWork.
	Release: {releaseSteps, endRelease, transitions{}},
	Trim:    {trimSteps, endTrim, transitions{}},

	// RefundOrder and ReversePayment; see startRefund.
	Refund:  {refundSteps, endRefund, transitions{needsCommit: Refund}},
	Requote: {func(*Order) []ledger.Command { return nil }, endTrim, transitions{}},

	// CommitOrder on reservations; see beginCommitOfReservations.
	CommitLate: {reservationCommitSteps, endWithRefusals, transitions{passed: Commit}},
	Commit:     {reservationCommitSteps, endCommitOfReservations, transitions{}},
}

// start makes p the pending change.
func (o *Order) start(p *Change) {
	p.Started = o.Now
	o.Pending = p
	o.Due = o.Now.Add(ResumeAfter)
	o.Fence++
}

// advance ends the pending phase and starts the next, if any. refusals lists the steps that were rejected.
func (o *Order) advance(refusals []ledger.Refusal) {
	p := o.Pending
	o.Fence++

	phase := &phases[p.Phase]
	result := phase.end(o, refusals)
	if next := phase.next[result]; next != finished {
		p.Phase = next
	} else {
		o.Pending, o.Due = nil, time.Time{}
	}
}

// endWithRefusals ends a phase in which any rejected step rejects the command.
func endWithRefusals(o *Order, refusals []ledger.Refusal) outcome {
	o.Pending.Refusals = refusals
	if len(refusals) > 0 {
		return refused
	}
	return passed
}
