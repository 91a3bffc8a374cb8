package fact

import (
	"fmt"
	"strings"

	"github.com/coffer-ledger/coffer/ledger"
	"github.com/coffer-ledger/coffer/ledger/casefile"
	"github.com/coffer-ledger/coffer/ledger/internal/ownid"
)

// This file finds what the ledger has already done for a fact; see rule.findEffect.

// findPayment finds the payment's commit or reclaim. If the amount found differs from the fact's amount, the fact moves
// to state EXCEPTION. If the payment was committed after its order was cancelled, the fact waits for a refund.
func findPayment(s *subject) (step, bool) {
	st, found := s.findCommit()
	if !found {
		return step{}, false
	}

	paid := st.effects[0].Outcome.Amount
	if s.line.Amount != 0 && paid != s.line.Amount {
		conflict := s.amountConflict("payment", paid)
		conflict.effects = st.effects
		return conflict, true
	}
	return s.unlessCancelled(st), true
}

// amountConflict returns the step for a payment or refund that the ledger has applied with another amount.
func (s *subject) amountConflict(noun string, applied int64) step {
	const format = "%s: %s %.40q was applied as %s but is now reported as %s"
	reason := fmt.Sprintf(format, s.name(), noun, s.fact.Ref, s.money(applied), s.money(s.line.Amount))
	return step{permanent: true, code: ledger.IdempotencyConflict, reason: reason}
}

// unlessCancelled returns the step of a payment's commit, but has it wait for a refund if the order was cancelled.
func (s *subject) unlessCancelled(commit step) step {
	if s.orderCancelled && s.attempt.State.HoldsMoney() {
		return s.awaitRefund(commit, " was paid for after its order had been cancelled: it needs a refund")
	}
	return commit
}

// hasCommit reports whether the fact's payment has a commit or reclaim of its own.
func (s *subject) hasCommit() bool {
	_, found := s.findCommit()
	return found
}

// findCommit finds the commit or reclaim of the fact's payment.
func (s *subject) findCommit() (step, bool) {
	id := s.id(ledger.OpCommit)
	if st, ok := s.doneStep(ledger.OpCommit, id); ok {
		return st, true
	}
	return s.doneStep(ledger.OpReclaim, id)
}

// findPaymentFailure finds the fact's release. If the failed payment was already committed, the fact moves to state
// EXCEPTION.
func findPaymentFailure(s *subject) (step, bool) {
	if s.fact.reportsContradiction() && s.hasCommit() {
		const format = "%s was paid for by payment %.40q, which is now reported as failed"
		return step{permanent: true, reason: fmt.Sprintf(format, s.name(), s.fact.Ref)}, true
	}
	return findRelease(s)
}

// reportsContradiction reports whether the failure f becomes an exception if its payment has paid. It must name that
// payment, and not come from package payment, which opens its own case.
func (f *Fact) reportsContradiction() bool { return f.Ref != "" && f.Source != SourcePayment }

// findCancellation finds the fact's release. If part of the benefit was paid before that release, the fact waits for a
// refund. A benefit of a cart that the fact names must also leave the cart.
func findCancellation(s *subject) (step, bool) {
	// An ended hold stays in its cart until a release without a fact's ID withdraws it.
	namedInCart := s.inCart && len(s.fact.Lines) > 0
	if namedInCart && s.attempt.Lapsed() && s.attempt.Withdrawal() == nil {
		st := releaseCancelled(s)
		if st.send != nil {
			st.send.ID = strings.Replace(st.send.ID, commandPrefix, "drop:", 1)
		}
		return st, true
	}

	st, found := findRelease(s)
	if found && s.attempt.State.HoldsMoney() {
		st = s.awaitRefund(st, ": "+needsRefund)
	}
	return st, found
}

func findRelease(s *subject) (step, bool) {
	return s.doneStep(ledger.OpRelease, s.id(ledger.OpRelease))
}

