package views

import (
	"cmp"
	"fmt"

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

var actText = map[approval.Act]string{
	approval.ActSubmitted: "requested approval of", approval.ActChanged: "changed", approval.ActApproved: "approved", approval.ActRejected: "rejected",
}

// describeApproval returns text such as "ben approved refund r-1 of 40.00 BRL (request 0196…): item was damaged".
func describeApproval(req *approval.Request, line *approval.Line) string {
	command := describeCommand(&schema.Calls{CallKey: schema.CallKey{Op: req.Command.Op, ID: req.Command.ID}})
	actor := cmp.Or(line.Person, "an unknown user")
	if line.Person == "" && line.Act == approval.ActRejected {
		actor = "the ledger"
	}
	text := fmt.Sprintf("%s %s %s of %s (request %s)", actor, actText[line.Act], command, formatMoney(line.Amount, req.Currency), req.ID)
	if line.Text != "" {
		text += ": " + line.Text
	}
	return text
}
