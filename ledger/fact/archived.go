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
		affected := len(f.Lines) == 0 || slices.ContainsFunc(f.Lines, func(l Line) bool { return l.Benefit == res.Key.Benefit })
		if res.Archive != 0 && affected && res.Key.IsJob() == f.Kind.isJob() {
			return res.Archived()
		}
	}
	return nil
}

// archivedStake returns the amount that a fact without amounts would have moved if its benefits were not archived. In
// general, that is the unspent amount if the fact reports a successful payment or job, and otherwise the spent amount.
func (p *planner) archivedStake(f *Row) (stake Stake) {
	archive := p.archiveView()
	for _, l := range archive.Select(f).Lines {
		a := archive.reservation(l.Benefit).Attempt(l.Attempt)
		if a == nil || l.Amount != 0 || !tookEffect(a) {
			continue
		}
		amount := a.Leg.Committed - a.Leg.Reversed
		switch {
		case f.Kind == PaymentSucceeded:
			amount = a.Returned()
		case f.Kind == RefundCancelled:
			amount = a.Leg.Reversed
		case f.Kind == JobSucceeded && !a.Delivered():
			amount = a.Leg.Amount - amount
		case f.Kind == JobSucceeded, f.Kind == OrderCompleted, f.Kind == JobFailed && a.Delivered():
			amount = 0
		}
		stake.add(amount, a.Leg.Currency)
	}
	return stake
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
	if slices.ContainsFunc(p.view.Reservations, func(r ledger.Reservation) bool { return r.Archive != 0 && archive.reservation(r.Key.Benefit) == nil }) {
		return false
	}
	v := newPlanner(archive).plan(f)
	// A fact about a charge can be applied without any effect: the failure of a delivered job changes nothing.
	return v.State == Applied && len(v.Send) == 0 && (len(v.Effects) > 0 || f.Kind.isJob())
}
