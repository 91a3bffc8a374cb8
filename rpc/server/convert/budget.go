package convert

import (
	"time"

	"google.golang.org/protobuf/types/known/durationpb"
	"google.golang.org/protobuf/types/known/timestamppb"

	"github.com/coffer-ledger/coffer/ledger"
	"github.com/coffer-ledger/coffer/ledger/store"
	cofferv1 "github.com/coffer-ledger/coffer/proto/gen/coffer/v1"
	"github.com/coffer-ledger/coffer/rpc/discount"
)

// CreateOf returns the command that creates a promotion budget.
func CreateOf(tenant string, m *cofferv1.CreateBudgetRequest) (ledger.Command, *ledger.Rejection) {
	c := ledger.Command{
		Op: ledger.OpCreate, Budget: ledger.ParseBudget(tenant, m.GetBudget()),
		Currency: m.GetCurrency(), Buckets: int(m.GetBuckets()), Limits: sortedNames(m.GetLimits()),
	}
	_, r := readPolicy(&c, m)
	return c, r
}

// UpdateOf returns the command that updates a budget.
func UpdateOf(tenant string, m *cofferv1.UpdateBudgetRequest) (ledger.Command, *ledger.Rejection) {
	c := BudgetCommand(ledger.OpUpdate, tenant, m)
	c.Version = m.GetVersion()
	changes, r := readPolicy(&c, m)
	if m.DisplayName != nil {
		changes |= ledger.ChangeDisplayName
	}
	if m.GetLimits() != nil {
		changes |= ledger.ChangeLimits
		c.Limits = sortedNames(m.GetLimits().GetNames())
	}
	if c.Policy.ReversalSink == c.Budget { // the zero ID, which is the default, stands for the budget itself
		c.Policy.ReversalSink = ledger.BudgetID{}
	}
	c.Changes = changes
	return c, r
}

// policyRequest is implemented by the requests that create or update a budget.
type policyRequest interface {
	GetPolicy() *cofferv1.BudgetPolicy
	GetDisplayName() string
	GetStartTime() *timestamppb.Timestamp
	GetEndTime() *timestamppb.Timestamp
	GetAlerts() *cofferv1.BudgetAlerts
	GetDiscount() *cofferv1.Discount
}

// readPolicy copies a request's policy into c and returns the set of fields that the request specifies. That set never
// includes the display name or the limits; UpdateOf adds those two.
func readPolicy(c *ledger.Command, m policyRequest) (changes ledger.Changes, r *ledger.Rejection) {
	in, out := m.GetPolicy(), &c.Policy
	out.LateCommit, out.Exhaustion = lateCommits.From(in.GetLateCommit()), exhaustions.From(in.GetExhaustion())
	out.OnUnavailable, out.Risk = onUnavailables.From(in.GetOnUnavailable()), risks.From(in.GetRisk())
	out.OverCommit = ledger.OverCommit{Percent: in.GetOverCommit().GetPercent(), Amount: in.GetOverCommit().GetAmountMinor()}
	out.ReversalSink = optionalBudget(c.Budget.Tenant, in.GetReversalSink())
	out.Region = in.GetRegion()
	out.DisplayName, out.AlertSpent = m.GetDisplayName(), int32(m.GetAlerts().GetSpentPercent())
	for part, isSet := range map[ledger.Changes]bool{
		ledger.ChangeLateCommit: in.GetLateCommit() != 0, ledger.ChangeExhaustion: in.GetExhaustion() != 0, ledger.ChangeOnUnavailable: in.GetOnUnavailable() != 0,
		ledger.ChangeOverCommit: in.GetOverCommit() != nil, ledger.ChangeReversalSink: in.GetReversalSink() != "", ledger.ChangeMaxLifetime: in.GetMaxLifetime() != nil, ledger.ChangeRisk: in.GetRisk() != 0, ledger.ChangeRetention: in.GetRetention() != nil, ledger.ChangeRegion: in.GetRegion() != "",
		ledger.ChangeStarts: m.GetStartTime() != nil, ledger.ChangeEnds: m.GetEndTime() != nil, ledger.ChangeAlertSpent | ledger.ChangeAlertDry: m.GetAlerts() != nil,
		ledger.ChangeDiscount: m.GetDiscount() != nil,
	} {
		if isSet {
			changes |= part
		}
	}
	for _, f := range []struct {
		name string
		from *durationpb.Duration
		to   *time.Duration
	}{{"policy.max_lifetime", in.GetMaxLifetime(), &out.MaxLifetime}, {"policy.retention", in.GetRetention(), &out.Retention}, {"alerts.dry_within", m.GetAlerts().GetDryWithin(), &out.AlertDry}} {
		if *f.to, r = DurationOf(f.name, f.from); r != nil {
			return changes, r
		}
	}
	for _, f := range []struct {
		name string
		from *timestamppb.Timestamp
		to   *time.Time
	}{{"start_time", m.GetStartTime(), &out.Starts}, {"end_time", m.GetEndTime(), &out.Ends}} {
		if *f.to, r = TimeOf(f.name, f.from); r != nil {
			r.Limit = "1970-01-01T00:00:00Z to 9999-12-31T23:59:59Z"
			return changes, r
		}
		if f.to.Unix() == 0 { // the Unix epoch clears the field
			*f.to = time.Time{}
		}
	}
	return changes, readDiscount(out, m.GetDiscount())
}

