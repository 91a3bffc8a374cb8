package revision

// RefundState is the progress of a refund.
type RefundState uint8

// States of refunds.
const (
	RefundWaiting RefundState = iota + 1 // it does not fit yet
	RefundReady                          // its shares are fixed, and their steps are to run
	RefundTried                          // the steps have run; a share that is still outstanding is its problem
	UndoReady                            // it is undone, and what it has returned is to be taken back
	UndoTried                            // like RefundTried, for the steps of the undo
)

// RefundEvent is something that happens to a refund.
type RefundEvent uint8

// Events of refunds.
const (
	Fits      RefundEvent = iota // it has been priced
	StepsRan                     // its steps have been accepted or rejected
	Retry                        // a share that has not moved gets another try
	Uncovered                    // it is priced again: what has postponed part of it is undone, or a payout has overtaken it
	Undo                         // its money has not reached the customer
	refundEvents
)

// refundTransitions is the state machine of a refund. An event that is not listed changes nothing, so an undo is final.
var refundTransitions = [...][refundEvents]RefundState{
	RefundWaiting: {Fits: RefundReady, Undo: UndoReady},
	RefundReady:   {StepsRan: RefundTried, Uncovered: RefundWaiting, Undo: UndoReady},
	RefundTried:   {Retry: RefundReady, Uncovered: RefundWaiting, Undo: UndoReady},
	UndoReady:     {StepsRan: UndoTried},
	UndoTried:     {Retry: UndoReady},
}

// State returns the state of the refund. A new one is waiting.
func (r *Refund) State() RefundState {
	switch {
	case r.Undone && r.Tried:
		return UndoTried
	case r.Undone:
		return UndoReady
	case !r.Priced:
		return RefundWaiting
	case r.Tried:
		return RefundTried
	default:
		return RefundReady
	}
}

// Advance moves the refund to the state that follows an event.
func (r *Refund) Advance(e RefundEvent) {
	next := refundTransitions[r.State()][e]
	if next == 0 {
		return
	}

	r.Undone = next == UndoReady || next == UndoTried
	r.Tried = next == RefundTried || next == UndoTried

	// An undone refund remembers whether it was priced, because only then can it have closed a payment's case.
	if !r.Undone {
		r.Priced = next != RefundWaiting
	}
}

// Waits reports whether the refund has yet to be priced.
func (r *Refund) Waits() bool { return r.State() == RefundWaiting }

// Ready reports whether the steps of the refund, or of its undo, are to run.
func (r *Refund) Ready() bool { return r.State() == RefundReady || r.State() == UndoReady }

// inEffect reports whether the refund is priced and not undone.
func (r *Refund) inEffect() bool {
	return (r.State() == RefundReady || r.State() == RefundTried) && !r.Cancelled()
}

// BeginUndo has what the refund has returned taken back.
func (r *Refund) BeginUndo() {
	r.Advance(Undo)
	r.Reported = false
	r.Announced = !r.Announced // subscribers need no undo of a refund that they were not told of
}

// Cancelled reports whether the caller has undone the refund or reversal.
func (r *Refund) Cancelled() bool {
	if r.Reversal != nil {
		return r.Reversal.Cancelled
	}
	return r.Undone
}
