package revision

import (
	"slices"

	"github.com/coffer-ledger/coffer/ledger"
)

// RecordRepaid records what r, which refunds the whole order, gives back. A duplicate needs a refund of its own.
func RecordRepaid(s Standing, r *Refund) {
	allNeeded := s.HasTotal() && s.Gap.Excess() == 0
	r.OnlyRepaid = s.hasOneCase()

	for _, p := range s.history.Payments.Successes() {
		needed := p.Bought || allNeeded && p.Settled
		if needed && s.MoneyOf(p).HasFunds() || p.ID == r.Request.Payment {
			b := s.MoneyOf(p).Balance()
			r.Repaid = append(r.Repaid, Repaid{ID: p.ID, Reversed: b.Reversed + b.PaidOut})
		}
	}
}

// Progress says how far the steps of one refund, or of its undo, have come. It reads that from the benefits' receipts.
type Progress struct {
	refund   *Refund
	history  *History
	benefits Benefits
}

// ProgressOf returns the progress of r.
func ProgressOf(r *Refund, h *History, benefits Benefits) Progress { return Progress{r, h, benefits} }

// Outstanding returns the shares that are now to be refunded or, after an undo, to be taken back.
func (pg Progress) Outstanding() []Share {
	return slices.DeleteFunc(slices.Clone(pg.refund.Shares), func(s Share) bool {
		return s.Done || pg.moved(&s) || pg.IsCovered(pg.benefits.Get(s.Benefit))
	})
}

// moved reports whether the step of a share has taken effect.
func (pg Progress) moved(s *Share) bool {
	_, heir := pg.heirThatTook(s)
	return heir != nil || pg.refund.Has(pg.refund.Op(), s, pg.benefits)
}

// MarkMoved records which shares have moved since the last call, and returns them.
func (pg Progress) MarkMoved() (moved []ledger.BenefitAmount) {
	for s := range each(pg.refund.Shares) {
		if s.Done || !pg.moved(s) {
			continue
		}

		s.Done = true
		moved = append(moved, s.BenefitAmount)

		benefit, heir := pg.heirThatTook(s)
		if heir == nil {
			continue
		}
		if benefit != s.Benefit {
			pg.history.payLinesByStandIn(s)
			pg.history.Revisions.stateStandIn(pg.refund.Revision, benefit, heir)
		}
		pg.history.Revisions.addToCosts(benefit, heir, s.Amount)
	}
	return moved
}

// IsCovered reports whether a refund of everything leaves this one nothing to refund or to take back of a benefit.
// Postponing that part until the cover is undone makes the outcome independent of the order of arrival.
func (pg Progress) IsCovered(benefit *ledger.Reservation) bool {
	covers := func(cover *Refund) bool { return pg.covers(cover, benefit) }
	return benefit != nil && pg.refund.mayBePostponed() && pg.history.Refunds.has(covers)
}

func (pg Progress) covers(cover *Refund, benefit *ledger.Reservation) bool {
	r := pg.refund
	if !cover.inEffect() || cover.Scope == NoBenefit || slices.Contains(cover.Kept, benefit.Key.Benefit) {
		return false
	}

	// A coupon has got 2 back by amount, and then everything has come back. If the undo spent the 2 again, the order would
	// owe them in money, although the customer has never paid them.
	undoesAmounts := r.Undone && r.Return == nil && len(r.Request.Amounts) > 0
	if undoesAmounts && cover.Return != nil && cover.Request.Everything {
		paid, _ := pg.history.Payments.LastPurchase()
		return cover.Revision == paid
	}

	// The reversal of one of several payments says nothing about the refunds of the others.
	ofWholeOrder := r.Request.Everything && r.Scope == WholeOrder
	if cover.Scope != WholeOrder && r.Request.Payment != "" && !ofWholeOrder {
		return cover.Request.Payment == r.Request.Payment
	}

	paid, _ := pg.history.Payments.LastPurchase()
	reinstated := paid == cover.Revision && Benefits{benefit}.AnySpent()
	return cover.Whole() && cover.Revision >= pg.history.Payments.revisionOf(r) && !reinstated
}

// mayBePostponed reports whether r is an undo, or a provider's report of a partial refund. Neither can be rejected.
func (r *Refund) mayBePostponed() bool {
	reportedInPart := r.Request.Payment != "" && !r.Request.Everything
	return r.Undone && r.Reversal == nil || r.Waits() && reportedInPart
}

// revisionOf returns the revision whose purchase r concerns.
func (ps Payments) revisionOf(r *Refund) uint64 {
	if r.Undone {
		return r.Revision
	}
	if p := ps.get(r.Request.Payment); p != nil {
		return p.Revision
	}

	paid, _ := ps.LastPurchase()
	return paid
}