// readDiscount copies a discount, which may be nil or empty, into a policy.
func readDiscount(p *ledger.Policy, d *cofferv1.Discount) *ledger.Rejection {
	if discount.IsEmpty(d) {
		return nil
	}
	if r := discount.Check(d); r != nil {
		return r
	}

	p.Discount, p.Automatic = discount.Text(d), d.GetAutomatic()
	return nil
}

// moneyRequest is implemented by the requests that fund or defund a budget.
type moneyRequest interface {
	budgetRequest
	GetAmountMinor() int64
	GetCurrency() string
}

// MoneyCommand returns the command that funds or defunds a budget.
func MoneyCommand(op ledger.Op, tenant string, m moneyRequest) ledger.Command {
	c := BudgetCommand(op, tenant, m)
	c.Amount, c.Currency = m.GetAmountMinor(), m.GetCurrency()

	if defund, _ := m.(*cofferv1.DefundBudgetRequest); defund.GetForfeit() {
		c.Terms = &ledger.Terms{Forfeit: true}
	}
	return c
}

// ReshardOf returns the command that changes a budget's number of buckets.
func ReshardOf(tenant string, m *cofferv1.ReshardBudgetRequest) ledger.Command {
	c := BudgetCommand(ledger.OpReshard, tenant, m)
	c.Buckets = int(m.GetBuckets())
	return c
}

// PreviewOf returns the command to preview.
func PreviewOf(tenant string, m *cofferv1.PreviewRequest) (ledger.Command, *ledger.Rejection) {
	switch of := m.GetOf().(type) {
	case *cofferv1.PreviewRequest_Fund:
		return MoneyCommand(ledger.OpFund, tenant, of.Fund), nil
	case *cofferv1.PreviewRequest_Defund:
		return MoneyCommand(ledger.OpDefund, tenant, of.Defund), nil
	case *cofferv1.PreviewRequest_Freeze:
		return BudgetCommand(ledger.OpFreeze, tenant, of.Freeze), nil
	case *cofferv1.PreviewRequest_Unfreeze:
		return BudgetCommand(ledger.OpUnfreeze, tenant, of.Unfreeze), nil
	case *cofferv1.PreviewRequest_Close:
		return BudgetCommand(ledger.OpClose, tenant, of.Close), nil
	case *cofferv1.PreviewRequest_Reshard:
		return ReshardOf(tenant, of.Reshard), nil
	case *cofferv1.PreviewRequest_Update:
		return UpdateOf(tenant, of.Update)
	default:
		return nonBudgetPreviewOf(tenant, m)
	}
}

// PreviewResponseOf converts a preview's result to a response, without the budget before and after.
func PreviewResponseOf(op ledger.Op, p *store.Preview) *cofferv1.PreviewResponse {
	m := &cofferv1.PreviewResponse{ApprovalsRequired: uint32(p.Approvals)}
	if p.Err != nil || !op.OnBudget() {
		m.Result = ReplyOf(op, &p.Reply)
	}
	for _, w := range p.Wallets {
		m.Wallets = append(m.Wallets, &cofferv1.WalletChange{Before: previewedWallet(w.Before), After: previewedWallet(w.After)})
	}
	for i := range p.Limits {
		l := &p.Limits[i]
		m.Limits = append(m.Limits, &cofferv1.LimitChange{Before: UsageOf(&l.Before, l.Attributes), After: UsageOf(&l.After, l.Attributes)})
	}
	for i := range p.Events {
		e := EventOf(&p.Events[i])
		e.Id = "" // IDs are assigned only on commit
		m.Events = append(m.Events, e)
	}
	return m
}

// ChangeOf converts a budget change to a message.
func ChangeOf(c *ledger.Change) *cofferv1.BudgetChange {
	m := &cofferv1.BudgetChange{
		Version: c.Version, Time: Timestamp(c.At), IdempotencyKey: c.Key, Actor: c.Actor,
		Type: cofferv1.EntryType(cofferv1.EntryType_value["ENTRY_TYPE_"+c.Op.String()]),
	}
	for _, f := range c.Fields {
		m.Fields = append(m.Fields, &cofferv1.FieldChange{Field: f.Field, From: f.From, To: f.To})
	}
	return m
}
