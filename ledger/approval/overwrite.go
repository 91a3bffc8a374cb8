package approval

import (
	"bytes"
	"fmt"
	"time"

	"github.com/coffer-ledger/coffer/ledger"
)

// A request to change settings holds their whole new value, although its proposer may have named only a part. So two
// requests that wait at once must not both be based on the old value.

// wholeValues are the settings of a budget that an update sends whole.
const wholeValues = ledger.ChangeLimits | ledger.ChangeDiscount | ledger.ChangeOverCommit | ledger.ChangeAlertSpent | ledger.ChangeAlertDry

// outdated is the reason that is recorded when an update ends because its budget has changed.
const outdated = "the campaign or wallet has changed since, and the request could undo that; submit it again"

// checkOverwrite rejects incoming if it would lose a change. r is the stored request with its ID. If a request is returned,
// it replaces r.
func (r *Request) checkOverwrite(now time.Time, incoming *Request) (*Request, *ledger.Rejection) {
	switch {
	case !r.IsWaiting(now):
		return nil, nil

	// Ana asks for an exception for Ann, and Cem for one for Bob. His request would take the place of hers.
	case r.changesSettings() && !r.hasSameSettings(incoming):
		return nil, &ledger.Rejection{
			Code: ledger.ApprovalIllegalState, State: Open.String(), Approval: r.ID,
			Message: fmt.Sprintf("request %s, with another change of these settings, is waiting for approval", r.ID),
			Instead: fmt.Sprintf("have it approved, rejected or withdrawn (coffer approval get %s), and then repeat this", r.ID),
		}

	// A discount of 10 % has come to exclude sale goods, while 15 % was waiting. That request would include them again.
	case r.isOutdatedUpdate(incoming):
		return r.End(now, outdated), &ledger.Rejection{
			Code: ledger.BudgetChanged, Approval: r.ID,
			Message: fmt.Sprintf("budget %s has changed since request %s was submitted", r.Budget, r.ID),
		}
	}
	return nil, nil
}

// changesSettings reports whether the request is for the policy, a limit, a code or a channel. Each has one request.
func (r *Request) changesSettings() bool {
	return r.Policy != nil || r.Command.Op == ledger.OpLimit || r.Command.Op == ledger.OpChannel
}

func (r *Request) hasSameSettings(other *Request) bool {
	if r.Policy != nil {
		return r.Policy.canonical() == other.Policy.canonical()
	}
	return bytes.Equal(r.Change, other.Change)
}

func (r *Request) isOutdatedUpdate(incoming *Request) bool {
	c := &r.Command
	sendsWholeValue := c.Op == ledger.OpUpdate && c.Changes&wholeValues != 0
	return sendsWholeValue && r.Subject != incoming.Subject && bytes.Equal(c.Canonical(), incoming.Command.Canonical())
}
