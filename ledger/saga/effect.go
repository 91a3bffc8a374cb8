package saga

import (
	"fmt"
	"slices"

	"github.com/coffer-ledger/coffer/ledger"
)

// Effect is the current state of the attempt that a ledger step acts on. A replayed command returns its original result
// even if that result has since been undone, so the saga runner checks the Effect before it trusts a replay.
type Effect struct {
	Attempt *ledger.Attempt
	// Opener is the saga that reserved or charged the attempt, or nil.
	Opener *Saga
}

// Foreign reports whether the reservation or charge of the call's step was made by another saga. If so, cancelling the
// step must not undo that reservation or charge.
func (e Effect) Foreign(c *Call) bool {
	try := commands[c.Step.Command].try
	return (try.Opens() || try == ledger.OpHoldOrder) && e.Opener != nil && e.Opener.Key != c.Key
}

// Check returns an error if a replayed try message must not count as success, because its effect was undone or
// belongs to another saga that can still undo it.
func (e Effect) Check(c *Call) error {
	noun, field := "reservation", "attempt"
	if commands[c.Step.Command].try == ledger.OpCharge {
		noun, field = "charge", "job_id"
	}
	if c.Step.OnOrder() {
		field = "revision"
	}
	refunded := slices.ContainsFunc(e.Attempt.Receipts, func(r ledger.Receipt) bool {
		return r.Op == ledger.OpReverse && r.ID == c.StepKey() && !r.Void
	})
	switch {
	case !e.Attempt.State.HoldsMoney() || refunded:
		return fmt.Errorf("this %s already exists and is now %s; use another %s", noun, e.Attempt.State, field)
	case e.Foreign(c) && e.Opener.Status() != Completed:
		return fmt.Errorf("this %s belongs to saga %.40q, which is %s; use another %s", noun, e.Opener.ID, e.Opener.Status(), field)
	}
	return nil
}
