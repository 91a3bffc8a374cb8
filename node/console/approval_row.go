package console

import (
	cofferv1 "github.com/coffer-ledger/coffer/proto/gen/coffer/v1"
)

// maxRepairCandidates bounds the cases that are read for one request.
const maxRepairCandidates = 8

// approvalRow is an approval request with a one-line summary.
type approvalRow struct {
	*cofferv1.Approval
	Summary string
	// Open is true if the request is open, or is approved but not yet carried out.
	Open bool
	// Case is the case that an open request would repair, if the user may see it. Repair is the case's description of that.
	Case   *cofferv1.Case
	Repair string
}

// ShowsAmount is false for the repair of a whole order. One that records a payment of 95.00 has the amount of its
// discounts, such as 18.00.
func (row *approvalRow) ShowsAmount() bool {
	isRepair := row.Case != nil || row.GetOperation() == cofferv1.ApprovalOperation_APPROVAL_OPERATION_RECLAIM
	ofWholeOrder := row.GetOrderId() != "" && row.GetBenefitKey() == ""
	return row.GetAmountMinor() > 0 && (!isRepair || !ofWholeOrder)
}

// AmountNote says what the amount counts, where that is not what the customer gets or pays.
func (row *approvalRow) AmountNote() string {
	isReturn := requestHas(row.Approval, "lines") || requestHas(row.Approval, "everything")

	switch {
	case row.GetAmountMinor() == 0, requestHas(row.Approval, "never_received"):
		return ""
	case !row.ShowsAmount():
		return "moved by the repair"
	case requestHas(row.Approval, "reversal"):
		return "of discounts and credit"
	case isReturn && row.GetBenefitKey() == "":
		return "including any discounts"
	default:
		return ""
	}
}

func (row *approvalRow) load(v *visit, r *cofferv1.Approval) error {
	row.Approval, row.Summary = r, approvalSummary(r)
	row.Open = isWaiting(r)
	if !row.Open || r.GetOrderId() == "" || !v.CanSee("cases") {
		return nil
	}

	open, err := v.caseService.ListCases(v.ctx, &cofferv1.ListCasesRequest{
		OrderId: r.GetOrderId(), State: cofferv1.CaseState_CASE_STATE_OPEN, PageSize: maxRepairCandidates,
	})
	for _, c := range open.GetCases() {
		if row.Case != nil || c.GetKind() == "APPROVAL_ASKED" {
			continue
		}

		res, err := v.caseService.GetCase(v.ctx, &cofferv1.GetCaseRequest{CaseId: c.GetCaseId()})
		if err != nil {
			return err
		}
		row.matchCase(res)
	}
	return err
}

// isWaiting reports whether a request, which may be nil, can still take effect.
func isWaiting(r *cofferv1.Approval) bool {
	return r.GetState() == cofferv1.ApprovalState_APPROVAL_STATE_OPEN || r.GetState() == cofferv1.ApprovalState_APPROVAL_STATE_APPROVED
}

// matchCase takes the case's description if its repair has led to this request.
func (row *approvalRow) matchCase(res *cofferv1.GetCaseResponse) {
	isRepair := res.GetRepair() != nil && waiverOf(row.Approval) == ""
	if !isRepair || res.GetApprovalId() != row.GetApprovalId() {
		return
	}

	row.Case, row.Repair = res.GetCase(), capitalize(res.GetRepairText())+"."
	if res.GetApprovalDiffers() {
		row.Repair += " The request differs from this suggestion, so check its terms."
	}
}
