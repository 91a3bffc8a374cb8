package ledger

import "fmt"

// The refunds of an order's benefit stop in three stages, so that the rest of its money can always return: first the
// refunds of a part, then the reinstatements, and last the refund of all that is left.
const (
	maxPartialRefunds = 512
	maxReinstatements = 640
	// maxRefundedRowBytes stops the first two earlier if long IDs would make the row too large for a store value.
	maxRefundedRowBytes = 80 << 10
)

func (o Op) movesRefund() bool { return o == OpReverse || o == OpReinstate }

// checkRefundReceipts is like checkReceiptLimit for a refund or reinstatement of a benefit of a whole order.
func checkRefundReceipts(row *Reservation, c *Command, a *Attempt) *Rejection {
	limit, refundsRest := maxPartialRefunds, c.Op == OpReverse && a.Leg.Reversed == a.Leg.Committed
	switch {
	case refundsRest:
		limit = MaxRefundReceipts
	case c.Op == OpReinstate:
		limit = maxReinstatements
	}

	recorded := row.refundReceipts()
	hasRoom := refundsRest || row.size()+row.returnIDBytes() < maxRefundedRowBytes
	if recorded < limit && hasRoom {
		return nil
	}

	return &Rejection{
		Code: OperationLimit, Field: "operation", Value: c.Op.String(), State: a.State.String(), Attempt: a.Number,
		Limit:   fmt.Sprintf("%d refunds and undos per benefit, in %d bytes", limit, maxRefundedRowBytes),
		Message: fmt.Sprintf("exceeds the limit of operations: %d refunds and undos are already recorded for this benefit", recorded),
		Instead: "refund all that is left",
	}
}

func (a *Attempt) refundReceipts() (n int) {
	for i := range a.Receipts {
		if a.Receipts[i].Op.movesRefund() {
			n++
		}
	}
	return n
}

func (r *Reservation) refundReceipts() (n int) {
	for i := range r.Attempts {
		n += r.Attempts[i].refundReceipts()
	}
	return n
}

// returnIDBytes returns the size of the refund IDs that a wallet's benefit stores a second time, with their lots.
func (r *Reservation) returnIDBytes() (n int) {
	for i := range r.Attempts {
		if charge := r.Attempts[i].Charge; charge != nil {
			for _, returned := range charge.Returns {
				n += len(returned.Cause.Refund)
			}
		}
	}
	return n
}
