package fact

import (
	"slices"

	"github.com/coffer-ledger/coffer/ledger"
	"github.com/coffer-ledger/coffer/ledger/internal/revision"
)

// No command reaches an archived row. A fact about one is applied if the archive has its effect, as for a late duplicate,
// and otherwise opens a case for the amount that it would have moved.

const doneInArchive = "the order is archived and already reflects this fact"

func isStub(res *ledger.Reservation) bool { return res.Archive != 0 }

// gone returns the step of a fact that an archived row keeps from being applied.
func gone(stub *ledger.Reservation, stake Stake) step {
	r := stub.Archived()
	return step{permanent: true, code: r.Code, reason: rejectionText(r) + "; " + r.Advice(), stake: stake}
}

// planArchived decides a fact about an order, given the stub of one of its benefits.
func (p *planner) planArchived(f *Row, stub *ledger.Reservation) Verdict {
	benefits := p.withArchived()
	if allRead := !slices.ContainsFunc(benefits, isStub); allRead && reflects(benefits, f) {
		return p.conclude(f, step{reason: doneInArchive})
	}

	var stake Stake
	for _, res := range benefits {
		if a := revision.Latest(res); a != nil && !a.Removed() {
			stake.add(wouldMove(f.Kind, a), a.Leg.Currency)
		}
	}
	return p.conclude(f, gone(stub, stake))
}

// reflects reports whether benefits that hold nothing are as f would leave them.
func reflects(benefits revision.Benefits, f *Row) bool {
	findUndo := func(s *subject) (step, bool) { return s.doneStep(ledger.OpReinstate, f.Ref) }

	switch f.Kind {
	case PaymentSucceeded:
		return len(findInAll(f, benefits, (*subject).findCommit)) > 0
	case RefundCancelled:
		return len(findInAll(f, benefits, findUndo)) > 0
	case PaymentFailed, OrderCancelled:
		return !benefits.AnySpent()
	default:
		return true
	}
}

// planArchivedCharge decides a fact about a charge, given its stub.
func (p *planner) planArchivedCharge(f *Row, stub *ledger.Reservation) Verdict {
	s := chargeOf(f, findRow(p.view.Archived, ledger.ChargeBenefit))
	if p.chargeStep(s).isDone() {
		return p.conclude(f, step{reason: doneInArchive})
	}

	var stake Stake
	if a := s.attempt; a != nil && a.State.HasLeg() {
		stake.add(wouldMove(f.Kind, a), a.Leg.Currency)
	}
	return p.conclude(f, gone(stub, stake))
}

// wouldMove returns how much of an attempt that holds nothing a fact of the given kind would spend or return.
func wouldMove(kind Kind, a *ledger.Attempt) int64 {
	switch {
	case kind.isCharge() && a.Delivered():
		return 0
	case kind == PaymentSucceeded:
		return a.Returned()
	case kind == ChargeSucceeded:
		return a.Leg.Amount - revision.NetSpent(a)
	case kind == RefundCancelled:
		return a.Leg.Reversed
	default:
		return revision.NetSpent(a)
	}
}

// withArchived returns the order's benefits, with the archived rows that were read in place of their stubs.
func (p *planner) withArchived() revision.Benefits {
	benefits := p.view.benefits()
	for i, res := range benefits {
		if !isStub(res) {
			continue
		}

		if read := findRow(p.view.Archived, res.Key.Benefit); read != nil {
			benefits[i] = new(*read)
			benefits[i].Archive = 0
		}
	}
	return benefits
}

// stakeOf returns the amount that a problem, which may be nil, has left unmoved.
func stakeOf(problem *revision.Problem) (stake Stake) {
	if problem == nil {
		return stake
	}
	for _, m := range problem.Missing {
		if m.Attempt != nil {
			stake.add(m.Amount, m.Attempt.Leg.Currency)
		}
	}
	return stake
}
