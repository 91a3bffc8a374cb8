package fact

import (
	"crypto/sha256"
	"fmt"
	"strings"

	"github.com/coffer-ledger/coffer/ledger"
)

// awaitRefund handles a benefit that is spent although its order was cancelled. The fact waits for the refund, with the
// given reason. A zero-cost benefit never receives a refund, so in that case the fact sends the reversal itself.
func (s *subject) awaitRefund(st step, reason string) step {
	costsNothing := s.attempt.ZeroCost() && s.attempt.Paid()
	if !costsNothing {
		st.wait = true
		st.reason = s.name() + reason
		return st
	}

	c := s.command(ledger.OpReverse)
	c.ID = CommandID(s.fact.ID)
	c.Amount, c.ZeroCost = 0, true

	// Send the reversal only once. If it has a receipt and the benefit is still spent, an operator has reinstated or
	// voided it.
	if rc, _ := s.receipt(c.Op, c.ID); rc == nil {
		st.send = c
	}
	return st
}

// cancelPaid handles the cancellation of a benefit that is spent.
func cancelPaid(s *subject) step { return s.awaitRefund(step{}, ": "+needsRefund) }

// fullRefundPrefix starts the refund IDs under which zero-cost benefits follow the full refund of their order.
const fullRefundPrefix = "full refund "

// fullRefundSuffix ends the event IDs of their facts.
const fullRefundSuffix = "-uses"

// FullRefund returns the fact that returns the uses of the order's zero-cost benefits now that it is refunded in full. If
// refunded is false, a refund has failed since, and the fact takes them again. It returns false if there is nothing to do.
func (v *View) FullRefund(tenant, order string, refunded bool) (Fact, bool) {
	// An order can be refunded again after a refund has failed, so the facts and their refund IDs are numbered.
	refunds, undone := v.countFullRefunds()
	digest := sha256.Sum256([]byte(order))
	event := fmt.Sprintf("%x-%d%s", digest[:16], refunds+undone, fullRefundSuffix)
	f := Fact{ID: ID{Tenant: tenant, Source: SourcePayment, Event: event}, Order: order}

	if !refunded {
		f.Kind = RefundCancelled
		f.Ref = fmt.Sprint(fullRefundPrefix, refunds)
		return f.Normalize(), refunds > undone
	}

	f.Kind = RefundSucceeded
	f.Ref = fmt.Sprint(fullRefundPrefix, refunds+1)
	for res := range v.benefits {
		if a := latest(res, tookEffect); a != nil && a.State.HoldsMoney() && a.ZeroCost() {
			f.Lines = append(f.Lines, Line{Benefit: res.Key.Benefit, Attempt: a.Number})
		}
	}
	return f.Normalize(), len(f.Lines) > 0
}

// countFullRefunds counts the order's facts from [View.FullRefund].
func (v *View) countFullRefunds() (refunds, undone int) {
	for i := range v.Facts {
		f := &v.Facts[i]
		if f.Source != SourcePayment || !strings.HasSuffix(f.Event, fullRefundSuffix) {
			continue
		}

		if f.Kind == RefundSucceeded {
			refunds++
		} else {
			undone++
		}
	}
	return refunds, undone
}
