package saga

import (
	"fmt"
	"slices"

	"github.com/coffer-ledger/coffer/ledger"
)

// Effect is the current state of the attempt that a ledger step works on. A replayed command returns its
// first result whatever happened since, so the runner checks the Effect before it trusts a replay.
type Effect struct {
	Attempt *ledger.Attempt
	// Opener is the stored saga that reserved or charged the attempt, or nil.
	Opener *Saga
}

// Foreign reports whether another saga made the reservation or charge that the call's step asks for.
// The step must then leave it in place when it is cancelled.
func (e Effect) Foreign(c *Call) bool {
	return commands[c.Step.Command].try.Opens() && e.Opener != nil && e.Opener.Key != c.Key
}

// Check returns an error if a replay of the call's try does not count as done: its effect was undone, or
// belongs to another saga that can still undo it.
func (e Effect) Check(c *Call) error {
	what, instead := "reservation", "attempt"
	if commands[c.Step.Command].try == ledger.OpCharge {
		what, instead = "charge", "job_id"
	}
	refunded := slices.ContainsFunc(e.Attempt.Receipts, func(r ledger.Receipt) bool {
		return r.Op == ledger.OpReverse && r.ID == c.StepKey() && !r.Void
	})
	switch {
	case !e.Attempt.State.HoldsMoney() || refunded:
		return fmt.Errorf("this %s was made before and is now %s; use another %s", what, e.Attempt.State, instead)
	case e.Foreign(c) && e.Opener.Status() != Completed:
		return fmt.Errorf("this %s belongs to saga %.40q, which is %s; use another %s", what, e.Opener.ID, e.Opener.Status(), instead)
	}
	return nil
}
