package convert

import (
	"cmp"
	"time"

	"google.golang.org/protobuf/proto"
	"google.golang.org/protobuf/types/known/durationpb"

	"github.com/coffer-ledger/coffer/ledger"
	"github.com/coffer-ledger/coffer/ledger/coupon"
	"github.com/coffer-ledger/coffer/ledger/store/coupons"
	cofferv1 "github.com/coffer-ledger/coffer/proto/gen/coffer/v1"
	"github.com/coffer-ledger/coffer/rpc/discount"
)

var (
	codeKinds = enumMap[cofferv1.CodeKind, coupon.Kind]{
		{cofferv1.CodeKind_CODE_KIND_SHARED, coupon.Shared},
		{cofferv1.CodeKind_CODE_KIND_UNIQUE, coupon.Unique},
		{cofferv1.CodeKind_CODE_KIND_GIFT_CARD, coupon.GiftCard},
	}
	codeStates = enumMap[cofferv1.CodeState, coupon.State]{
		{cofferv1.CodeState_CODE_STATE_IN_STOCK, coupon.InStock},
		{cofferv1.CodeState_CODE_STATE_ACTIVE, coupon.Active},
		{cofferv1.CodeState_CODE_STATE_EXPIRED, coupon.Expired},
		{cofferv1.CodeState_CODE_STATE_REVOKED, coupon.Revoked},
	}
	codeBatchKinds = enumMap[cofferv1.CodeBatchKind, coupon.BatchKind]{
		{cofferv1.CodeBatchKind_CODE_BATCH_KIND_GENERATE, coupon.Generate},
		{cofferv1.CodeBatchKind_CODE_BATCH_KIND_IMPORT, coupon.Import},
		{cofferv1.CodeBatchKind_CODE_BATCH_KIND_ISSUE, coupon.Issue},
	}
	codeBatchStates = enumMap[cofferv1.CodeBatchState, coupon.BatchState]{
		{cofferv1.CodeBatchState_CODE_BATCH_STATE_UPLOADING, coupon.Uploading},
		{cofferv1.CodeBatchState_CODE_BATCH_STATE_RUNNING, coupon.Running},
		{cofferv1.CodeBatchState_CODE_BATCH_STATE_COMPLETED, coupon.Completed},
		{cofferv1.CodeBatchState_CODE_BATCH_STATE_CANCELLING, coupon.Cancelling},
		{cofferv1.CodeBatchState_CODE_BATCH_STATE_CANCELLED, coupon.Cancelled},
		{cofferv1.CodeBatchState_CODE_BATCH_STATE_FAILED, coupon.Failed},
	}
)

// CodeKind converts the kind of a code.
func CodeKind(k coupon.Kind) cofferv1.CodeKind { return codeKinds.To(k) }

// CodeRequestOf converts a CreateCode request.
func CodeRequestOf(tenant string, m *cofferv1.CreateCodeRequest) (coupon.Request, *ledger.Rejection) {
	terms, r := CodeTermsOf(m.GetTerms())
	return coupon.Request{
		Budget: ledger.ParseBudget(tenant, m.GetBudget()), Text: m.GetCode(), Key: m.GetIdempotencyKey(), Pattern: m.GetPattern(),
		Kind: codeKinds.From(m.GetKind()), Holder: m.GetCustomer(), Terms: terms, AllRegions: m.GetAllRegions(),
	}, r
}

// ClaimOf converts a ClaimCode request.
func ClaimOf(tenant string, m *cofferv1.ClaimCodeRequest) coupon.ClaimRequest {
	return coupon.ClaimRequest{
		Budget: ledger.ParseBudget(tenant, m.GetBudget()), Customer: m.GetCustomer(),
		Claim: coupon.Claim{Key: m.GetIdempotencyKey(), RuleVersion: m.GetEligibility().GetRuleVersion(), Inputs: m.GetEligibility().GetInputs()},
	}
}

// CodeTermsOf converts the terms of a code.
func CodeTermsOf(m *cofferv1.CodeTerms) (coupon.Terms, *ledger.Rejection) {
	t := coupon.Terms{Uses: m.GetUses(), PerCustomer: m.GetUsesPerCustomer(), ClaimLimit: m.GetClaimsPerCustomer(), Events: m.GetEvents(), Payload: m.GetPayload()}
	if m != nil && m.Uses != nil && t.Uses == 0 {
		t.Uses = coupon.NoUses // distinguishes an explicit 0 from an unset field
	}
	t.Fold, t.NoClaims = m.GetFold(), m.GetNoClaims()
	if m.GetPayloadInherited() { // the terms were copied from a response
		t.Payload = ""
	}
	var r [4]*ledger.Rejection
	t.Starts, r[0] = TimeOf("terms.start_time", m.GetStartTime())
	t.Ends, r[1] = TimeOf("terms.end_time", m.GetEndTime())
	t.ValidFor, r[2] = DurationOf("terms.valid_for", m.GetValidFor())
	t.Notice, r[3] = DurationOf("terms.notice", m.GetNotice())
	if bad := cmp.Or(r[2], r[3]); bad != nil {
		bad.Limit = "0s to " + coupon.MaxValidity.String()
	}
	return t, cmp.Or(r[:]...)
}

// CodeRowsOf converts uploaded rows. The argument offset is the number of rows uploaded earlier.
func CodeRowsOf(offset int64, all []*cofferv1.CodeRow) []coupon.Row {
	rows := make([]coupon.Row, len(all))
	for i, m := range all {
		position := uint32(offset + int64(i) + 1)
		rows[i] = coupon.Row{Text: m.GetCode(), Customer: m.GetCustomer(), Line: cmp.Or(m.GetLine(), position)}
	}
	return rows
}

