package order

import (
	"fmt"

	"github.com/coffer-ledger/coffer/ledger"
	"github.com/coffer-ledger/coffer/ledger/internal/revision"
)

// refundKind says toward which limit a refund ID counts.
type refundKind uint8

const (
	kindRefund refundKind = iota
	kindPayout
	kindReversal
)

// kindOf returns the kind of a request. That of an undo which comes first is empty, and counts as a payout.
func kindOf(request *ledger.RefundRequest) refundKind {
	switch {
	case request.Everything && !request.ReturnsLines():
		return kindReversal
	case request.Everything || request.Goodwill > 0 || len(request.Lines)+len(request.Amounts) > 0:
		return kindRefund
	default:
		return kindPayout
	}
}

// checkRoom rejects a new refund ID that the order cannot record. The last places of each kind are kept for the request
// that leaves nothing open, so the 60 that an order owes can be paid out even after 256 payouts of 0.01.
func (f refundIntake) checkRoom(c *ledger.Command) *ledger.Rejection {
	if !f.exists() {
		return errNotFound(f.ID)
	}

	request := &ledger.RefundRequest{}
	if c.Op == ledger.OpRefundOrder {
		request = c.Order.Refund
	}

	kind, used := kindOf(request), 0
	for i := range f.History.Refunds {
		if kindOf(&f.History.Refunds[i].Request) == kind {
			used++
		}
	}

	switch kind {
	case kindPayout:
		return f.checkReports(request, used, MaxPayouts, "payouts", "pay out all that the order owes at once")
	case kindReversal:
		return f.checkReports(request, used, MaxReversals, "reversals", "reverse the whole payment")
	default:
		return f.checkRefunds(request, used)
	}
}

func (f refundIntake) checkRefunds(request *ledger.RefundRequest, used int) *ledger.Rejection {
	free := MaxRefunds - used
	if free > 1 || free == 1 && request.Everything {
		return nil
	}
	return f.errTooMany(MaxRefunds, "refunds", "refund everything")
}

func (f refundIntake) checkReports(request *ledger.RefundRequest, used, limit int, noun, advice string) *ledger.Rejection {
	if used < limit || used < limit+revision.MaxLastReports && f.leavesNothingOpen(request) {
		return nil
	}
	return f.errTooMany(limit, noun, advice)
}

// leavesNothingOpen reports whether a payout or a reversal takes all that is left of its payment, or that the order owes.
func (f refundIntake) leavesNothingOpen(request *ledger.RefundRequest) bool {
	if request.PaymentAmount == nil {
		return request.Everything
	}

	if owed := f.standing().Owed; owed > 0 && *request.PaymentAmount >= owed {
		return true
	}

	p := f.History.Payment(request.Payment)
	if p == nil {
		return false
	}
	left, known := f.History.Funding().Refundable(p)
	return known && *request.PaymentAmount >= left
}

func (f refundIntake) errTooMany(limit int, noun, advice string) *ledger.Rejection {
	return &ledger.Rejection{
		Code: ledger.OperationLimit, Field: "order_id", Value: ledger.Excerpt(f.ID),
		Limit: fmt.Sprint(limit, " ", noun), Message: "has too many " + noun, Instead: advice,
	}
}
