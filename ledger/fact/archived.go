package fact

import (
	"cmp"
	"slices"

	"github.com/coffer-ledger/coffer/ledger"
	"github.com/coffer-ledger/coffer/ledger/internal/revision"
)

// archivedRejection returns a rejection if the fact concerns an archived reservation, and nil otherwise.
func (p *planner) archivedRejection(f *Row) *ledger.Rejection {
	for i := range p.view.Reservations {
		res := &p.view.Reservations[i]
		if res.Archive == 0 || res.Key.IsCharge() != f.Kind.isCharge() {
			continue
		}

		named := slices.ContainsFunc(f.Lines, func(l Line) bool { return l.Benefit == res.Key.Benefit })
		if named || len(f.Lines) == 0 {
			return res.Archived()
		}
	}
	return nil
}

func (p *planner) isArchived(l Line) bool {
	res := p.benefits[l.Benefit]
	return res != nil && res.Archive != 0
}

// archivedStep decides the archived benefits of a fact, given their rejection.
func (p *planner) archivedStep(f *Row, r *ledger.Rejection) (step, Stake) {
	if p.doneInArchive(f) {
		return step{reason: "the order is archived and already reflects this fact"}, Stake{}
	}

	st := step{permanent: true, code: r.Code, reason: rejectionText(r) + "; " + r.Advice()}
	return st, p.archivedStake(f)
}

// archivedStake returns the amount that a fact without amounts would have moved if its benefits were not archived.
func (p *planner) archivedStake(f *Row) (stake Stake) {
	archive := p.archiveView()
	for _, l := range archive.Select(f).Lines {
		a := archive.reservation(l.Benefit).Attempt(l.Attempt)
		if l.Amount == 0 && tookEffect(a) {
			stake.add(wouldMove(f.Kind, a), a.Leg.Currency)
		}
	}
	return stake
}

// wouldMove returns how much of an attempt that holds nothing a fact of the given kind would spend or return.
func wouldMove(kind Kind, a *ledger.Attempt) int64 {
	spent := a.Leg.Committed - a.Leg.Reversed

	switch {
	case kind == OrderCompleted, kind.isCharge() && a.Delivered():
		return 0
	case kind == PaymentSucceeded:
		return a.Returned()
	case kind == ChargeSucceeded:
		return a.Leg.Amount - spent
	case kind == RefundCancelled:
		return a.Leg.Reversed
	default:
		return spent
	}
}

// archiveView returns a view of the order in which the archived rows are the reservations.
func (p *planner) archiveView() *View {
	archive := &View{Now: p.view.Now, Facts: p.view.Facts, Reservations: slices.Clone(p.view.Archived), Payments: p.view.Payments}
	for i := range archive.Reservations {
		archive.Reservations[i].Archive = 0
	}
	return archive
}

// withArchived returns the order's benefits, with the archived rows that were read in place of their stubs.
func (p *planner) withArchived() revision.Benefits {
	benefits, archive := revision.BenefitsOf(p.view.Reservations), p.archiveView()
	for i, res := range benefits {
		if res.Archive != 0 {
			benefits[i] = cmp.Or(archive.reservation(res.Key.Benefit), res)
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

// doneInArchive reports whether the archived rows already contain the fact's effect, as they do for a duplicate that
// arrives after its order was archived. It returns false if some archived row was not read.
func (p *planner) doneInArchive(f *Row) bool {
	archive := p.archiveView()
	unread := func(r ledger.Reservation) bool { return r.Archive != 0 && archive.reservation(r.Key.Benefit) == nil }
	if slices.ContainsFunc(p.view.Reservations, unread) {
		return false
	}

	v := newPlanner(archive).plan(f)
	applied := v.State == Applied && len(v.Send) == 0

	// A fact about a charge can be applied without any effect: the failure of a delivered job changes nothing.
	return applied && (len(v.Effects) > 0 || f.Kind.isCharge())
}
