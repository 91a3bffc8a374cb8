package fact

import (
	"crypto/sha256"
	"fmt"
	"strings"

	"github.com/coffer-ledger/coffer/ledger"
	"github.com/coffer-ledger/coffer/ledger/internal/revision"
)

const orderRefundSuffix = "-order-refund"

// OfOrderRefund returns the fact that reports the latest problem of a RefundOrder. The order does the work, and the
// fact only opens and closes the case.
func OfOrderRefund(tenant, order string, r *revision.Refund) Fact {
	digest := sha256.Sum256(fmt.Appendf(nil, "%d/%s/%s", len(order), order, r.ID))
	event := fmt.Sprintf("%x-%d%s", digest[:16], r.Reports, orderRefundSuffix)
	f := Fact{ID: ID{Tenant: tenant, Source: SourcePayment, Event: event}, Kind: RefundSucceeded, Order: order, Ref: r.ID}
	if r.Undone {
		f.Kind = RefundCancelled
	}
	return f.Normalize()
}

// orderRefund returns the refund whose problem f reports, or nil.
func (v *View) orderRefund(f *Fact) *revision.Refund {
	if f.Source != SourcePayment || !strings.HasSuffix(f.Event, orderRefundSuffix) {
		return nil
	}
	return v.History.Refund(f.Ref)
}

// planOrderRefund keeps f open for as long as its problem lasts.
func (p *planner) planOrderRefund(f *Row, r *revision.Refund) Verdict {
	problem := p.view.standing().Problems().OfRefund(r)
	superseded := OfOrderRefund(f.Tenant, f.Order, r).ID != f.ID // a later problem has its own fact
	if !problem.NeedsCase() || superseded {
		return p.conclude(f)
	}

	resume := ledger.ResumeOrder(f.Tenant, f.Order)
	if p.view.standing().WaitsForAbandonedEdit(r, p.view.Now) && p.view.refusal(&resume) == nil {
		return p.awaitRevision(f)
	}

	st := problemStep(problem)
	if ignoresDeadline(st) { // the order does not learn that an approval was denied or has expired
		st.code = ""
	}

	st.stake = stakeOf(p.view.History.Standing(p.withArchived()).Problems().OfRefund(r))
	return p.conclude(f, st)
}

// planUndo has the order undo the RefundOrder that f cancels. The order itself reports what it cannot take back.
func (p *planner) planUndo(f *Row, r *revision.Refund) Verdict {
	undo := f.orderCommand(ledger.OpUndoRefund)

	var st step
	switch rej := p.view.refusal(undo); {
	case r.Cancelled():
		st = step{reason: "the order has undone refund " + excerpt(r.ID)}
	case r.Return != nil && r.Request.PaymentAmount == nil:
		st = step{reason: "only money has failed, so return " + excerpt(r.ID) + " stands"}
	case rej != nil:
		st = refusedStep(rej.Code, rejectionText(rej))
	default:
		st = step{send: undo}
	}
	return p.conclude(f, st)
}
