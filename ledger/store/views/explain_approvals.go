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
		q := &requests[n]
		for i := range q.Story {
			if q.Story[i].Act == approval.ActExecuted {
				continue // the command's receipt covers this
			}
			out = append(out, TimelineEvent{Time: q.Story[i].At, About: "approval", AboutID: q.ID, Text: describeApproval(q, &q.Story[i])})
		}
	}
	return out, err
}

var actText = map[approval.Act]string{
	approval.ActSubmitted: "requested approval of", approval.ActChanged: "changed", approval.ActApproved: "approved", approval.ActRejected: "rejected",
}

// describeApproval returns text such as "ben approved refund r-1 of 40.00 BRL (request 0196…): item was damaged".
func describeApproval(q *approval.Request, l *approval.Line) string {
	command := describeCommand(&schema.Calls{CallKey: schema.CallKey{Op: q.Command.Op, ID: q.Command.ID}})
	actor := cmp.Or(l.Person, "an unknown user")
	if l.Person == "" && l.Act == approval.ActRejected {
		actor = "the ledger"
	}
	text := fmt.Sprintf("%s %s %s of %s (request %s)", actor, actText[l.Act], command, formatMoney(l.Amount, q.Currency), q.ID)
	if l.Text != "" {
		text += ": " + l.Text
	}
	return text
}
