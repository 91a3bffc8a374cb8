package views

import (
	"cmp"
	"fmt"

	"github.com/coffer-ledger/coffer/ledger"
	"github.com/coffer-ledger/coffer/ledger/approval"
	"github.com/coffer-ledger/coffer/ledger/kv"
	"github.com/coffer-ledger/coffer/ledger/store/schema"
)

// approvalEvents returns the events of an order's approval requests.
func (s *Views) approvalEvents(r kv.Reader, tenant, order string) ([]TimelineEvent, error) {
	rows, _, err := r.Range(s.keys.ApprovalsOf(tenant, order).All(), kv.RangeOptions{Limit: maxExplained}).Wait()
	if err != nil {
		return nil, err
	}
	requests, err := schema.Approvals.ResolveAll(s.keys, r, rows)
	var out []TimelineEvent
	for n := range requests {
		req := &requests[n]
		for i := range req.Story {
			if req.Story[i].Act == approval.ActExecuted {
				continue // the timeline shows the execution through the command's receipt
			}
			out = append(out, TimelineEvent{Time: req.Story[i].At, About: "approval", AboutID: req.ID, Text: describeApproval(req, &req.Story[i])})
		}
	}
	return out, err
}

// actFormats take the person and what was requested. A request also changes without its person's doing: a write-off of 180 is
// approved after 100 were collected, and Coffer asks again for 80.
var actFormats = map[approval.Act]string{
	approval.ActSubmitted: "%s requested approval of %s",
	approval.ActChanged:   "the request of %s now needs approval of %s",
	approval.ActApproved:  "%s approved %s",
	approval.ActRejected:  "%s rejected %s",
}

// describeApproval returns text such as "ben approved refund r-1 of 40.00 BRL (request 0196…): item was damaged".
func describeApproval(req *approval.Request, line *approval.Line) string {
	actor := cmp.Or(line.Person, "an unknown user")
	if line.Person == "" && line.Act == approval.ActRejected {
		actor = "the ledger"
	}

	requested := describeRequested(req, formatMoney(line.Amount, req.Currency))
	text := fmt.Sprintf(actFormats[line.Act], actor, requested) + " (request " + req.ID + ")"
	if line.Text != "" {
		text += ": " + line.Text
	}
	return text
}

// describeRequested names what a request is for, with its amount.
func describeRequested(req *approval.Request, amount string) string {
	c := &req.Command
	refund := &ledger.RefundRequest{}
	if c.Op == ledger.OpRefundOrder {
		refund = c.Order.Refund
	}

	// Goods of 100 with a coupon of 10 are approved as 100, although their return is 90 to the customer.
	worth := ", worth " + amount + " including any discounts"

	switch {
	case c.Op == ledger.OpWaive && string(req.Change) == approval.WriteOff:
		return "a write-off of " + amount
	case c.Op == ledger.OpWaive:
		return "accepting a shortfall of " + amount
	case refund.NeverReceived:
		return "undoing the collection " + refund.Payment + " of " + amount
	case refund.Reversal:
		return "a reversal of payment " + refund.Payment + ", which returns benefits of " + amount
	case refund.Goodwill > 0:
		return "goodwill of " + amount
	case len(refund.Lines) > 0:
		return "a return of " + describeUnits(refund.Lines) + worth
	case refund.Everything:
		return "a return of everything" + worth
	default:
		return describeCommand(&schema.Calls{CallKey: schema.CallKey{Op: c.Op, ID: c.ID}}) + " of " + amount
	}
}
