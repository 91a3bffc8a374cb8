package console

import (
	"cmp"
	"strings"
	"time"

	cofferv1 "github.com/coffer-ledger/coffer/proto/gen/coffer/v1"
)

// requestedCampaign is the campaign that a request is about. Terms is set if the request is for its funds.
type requestedCampaign struct {
	ID    string
	Terms []labeledText
}

// requestCampaign returns nil if the request is about no campaign that the user may see.
func (v *visit) requestCampaign(r *cofferv1.Approval) (*requestedCampaign, error) {
	if r.GetBudget() == "" || r.GetOrderId() != "" {
		return nil, nil
	}

	b, err := v.getCampaign(r.GetBudget())
	if err != nil || b.GetKind() == cofferv1.BudgetKind_BUDGET_KIND_WALLET {
		return nil, ignoreElsewhere(err)
	}

	campaign := &requestedCampaign{ID: b.GetBudget()}
	if r.GetOperation() != cofferv1.ApprovalOperation_APPROVAL_OPERATION_FUND {
		return campaign, nil
	}

	rows, err := v.limitRows(b.GetLimits())
	limits := make([]string, len(rows))
	for i, l := range rows {
		limits[i] = cmp.Or(l.Text, l.Name)
	}
	campaign.Terms = append([]labeledText{limitsTerm(limits)}, scheduleTerms(b, v.zone)...)
	return campaign, ignoreFailedLookup(err)
}

func limitsTerm(limits []string) labeledText {
	return labeledText{"Limits", cmp.Or(strings.Join(limits, ", "), "none besides the budget")}
}

// scheduleTerms describes the start and the end of a campaign.
func scheduleTerms(b *cofferv1.Budget, zone *time.Location) []labeledText {
	return []labeledText{
		{"Starts", cmp.Or(displayTime(b.GetStartTime(), zone), "now")},
		{"Ends", cmp.Or(displayTime(b.GetEndTime(), zone), "never")},
	}
}
