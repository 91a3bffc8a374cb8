package store

import (
	"context"
	"errors"
	"fmt"

	"github.com/coffer-ledger/coffer/ledger"
	"github.com/coffer-ledger/coffer/ledger/approval"
	"github.com/coffer-ledger/coffer/ledger/store/schema"
)

// A campaign pays for a redemption before its grant is approved. If the request ends without the grant, a refund
// returns the money and the code's use. This file calls that refund the return. A reopened request undoes it.

// returnRedemptions returns the redemptions that no longer wait under the keys of the given requests.
func (s *Store) returnRedemptions(ctx context.Context, requests []approval.Request) error {
	var returns []*ledger.Command
	for i := range requests {
		// Any budget command may have taken the key of a redemption.
		asked := &requests[i].Command
		if !asked.Op.OnBudget() || asked.Op == ledger.OpCreate {
			continue
		}

		grant := possibleRedemption(asked.Budget, asked.ID)
		order, _ := grant.PayingOrder()
		returns = append(returns, &ledger.Command{Op: ledger.OpReverse, Key: order, Attempt: 1, Grant: grant})
	}
	if len(returns) == 0 {
		return nil
	}

	results, err := s.applyAnywhere(ctx, returns)
	if err != nil {
		return fmt.Errorf("return redemptions: %w", err)
	}

	// A final rejection, as of an archived order, must not hold up the tenant's other requests.
	for i := range results {
		err := results[i].Err
		if r, rejected := errors.AsType[*ledger.Rejection](err); err != nil && (!rejected || r.Code.Retryable()) {
			return fmt.Errorf("return the redemption %s: %w", returns[i].Key.Order, err)
		}
	}
	return nil
}

// runReturn refunds what the order of c has paid, unless its grant exists or still waits.
func (b *batch) runReturn(c *ledger.Command, out *Applied) error {
	a := b.rows.Reservation(c.Key).Attempt(c.Attempt)
	if a == nil || a.Leg.Committed == 0 || a.Grant != nil {
		return nil
	}

	request, err := b.review.Waiting(c.Grant)
	if err != nil {
		return err
	}

	// A grant from before format 6 is not linked to its order.
	granted := b.rows.Receipt(c.Key.Tenant, c.Grant.ID).Value.IsPaidBy(c.Key)
	waits := request != nil && isPaidBy(request, c.Key)
	if granted || waits {
		return nil
	}

	abandoned := &ledger.RedeemedGrant{Wallet: c.Grant.Budget, Key: c.Grant.ID, Abandoned: true}
	if paid := a.Leg.Committed - a.Leg.Reversed; paid > 0 {
		abandoned.Return = fmt.Sprint("request ended ", len(a.Receipts))
		refund := &ledger.Command{Op: ledger.OpReverse, Key: c.Key, Attempt: c.Attempt, ID: abandoned.Return, Amount: paid}
		b.review.Exempt = refund

		err := b.runBenefit(refund, out)
		if err != nil || out.Err != nil || out.Reroute != nil {
			return err
		}
	}

	b.setGrant(c.Key, abandoned)
	return nil
}

// payingKey returns the key of the reservation of a redemption's order.
func payingKey(tenant, order string) ledger.OrderKey {
	grant := ledger.Command{Budget: ledger.BudgetID{Tenant: tenant}, Terms: &ledger.Terms{PaidBy: order}}
	key, _ := grant.PayingOrder()
	return key
}

func isPaidBy(grant *ledger.Command, order ledger.OrderKey) bool {
	paying, _ := grant.PayingOrder()
	return paying == order
}

// standingReturn returns the receipt of a reservation's return, or nil if it has none or has paid again. res may be nil.
func standingReturn(res *ledger.Reservation) *ledger.Receipt {
	a := res.Attempt(1)
	if a == nil || a.Grant == nil || a.Grant.Return == "" {
		return nil
	}
	return schema.ReceiptOf(a, ledger.OpReverse, a.Grant.Return)
}

// mayPayAgain reports whether a redemption was returned, and nobody has refunded it. A person's refund is final.
func mayPayAgain(res *ledger.Reservation) bool {
	returned := standingReturn(res)
	return returned != nil && returned.Outcome.Amount == res.Attempt(1).Leg.Committed && !res.InCart
}

// payAgain undoes the return of the redemption c, if its grant would be accepted or could wait.
func (b *batch) payAgain(c *ledger.Command, returned *ledger.Receipt, out *Applied) error {
	undo := &ledger.Command{Op: ledger.OpReinstate, Key: c.Key, Attempt: c.Attempt, ID: returned.ID, By: c.By, Grant: c.Grant}
	b.review.Exempt = undo

	out.Result = ledger.Result{}
	err := b.runBenefit(undo, out)
	if err == nil && out.Err == nil && out.Reroute == nil {
		b.setGrant(c.Key, nil)
	}
	return err
}

// checkNotAbandoned rejects a caller's undo of a refund if the campaign would then pay for no grant. d is the decision on c.
func checkNotAbandoned(c *ledger.Command, d *ledger.Decision) error {
	paysAgain := c.Op.ApprovedAs() == ledger.OpReinstate && d.Rejection == nil && d.Entry != nil
	if !paysAgain || c.Grant != nil {
		return nil
	}

	grant := d.Attempt.Grant
	if grant == nil || !grant.Abandoned {
		return nil
	}
	return neverGranted(grant)
}

// undoesAbandoned is [checkNotAbandoned] for the undo of a whole order's refund, which is accepted before its steps run.
func (b *batch) undoesAbandoned(c *ledger.Command) bool {
	if c.Op != ledger.OpUndoRefund {
		return false
	}

	a := b.rows.Reservation(payingKey(c.Key.Tenant, c.Key.Order)).Attempt(1)
	if a == nil || a.Grant == nil || !a.Grant.Abandoned {
		return false
	}
	return schema.ReceiptOf(a, ledger.OpReverse, c.ID) != nil && schema.ReceiptOf(a, ledger.OpReinstate, c.ID) == nil
}

func neverGranted(grant *ledger.RedeemedGrant) error {
	return &ledger.Rejection{
		Code: ledger.GrantIllegalState, Field: "grant", Value: ledger.Excerpt(grant.Key),
		Message: "was never made, because its request for approval has ended", Instead: "leave the refund, and grant the credits or redeem the code with a new key",
	}
}

// afterReturn returns c or, if c refunds a redemption that has been returned, a command that succeeds and moves nothing.
// Programs that refund a denied redemption themselves therefore keep working.
func (b *batch) afterReturn(c *ledger.Command) *ledger.Command {
	var res *ledger.Reservation
	switch {
	case c.Op == ledger.OpReverse && c.Grant == nil:
		res = b.rows.Reservation(c.Key)
	case c.Op == ledger.OpRefundOrder:
		res = b.rows.Reservation(payingKey(c.Key.Tenant, c.Key.Order))
	}

	returned := standingReturn(res)
	if returned == nil || schema.ReceiptOf(res.Attempt(1), ledger.OpReverse, c.ID) != nil {
		return c
	}

	harmless := *c
	if c.Op == ledger.OpReverse {
		harmless.ID, harmless.Amount = returned.ID, returned.Outcome.Amount
		return &harmless
	}

	harmless.Order = new(*c.Order)
	harmless.Order.Refund = &ledger.RefundRequest{Everything: true}
	return &harmless
}
