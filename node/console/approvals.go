package console

import (
	"cmp"
	"slices"
	"strconv"
	"strings"

	"golang.org/x/sync/errgroup"

	"github.com/coffer-ledger/coffer/ledger/money"
	cofferv1 "github.com/coffer-ledger/coffer/proto/gen/coffer/v1"
	"github.com/coffer-ledger/coffer/rpc/server/auth"
)

// approvalStates lists the state filters. The filter for open requests also matches approved ones.
var approvalStates = []cofferv1.ApprovalState{
	cofferv1.ApprovalState_APPROVAL_STATE_OPEN, cofferv1.ApprovalState_APPROVAL_STATE_DONE,
	cofferv1.ApprovalState_APPROVAL_STATE_REJECTED, cofferv1.ApprovalState_APPROVAL_STATE_EXPIRED,
}

// approvalsData is the template data of the approval list.
type approvalsData struct {
	State  string
	States []link
	listPage[approvalRow]
}

func (v *visit) approvalList() (*page, error) {
	chosen, states := tabs(v, approvalStates, "approvals")
	d := &approvalsData{State: enumLabel(chosen), States: states}
	res, err := v.approvals.ListApprovals(v.ctx, &cofferv1.ListApprovalsRequest{State: chosen, PageSize: pageSize, PageToken: v.arg("page")})
	if err != nil {
		return nil, err
	}
	rows := make([]approvalRow, len(res.GetApprovals()))
	var g errgroup.Group
	g.SetLimit(maxConcurrentCalls)
	for i, r := range res.GetApprovals() {
		g.Go(func() error { return rows[i].load(v, r) })
	}
	d.listPage = newListPage(v, rows, res.GetNextPageToken())
	return &page{Title: "Approvals", Area: "Approvals", Name: "approvals", Data: d, CLI: "coffer approval list --state " + enumLabel(chosen)}, g.Wait()
}

// approvalData is the template data of the approval page.
type approvalData struct {
	approvalRow
	// MayApprove and MayReject consider both the user's roles and the request's rule.
	MayApprove, MayReject bool
	// MayWithdraw is set if the user has proposed a request that is open, or whose rejection still holds.
	MayWithdraw bool
	// Customer is whom the request concerns, if that is known and the user may see customers.
	Customer string
	// Campaign is nil unless the request is about a campaign.
	Campaign *requestedCampaign
	// Terms lists the request's details.
	Terms []labeledText
	// Offers has the sentences of a request about a campaign or a code.
	Offers []labeledText
}

// Verb says what a person did. The API calls a withdrawal a rejection by the requester.
func (d *approvalData) Verb(e *cofferv1.ApprovalEvent) string {
	if e.GetAct() == cofferv1.ApprovalAct_APPROVAL_ACT_REJECTED && slices.Contains(d.GetProposers(), e.GetPerson()) {
		return "Withdrawn"
	}
	return capitalize(enumLabel(e.GetAct()))
}

func (v *visit) loadApproval() (*cofferv1.Approval, error) {
	res, err := v.approvals.GetApproval(v.ctx, &cofferv1.GetApprovalRequest{ApprovalId: v.arg("id")})
	return res.GetApproval(), err
}

func (v *visit) approval() (*page, error) {
	res, err := v.approvals.GetApproval(v.ctx, &cofferv1.GetApprovalRequest{ApprovalId: v.arg("id")})
	if err != nil {
		return nil, err
	}
	r := res.GetApproval()
	d := &approvalData{Offers: requestOffers(r)}
	if err := d.load(v, r); err != nil {
		return nil, err
	}

	if d.Customer, err = v.requestCustomer(r); err != nil {
		return nil, err
	}

	if d.Campaign, err = v.requestCampaign(r); err != nil {
		return nil, err
	}

	d.MayApprove = v.Can("approve") && !res.GetApproveDenied()
	mayEnd, isOwn := v.Can("reject") && !res.GetRejectDenied(), slices.ContainsFunc(r.GetProposers(), v.isUser)
	d.MayReject = mayEnd && !isOwn
	d.MayWithdraw = mayEnd && isOwn && (d.Open || res.GetBlocksCaller())
	if r.GetTotalMinor() != r.GetAmountMinor() {
		d.Terms = append(d.Terms, labeledText{"Including earlier amounts", money.Text(r.GetTotalMinor(), r.GetCurrency())})
	}
	if d.Campaign == nil {
		d.Terms = append(d.Terms, labeledText{"Campaign or wallet", r.GetBudget()})
	}
	d.Terms = append(d.Terms, labeledText{"Reference", requestReference(r)})
	d.Terms = append(d.Terms, requestTerms(r, cmp.Or(r.GetCurrency(), d.Case.GetCurrency()))...)
	if p := r.GetPolicy(); p != nil && len(p.GetRules()) == 0 {
		d.Terms = append(d.Terms, labeledText{"Rules", "none: only the requests of proposers need approval"})
	}
	for _, rule := range r.GetPolicy().GetRules() {
		d.Terms = append(d.Terms, labeledText{"Rule", ruleText(rule)})
	}
	return &page{Title: d.Summary, Area: "Approvals", Name: "approval", Data: d, CLI: "coffer approval get " + shellQuote(r.GetApprovalId())}, nil
}

