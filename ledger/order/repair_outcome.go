package order

import (
	"slices"
	"strings"

	"github.com/coffer-ledger/coffer/ledger"
	"github.com/coffer-ledger/coffer/ledger/casefile"
	"github.com/coffer-ledger/coffer/ledger/internal/revision"
)

// repairOutcome returns what a repair has done to the benefit of its case, or else to the first one that it has moved.
// A caller can thus read the repair of a whole order like that of one benefit.
func repairOutcome(c call) *ledger.Result {
	first := &ledger.Result{Key: c.key()}

	for _, res := range c.benefits() {
		a := revision.Latest(res)
		if a == nil {
			continue
		}

		outcome, moved := outcomeOfRepair(c.command, a)
		result := &ledger.Result{Key: res.Key, Attempt: a.Number, Budget: a.Leg.Bucket.Budget, Outcome: outcome}

		// The correlation ID of a repair is the ID of its case.
		if strings.HasSuffix(c.command.Correlation, "/"+casefile.SubjectOf(res.Key, a.Number)) {
			return result
		}
		if moved && first.Attempt == 0 {
			first = result
		}
	}
	return first
}

// stepOfRepair maps the operation of a repair to that of its steps.
var stepOfRepair = map[ledger.Op]ledger.Op{
	ledger.OpCommitOrder:  ledger.OpCommit,
	ledger.OpReleaseOrder: ledger.OpRelease,
	ledger.OpRefundOrder:  ledger.OpReverse,
	ledger.OpUndoRefund:   ledger.OpReinstate,
}

// outcomeOfRepair returns the outcome of a repair's step on a. If it has had none, that is the state of a, with no amount.
func outcomeOfRepair(c *ledger.Command, a *ledger.Attempt) (_ ledger.Outcome, moved bool) {
	for _, rc := range slices.Backward(a.Receipts) {
		isOwn := rc.ID == c.ID || rc.ID == revision.AnonymousID(c.Order.Revision)
		tookEffect := !rc.Void && rc.Rejection == ""
		if rc.Op == stepOfRepair[c.Op] && isOwn && tookEffect {
			return rc.Outcome, true
		}
	}

	leg := &a.Leg
	return ledger.Outcome{
		State: a.State, Held: leg.Held, Committed: leg.Committed, Reversed: leg.Reversed, Expires: a.Expires, Bucket: leg.Bucket,
	}, false
}
