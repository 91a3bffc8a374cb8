package fact

import "github.com/coffer-ledger/coffer/ledger"

// awaitRefund handles a benefit that is spent although its order was cancelled. The fact waits for the refund, with the
// given reason. A zero-cost benefit never receives a refund, so in that case the fact sends the reversal itself.
func (s *subject) awaitRefund(st step, reason string) step {
	if !s.attempt.ZeroCost() || !s.attempt.Paid() {
		st.wait, st.reason = true, s.name()+reason
		return st
	}
	c := s.command(ledger.OpReverse)
	c.ID, c.Amount, c.ZeroCost = CommandID(s.fact.ID), 0, true
	// Send the reversal only once. If it has a receipt and the benefit is still spent, an operator has reinstated or
	// voided it.
	if rc, _ := s.receipt(c.Op, c.ID); rc == nil {
		st.send = c
	}
	return st
}

// cancelPaid handles the cancellation of a benefit that is spent.
func cancelPaid(s *subject) step { return s.awaitRefund(step{}, ": "+needsRefund) }