// ruleText describes an approval rule.
func ruleText(r *cofferv1.ApprovalRule) string {
	text := enumLabel(r.GetOperation())
	if r.GetAboveMinor() > 0 {
		text += " above " + money.Text(r.GetAboveMinor(), r.GetCurrency())
	} else if r.GetCurrency() != "" {
		text += " in " + r.GetCurrency()
	}
	if n := r.GetDailyCapMinor(); n > 0 {
		text += " or " + money.Text(n, r.GetCurrency()) + " per person and day"
	}
	if n := r.GetCeilingMinor(); n > 0 {
		text += ", never above " + money.Text(n, r.GetCurrency())
	}
	return text + ": " + count(r.GetPeople(), "approval", "approvals") + " (" + cmp.Or(strings.Join(r.GetRoles(), " or "), "approver or operator") +
		") within " + compactDuration(r.GetValid().AsDuration())
}

// approvalForm returns the base confirmation page for an approval request.
func (v *visit) approvalForm(verb string) (*confirmation, *cofferv1.Approval, error) {
	r, err := v.loadApproval()
	if err != nil {
		return nil, nil, err
	}

	var row approvalRow
	if err := row.load(v, r); err != nil {
		return nil, nil, err
	}

	form := &confirmation{
		Title: verb + " request", Area: "Approvals", Button: verb, Back: v.To("approval", "id", r.GetApprovalId()),
		Text:   row.Summary + ", requested by " + cmp.Or(strings.Join(r.GetProposers(), " and "), "an unknown user") + ".",
		Fields: []field{{Name: "seen", Value: v.argOr("seen", strconv.FormatUint(r.GetVersion(), 10)), Hidden: true}},
	}

	customer, err := v.requestCustomer(r)
	if err != nil {
		return nil, nil, err
	}
	if customer != "" {
		form.Summary = []labeledText{{"Customer", customer}}
	}
	form.Summary = append(form.Summary, requestOffers(r)...)

	campaign, err := v.requestCampaign(r)
	if err != nil {
		return nil, nil, err
	}
	if campaign != nil {
		form.Summary = append(form.Summary, campaign.Terms...)
	}

	if row.Case != nil {
		form.Text += " " + row.Repair
	}
	if row.ShowsAmount() {
		form.Button += " " + money.Text(r.GetAmountMinor(), r.GetCurrency())
	}
	return form, r, nil
}

// reviewedVersion returns the version of the approval request that the user saw before choosing the action.
func (v *visit) reviewedVersion() uint64 {
	n, _ := strconv.ParseUint(v.arg("seen"), 10, 64) // on error n is 0, which the server rejects
	return n
}

func (v *visit) confirmApprove() (*confirmation, error) {
	form, r, err := v.approvalForm("Approve")
	if err != nil {
		return nil, err
	}
	reason := reasonField(v, "Saved with the request")
	reason.Optional = true
	form.Fields = append(form.Fields, reason)
	switch r.GetOperation() {
	case cofferv1.ApprovalOperation_APPROVAL_OPERATION_UNSPECIFIED, cofferv1.ApprovalOperation_APPROVAL_OPERATION_LIMIT,
		cofferv1.ApprovalOperation_APPROVAL_OPERATION_CHANNEL, cofferv1.ApprovalOperation_APPROVAL_OPERATION_SETTLE_PAYMENT:
		return form, nil // no balance changes, so there is no preview
	}
	if waiverOf(r) != "" {
		return form, nil
	}

	var reservation *cofferv1.Reservation
	if r.GetBenefitKey() != "" {
		if reservation, err = v.reservationOf(r.GetOrderId(), r.GetBenefitKey(), strconv.FormatUint(uint64(r.GetAttempt()), 10)); err != nil {
			return nil, err
		}
	}
	if err := v.preview(form, reservation, &cofferv1.PreviewRequest{Of: &cofferv1.PreviewRequest_ApprovalId{ApprovalId: r.GetApprovalId()}}); err != nil {
		problem := userErrorOf(err)
		form.Error = &problem
	}
	return form, nil
}

func (v *visit) approve() (string, error) {
	res, err := v.approvals.Approve(v.ctx, &cofferv1.ApproveRequest{ApprovalId: v.arg("id"), Version: v.reviewedVersion(), Reason: v.arg("reason")})
	return v.successURL(err, "approval", "id", v.arg("id"), "unconfirmed", unconfirmed(res.GetRegions()))
}

// isUser reports whether a name in a request is the user's.
func (v *visit) isUser(name string) bool {
	person, _, _ := strings.Cut(name, "/") // an API key acts as PERSON/KEY
	return person == auth.HolderIn(v.ctx)
}

func (v *visit) confirmWithdraw() (*confirmation, error) {
	form, _, err := v.approvalForm("Withdraw")
	if err == nil {
		form.Button = "Withdraw request"
		form.Text += " Once it is withdrawn, you can ask for the same again."
		form.Fields = append(form.Fields, reasonField(v, "Saved with the request"))
	}
	return form, err
}

func (v *visit) confirmReject() (*confirmation, error) {
	form, _, err := v.approvalForm("Reject")
	if err == nil {
		form.Danger, form.Fields = true, append(form.Fields, reasonField(v, "Shown to the requester"))
	}
	return form, err
}

func (v *visit) reject() (string, error) {
	_, err := v.approvals.Reject(v.ctx, &cofferv1.RejectRequest{ApprovalId: v.arg("id"), Version: v.reviewedVersion(), Reason: v.arg("reason")})
	return v.successURL(err, "approval", "id", v.arg("id"))
}
