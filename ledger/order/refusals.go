package order

import (
	"slices"

	"github.com/coffer-ledger/coffer/ledger"
)

// refusalList collects the rejections of single benefits.
type refusalList []ledger.Refusal

// add adds a benefit's rejection, unless it is nil.
func (l *refusalList) add(benefit string, r *ledger.Rejection) {
	if r != nil {
		*l = append(*l, ledger.Refusal{Benefit: benefit, Rejection: r})
	}
}

// refuseHold combines the rejections of single benefits into that of a HoldOrder.
func refuseHold(refusals []ledger.Refusal) *ledger.Rejection {
	const advice = "the order keeps its earlier holds; send a new revision without these benefits, or with smaller amounts"
	return ledger.RefuseCart(refusals, advice)
}

// refuseCommit is like refuseHold for a CommitOrder.
func refuseCommit(refusals []ledger.Refusal) *ledger.Rejection {
	// Funds may come back, but a rejected coupon code will not become available.
	aboutCode := func(f ledger.Refusal) bool { return f.Rejection.Field == "code" }
	if slices.ContainsFunc(refusals, aboutCode) {
		return ledger.RefuseCart(refusals, "send a new revision without these benefits, then commit")
	}
	return ledger.RefuseCart(refusals, "send a new revision without these benefits, or commit again once they are available")
}

// rejection returns the answer to a change that has ended with refusals.
func (p *Change) rejection() *ledger.Rejection {
	if p.Command.Op == ledger.OpHoldOrder {
		return refuseHold(p.Refusals)
	}
	return refuseCommit(p.Refusals)
}

// invalidRequest reports whether a refusal is due to the request, and not to the state of a budget or a payment.
func invalidRequest(f ledger.Refusal) bool {
	return !f.Rejection.Code.Info().Recorded && f.Rejection.Code != ledger.PaymentInProgress
}

func errNotFound(id string) *ledger.Rejection {
	return &ledger.Rejection{
		Code: ledger.ReservationNotFound, Field: "order_id", Value: ledger.Excerpt(id), Message: "is not a known order",
		Instead: "check the ID, the tenant and the region",
	}
}

// asError keeps a nil rejection from becoming a non-nil error.
func asError(r *ledger.Rejection) error {
	if r == nil {
		return nil
	}
	return r
}
