package approval

import (
	"fmt"
	"time"

	"github.com/coffer-ledger/coffer/ledger"
)

// CheckEnteredReturn rejects the new return c, which a person has entered, while another refund of its order waits.
// requests holds the requests of that order.
//
// A customer sends back one of two hats. Ana asks for the refund of 30, and so does Ben, because the order still shows both
// hats. Their requests have different IDs, so approving both would refund 60. If the other hat has come back too, Ben
// enters it once Ana's request is decided.
func CheckEnteredReturn(now time.Time, c *ledger.Command, requests []Request) *ledger.Rejection {
	var other *Request
	for i := range requests {
		switch r := &requests[i]; {
		case r.Command.Op != ledger.OpRefundOrder || !r.IsWaiting(now):
		case r.Command.ID == c.ID: // c has passed this check, and is now repeated or approved
			return nil
		default:
			other = r
		}
	}
	if other == nil {
		return nil
	}

	return &ledger.Rejection{
		Code: ledger.ApprovalIllegalState, State: Open.String(), Approval: other.ID,
		Message: fmt.Sprintf("request %s, with another refund of this order, is waiting for approval", other.ID),
		Instead: fmt.Sprintf("have it approved, rejected or withdrawn (coffer approval get %s), and then enter what is still missing", other.ID),
	}
}
