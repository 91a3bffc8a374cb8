package difference

import (
	"fmt"
	"slices"

	"github.com/coffer-ledger/coffer/ledger"
	"github.com/coffer-ledger/coffer/ledger/casefile"
	"github.com/coffer-ledger/coffer/ledger/fact"
	"github.com/coffer-ledger/coffer/ledger/internal/account"
	"github.com/coffer-ledger/coffer/ledger/internal/revision"
	"github.com/coffer-ledger/coffer/ledger/payment"
)

// compareFailures looks for a payment that the order counts, although it has failed. A commit has reported 90 as pi_1, and
// the bank has declined pi_1. The order ships on the commit's word, until the repair reverses that payment.
func (w *whole) compareFailures() finding {
	if w.mayBePaid() {
		return finding{}
	}

	for _, p := range w.account.Money {
		stands := p.HasFunds() && !p.Balance().GoneBack
		if stands && w.hasFailed(p) {
			evidence := fmt.Sprintf("the payment that was committed as %s has failed, but %s", quote(p.ID), w.describeGiven())
			return finding{w.casesOf(casefile.CommittedNotPaid, w.spent(), p.LeftByCalls(), evidence), w.proposeReversal(p, walletsKeep)}
		}
	}
	return finding{}
}

// mayBePaid reports whether a fact or a registered payment reports a success, or may still do so. A success outweighs the
// failures, because reports arrive in any order.
func (o *Order) mayBePaid() bool {
	isSuccess := func(f fact.Row) bool { return f.Kind == fact.PaymentSucceeded && f.State != fact.Resolved }
	maySucceed := func(p payment.Payment) bool { return p.State != payment.Failed && p.State != payment.Closed }
	return slices.ContainsFunc(o.Facts, isSuccess) || slices.ContainsFunc(o.Payments, maySucceed)
}

// hasFailed reports whether a fact or a registered payment contradicts the commit of p. All registered payments have failed.
func (w *whole) hasFailed(p account.Payment) bool {
	// A failure that was applied came before the commit, as when a customer tries again under the same ID.
	contradicts := func(f fact.Row) bool { return f.Kind == fact.PaymentFailed && f.Ref == p.ID && f.State.Open() }

	// A commit with neither a payment ID nor paid rests on the payments that were registered for its revision.
	commit := w.History.Payment(p.ID)
	namesNothing := commit.Anonymous && slices.ContainsFunc(w.spent(), func(s stake) bool {
		return revision.Receipt(s.attempt, ledger.OpCommit, "") != nil
	})
	isBehindCommit := func(registered payment.Payment) bool {
		binding := w.History.Payment(registered.ID)
		return registered.ID == p.ID || namesNothing && binding != nil && binding.Revision == commit.Revision
	}

	return slices.ContainsFunc(w.Facts, contradicts) || slices.ContainsFunc(w.Payments, isBehindCommit)
}
