package difference

import (
	"slices"
	"time"

	"github.com/coffer-ledger/coffer/ledger"
	"github.com/coffer-ledger/coffer/ledger/casefile"
	"github.com/coffer-ledger/coffer/ledger/fact"
	"github.com/coffer-ledger/coffer/ledger/internal/ownid"
	"github.com/coffer-ledger/coffer/ledger/internal/revision"
)

// checkSpending compares the order's payment state with the benefit's spent and held amounts.
func (f *finder) checkSpending(b *benefit) {
	if owed, source := f.owed(b); owed > 0 {
		f.add(casefile.PaidNotCommitted, b, owed, "%s says that the order is paid, and %s", source, b.describe())
		return
	}

	if unpaid, reason := f.unpaid(b); unpaid > 0 {
		const format = "%s of budget %s is spent, and %s"
		f.add(casefile.CommittedNotPaid, b, unpaid, format, b.money(b.spent()), b.Leg.Bucket.Budget, reason)
	}

	if s := f.closingClaim(b); s != nil && b.Leg.Held > 0 {
		f.add(casefile.OrphanHold, b, b.Leg.Held, "%s says %s, and %s", s.source, s.Kind, b.describe())
	}
}

// owed returns the amount of a benefit that was paid for but not committed, and the source that shows it.
func (f *finder) owed(b *benefit) (owed int64, source string) {
	if b.replaced || b.hasLateCommitCase() {
		return 0, "" // duplicate payments and late commits have their own cases
	}
	if b.extent == allRefunded {
		return 0, ""
	}

	owed, source = b.missing, "the order file"

	var claimed int64
	counted := map[string]bool{}
	for i := range f.claims {
		s := &f.claims[i]
		amount, applies := s.appliesTo(b)
		if !applies || s.Kind != fact.PaymentSucceeded || s.bound {
			continue
		}

		var uncommitted int64
		switch {
		case amount == 0:
			uncommitted = f.unspent(s, b)
		case s.fromFile:
			uncommitted = amount - b.Leg.Committed
		case s.Ref == "" || !counted[s.Ref]: // payments add up, but each ID counts once, even if several claims name it
			counted[s.Ref] = true
			claimed += amount
			uncommitted = claimed - b.Leg.Committed
		}

		if uncommitted > owed {
			owed, source = uncommitted, s.source
		}
	}
	return owed, source
}

// unspent returns how much of b should have been committed but was not, given that s claims a successful payment
// without an amount. That is the hold that existed at the time of the payment, plus any released or expired amount.
func (f *finder) unspent(s *claim, b *benefit) (sum int64) {
	// An unpaid edit is nobody's debt.
	if s.fromFile && f.History.Started() {
		return f.History.Standing(revision.BenefitsOf(f.Reservations)).Unspent(b.key, b.Number)
	}
	if f.view.ExcludesEdit(&fact.Row{Fact: s.Fact, Received: s.at}, b.key, b.Attempt) {
		return 0
	}

	if !s.precedes(b.Created) {
		sum = b.Leg.Held
	}

	// An order file does not say when the payment was made, so a released benefit is assumed to have left the cart before.
	_, released := b.holdEnded()
	leftCart := s.fromFile && released

	// Rejected commits have said how much of an expired hold was paid for.
	if !leftCart && !b.CaseOpened {
		sum += b.Returned()
	}
	return sum
}

// hasLateCommitCase reports whether what is owed of b is left to its LATE_COMMIT case. That ends once the case's
// commits are paid, which is known only if they were recorded.
func (b *benefit) hasLateCommitCase() bool {
	paid := len(b.RejectedCommits) > 0 && b.OwedCommits() == 0
	return b.CaseOpened && !paid
}

