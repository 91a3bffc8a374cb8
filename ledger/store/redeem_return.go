package store

import (
	"context"
	"errors"
	"fmt"
	"strings"

	"github.com/coffer-ledger/coffer/ledger"
	"github.com/coffer-ledger/coffer/ledger/approval"
	"github.com/coffer-ledger/coffer/ledger/store/schema"
)

// A campaign pays for a redemption before its grant is approved. If the request ends without the grant, a refund
// returns the money and the code's use. This file calls that refund the return. A reopened request undoes it.

// returnPrefix begins the refund ID of a return.
const returnPrefix = "request ended "

// returnRedemptions returns the redemptions that no longer wait under the keys of the given requests.
func (s *Store) returnRedemptions(ctx context.Context, requests []approval.Request) error {
	for i := range requests {
		// Any budget command may have taken the key of a redemption.
		asked := &requests[i].Command
		if !asked.Op.OnBudget() || asked.Op == ledger.OpCreate {
			continue
		}

		grant := &ledger.Command{Op: ledger.OpFund, Budget: asked.Budget, ID: asked.ID, Terms: &ledger.Terms{PaidBy: redemptionOrder(asked.ID)}}
		order, _ := grant.PayingOrder()

		// A final rejection, as of an archived order, must not hold up the tenant's other requests.
		_, err := s.applyAlone(ctx, &ledger.Command{Op: ledger.OpReverse, Key: order, Attempt: 1, Grant: grant})
		if r, rejected := errors.AsType[*ledger.Rejection](err); err != nil && (!rejected || r.Code.Retryable()) {
			return fmt.Errorf("return the redemption %s: %w", order.Order, err)
		}
	}
	return nil
}

// runReturn refunds what the order of c has paid, unless its grant exists or still waits.
func (b *batch) runReturn(c *ledger.Command, out *Applied) error {
	a := b.rows.Reservation(c.Key).Attempt(c.Attempt)
	if a == nil || a.Leg.Committed == a.Leg.Reversed || b.format < schema.Format6 {
		return nil
	}

	granted := b.rows.Receipt(c.Key.Tenant, c.Grant.ID).Value.IsPaidBy(c.Key)
	waiting, err := b.review.Waiting(c.Grant)
	if err != nil || granted || waiting != nil && isPaidBy(waiting, c.Key) {
		return err
	}

	refund := &ledger.Command{
		Op: ledger.OpReverse, Key: c.Key, Attempt: c.Attempt,
		ID: fmt.Sprint(returnPrefix, len(a.Receipts)), Amount: a.Leg.Committed - a.Leg.Reversed,
	}
	b.review.Exempt = refund
	return b.runBenefit(refund, out)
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
	if a == nil || a.State != ledger.StateReversed {
		return nil
	}

	for i := range a.Receipts {
		rc := &a.Receipts[i]
		isReturn := rc.Op == ledger.OpReverse && !rc.Void && strings.HasPrefix(rc.ID, returnPrefix)
		if isReturn && schema.ReceiptOf(a, ledger.OpReinstate, rc.ID) == nil {
			return rc
		}
	}
	return nil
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
	return b.runBenefit(undo, out)
}

// afterReturn returns c or, if c refunds a redemption that has been returned, a command that succeeds and moves nothing.
// Programs that refund a denied redemption themselves therefore keep working.
func (b *batch) afterReturn(c *ledger.Command) *ledger.Command {
	refunds := c.Op == ledger.OpReverse && c.Grant == nil || c.Op == ledger.OpRefundOrder
	if !refunds || !strings.HasPrefix(c.Key.Order, redemptionPrefix) {
		return c
	}

	res := b.rows.Reservation(payingKey(c.Key.Tenant, c.Key.Order))
	returned := standingReturn(res)
	if returned == nil || schema.ReceiptOf(res.Attempt(1), ledger.OpReverse, c.ID) != nil {
		return c
	}

	harmless := *c
	if c.Op == ledger.OpReverse {
		harmless.ID, harmless.Amount = returned.ID, returned.Outcome.Amount
		return &harmless
	}

	harmless.Cart = new(*c.Cart)
	harmless.Cart.Refund = &ledger.RefundRequest{Everything: true}
	return &harmless
}
