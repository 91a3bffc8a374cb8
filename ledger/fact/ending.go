package fact

import (
	"fmt"
	"slices"

	"github.com/coffer-ledger/coffer/ledger"
	"github.com/coffer-ledger/coffer/ledger/internal/revision"
)

// An order that is cancelled or completed expects no further payment, so both facts become a ReleaseOrder of what is unpaid.

// planCancellation releases the order's unpaid revision, and waits until a paid one is refunded. It refunds nothing
// itself, because only the shop knows which goods and which money have gone back.
func (p *planner) planCancellation(f *Row) Verdict {
	if st, onOffer := p.releaseOffer(f); onOffer {
		return p.conclude(f, st)
	}

	steps := p.view.releases(f)
	if p.view.purchaseStands() {
		steps = append(steps, step{wait: true, reason: "it is paid for: a cancelled order requires a full refund"})
	}
	return p.conclude(f, steps...)
}

// planCompletion releases the unpaid edit of a paid order. An unpaid order keeps its holds, because the report of its
// payment may only be late.
func (p *planner) planCompletion(f *Row) Verdict {
	if _, paid := p.view.History.Payments.LastPurchase(); !paid {
		if p.view.hasHold() {
			return p.conclude(f, step{wait: true, reason: "the order is not paid yet"})
		}
		return p.conclude(f, step{reason: "the order is not paid, and holds nothing"})
	}

	if st, onOffer := p.releaseOffer(f); onOffer {
		return p.conclude(f, st)
	}
	return p.conclude(f, p.view.releases(f)...)
}

// releaseOffer returns the step towards the release of the current revision, or false if that is paid or released.
func (p *planner) releaseOffer(f *Row) (_ step, onOffer bool) {
	h := p.view.History
	current := h.Current()
	if current == nil || current.End == revision.Released || !h.Payments.Unpaid(current.Number) {
		return step{}, false
	}

	// If the gift card's 50 were released now, they might be gone when the bank confirms the other 40.
	if i := slices.IndexFunc(h.Payments, mayStillBuy); i >= 0 && p.view.hasHold() {
		reason := fmt.Sprintf("the holds stay until payment %s fails or is refunded", excerpt(h.Payments[i].ID))
		return step{wait: true, reason: reason}, true
	}

	release := f.orderCommand(ledger.OpReleaseOrder)
	release.ID, release.Order.Revision = "", current.Number
	if rej := p.view.refusal(release); rej != nil {
		return refusedStep(rej.Code, rejectionText(rej)), true
	}
	return step{send: release}, true
}

// mayStillBuy reports whether p is a registered payment that has no result yet, or the paid part of a split payment.
func mayStillBuy(p revision.Payment) bool {
	return p.IsRegistered() && !p.Settled && !p.Refunded && p.Outcome != revision.Failed
}

func (v *View) hasHold() bool {
	return slices.ContainsFunc(v.benefits().WithoutForeign(), func(res *ledger.Reservation) bool {
		a := revision.Active(res)
		return a != nil && a.State == ledger.StateReserved
	})
}

// purchaseStands reports whether a benefit is spent, or the order would still ship.
func (v *View) purchaseStands() bool {
	return v.benefits().WithoutForeign().AnySpent() || v.standing().Gap.Verdict == ledger.VerdictShip
}

// releases returns the last release of each benefit of the current revision, if that revision is released.
func (v *View) releases(f *Row) (steps []step) {
	current, benefits := v.History.Current(), v.benefits()
	if current == nil || current.End != revision.Released {
		return nil
	}

	for cost := range current.EachCost() {
		a := benefits.Attempt(cost)
		if a == nil || cost.State != revision.Open {
			continue
		}

		for _, rc := range slices.Backward(a.Receipts) {
			if rc.Op == ledger.OpRelease && isAccepted(&rc) {
				st, _ := subjectOf(f, cost.Benefit, a).doneStep(rc.Op, rc.ID)
				steps = append(steps, st)
				break
			}
		}
	}
	return steps
}

// wasCancelled reports whether the hold of a had ended when a cancellation was applied. A hold that the shop has taken
// since belongs to a new cart.
func (p *planner) wasCancelled(a *ledger.Attempt) bool {
	i := slices.IndexFunc(a.Receipts, func(rc ledger.Receipt) bool {
		return (rc.Op == ledger.OpRelease || rc.Op == ledger.OpExpire) && isAccepted(&rc)
	})
	if i < 0 {
		return false
	}

	ended := a.Receipts[i].Outcome.At
	return slices.ContainsFunc(p.view.Facts, func(f Row) bool {
		return f.Kind == OrderCancelled && f.State == Applied && !ended.After(f.Settled)
	})
}