func codeTermsMessage(t *coupon.Terms) *cofferv1.CodeTerms {
	optional := func(d time.Duration) *durationpb.Duration {
		if d == 0 {
			return nil
		}
		return durationpb.New(d)
	}
	return &cofferv1.CodeTerms{
		Uses: new(t.Uses), UsesPerCustomer: t.PerCustomer, StartTime: Timestamp(t.Starts), EndTime: Timestamp(t.Ends), ValidFor: optional(t.ValidFor),
		Notice: optional(t.Notice), ClaimsPerCustomer: t.ClaimLimit, Events: t.Events, Payload: t.Payload,
		Fold: t.Fold, NoClaims: t.NoClaims,
	}
}

// CodeState returns a code's state in the API, which reports a fully used code as USED.
func CodeState(v *coupons.View) cofferv1.CodeState {
	if v.State.Live() && v.Suspended() {
		return cofferv1.CodeState_CODE_STATE_PAUSED
	}
	if v.State != coupon.Revoked && v.UsedUp(v.Used) {
		return cofferv1.CodeState_CODE_STATE_USED
	}
	return codeStates.To(v.State)
}

// CouponMessage converts a code to a message. Unless reveal is set, it masks the text of a unique code or gift card,
// which anyone who knows the text could redeem.
func CouponMessage(v *coupons.View, reveal bool) *cofferv1.Coupon {
	m := &cofferv1.Coupon{
		CodeId: v.ID, Code: v.Text, Budget: v.Budget.String(), Kind: codeKinds.To(v.Kind), State: CodeState(v), Terms: codeTermsMessage(&v.Terms), Used: v.Used,
		Customer: v.Holder, AssignTime: Timestamp(v.Assigned), ClaimKey: v.Claim.Key, ExpireTime: Timestamp(v.End()), BatchId: v.Batch,
		CreateTime: Timestamp(v.Created), Reason: v.Reason,
		Paused: v.Paused, BatchPaused: v.BatchPaused, SuccessorId: v.Successor, AllRegions: v.AllRegions, Copied: v.Copied,
		Exceptions: ExceptionMessages(v.CustomerLimit().Exceptions),
	}
	if v.Kind != coupon.GiftCard {
		m.Discount = discount.OfCode(v.Payload, v.CampaignDiscount)
		m.Terms.Payload, m.Terms.PayloadInherited = discount.ShownPayload(v.Payload, v.CampaignDiscount)
	}
	if !reveal {
		m.Code, m.Masked = v.Masked(), v.Kind != coupon.Shared
	}
	if v.Claim.RuleVersion != "" || v.Claim.Inputs != "" {
		m.Eligibility = &cofferv1.Eligibility{RuleVersion: v.Claim.RuleVersion, Inputs: v.Claim.Inputs}
	}
	return m
}

// CodeBatchMessage converts a batch of codes to a message.
func CodeBatchMessage(b *coupon.Batch) *cofferv1.CodeBatch {
	m := &cofferv1.CodeBatch{
		BatchId: b.ID, Budget: b.Budget.String(), Kind: codeBatchKinds.To(b.Kind), State: codeBatchStates.To(b.State), Count: b.Count,
		Uploaded: b.Uploaded, Done: b.Done, Revoked: b.Revoked, Pattern: b.Pattern, Terms: codeTermsMessage(&b.Terms),
		CreateTime: Timestamp(b.Created), EndTime: Timestamp(b.Ended), Reason: b.Reason, Paused: b.Paused,
	}
	m.Terms.NoClaims = b.NoClaims
	if b.Updating {
		m.State = cofferv1.CodeBatchState_CODE_BATCH_STATE_RUNNING
	}
	return m
}

// CodeChangeOf converts an UpdateCode request.
func CodeChangeOf(m *cofferv1.UpdateCodeRequest) (coupon.Change, *ledger.Rejection) {
	ch := coupon.Change{
		Uses: m.Uses, PerCustomer: m.UsesPerCustomer, Payload: m.Payload, Paused: m.Paused,
		Exceptions: ExceptionsOf(m.GetExceptions()), ExpectedPayload: m.ExpectedPayload,
	}
	if m.GetForever() && m.EndTime != nil {
		return ch, ledger.Invalid("forever", "true", "either forever or end_time", "cannot be combined with end_time")
	}
	starts, badStart := TimeOf("start_time", m.GetStartTime())
	ends, badEnd := TimeOf("end_time", m.GetEndTime())
	if m.StartTime != nil {
		ch.Starts = &starts
	}
	if m.EndTime != nil && ends.Unix() == 0 { // it would be stored as no end
		badEnd = ledger.Invalid("end_time", ends.Format(time.RFC3339), "a later time, or forever", "is too early")
	}
	if m.EndTime != nil || m.GetForever() {
		ch.Ends = &ends
	}
	return ch, cmp.Or(badStart, badEnd)
}

// proposalMessage returns the request that a proposal came from.
func proposalMessage(p *coupons.Proposal) proto.Message {
	if p.BatchID != "" {
		return &cofferv1.UpdateCodeBatchRequest{BatchId: p.BatchID, Paused: p.Paused, NoClaims: p.NoClaims}
	}
	m := &cofferv1.UpdateCodeRequest{
		CodeId: p.CodeID, Uses: p.Uses, UsesPerCustomer: p.PerCustomer, Payload: p.Payload, Paused: p.Paused,
		Exceptions: ExceptionMessages(p.Exceptions),
	}
	if p.Starts != nil {
		m.StartTime = Timestamp(*p.Starts)
	}
	if p.Ends != nil {
		m.EndTime, m.Forever = Timestamp(*p.Ends), p.Ends.IsZero()
	}
	return m
}
