package orders

import (
	"cmp"
	"errors"

	"github.com/coffer-ledger/coffer/ledger"
)

// state says what a call does next.
type state uint8

const (
	answered   state = iota // its reply is final
	hasSteps                // it runs the steps of its reply, and sends its command again with their results
	blocked                 // it completes the order's pending change with a ResumeOrder
	startsOver              // it sends its original command again
)

// stateOf returns the state that follows from a reply alone.
func stateOf(r *ledger.Reply) state {
	switch {
	case r.Result.Order != nil && r.Result.Order.Pending != nil:
		return hasSteps
	case isCode(r.Err, ledger.OrderPending):
		return blocked
	default:
		return answered
	}
}

// call is a command whose first reply was not final.
type call struct {
	state    state
	original *ledger.Command
	// sent is the command as last sent, and reply is the answer to it.
	sent  ledger.Command
	reply *ledger.Reply
	// started is set once the store has recorded the change that this command requested.
	started bool
	// first is set if this call, and not a duplicate, started that change.
	first bool
}

func (c *call) isAnswered() bool { return c.state == answered }

// steps returns the steps that must run before the next command. There are none if it only moves to another bucket.
func (c *call) steps() []ledger.Command {
	if c.state != hasSteps {
		return nil
	}
	return c.reply.Result.Order.Pending.Steps
}

// prepare sets the call's next command, given the results of its steps.
func (c *call) prepare(results []ledger.Reply) {
	switch c.state {
	case hasSteps:
		c.follow(&c.reply.Result)
		c.attach(results)
	case blocked:
		c.sent = ledger.ResumeOrder(c.original.Key.Tenant, c.original.Key.Order)
		if order := c.original.CreditedOrder(nil); order != "" {
			c.sent = ledger.ResumeOrder(c.original.Budget.Tenant, order)
		}
	case startsOver:
		c.sent = *c.original
	}
}

// follow gives the next command the fence, the revision and the bucket that the store has named.
func (c *call) follow(res *ledger.Result) {
	p := res.Order.Pending
	c.sent = c.sent.Normalize()

	cart := *c.sent.Order // the original belongs to the caller
	cart.Done, cart.Refusals = p.Fence, nil
	c.sent.Order = &cart

	if p.Own {
		c.started = true
		c.first = c.first || !res.Replayed
		cart.Revision = cmp.Or(cart.Revision, res.Order.Revision)
	}
	if p.Via != "" {
		c.sent.Budget, cart.Via = p.Budget, p.Via
	}
}

// attach adds the rejections of the call's steps to its next command. It fails the call if a step is undecided.
func (c *call) attach(results []ledger.Reply) {
	cart := c.sent.Order
	for i := range results {
		err := results[i].Err
		if err == nil {
			continue
		}

		switch r := definiteRejection(err); {
		case isCode(err, ledger.OrderPending): // another caller has ended the phase, so these results are obsolete
			cart.Done = 0
		case r != nil:
			cart.Refusals = append(cart.Refusals, ledger.Refusal{Benefit: c.steps()[i].Key.Benefit, Rejection: r})
		default:
			c.fail(err)
			return
		}
	}
}

// definiteRejection returns the ledger's decision against a step, or nil if the step failed for another reason.
func definiteRejection(err error) *ledger.Rejection {
	var r *ledger.Rejection
	if !errors.As(err, &r) {
		return nil
	}
	if r.Code.Retryable() || r.Code == ledger.Fenced || r.Code.Info().Class == ledger.ClassInternal {
		return nil
	}
	return r
}

// receive takes the reply to the call's last command.
func (c *call) receive(reply ledger.Reply) {
	*c.reply = reply
	c.state = stateOf(c.reply)
	if c.state != answered {
		return
	}

	switch {
	case c.overtaken():
		c.state = startsOver
	case reply.Err != nil:
		c.fail(reply.Err)
	case c.sent.Op != c.original.Op: // the ResumeOrder has cleared the way
		c.state = startsOver
	case c.first: // not a replay, even if another caller completed the change
		c.reply.Result.Replayed = false
	}
}

// overtaken reports whether a HoldOrder without a revision has lost the number that it was given to another call. It
// then becomes the next revision again.
func (c *call) overtaken() bool {
	unnumbered := c.original.Order == nil || c.original.Order.Revision == 0
	gotNumber := c.sent.Op == ledger.OpHoldOrder && c.sent.Order.Revision != 0
	lostNumber := isCode(c.reply.Err, ledger.StaleRevision) || isCode(c.reply.Err, ledger.IdempotencyConflict)
	return unnumbered && gotNumber && lostNumber
}

// fail ends a call with an error. If the call's change is already stored, a temporary error such as UNAVAILABLE
// becomes OUTCOME_UNKNOWN, because the change may still complete.
func (c *call) fail(err error) {
	var r *ledger.Rejection
	if c.started && errors.As(err, &r) && r.Code.Info().Class == ledger.ClassRetry {
		err = &ledger.Rejection{
			Code: ledger.OutcomeUnknown, Message: "the change of the order was interrupted: " + r.Message,
			RetryAfter: r.RetryAfter, Instead: "send the same request again", Cause: r,
		}
	}

	*c.reply = ledger.Reply{Err: err}
	c.state = answered
}

func isCode(err error, code ledger.Code) bool {
	r, ok := err.(*ledger.Rejection) //nolint:errorlint // rejections in replies are never wrapped
	return ok && r.Code == code
}
