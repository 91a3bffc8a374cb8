package fact

import (
	"crypto/sha256"
	"fmt"
	"slices"

	"github.com/coffer-ledger/coffer/ledger"
	"github.com/coffer-ledger/coffer/ledger/internal/revision"
)

// OfArchivedRefund returns the fact that reports a provider's RefundOrder, or its undo, for an archived order. No
// history can keep such a request, so this fact is all that remains of it.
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

// isPayout reports whether f refunds only money.
func (f *Fact) isPayout() bool {
	return f.Kind == RefundSucceeded && f.Amount != nil && len(f.Lines) == 0
}

// mayBeRepeat begins the reason of a refund or undo of which the archive has no trace. It has only the benefits, so the
// repeat of a payout of 8 looks like a new one.
const mayBeRepeat = "the order is archived, so it cannot tell whether it has already counted "

// planArchivedRefund makes f an exception, unless the archive shows that it changes nothing.
func (p *planner) planArchivedRefund(f *Row) Verdict {
	v := Verdict{ID: f.ID, Version: f.Version, State: Applied, Reason: "the order is archived, and this would move nothing"}

	undoID := OfArchivedRefund(f.Tenant, f.Order, f.Ref, true).ID
	undone := slices.ContainsFunc(p.view.Facts, func(other Row) bool { return other.ID == undoID })
	benefits := p.withArchived()
	if f.Kind != RefundCancelled && (undone || hasMovedBenefit(f.Ref, benefits)) {
		return v
	}

	unread := slices.ContainsFunc(benefits, isStub)
	stake, moves := archivedRefundStake(f, benefits)
	mayMove := !f.isPayout() && (moves || unread)

	var format string
	switch {
	case mayMove && f.Kind == RefundCancelled:
		format = "refund %s cannot be undone, because the order is archived; correct its budgets manually, by at most this amount, and resolve this fact"
		v.Stake = stake
	case mayMove:
		format = mayBeRepeat + "refund %s; if that is a repeat, or the purchase stands, only resolve this fact; " +
			"if it is new, and takes back goods or the whole purchase, first correct the budgets manually, by at most this amount"
		v.Stake = stake
	case f.givesBack():
		format = mayBeRepeat + "refund %s, which moves only money; check that your books have it once, and resolve this fact"
	case p.mayUndoPayout(f, benefits):
		format = mayBeRepeat + "the failure of refund %s; if that was a payout, and the customer still lacks it, pay it again; then resolve this fact"
	default:
		return v
	}

	v.State, v.Code = Exception, ledger.Gone
	v.Reason = fmt.Sprintf(format, excerpt(f.Ref))
	return v
}

// isArchivedMoney reports whether f is a caller's fact about the money of an order that is archived as a whole.
func (p *planner) isArchivedMoney(f *Row) bool {
	isStored := func(res ledger.Reservation) bool { return res.Archive == 0 }
	if len(p.view.Reservations) == 0 || slices.ContainsFunc(p.view.Reservations, isStored) {
		return false
	}
	return f.givesBack() || p.mayUndoPayout(f, p.withArchived())
}

// mayUndoPayout reports whether f undoes a payout, or a refund of which nothing is known.
func (p *planner) mayUndoPayout(f *Row, benefits revision.Benefits) bool {
	refundID := OfArchivedRefund(f.Tenant, f.Order, f.Ref, false).ID
	isOtherRefund := slices.ContainsFunc(p.view.Facts, func(other Row) bool {
		cameLate := other.ID == refundID || other.givesBack() && other.Ref == f.Ref
		return cameLate && !other.isPayout()
	})

	return f.Kind == RefundCancelled && !isOtherRefund && !hasMovedBenefit(f.Ref, benefits)
}

func hasMovedBenefit(refund string, benefits revision.Benefits) bool {
	hasReceipt := func(a ledger.Attempt) bool { return revision.Receipt(&a, ledger.OpReverse, refund) != nil }
	return slices.ContainsFunc(benefits, func(res *ledger.Reservation) bool { return slices.ContainsFunc(res.Attempts, hasReceipt) })
}

// archivedRefundStake returns the most that a refund or its undo could move: all that is spent, or what the refund had
// returned.
func archivedRefundStake(f *Row, benefits revision.Benefits) (stake Stake, moves bool) {
	undo := f.Kind == RefundCancelled

	for _, res := range benefits {
		for i := range res.Attempts {
			a := &res.Attempts[i]
			refund := revision.Receipt(a, ledger.OpReverse, f.Ref)
			inEffect := refund != nil && !refund.Void && revision.Receipt(a, ledger.OpReinstate, f.Ref) == nil

			switch {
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
