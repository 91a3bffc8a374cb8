package fact

import (
	"fmt"
	"slices"

	"github.com/coffer-ledger/coffer/ledger"
)

// waitWith returns an action that leaves the fact pending.
func waitWith(reason string) action {
	return func(s *subject) step { return step{wait: true, reason: s.name() + ": " + reason} }
}

// failWith returns an action that moves the fact to state EXCEPTION.
func failWith(reason string) action {
	return func(s *subject) step { return step{permanent: true, reason: s.name() + " " + reason} }
}

// noop is the action for a state that needs no command.
func noop(*subject) step { return step{} }

// send returns an action that sends op under the fact's key.
func send(op ledger.Op) action {
	return func(s *subject) step { return step{send: s.command(op)} }
}

// needsRefund is the reason why a cancellation waits while part of the order is spent.
const needsRefund = "it is paid for: a cancelled order requires a full refund"

// payRemainder handles a payment for a benefit that is at least partly committed and holds nothing. If the rest of the
// hold expired or was released, the payment is treated like any late payment. Otherwise the benefit is fully paid. A
// payment without an amount then has no effect, and a payment with an amount is accepted only if commits without a
// payment ID account for that amount.
func payRemainder(s *subject) step {
	a := s.attempt

	// A final commit gives up the rest of the hold, also if a reclaim has stood in for it. Only a payment that states a
	// further amount then asks for more.
	forfeited := slices.ContainsFunc(a.RejectedCommits, func(c ledger.RejectedCommit) bool { return c.Final && isReclaimed(c) })
	accountedFor := s.line.Amount <= s.unattributed
	asksForRemainder := !forfeited || !accountedFor

	switch {
	case a.Leg.Lapsed > 0 && asksForRemainder:
		return step{send: s.command(ledger.OpCommit)}
	case a.Returned() > 0 && asksForRemainder:
		return reclaim(s)
	case accountedFor:
		const format = "%s: %s was already committed, so nothing was left to commit"
		return step{reason: fmt.Sprintf(format, s.name(), s.money(a.Leg.Committed))}
	}

	const format = "%s: this payment of %s cannot be committed: other payments committed %s of %s and nothing is held; " +
		"refund it, or settle it elsewhere and resolve this fact"
	reason := fmt.Sprintf(format, s.name(), s.money(s.line.Amount), s.money(a.Leg.Committed), s.money(a.Leg.Amount))
	return step{permanent: true, code: ledger.OverCommitRefused, reason: reason}
}

// reclaim handles a payment that arrives after the hold was released. The budget's late_commit policy decides, as for
// an expired hold.
func reclaim(s *subject) step {
	if s.latePolicy == ledger.LateReclaim {
		return step{send: s.command(ledger.OpReclaim)}
	}

	const format = "%s was paid for after it was released, and the budget's late_commit is %s; " +
		"if it counts, reclaim it for this payment (coffer order reclaim --operation %s)"
	reason := fmt.Sprintf(format, s.name(), s.latePolicy, s.id(ledger.OpReclaim))
	return step{permanent: true, code: ledger.LateCommitRejected, reason: reason}
}

// releaseUnpaid releases the hold after a failed payment, unless the hold belongs to another payment.
func releaseUnpaid(s *subject) step {
	switch {
	case s.attempt.Leg.Committed > 0:
		return step{reason: s.name() + ": another payment paid part of it, so the remainder stays held"}
	case s.attempt.Revised().After(s.fact.Received):
		return step{reason: s.name() + " was reserved later and stays held"}
	case s.coveredBy != "":
		return step{reason: fmt.Sprintf("%s stays held for payment %s", s.name(), excerpt(s.coveredBy))}
	}
	return step{send: s.command(ledger.OpRelease)}
}

// releaseCancelled releases the hold of a cancelled order once no payment covers it.
func releaseCancelled(s *subject) step {
	if s.coveredBy != "" {
		return step{wait: true, reason: fmt.Sprintf("%s stays held until payment %s fails or is refunded", s.name(), excerpt(s.coveredBy))}
	}
	return step{send: s.command(ledger.OpRelease)}
}

// releaseRemainder releases the part of a hold that is still unpaid when the order is completed. If nothing is paid
// yet, the fact waits, because the payment may still be in flight.
func releaseRemainder(s *subject) step {
	if s.attempt.Leg.Committed == 0 {
		return step{wait: true, reason: s.name() + ": it is not paid yet"}
	}
	return step{send: s.command(ledger.OpRelease)}
}

// reinstate handles the cancellation of a refund. It undoes the refund's reversal, or waits until there is one.
func reinstate(s *subject) step {
	if _, refunded := s.receipt(ledger.OpReverse, s.fact.Ref); refunded {
		return step{send: s.command(ledger.OpReinstate)}
	}
	return step{wait: true, reason: fmt.Sprintf("%s: refund %.40q has not arrived yet", s.name(), s.fact.Ref)}
}

// refundOfRefunded handles a further refund of a benefit that is already fully refunded. If the new refund is known to
// be cancelled, it is voided. Otherwise the fact waits, because an earlier refund may yet be cancelled.
func refundOfRefunded(s *subject) step {
	if s.cancelled {
		return step{send: s.void(ledger.OpReverse)}
	}
	return step{wait: true, reason: s.name() + ": it is already fully refunded"}
}

// chargeRefund refunds a charge unless the job was delivered. If the job is known to have succeeded but the ledger does
// not show that yet, the fact waits: a refund would have to be charged again, and by then the wallet might be unable to
// pay.
func chargeRefund(s *subject) step {
	switch {
	case s.attempt.Delivered():
		return step{reason: s.name() + ": the job was delivered, so nothing is refunded"}
	case s.succeeded:
		return step{wait: true, reason: s.name() + ": the job succeeded, but its delivery is not recorded yet"}
	}
	return step{send: s.command(ledger.OpRefund)}
}

// chargeRelease releases the hold of a failed charge. Partial settlements stay spent.
func chargeRelease(s *subject) step {
	if s.succeeded {
		return step{wait: true, reason: s.name() + ": the job succeeded, but its hold is not settled yet"}
	}
	return step{send: s.command(ledger.OpRelease)}
}

// spendNothing ends the hold of a payment that was fully refunded before its benefit was committed.
func spendNothing(s *subject) step {
	done, released := findRelease(s)
	done.reason = s.name() + ": " + refundedInFull
	if s.fact.Kind != PaymentSucceeded || s.attempt == nil || released {
		return done
	}

	var spend ledger.Op
	switch s.attempt.State {
	case ledger.StateReserved:
		return releaseUnpaid(s)
	case ledger.StateReleased:
		spend = ledger.OpReclaim
	case ledger.StateExpired:
		spend = ledger.OpCommit
	default:
		return done
	}

	// The payment's commit or reclaim may be awaiting approval. Void it, so that it can never take effect.
	if rc, _ := s.receipt(spend, s.id(spend)); rc == nil {
		return step{send: s.void(spend)}
	}
	return done
}
