package fact

import (
	"fmt"
	"slices"

	"github.com/coffer-ledger/coffer/ledger"
	"github.com/coffer-ledger/coffer/ledger/money"
)

// planCharge decides a fact about the task that a charge has paid for.
func (p *planner) planCharge(f *Row) Verdict {
	res := findRow(p.view.Reservations, ledger.ChargeBenefit)
	switch {
	case res == nil && p.view.More:
		return tooManyRows(f)
	case res != nil && res.Archive != 0:
		return p.planArchivedCharge(f, res)
	}

	s := chargeOf(f, res)
	st := p.chargeStep(s)
	if st.send != nil {
		st = p.unlessRefused(s, st)
	}
	return p.conclude(f, st)
}

// chargeOf returns the attempt that f names. res may be nil.
func chargeOf(f *Row, res *ledger.Reservation) *subject {
	return &subject{fact: f, benefit: ledger.ChargeBenefit, number: f.Attempt, attempt: res.Attempt(f.Attempt)}
}

func (p *planner) chargeStep(s *subject) step {
	switch {
	case s.attempt == nil, s.attempt.State == ledger.StateNone:
		return s.waits("nothing is charged yet")
	case s.fact.Kind == ChargeSucceeded:
		return s.deliver()
	default:
		return s.giveBack(p.hasSucceeded(s.number))
	}
}

// hasSucceeded reports whether a fact says that the task of a charge's attempt has succeeded.
func (p *planner) hasSucceeded(attempt uint32) bool {
	return slices.ContainsFunc(p.view.Facts, func(f Row) bool {
		return f.Kind == ChargeSucceeded && f.Attempt == attempt && f.State != Resolved
	})
}

// deliver records the success of a task, and charges for it again if it was refunded or released.
func (s *subject) deliver() step {
	if st, found := s.findDelivery(); found {
		return st
	}

	switch s.attempt.State {
	case ledger.StateReserved:
		return s.waits("its hold is not settled yet")
	case ledger.StateRejected:
		return s.fails("was delivered, but its charge was rejected")
	case ledger.StateCancelled:
		return s.fails("was delivered, but its charge had been cancelled")
	case ledger.StateVoid:
		return s.fails("was delivered, but its charge was voided")
	default:
		return s.sends(ledger.OpReclaimCharge, "")
	}
}

// findDelivery finds the charge's reclaim, or its last settlement once nothing is held.
func (s *subject) findDelivery() (step, bool) {
	if st, found := s.doneStep(ledger.OpReclaimCharge, ""); found || s.attempt.State == ledger.StateReserved {
		return st, found
	}

	for _, rc := range slices.Backward(s.attempt.Receipts) {
		if rc.Op == ledger.OpSettle && isAccepted(&rc) {
			return s.doneStep(rc.Op, rc.ID)
		}
	}
	return step{}, false
}

// giveBack refunds the charge of a failed task, or releases its hold. Partial settlements stay spent. If the task is known
// to have succeeded too, the fact waits: a refund would have to be charged again, and by then the wallet might be empty.
func (s *subject) giveBack(succeeded bool) step {
	if st, found := s.findGivingBack(); found {
		return st
	}

	held := s.attempt.State == ledger.StateReserved
	switch {
	case !s.attempt.State.HoldsMoney():
		return step{}
	case held && succeeded:
		return s.waits("the job succeeded, but its hold is not settled yet")
	case held:
		return s.sends(ledger.OpRelease, CommandID(s.fact.ID))
	case s.attempt.Delivered():
		return step{reason: s.name() + ": the job was delivered, so nothing is refunded"}
	case succeeded:
		return s.waits("the job succeeded, but its delivery is not recorded yet")
	default:
		return s.sends(ledger.OpRefund, "")
	}
}

// findGivingBack finds the charge's refund, or the fact's release.
func (s *subject) findGivingBack() (step, bool) {
	st, refunded := s.doneStep(ledger.OpRefund, "")
	if !refunded {
		return s.findRelease()
	}

	if st.reason != "" && s.attempt.Delivered() {
		st.reason += "; the job was delivered afterwards and charged again"
	}
	return st, true
}

func (s *subject) waits(reason string) step {
	return step{wait: true, reason: s.name() + ": " + reason}
}

func (s *subject) fails(reason string) step {
	return step{permanent: true, reason: s.name() + " " + reason}
}

// sends returns the step that sends a command on the charge.
func (s *subject) sends(op ledger.Op, id string) step {
	f := s.fact
	return step{send: &ledger.Command{
		Op: op, Key: ledger.ChargeKey(f.Tenant, f.Order), Attempt: s.number, Budget: s.attempt.Leg.Bucket.Budget, ID: id,
		Correlation: f.Correlation, By: f.sender(),
	}}
}

// unlessRefused returns st, unless its fact is in another currency, or the ledger has already rejected its command.
func (p *planner) unlessRefused(s *subject, st step) step {
	stated, actual := s.fact.Currency, s.attempt.Leg.Currency
	if stated != "" && stated != actual {
		reason := fmt.Sprintf("%s is in %s, but the fact is in %s", s.name(), actual, stated)
		return step{permanent: true, code: ledger.CurrencyMismatch, reason: reason}
	}

	rej := p.view.refusal(st.send)
	if rej == nil {
		return st
	}

	text := money.Reword(rejectionText(rej), actual)
	return refusedStep(rej.Code, fmt.Sprintf("%s: %s was refused: %s", s.name(), st.send.Op, text))
}
