package sagas

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strconv"

	"github.com/coffer-ledger/coffer/ledger"
	"github.com/coffer-ledger/coffer/ledger/money"
	"github.com/coffer-ledger/coffer/ledger/saga"
)

// doneStates lists the reservation states in which a message has nothing left to do, because another client acted
// first or the hold expired.
var doneStates = map[saga.Message][]string{
	saga.Confirm: {ledger.StateCommitted.String(), ledger.StatePartlyReversed.String(), ledger.StateReversed.String()},
	saga.Cancel:  {ledger.StateReleased.String(), ledger.StateExpired.String(), ledger.StateReversed.String()},
}

// runLedgerStep runs or compensates a step that is a ledger command, and records the result in reply.
func (r *Runner) runLedgerStep(ctx context.Context, c *saga.Call, reply *saga.Reply) {
	cmd, rej := c.Command()
	if rej != nil {
		reply.Answer, reply.Text = saga.Rejected, rej.Reason()
		return
	}
	if c.Step.OnOrder() {
		r.runOrderStep(ctx, c, cmd, reply)
		return
	}
	if c.Message == saga.Cancel {
		effect, err := r.resolveStep(ctx, c, cmd)
		if err != nil {
			setErrorReply(err, reply)
			return
		}
		if effect == nil {
			return // the step had no effect and is now voided
		}
		if cmd.Op == ledger.OpReverse {
			cmd.Amount, cmd.ZeroCost = effect.Amount, effect.Amount == 0
		}
	}
	res, err := r.do(ctx, cmd)
	var rejected *ledger.Rejection
	if errors.As(err, &rejected) && rejected.Code == ledger.RefundExceedsCommit && rejected.Available > 0 {
		cmd.Amount = rejected.Available // another client has already refunded part of the amount
		res, err = r.do(ctx, cmd)
	}
	if err == nil && res.Replayed && c.Message == saga.Try && !r.stillInEffect(ctx, c, cmd, reply) {
		return
	}
	switch {
	case err == nil:
		reply.Result = fmt.Appendf(nil, `{"amount_minor":%q}`, strconv.FormatInt(res.Outcome.Amount, 10))
	case errors.As(err, &rejected) && rejected.Code == ledger.IllegalState && slices.Contains(doneStates[c.Message], rejected.State):
		// The message has nothing left to do, which counts as success.
	case c.Message == saga.Cancel && errors.Is(err, errConflict):
		// An earlier attempt at this cancel already succeeded. It refunded less than the full amount, because another
		// client had refunded the rest.
	default:
		setErrorReply(err, reply)
		reply.Text = money.Reword(reply.Text, cmd.Currency)
	}
}

// stillInEffect reports whether the effect of a replayed try is still in place. If the effect is gone or cannot be
// read, it records the failure in reply.
func (r *Runner) stillInEffect(ctx context.Context, c *saga.Call, cmd ledger.Command, reply *saga.Reply) bool {
	e, err := r.store.StepEffect(ctx, cmd.Key, cmd.Attempt)
	if err != nil { // only the read failed, so retry the step instead of rejecting it
		reply.Answer, reply.Text = saga.NoResponse, err.Error()
		return false
	}
	if err = e.Check(c); err != nil {
		reply.Answer, reply.Text = saga.Rejected, err.Error()
	}
	return err == nil
}

var errConflict = &ledger.Rejection{Code: ledger.IdempotencyConflict}

// resolveStep returns the outcome of the command that a step has run. If the step has had no effect, it returns nil and
// voids the step's key, so that a delayed command cannot take effect.
func (r *Runner) resolveStep(ctx context.Context, c *saga.Call, compensation ledger.Command) (*ledger.Outcome, error) {
	resolve := c.Settle(compensation)
	result, err := r.do(ctx, resolve)
	if resolve.Target.Opens() && errors.Is(err, &ledger.Rejection{Code: ledger.Gone}) {
		// The reservation is archived. A running saga's reservations are never archived, so another client made it.
		return nil, nil
	}
	if err != nil || result.Void || result.Refusal != nil {
		return nil, err
	}
	if resolve.Target == ledger.OpCommit { // the ID of a commit is the step's own
		return &result.Outcome, nil
	}
	// The step's key is in use, but another client may have reserved the same benefit first. Resending the step's
	// command changes nothing and reveals whether the reservation is the step's own.
	try := *c
	try.Message = saga.Try
	cmd, rej := try.Command()
	if rej != nil {
		return nil, rej
	}
	if result, err = r.do(ctx, cmd); errors.Is(err, errConflict) {
		return nil, nil
	}
	if err == nil {
		if e, err := r.store.StepEffect(ctx, cmd.Key, cmd.Attempt); err != nil || e.Foreign(c) {
			return nil, err
		}
	}
	return &result.Outcome, err
}

// do runs one ledger command.
func (r *Runner) do(ctx context.Context, c ledger.Command) (ledger.Result, error) {
	reply := r.exec.DoAll(ctx, []ledger.Command{c})[0]
	if reply.Result.Skipped { // treat a skipped benefit as a temporary failure, because a saga has time to retry
		return reply.Result, &ledger.Rejection{Code: ledger.Unavailable, Message: "the ledger could not process the command"}
	}
	return reply.Result, reply.Err
}

// setErrorReply translates a ledger error into a saga reply.
func setErrorReply(err error, reply *saga.Reply) {
	reply.Answer, reply.Text = saga.NoResponse, err.Error()
	var r *ledger.Rejection
	if !errors.As(err, &r) {
		return
	}
	reply.Text, reply.After = string(r.Code)+": "+r.Reason(), r.RetryAfter
	switch class := r.Code.Info().Class; {
	case r.Code == ledger.ApprovalRequired:
		reply.Answer = saga.AwaitingApproval
	case class == ledger.ClassRetry, class == ledger.ClassExhausted:
		reply.Answer = saga.NotSent
	case class == ledger.ClassUnknown, class == ledger.ClassInternal: // the outcome is unknown, so keep NoResponse
	default:
		reply.Answer = saga.Rejected
	}
}
