package reconciler

import (
	"slices"
	"time"

	"github.com/coffer-ledger/coffer/ledger/casefile"
	"github.com/coffer-ledger/coffer/ledger/kv"
)

// refundedInFull is the resolution of a case whose order was refunded.
const refundedInFull = "the payment was refunded in full"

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
	for i := range o.Reservations {
		res := &o.Reservations[i]
		for j := range res.Attempts {
			for _, c := range casefile.OfAttempt(res.Key, &res.Attempts[j]) {
				if slices.ContainsFunc(o.lateCommitCases, func(prev casefile.Case) bool { return prev.ID() == c.ID() && prev.Resolution == refundedInFull }) {
					reopening = append(reopening, c)
				}
			}
		}
	}
	return nil, reopening
}

// changeLateCommits closes and reopens the cases that lateCommits returns.
func (r *Reconciler) changeLateCommits(tx kv.Tx, now time.Time, o *order) error {
	closing, reopening := o.lateCommits()
	return r.cases.Change(tx, now, closing, reopening, refundedInFull)
}
