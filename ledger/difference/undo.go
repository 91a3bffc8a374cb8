package difference

import (
	"slices"

	"github.com/coffer-ledger/coffer/ledger"
	"github.com/coffer-ledger/coffer/ledger/casefile"
	"github.com/coffer-ledger/coffer/ledger/fact"
	"github.com/coffer-ledger/coffer/ledger/payment"
)

// Some REVERSED_NOT_REFUNDED cases are about one particular refund. The benefit's other refunds may be the customer's, so
// the repair must not choose by amount.

// RefundToUndo returns the ID of the refund that the order's REVERSED_NOT_REFUNDED case c is about, or "" if the case is
// about all refunds of its benefit. It does not need the order's other benefits.
func RefundToUndo(o *Order, c *casefile.Case) string {
	f := finder{Order: o, view: o.view()}
	f.claims = f.collectClaims()
	f.collectBenefits()

	for _, b := range f.benefits {
		if f.subject(b) != c.Subject {
			continue
		}

		if failed := f.failedRefund(b); failed != nil {
			return failed.ID
		}

		// A repair that was only partly wrong is undone too. The next comparison finds the remaining excess.
		if repairs := b.repairsOfUnpaid(); f.wronglyRepaired(b) > 0 {
			return repairs[len(repairs)-1].ID
		}
	}
	return ""
}

// failedRefund returns the receipt of a refund of b that only a fact has named the benefit for, and whose registered
// refund has failed since, or nil. Nothing else takes that money back.
func (f *finder) failedRefund(b *benefit) *ledger.Receipt {
	for _, id := range f.failedRefundIDs() {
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

// failedRefundIDs returns the IDs of the registered refunds that have ended without reaching the customer.
func (f *finder) failedRefundIDs() (ids []string) {
	for i := range f.Payments {
		for _, r := range f.Payments[i].Refunds {
			if r.State == payment.Failed || r.State == payment.Closed {
				ids = append(ids, r.ID)
			}
		}
	}
	return ids
}
