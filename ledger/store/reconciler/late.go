package reconciler

import (
	"iter"
	"slices"
	"time"

	"github.com/coffer-ledger/coffer/ledger"
	"github.com/coffer-ledger/coffer/ledger/casefile"
	"github.com/coffer-ledger/coffer/ledger/internal/ownid"
	"github.com/coffer-ledger/coffer/ledger/internal/revision"
	"github.com/coffer-ledger/coffer/ledger/kv"
)

// Resolutions of LATE_COMMIT cases.
const (
	refundedInFull = "the payment was refunded in full"
	paidAgain      = "the order has been paid without this hold"
)

// lateCommits returns the LATE_COMMIT cases to close because the order was refunded, and those to reopen because that
// refund failed. The ledger opens such a case when it rejects a late commit. Closing the case is left to the
// reconciler, because the ledger does not see payments.
func (o *order) lateCommits() (closing, reopening []casefile.Case) {
	if len(o.lateCommitCases) == 0 {
		return nil, nil
	}
	if o.RefundedInFull() {
		return slices.DeleteFunc(slices.Clone(o.lateCommitCases), func(c casefile.Case) bool { return c.State != casefile.Open }), nil
	}

	for res, a := range o.attempts() {
		for _, c := range casefile.OfAttempt(res.Key, a) {
			closedForRefund := func(prev casefile.Case) bool { return prev.ID() == c.ID() && prev.Resolution == refundedInFull }
			if slices.ContainsFunc(o.lateCommitCases, closedForRefund) {
				reopening = append(reopening, c)
			}
		}
	}
	return nil, reopening
}

// replacedLateCommits returns the open LATE_COMMIT cases whose purchase has been made without their hold, so that a
// repair would spend what nobody has bought. The ledger decides on one attempt at a time, so this too is left to the
// reconciler.
func (o *order) replacedLateCommits() []casefile.Case {
	if len(o.lateCommitCases) == 0 {
		return nil
	}

	replaced := map[string]bool{} // by subject
	for res, a := range o.attempts() {
		replaced[casefile.SubjectOf(res.Key, a.Number)] = o.isReplaced(res, a)
	}

	stays := func(c casefile.Case) bool { return c.State != casefile.Open || !replaced[c.Subject] }
	return slices.DeleteFunc(slices.Clone(o.lateCommitCases), stays)
}

// attempts yields every attempt of the order, with its reservation.
func (o *order) attempts() iter.Seq2[*ledger.Reservation, *ledger.Attempt] {
	return func(yield func(*ledger.Reservation, *ledger.Attempt) bool) {
		for i := range o.Reservations {
			res := &o.Reservations[i]
			for j := range res.Attempts {
				if !yield(res, &res.Attempts[j]) {
					return
				}
			}
		}
	}
}

// isReplaced reports whether another purchase has taken the place of each of a's rejected commits.
func (o *order) isReplaced(res *ledger.Reservation, a *ledger.Attempt) bool {
	stands := func(c ledger.RejectedCommit) bool {
		// The commit of a paid cart is never rejected, so a rejected one stands for no payment.
		if ownid.OfRevision(c.ID) {
			return !o.boughtWithout(res.Key.Benefit, a.Number)
		}

		return !slices.ContainsFunc(res.Attempts, func(later ledger.Attempt) bool {
			repeated := revision.Receipt(&later, ledger.OpCommit, c.ID)
			return later.Number > a.Number && repeated != nil && !repeated.Void
		})
	}
	return len(a.RejectedCommits) > 0 && !slices.ContainsFunc(a.RejectedCommits, stands)
}

// boughtWithout reports whether the order is paid, and neither its paid revision nor an edit of that has the attempt.
func (o *order) boughtWithout(benefit string, attempt uint32) bool {
	if !o.History.Started() {
		return false
	}

	paid, isPaid := o.History.Payments.LastPurchase()
	return isPaid && !slices.ContainsFunc(o.History.Revisions, func(r revision.Revision) bool {
		cost := r.Cost(benefit)
		return r.Number >= paid && cost != nil && cost.Attempt == attempt
	})
}

// changeLateCommits closes and reopens the cases that lateCommits and replacedLateCommits return.
func (r *Reconciler) changeLateCommits(tx kv.Tx, now time.Time, o *order) error {
	closing, reopening := o.lateCommits()
	if err := r.cases.Change(tx, now, closing, reopening, refundedInFull); err != nil {
		return err
	}
	return r.cases.Change(tx, now, o.replacedLateCommits(), nil, paidAgain)
}
