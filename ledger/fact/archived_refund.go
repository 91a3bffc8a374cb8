package fact

import (
	"crypto/sha256"
	"fmt"
	"slices"

	"github.com/coffer-ledger/coffer/ledger"
	"github.com/coffer-ledger/coffer/ledger/internal/revision"
)

// OfArchivedRefund returns the fact that reports a provider's RefundOrder, or its undo, for an archived order. No
// history can keep such a request, so this fact is all that remains of it. It requires store format 5.
func OfArchivedRefund(tenant, order, refund string, undo bool) Fact {
	kind := RefundSucceeded
	if undo {
		kind = RefundCancelled
	}

	digest := sha256.Sum256(fmt.Appendf(nil, "%d/%d/%s/%s", kind, len(order), order, refund))
	id := ID{Tenant: tenant, Source: SourcePayment, Event: fmt.Sprintf("%x-archived-refund", digest[:16])}
	return Fact{ID: id, Kind: kind, Order: order, Ref: refund}.Normalize()
}

func (f *Fact) isArchivedRefund() bool {
	return f.Source == SourcePayment && f.ID == OfArchivedRefund(f.Tenant, f.Order, f.Ref, f.Kind == RefundCancelled).ID
}

// planArchivedRefund makes f an exception, unless the archive shows that it would move nothing.
func (p *planner) planArchivedRefund(f *Row) Verdict {
	v := Verdict{ID: f.ID, Version: f.Version, State: Applied, Reason: "the order is archived, and this would move nothing"}

	undoID := OfArchivedRefund(f.Tenant, f.Order, f.Ref, true).ID
	undone := slices.ContainsFunc(p.view.Facts, func(other Row) bool { return other.ID == undoID })
	if f.Kind == RefundSucceeded && undone {
		return v
	}

	benefits := p.withArchived()
	unread := slices.ContainsFunc(benefits, func(res *ledger.Reservation) bool { return res.Archive != 0 })
	stake, moves := archivedRefundStake(f, benefits)
	if !moves && !unread && p.mayUndoPayout(f, benefits) {
		v.State, v.Code = Exception, ledger.Gone
		v.Reason = "refund " + excerpt(f.Ref) + " of an archived order has failed; if it was a payout, pay the customer again, and resolve this fact"
		return v
	}
	if !moves && !unread {
		return v
	}

	const format = "refund %s cannot be %s, because the order is archived; " +
		"correct its budgets manually, by at most this amount, and resolve this fact"
	verb := "applied"
	if f.Kind == RefundCancelled {
		verb = "undone"
	}

	v.State, v.Code, v.Stake = Exception, ledger.Gone, stake
	v.Reason = fmt.Sprintf(format, excerpt(f.Ref), verb)
	return v
}

// mayUndoPayout reports whether f undoes a refund of which nothing is known. A payout moves no benefit, so the archive has
// no trace of it.
func (p *planner) mayUndoPayout(f *Row, benefits revision.Benefits) bool {
	refundID := OfArchivedRefund(f.Tenant, f.Order, f.Ref, false).ID
	cameLate := slices.ContainsFunc(p.view.Facts, func(other Row) bool { return other.ID == refundID })

	hasReceipt := func(a ledger.Attempt) bool { return revision.Receipt(&a, ledger.OpReverse, f.Ref) != nil }
	movedBenefit := slices.ContainsFunc(benefits, func(res *ledger.Reservation) bool { return slices.ContainsFunc(res.Attempts, hasReceipt) })

	return f.Kind == RefundCancelled && !cameLate && !movedBenefit
}

// archivedRefundStake returns the most that a refund or its undo could move: all that is spent, or what the refund had
// returned. The repeat of a refund from before the archiving moves nothing.
func archivedRefundStake(f *Row, benefits revision.Benefits) (stake Stake, moves bool) {
	undo := f.Kind == RefundCancelled

	for _, res := range benefits {
		for i := range res.Attempts {
			a := &res.Attempts[i]
			refund := revision.Receipt(a, ledger.OpReverse, f.Ref)
			inEffect := refund != nil && !refund.Void && revision.Receipt(a, ledger.OpReinstate, f.Ref) == nil

			switch {
			case !undo && refund != nil:
				return Stake{}, false
			case !undo && a.Leg.Committed > a.Leg.Reversed:
				stake.add(a.Leg.Committed-a.Leg.Reversed, a.Leg.Currency)
				moves = true
			case undo && inEffect:
				stake.add(refund.Outcome.Amount, a.Leg.Currency)
				moves = true
			}
		}
	}
	return stake, moves
}