func findRefund(s *subject) (step, bool) {
	if s.cancelled && s.voided(s.fact.Ref) {
		return step{reason: fmt.Sprintf("%s: refund %.40q was cancelled before it could be made", s.name(), s.fact.Ref)}, true
	}

	st, found := s.doneStep(ledger.OpReverse, s.fact.Ref)
	if !found {
		return step{}, false
	}

	if refunded := st.effects[0].Outcome.Amount; refunded != s.line.Amount {
		return s.amountConflict("refund", refunded), true
	}
	return st, true
}

func findReinstatement(s *subject) (step, bool) {
	if s.voided(s.fact.Ref) {
		return s.voidedRefund(), true
	}
	if _, reversed := s.receipt(ledger.OpReverse, s.fact.Ref); s.refundApplied && !reversed {
		return step{reason: fmt.Sprintf("%s: refund %.40q had no amount to reverse", s.name(), s.fact.Ref)}, true
	}
	return s.doneStep(ledger.OpReinstate, s.fact.Ref)
}

// voidedRefund returns the step for the cancellation of a refund that never took effect. A repair may have returned the
// benefit in its place, and only a person can tell.
func (s *subject) voidedRefund() step {
	for _, r := range s.attempt.StandingRefunds() {
		if ownid.OfRepairOf(casefile.RefundNotReversed.String(), r.ID) {
			const format = "%s: refund %.40q is cancelled, but a repair has returned the benefit; " +
				"if it stood for this refund, reinstate refund %q, and otherwise resolve this fact"
			return step{permanent: true, reason: fmt.Sprintf(format, s.name(), s.fact.Ref, r.ID)}
		}
	}
	return step{reason: fmt.Sprintf("%s: refund %.40q was voided", s.name(), s.fact.Ref)}
}

// findDelivery finds the charge's reclaim, or its last settlement once nothing is held.
func findDelivery(s *subject) (step, bool) {
	if st, ok := s.doneStep(ledger.OpReclaimCharge, ""); ok {
		return st, true
	}
	if s.attempt == nil || s.attempt.State == ledger.StateReserved {
		return step{}, false
	}
	for i := len(s.attempt.Receipts) - 1; i >= 0; i-- {
		if rc := &s.attempt.Receipts[i]; rc.Op == ledger.OpSettle {
			if st, ok := s.doneStep(rc.Op, rc.ID); ok {
				return st, true
			}
		}
	}
	return step{}, false
}

func findChargeFailure(s *subject) (step, bool) {
	if st, ok := s.doneStep(ledger.OpRefund, ""); ok {
		if st.reason != "" && s.attempt.Delivered() {
			st.reason += "; the job was delivered afterwards and charged again"
		}
		return st, true
	}
	return findRelease(s)
}

// voided reports whether the refund with the given ID was voided.
func (s *subject) voided(refundID string) bool {
	rc, _ := s.receipt(ledger.OpReverse, refundID)
	return rc != nil && rc.Void
}

// receipt returns a command's receipt, or nil, and whether the command was accepted.
func (s *subject) receipt(op ledger.Op, id string) (*ledger.Receipt, bool) {
	if s.attempt == nil {
		return nil, false
	}
	for i := range s.attempt.Receipts {
		if rc := &s.attempt.Receipts[i]; rc.Op == op && rc.ID == id {
			return rc, !rc.Void && rc.Rejection == ""
		}
	}
	return nil, false
}

// doneStep returns the step for a command that was already accepted, or false if there is none.
func (s *subject) doneStep(op ledger.Op, id string) (step, bool) {
	rc, accepted := s.receipt(op, id)
	if !accepted {
		return step{}, false
	}

	e := Effect{Op: op, Benefit: s.line.Benefit, Attempt: s.line.Attempt, Outcome: rc.Outcome}
	st := step{effects: []Effect{e}}
	if s.fact.AlreadyApplied(&e) {
		const format = "%s: %s was already applied at %s, before this fact arrived; no money moved"
		st.reason = fmt.Sprintf(format, s.name(), op, formatTime(rc.Outcome.At))
	}
	return st, true
}
