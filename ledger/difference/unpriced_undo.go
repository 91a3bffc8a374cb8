package difference

import (
	"fmt"
	"slices"

	"github.com/coffer-ledger/coffer/ledger"
	"github.com/coffer-ledger/coffer/ledger/fact"
	"github.com/coffer-ledger/coffer/ledger/payment"
)

// Some REVERSED_NOT_REFUNDED cases are about one particular refund. The benefit's other refunds may be the customer's, so
// the case names the refund, and its repair does not choose by amount.

// wrongRefund is a refund that should be undone.
type wrongRefund struct {
	id string
	// amount is the part of the refund that is wrong.
	amount   int64
	evidence string
}

// wrongRefund returns the next refund of b to undo, or nil.
func (f *finder) wrongRefund(b *benefit) *wrongRefund {
	if f.restRefunded(b) {
		return nil
	}

	if r := f.failedRefund(b); r != nil {
		const format = "%s was returned to budget %s for refund %s, which has failed"
		evidence := fmt.Sprintf(format, b.money(r.Outcome.Amount), b.Leg.Bucket.Budget, quote(r.ID))
		return &wrongRefund{id: r.ID, amount: r.Outcome.Amount, evidence: evidence}
	}

	// A repair that was only partly wrong is undone too. The next comparison finds the remaining excess.
	if amount := f.wronglyRepaired(b); amount > 0 {
		const format = "a repair has returned %s to budget %s as unpaid, but the order file says that it was paid"
		evidence := fmt.Sprintf(format, b.money(amount), b.Leg.Bucket.Budget)
		repairs := b.repairsOfUnpaid()
		return &wrongRefund{id: repairs[len(repairs)-1].ID, amount: amount, evidence: evidence}
	}
	return nil
}

// restRefunded reports whether a refund to the customer has returned all that was left of b. That refund may have been
// meant for everything, so an undo could charge an order that has gone back.
func (f *finder) restRefunded(b *benefit) bool {
	refunds := b.StandingRefunds()
	if b.spent() > 0 || len(refunds) == 0 {
		return false
	}

	last := refunds[len(refunds)-1]
	return !repairsUnpaid(last) && !slices.Contains(f.failedRefunds, last.ID)
}

// failedRefund returns the receipt of a refund of b that only a fact has named the benefit for, and whose registered
// refund has failed since, or nil. Nothing else takes that money back.
func (f *finder) failedRefund(b *benefit) *ledger.Receipt {
	for _, id := range f.failedRefunds {
		reports := func(kind fact.Kind) bool {
			return slices.ContainsFunc(f.claims, func(s claim) bool { return s.Kind == kind && s.Ref == id && s.concerns(b) })
		}
		undoesItself := reports(fact.RefundCancelled) || f.History.Refund(id) != nil
		if !reports(fact.RefundSucceeded) || undoesItself {
			continue
		}

		for _, r := range b.StandingRefunds() {
			if r.ID == id && r.Outcome.Amount > 0 {
				return r
			}
		}
	}
	return nil
}

// collectFailedRefunds returns the IDs of the registered refunds that name benefits and have failed, oldest first. It
// leaves out each one that later refunds repeat. Those return its money without naming the benefits again, because they
// are back already.
func (f *finder) collectFailedRefunds() (ids []string) {
	var refunds []payment.Refund
	for i := range f.Payments {
		refunds = append(refunds, f.Payments[i].Refunds...)
	}
	slices.SortStableFunc(refunds, func(a, b payment.Refund) int { return a.Started.Compare(b.Started) })

	var later int64 // the money of later refunds that repeats no other refund
	for _, r := range slices.Backward(refunds) {
		named := f.namesBenefits(&r)

		switch {
		case !named && !r.Failed():
			later += r.Amount
		case named && r.Failed() && later >= r.Amount:
			later -= r.Amount
		case named && r.Failed():
			ids = append(ids, r.ID)
		}
	}

	slices.Reverse(ids)
	return ids
}

// namesBenefits reports whether any record says which benefits go back with r.
func (f *finder) namesBenefits(r *payment.Refund) bool {
	reported := slices.ContainsFunc(f.claims, func(s claim) bool { return s.Kind == fact.RefundSucceeded && s.Ref == r.ID })
	return reported || len(r.Lines) > 0 || f.History.Refund(r.ID) != nil
}
