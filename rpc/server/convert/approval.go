package convert

import (
	"bytes"
	"encoding/json"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strconv"
	"time"

	"google.golang.org/protobuf/encoding/protojson"
	"google.golang.org/protobuf/proto"
	"google.golang.org/protobuf/types/known/durationpb"

	"github.com/coffer-ledger/coffer/ledger"
	"github.com/coffer-ledger/coffer/ledger/approval"
	"github.com/coffer-ledger/coffer/ledger/store"
	"github.com/coffer-ledger/coffer/ledger/store/coupons"
	"github.com/coffer-ledger/coffer/ledger/store/schema"
	cofferv1 "github.com/coffer-ledger/coffer/proto/gen/coffer/v1"
)

// ApprovalStates maps the states of approval requests.
var ApprovalStates = enumMap[cofferv1.ApprovalState, approval.State]{
	{cofferv1.ApprovalState_APPROVAL_STATE_OPEN, approval.Open},
	{cofferv1.ApprovalState_APPROVAL_STATE_APPROVED, approval.Approved},
	{cofferv1.ApprovalState_APPROVAL_STATE_DONE, approval.Done},
	{cofferv1.ApprovalState_APPROVAL_STATE_REJECTED, approval.Rejected},
	{cofferv1.ApprovalState_APPROVAL_STATE_EXPIRED, approval.Expired},
}

var approvalActs = enumMap[cofferv1.ApprovalAct, approval.Act]{
	{cofferv1.ApprovalAct_APPROVAL_ACT_ASKED, approval.ActSubmitted},
	{cofferv1.ApprovalAct_APPROVAL_ACT_CHANGED, approval.ActChanged},
	{cofferv1.ApprovalAct_APPROVAL_ACT_APPROVED, approval.ActApproved},
	{cofferv1.ApprovalAct_APPROVAL_ACT_REJECTED, approval.ActRejected},
	{cofferv1.ApprovalAct_APPROVAL_ACT_DONE, approval.ActExecuted},
}

var approvalOperations = enumMap[cofferv1.ApprovalOperation, ledger.Op]{
	{cofferv1.ApprovalOperation_APPROVAL_OPERATION_REFUND, ledger.OpReverse},
	{cofferv1.ApprovalOperation_APPROVAL_OPERATION_RECLAIM, ledger.OpReclaim},
	{cofferv1.ApprovalOperation_APPROVAL_OPERATION_JOB_REFUND, ledger.OpRefund},
	{cofferv1.ApprovalOperation_APPROVAL_OPERATION_FUND, ledger.OpFund},
	{cofferv1.ApprovalOperation_APPROVAL_OPERATION_DEFUND, ledger.OpDefund},
	{cofferv1.ApprovalOperation_APPROVAL_OPERATION_UPDATE, ledger.OpUpdate},
	{cofferv1.ApprovalOperation_APPROVAL_OPERATION_RESHARD, ledger.OpReshard},
	{cofferv1.ApprovalOperation_APPROVAL_OPERATION_UNFREEZE, ledger.OpUnfreeze},
	{cofferv1.ApprovalOperation_APPROVAL_OPERATION_CLOSE, ledger.OpClose},
	{cofferv1.ApprovalOperation_APPROVAL_OPERATION_ACKNOWLEDGE, ledger.OpNote},
	{cofferv1.ApprovalOperation_APPROVAL_OPERATION_UNDO_REFUND, ledger.OpReinstate},
	{cofferv1.ApprovalOperation_APPROVAL_OPERATION_LIMIT, ledger.OpLimit},
	{cofferv1.ApprovalOperation_APPROVAL_OPERATION_CHANNEL, ledger.OpChannel},
	{cofferv1.ApprovalOperation_APPROVAL_OPERATION_SETTLE_PAYMENT, ledger.OpSettlePayment},
	{cofferv1.ApprovalOperation_APPROVAL_OPERATION_COMMIT, ledger.OpCommit},
	{cofferv1.ApprovalOperation_APPROVAL_OPERATION_RELEASE, ledger.OpRelease},
	{cofferv1.ApprovalOperation_APPROVAL_OPERATION_JOB_RECLAIM, ledger.OpReclaimCharge},
	{cofferv1.ApprovalOperation_APPROVAL_OPERATION_VOID_GRANT, ledger.OpVoidGrant},
	{cofferv1.ApprovalOperation_APPROVAL_OPERATION_UPDATE_GRANT, ledger.OpUpdateGrant},
	{cofferv1.ApprovalOperation_APPROVAL_OPERATION_SET_PLAN, ledger.OpSetPlan},
	{cofferv1.ApprovalOperation_APPROVAL_OPERATION_TRANSFER_CREDITS, ledger.OpTransferCredits},
	{cofferv1.ApprovalOperation_APPROVAL_OPERATION_UNDO_VOID, ledger.OpUndoVoid},
	{cofferv1.ApprovalOperation_APPROVAL_OPERATION_CREATE_WALLET, ledger.OpCreate},
}

