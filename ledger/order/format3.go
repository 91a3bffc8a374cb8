package order

import (
	"errors"
	"fmt"

	"github.com/coffer-ledger/coffer/ledger"
	"github.com/coffer-ledger/coffer/ledger/internal/revision"
)

var errNoRefunds = errors.New("refund order: store format 3 does not support refunds")

// format3 implements the rules of store format 3, in which an order has no history. Nothing pins a hold, payments
// leave no work for the order, and amounts include refunds.
type format3 struct{}

func (format3) execute(c call) (ledger.Result, error) {
	switch c.command.Op {
	case ledger.OpRefundOrder, ledger.OpUndoRefund:
		return ledger.Result{}, errNoRefunds
	case ledger.OpHoldOrder:
		return c.perform(beginFormat3Hold)
	case ledger.OpCommitOrder:
		return c.perform(beginFormat3Commit)
	default:
		return c.perform(beginRelease)
	}
}

func beginFormat3Hold(c call) (*Change, error) {
	if !isNewRevision(c) {
		return nil, asError(checkRetry(c))
	}

	next := newCart(c)
	if r := next.checkBenefits(); r != nil {
		return nil, r
	}
	return next.Change, nil
}

func (format3) checkAmount(c cart, b *ledger.CartBenefit, a *ledger.Attempt) *ledger.Rejection {
	switch {
	case b.Amount < a.Leg.Committed:
		r := refuseAmount(ledger.IllegalState, b, a, "is less than the committed amount")
		r.Limit = fmt.Sprint("at least ", a.Leg.Committed)
		r.Instead = "refund the difference (coffer order refund)"
		return r

	case b.Amount > revision.Taken(a) && revision.HasRefunds(a):
		r := refuseAmount(ledger.IllegalState, b, a, "cannot be raised after a refund")
		r.Limit = fmt.Sprint(revision.Taken(a))
		r.Instead = "commit the difference as an increase (coffer order commit --increase)"
		return r

	case b.Amount > a.Leg.Committed:
		return c.order.benefit(b.Key).CheckEditQuote(a, b.Quote)
	}
	return nil
}

func (format3) amount(_ cart, b *ledger.CartBenefit) int64 { return b.Amount }

// Any changed attribute replaces a hold.
func (format3) movedByAttributes(cart, *ledger.CartBenefit) bool { return true }

// Only the reservation can keep a quote.
func (format3) quotesAtOnce(cart, *ledger.Reservation, *ledger.Attempt, *ledger.Quote) bool {
	return true
}

func (format3) blame(_ cart, refusals []ledger.Refusal) []ledger.Refusal { return refusals }

// The nodes that may share the store recognize a command only by the revision that it first named.
func (format3) resendAs(uint64) uint64 { return 0 }

// Without a history, there is nothing to record or to catch up with.

func (format3) settle(call) (*ledger.PendingSteps, error)      { return nil, nil }
func (format3) scheduleWork(*Order)                            {}
func (format3) recordRelease(*Order)                           {}
func (format3) recordRevision(c cart) uint64                   { return c.Revision }
func (format3) awaitsFolding(*Order, *ledger.Reservation) bool { return false }