// unpaid returns the amount of a benefit that is spent although the order was not paid, and the evidence.
func (f *finder) unpaid(b *benefit) (amount int64, reason string) {
	spent := b.spent()
	if spent <= 0 {
		return 0, ""
	}

	// A refund does not lower the committed amount, but an excess that a repair has returned must not be returned again.
	repaired := b.returnedAsUnpaid(time.Time{})

	// Any success outweighs the failures and cancellations. The order file is the last claim, and takes precedence.
	for i := range slices.Backward(f.claims) {
		s := &f.claims[i]
		if s.Kind != fact.PaymentSucceeded {
			continue
		}

		switch claimed, applies := s.appliesTo(b); {
		case s.fromFile && !applies && b.current && !f.isWallet(b):
			return spent, s.source + " does not list it"
		case s.fromFile && applies && b.excess != nil && b.excess.least > repaired:
			reason = s.source + " has " + b.money(claimed) + " of it"
			if b.Leg.Reversed > repaired {
				reason += ", but " + b.money(b.Leg.Committed-repaired) + " was spent before refunds; close this case if one of them has returned the difference"
			}
			return min(spent, b.excess.least-repaired), reason
		case applies:
			return 0, ""
		}
	}

	for i := range slices.Backward(f.claims) {
		switch s := &f.claims[i]; {
		case s.Kind == fact.OrderCancelled && s.fromFile && f.File.Paid == 0:
			return spent, s.source + " says that the order was cancelled and not paid"
		case s.Kind == fact.PaymentFailed && f.leavesUnpaid(s, b):
			return spent, s.source + " has failed, and no other payment is known"
		}
	}
	return 0, ""
}

// leavesUnpaid reports whether nothing pays for the spent benefit b, given the claim s that a payment failed.
func (f *finder) leavesUnpaid(s *claim, b *benefit) bool {
	implied := len(s.Lines) == 0 && b.current && f.wasFor(s, b)

	switch {
	case f.isWallet(b): // it can pay an order alone
		return false
	case s.concerns(b), implied:
		return f.spentOnFailedPayment(b, s)
	default:
		return false
	}
}

// wasFor reports whether b may have been part of what the payment of the claim s was for.
func (f *finder) wasFor(s *claim, b *benefit) bool {
	p := f.History.Payment(s.Ref)
	if !s.bound || p == nil {
		return true
	}
	cost := f.History.Revisions.Find(p.Revision).Cost(b.key)
	return cost != nil && cost.Attempt == b.Number
}

// spentOnFailedPayment reports whether all of b's commits belong to failed payments, given the claim s that a payment
// failed. A commit without a payment ID is attributed to the failed payment if that payment is registered. The result
// is false while any payment is pending.
func (f *finder) spentOnFailedPayment(b *benefit, s *claim) bool {
	if f.paymentPending() {
		return false
	}

	// The failure of a registered payment is published only once no other can succeed, so it speaks for them all.
	registered := s.Source == fact.SourcePayment

	for i := range b.Receipts {
		r := &b.Receipts[i]
		spends := r.Op == ledger.OpCommit || r.Op == ledger.OpReclaim
		if !spends || !tookEffect(r) {
			continue
		}

		named := r.ID == s.Ref
		attributed := registered && (r.ID == "" || !f.unregistered(r.ID))
		byAnonymousFact := ownid.OfFact(r.ID)
		if !named && !attributed && !byAnonymousFact {
			return false // paid in another way
		}
	}
	return true
}

// heldSince returns when the current hold began: the time of the benefit's edit if it was edited after being paid, and
// otherwise the time of its reserve.
func (b *benefit) heldSince() time.Time {
	if edit := b.Edit(); edit != nil {
		return edit.Outcome.At
	}
	return b.Created
}

// closingClaim returns a claim showing that a held benefit will never be paid, or nil.
func (f *finder) closingClaim(b *benefit) *claim {
	for i := range f.claims {
		s := &f.claims[i]
		if s.concerns(b) && !s.precedes(b.heldSince()) && f.closes(s, b) {
			return s
		}
	}
	return nil
}

// closes reports whether a claim about the hold of b rules out its payment.
func (f *finder) closes(s *claim, b *benefit) bool {
	switch s.Kind {
	case fact.OrderCompleted:
		return !f.hasPaidRevision() // otherwise the hold is an edit, which is paid or expires by itself

	case fact.OrderCancelled:
		return f.view.CoveredBy(b.key, b.Attempt, "") == ""

	case fact.PaymentFailed:
		paymentMayFollow := b.Leg.Committed != 0 || f.paymentPending()
		return !s.bound && !paymentMayFollow && f.view.CoveredBy(b.key, b.Attempt, s.Ref) == ""

	default:
		return false
	}
}

func (f *finder) hasPaidRevision() (paid bool) {
	if f.History.Started() {
		_, paid = f.History.Payments.LastPurchase()
	}
	return paid
}

// isWallet reports whether b is paid from a wallet.
func (f *finder) isWallet(b *benefit) bool { return slices.Contains(f.Wallets, b.Leg.Bucket.Budget) }