// ApprovalPolicyOf converts a message to an approval policy.
func ApprovalPolicyOf(tenant string, m *cofferv1.ApprovalPolicy) (approval.Policy, *ledger.Rejection) {
	p := approval.Policy{Tenant: tenant}
	for i, r := range m.GetRules() {
		validFor, rej := DurationOf(fmt.Sprintf("policy.rules[%d].valid", i), r.GetValid())
		if rej != nil {
			return p, rej
		}
		p.Rules = append(p.Rules, approval.Rule{
			Op: approvalOperations.From(r.GetOperation()), Above: r.GetAboveMinor(), Currency: r.GetCurrency(), People: int(r.GetPeople()), Valid: validFor, Roles: r.GetRoles(),
			DailyCap: r.GetDailyCapMinor(), Ceiling: r.GetCeilingMinor(),
		})
	}
	return p, nil
}

// ApprovalPolicyMessage converts a policy to a message. It returns nil if p is nil.
func ApprovalPolicyMessage(p *approval.Policy) *cofferv1.ApprovalPolicy {
	if p == nil {
		return nil
	}
	m := &cofferv1.ApprovalPolicy{Version: p.Version}
	for _, r := range p.Rules {
		m.Rules = append(m.Rules, &cofferv1.ApprovalRule{
			Operation: approvalOperations.To(r.Op), AboveMinor: r.Above, Currency: r.Currency, People: uint32(r.People), Valid: durationpb.New(r.Valid), Roles: r.Roles,
			DailyCapMinor: r.DailyCap, CeilingMinor: r.Ceiling,
		})
	}
	return m
}

// proposedValues returns the proposed field values of a request that is not a ledger command, under their API names.
func proposedValues(r *approval.Request) (values []*cofferv1.ApprovalValue) {
	var proposed proto.Message
	switch r.Command.Op {
	case ledger.OpLimit:
		if p := coupons.ProposalOf(r); p != nil {
			proposed = proposalMessage(p)
		} else if l, err := schema.DecodeLimit(r.Tenant, r.Command.ID, r.Change); err == nil {
			proposed = LimitMessage(l)
		}
	case ledger.OpChannel:
		if c, err := schema.DecodeChannel(r.Tenant, r.Command.ID, r.Change); err == nil {
			proposed = ChannelMessage(&c)
		}
	case ledger.OpWaive:
		return []*cofferv1.ApprovalValue{{Field: "waiver", Value: string(r.Change)}, {Field: "reason", Value: r.Reason()}}
	case ledger.OpSettlePayment:
		if verdict, err := schema.DecodeVerdict(r.Change); err == nil {
			proposed = &cofferv1.SettlePaymentRequest{RefundId: verdict.Refund, Result: PaymentResults.To(verdict.Result), Reason: verdict.Text}
		}
	}
	if r.Change == nil || proposed == nil {
		return nil
	}
	text, err := protojson.MarshalOptions{UseProtoNames: true}.Marshal(proposed)
	var compact bytes.Buffer // protojson varies its spaces from build to build
	err = errors.Join(err, json.Compact(&compact, text))

	fields := map[string]json.RawMessage{}
	if err = errors.Join(err, json.Unmarshal(compact.Bytes(), &fields)); err != nil {
		return nil
	}
	for _, name := range slices.Sorted(maps.Keys(fields)) {
		value := string(fields[name])
		if plain, err := strconv.Unquote(value); err == nil {
			value = plain
		}
		values = append(values, &cofferv1.ApprovalValue{Field: name, Value: value})
	}
	return values
}

// ApprovalOf converts an approval request to a message, with its state at now.
func ApprovalOf(now time.Time, r *approval.Request, subject store.Subject) *cofferv1.Approval {
	c := &r.Command
	m := &cofferv1.Approval{
		ApprovalId: r.ID, Version: r.Version, State: ApprovalStates.To(r.Status(now)), Operation: approvalOperations.To(c.Op),
		OrderId: c.Key.Order, BenefitKey: c.Key.Benefit, Attempt: c.Attempt, Budget: r.Budget.String(), Id: c.ID, AmountMinor: r.Amount, TotalMinor: r.Total, Currency: r.Currency,
		Policy: ApprovalPolicyMessage(r.Policy), Proposers: r.Proposers, People: uint32(r.Needs()), Approvers: r.Approvers(), ExpireTime: Timestamp(r.Expires),
	}
	m.Offer, m.NewOffer = offersOf(r, subject)
	if c.Op == ledger.OpCreate {
		m.Budget = c.Budget.String()
	}
	if c.Stage != 0 { // a total that lowers its charge
		m.Operation = approvalOperations.To(ledger.OpRefund)
	}
	if c.Op.OnOrder() || c.Op == ledger.OpWaive {
		m.Operation, m.Attempt = approvalOperations.To(c.ApprovedAs()), 0
	}
	switch {
	case c.Op.Administrative():
		m.Values = proposedValues(r)
		for _, v := range m.Values {
			if v.Field == "currency" { // the currency of a limit's maximum
				m.Currency = v.Value
			}
		}
	case r.Policy == nil:
		for _, v := range c.Values() {
			m.Values = append(m.Values, &cofferv1.ApprovalValue{Field: v.Field, Value: v.Value})
		}
	}
	for _, l := range r.Story {
		m.Story = append(m.Story, &cofferv1.ApprovalEvent{Time: Timestamp(l.At), Act: approvalActs.To(l.Act), Person: l.Person, AmountMinor: l.Amount, Reason: l.Text})
	}
	return m
}
