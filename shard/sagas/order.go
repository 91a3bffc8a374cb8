package sagas

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"slices"
	"strconv"

	"github.com/coffer-ledger/coffer/ledger"
	"github.com/coffer-ledger/coffer/ledger/saga"
)

// obstacles has the verdicts under which an order must not ship, each with its text for the saga's history.
var obstacles = map[ledger.Verdict]string{
	ledger.VerdictUnderpaid: "the order is underpaid",
	ledger.VerdictReview:    "the order needs a review",
}

// runOrderStep runs or compensates a step on a whole order.
func (r *Runner) runOrderStep(ctx context.Context, c *saga.Call, cmd ledger.Command, reply *saga.Reply) {
	if c.Message == saga.Cancel && cmd.Op != ledger.OpReleaseOrder {
		switch reversed, err := r.reversePayment(ctx, c, cmd.Key); {
		case err != nil:
			setErrorReply(err, reply)
		case !reversed:
			r.refundOrder(ctx, c, cmd.Key, reply)
		}
		return
	}
	if c.Message == saga.Cancel {
		if held, err := r.holdsOrder(ctx, c); err != nil || !held {
			if err != nil {
				setErrorReply(err, reply)
			}
			return
		}
	}
	res, err := r.do(ctx, cmd)
	var rejected *ledger.Rejection
	if c.Message == saga.Try && cmd.Op == ledger.OpCommitOrder && errors.As(err, &rejected) && len(rejected.Refusals) > 0 {
		// The commit of reservations may have spent some expired holds before it was rejected. The saga does not
		// compensate a rejected step, so refund those commits here.
		cancelCall, refundReply := *c, *reply
		cancelCall.Message = saga.Cancel
		if r.refundOrder(ctx, &cancelCall, cmd.Key, &refundReply); refundReply.Answer != reply.Answer { // the refund failed
			reply.Answer, reply.Text = saga.NoResponse, refundReply.Text
			return
		}
	}
	if err != nil {
		setErrorReply(err, reply)
		return
	}
	if obstacle := obstacles[res.Order.Bill.Verdict]; c.Message == saga.Try && cmd.Op == ledger.OpCommitOrder && obstacle != "" {
		// A later step may ship. The payment stands, so the step must be cancelled unless a retry finds the order paid.
		reply.Answer, reply.Text = saga.NoResponse, obstacle
		return
	}
	amounts, total := map[string]string{}, int64(0)
	for i := range res.Order.Benefits {
		b := &res.Order.Benefits[i]
		benefit := ledger.Command{Key: ledger.OrderKey{Tenant: c.Tenant, Order: cmd.Key.Order, Benefit: b.Key}, Attempt: b.Attempt}
		amount := b.Leg.Amount
		if cmd.Op == ledger.OpCommitOrder {
			amount = b.Leg.Committed
			if amount == 0 && b.State != ledger.StateCommitted && b.State != ledger.StateReversed {
				continue // it belongs to a later edit, or is missing and has a case
			}
		}
		if res.Replayed && c.Message == saga.Try && cmd.Op != ledger.OpReleaseOrder && !r.stillInEffect(ctx, c, benefit, reply) {
			return
		}
		amounts[b.Key], total = strconv.FormatInt(amount, 10), total+amount
	}
	if res.Replayed && cmd.Op == ledger.OpHoldOrder && lacksBenefit(cmd.Order, amounts) {
		reply.Answer, reply.Text = saga.Rejected, fmt.Sprintf("revision %d already exists, and a benefit was released since; use another revision", cmd.Order.Revision)
		return
	}
	reply.Result, _ = json.Marshal(map[string]any{"amount_minor": strconv.FormatInt(total, 10), "benefits": amounts}) // cannot fail
}

// lacksBenefit reports whether amounts omits a benefit of the cart. Up-to benefits that share a total may be omitted.
func lacksBenefit(cart *ledger.OrderCommand, amounts map[string]string) bool {
	return slices.ContainsFunc(cart.Benefits, func(b ledger.CartBenefit) bool {
		return amounts[b.Key] == "" && (!b.UpTo || cart.UpToTotal == 0)
	})
}

// holdsOrder reports whether the order's current holds were made by the hold_order step of c. It finds out by resending
// the step's command. The reply settles any unknown outcome and shows whether this step or another client created the
// order's revision.
func (r *Runner) holdsOrder(ctx context.Context, c *saga.Call) (bool, error) {
	try := *c
	try.Message = saga.Try
	cmd, rej := try.Command()
	if rej != nil {
		return false, rej
	}
	res, err := r.do(ctx, cmd)
	if isDefinite(err) {
		return false, nil // the revision was rejected, released or superseded
	}
	if err != nil || len(res.Order.Benefits) == 0 {
		return err == nil, err
	}
	b := &res.Order.Benefits[0]
	e, err := r.store.StepEffect(ctx, ledger.OrderKey{Tenant: c.Tenant, Order: cmd.Key.Order, Benefit: b.Key}, b.Attempt)
	return err == nil && !e.Foreign(c), err
}

// isDefinite reports whether err is the ledger's decision against a command.
func isDefinite(err error) bool {
	var r *ledger.Rejection
	return errors.As(err, &r) && !r.Code.Retryable() && r.Code != ledger.Fenced && r.Code.Info().Class != ledger.ClassInternal
}

// reversePayment compensates a commit_order step if its ID is an order, and reports whether it has. The step counts as
// a payment there, so the order would still ship if only its benefits returned.
func (r *Runner) reversePayment(ctx context.Context, c *saga.Call, order ledger.OrderKey) (bool, error) {
	res, err := r.do(ctx, ledger.ResumeOrder(order.Tenant, order.Order))
	if err != nil || res.Order.Bill.Total == nil || res.Order.Bill.Verdict == 0 {
		return false, err
	}

	// Sending the commit again settles an unknown outcome.
	try := *c
	try.Message = saga.Try
	commit, rej := try.Command()
	if rej != nil {
		return false, rej
	}
	switch _, err := r.do(ctx, commit); {
	case isDefinite(err):
		return false, nil
	case err != nil:
		return false, err
	}

	reversal := commit
	reversal.Op = ledger.OpRefundOrder
	reversal.Order = &ledger.OrderCommand{Refund: &ledger.RefundRequest{Reversal: true, Everything: true, Payment: commit.ID}}
	_, err = r.do(ctx, reversal)
	return true, err
}

// refundOrder compensates a commit_order step, one benefit at a time.
func (r *Runner) refundOrder(ctx context.Context, c *saga.Call, order ledger.OrderKey, reply *saga.Reply) {
	res, err := r.do(ctx, ledger.ResumeOrder(order.Tenant, order.Order))
	if err != nil {
		setErrorReply(err, reply)
		return
	}
	initialAnswer := reply.Answer // runLedgerStep changes the answer only if it fails
	for i := 0; i < len(res.Order.Benefits) && reply.Answer == initialAnswer; i++ {
		r.runLedgerStep(ctx, c.ForBenefit(order.Order, &res.Order.Benefits[i]), reply)
	}
}
