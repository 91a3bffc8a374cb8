package launch

import (
	"context"
	"slices"
	"time"

	"connectrpc.com/connect/v2"
	"google.golang.org/protobuf/proto"

	"github.com/coffer-ledger/coffer/ledger"
	cofferv1 "github.com/coffer-ledger/coffer/proto/gen/coffer/v1"
)

// TotalSuffix is appended to a campaign's ID to name the limit of its uses.
const TotalSuffix = "-total"

// UseLimits returns the two limits with which a launch caps a campaign's uses, in all and for each customer.
func UseLimits(id string, total, perCustomer int64) [2]*cofferv1.Limit {
	return [...]*cofferv1.Limit{
		{Limit: id + TotalSuffix, Max: new(total)},
		{Limit: id + "-per-customer", Max: new(perCustomer), By: []string{ledger.CustomerAttribute}},
	}
}

// API has the calls that a launch makes.
type API interface {
	GetBudget(context.Context, *cofferv1.GetBudgetRequest) (*cofferv1.GetBudgetResponse, error)
	GetCode(context.Context, *cofferv1.GetCodeRequest) (*cofferv1.GetCodeResponse, error)
	ListCodes(context.Context, *cofferv1.ListCodesRequest) (*cofferv1.ListCodesResponse, error)
	Preview(context.Context, *cofferv1.PreviewRequest) (*cofferv1.PreviewResponse, error)

	CreateLimit(context.Context, *cofferv1.CreateLimitRequest) (*cofferv1.CreateLimitResponse, error)
	CreateBudget(context.Context, *cofferv1.CreateBudgetRequest) (*cofferv1.CreateBudgetResponse, error)
	CreateCode(context.Context, *cofferv1.CreateCodeRequest) (*cofferv1.CreateCodeResponse, error)
	GenerateCodes(context.Context, *cofferv1.GenerateCodesRequest) (*cofferv1.GenerateCodesResponse, error)
	FundBudget(context.Context, *cofferv1.FundBudgetRequest) (*cofferv1.FundBudgetResponse, error)
}

// InputError says what the user must correct. Nothing has been changed.
type InputError string

// Error returns the message.
func (e InputError) Error() string { return string(e) }

// Launch describes a new campaign.
type Launch struct {
	// Budget has the discount, if there is one. Codes then needs no payload.
	Budget *cofferv1.CreateBudgetRequest
	Funds  int64
	Codes  Codes
	// Limits is set by LimitUses.
	Limits []*cofferv1.Limit
	// Done is set by Check if an earlier launch has funded the campaign.
	Done bool
}

// LimitUses caps the campaign's uses, unless a number is 0. Unlike a code's terms, a limit counts all codes together.
func (l *Launch) LimitUses(total, perCustomer int64) {
	for _, limit := range UseLimits(l.Budget.GetBudget(), total, perCustomer) {
		if limit.GetMax() > 0 {
			l.Limits = append(l.Limits, limit)
			l.Budget.Limits = append(l.Budget.Limits, limit.GetLimit())
		}
	}
}

// Check rejects a launch that is invalid, or that would change an existing campaign. It only reads.
func (l *Launch) Check(ctx context.Context, api API, now time.Time) error {
	if err := CheckDiscount(l.Budget.GetDiscount()); err != nil {
		return err
	}

	id := l.Budget.GetBudget()
	res, err := api.GetBudget(ctx, &cofferv1.GetBudgetRequest{Budget: id})
	if ignoreNotFound(err) != nil {
		return err
	}

	existing := res.GetBudget()
	sameLimits := slices.Equal(slices.Sorted(slices.Values(existing.GetLimits())), slices.Sorted(slices.Values(l.Budget.GetLimits())))
	if existing != nil && (existing.GetCurrency() != l.Budget.GetCurrency() || !sameLimits) {
		return l.existsWith("another currency or other limits")
	}
	if err := l.checkFunds(ctx, api, existing); err != nil {
		return err
	}

	err = l.Codes.Check(ctx, api, id, now)
	if err != nil || existing == nil {
		return err
	}
	if err := l.checkSameCode(ctx, api); err != nil {
		return err
	}
	if !proto.Equal(existing.GetDiscount(), l.Budget.GetDiscount()) {
		return l.existsWith("another discount")
	}
	return nil
}

func (l *Launch) checkFunds(ctx context.Context, api API, existing *cofferv1.Budget) error {
	res, err := api.Preview(ctx, &cofferv1.PreviewRequest{Of: &cofferv1.PreviewRequest_Fund{Fund: l.Funding()}})
	if err != nil {
		return ignoreNotFound(err)
	}

	addsNothing := res.GetAfter().GetBalances().GetFundedMinor() == res.GetBefore().GetBalances().GetFundedMinor()
	l.Done = addsNothing && res.GetResult().GetError() == nil

	// A campaign that got its 500.00 under another key would have 1,000.00 afterwards.
	if existing.GetBalances().GetFundedMinor() > 0 && !l.Done {
		return l.existsWith("other funds")
	}

	if d := res.GetResult().GetError().GetDetail(); d != nil && d.GetReason() != string(ledger.BudgetNotFound) {
		r := ledger.Rejection{Field: d.GetField(), Value: d.GetValue(), Message: d.GetMessage(), Limit: d.GetLimit()}
		return InputError(r.Reason())
	}
	return nil
}

// checkSameCode lets a repeat add a shared code only if an interrupted launch has not reached that step.
func (l *Launch) checkSameCode(ctx context.Context, api API) error {
	if l.Codes.Shared == "" || l.Codes.own != nil {
		return nil
	}

	res, err := api.ListCodes(ctx, &cofferv1.ListCodesRequest{Budget: l.Budget.GetBudget(), PageSize: 1})
	if l.Done || len(res.GetCoupons()) > 0 {
		return l.existsWith("other codes")
	}
	return err
}

// Run launches a campaign that has passed Check. If the funding needs an approval, it returns that rejection.
func (l *Launch) Run(ctx context.Context, api API) (*cofferv1.FundBudgetResponse, error) {
	for _, limit := range l.Limits {
		if _, err := api.CreateLimit(ctx, &cofferv1.CreateLimitRequest{Limit: limit}); err != nil {
			return nil, err
		}
	}

	if _, err := api.CreateBudget(ctx, l.Budget); err != nil {
		return nil, err
	}

	codes := l.Codes
	if codes.own != nil { // a repeat must not bring back a code that was revoked
		codes.Shared = ""
	}
	if err := codes.Create(ctx, api, l.Budget.GetBudget(), l.Budget.GetBudget()+"-launch"); err != nil {
		return nil, err
	}
	return api.FundBudget(ctx, l.Funding())
}

// Funding returns the request for the funds. It has the campaign's ID in its key, because all budgets of a tenant share one set of keys.
func (l *Launch) Funding() *cofferv1.FundBudgetRequest {
	id := l.Budget.GetBudget()
	return &cofferv1.FundBudgetRequest{Budget: id, Currency: l.Budget.GetCurrency(), AmountMinor: l.Funds, IdempotencyKey: "launch of " + id}
}

func (l *Launch) existsWith(difference string) error {
	return InputError("the campaign " + l.Budget.GetBudget() + " already exists with " + difference + "; change that campaign, or choose another ID")
}

func ignoreNotFound(err error) error {
	if connect.CodeOf(err) == connect.CodeNotFound {
		return nil
	}
	return err
}
