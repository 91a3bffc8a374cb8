package server

import (
	"cmp"
	"context"
	"slices"

	"google.golang.org/protobuf/types/known/timestamppb"

	"github.com/coffer-ledger/coffer/ledger"
	"github.com/coffer-ledger/coffer/ledger/store/calls"
	cofferv1 "github.com/coffer-ledger/coffer/proto/gen/coffer/v1"
	"github.com/coffer-ledger/coffer/rpc/server/internal/procedures"
)

func (s *ledgerService) ListRefusals(ctx context.Context, m *cofferv1.ListRefusalsRequest) (*cofferv1.ListRefusalsResponse, error) {
	budget, r := parseBudgetName(ctx, m.GetBudget())
	if m.GetBudget() == "" {
		r = ledger.CheckID("customer", m.GetCustomer())
	} else if r == nil {
		r = ledger.CheckOptionalID("customer", m.GetCustomer())
	}
	if r != nil {
		return nil, r
	}
	res := &cofferv1.ListRefusalsResponse{}
	if m.GetCustomer() != "" {
		all, err := s.store.Calls.RefusalsOf(ctx, budget.Tenant, m.GetCustomer())
		if err != nil {
			return nil, err
		}
		res.Refusals = refusalMessages(visibleRefusals(ctx, all))
	}
	if m.GetBudget() != "" {
		all, err := s.store.Calls.RefusalCounts(ctx, budget)
		if err != nil {
			return nil, err
		}
		res.Counts = refusalMessages(visibleRefusals(ctx, all))
	}
	return res, nil
}

// visibleRefusals omits coupon code rejections for callers with only the service role, because their causes, budgets
// and counts would reveal which codes exist.
func visibleRefusals(ctx context.Context, all []calls.Refusal) []calls.Refusal {
	if hasRoleOrIsOperator(ctx, procedures.Reviewers|procedures.Staff) {
		return all
	}
	return slices.DeleteFunc(all, func(r calls.Refusal) bool { return r.Reason == ledger.CodeRefused })
}

func refusalMessages(all []calls.Refusal) []*cofferv1.Refusal {
	messages := make([]*cofferv1.Refusal, len(all))
	for i := range all {
		r := &all[i]
		messages[i] = &cofferv1.Refusal{
			Reason: string(r.Reason), Cause: r.Cause, Count: r.Calls.Count, LastTime: timestamppb.New(r.Calls.Last),
			Budget: r.Budget.String(), OrderId: r.Order, BenefitKey: r.Benefit, Text: r.Calls.Detail,
			CodeId: cmp.Or(r.Calls.Correlations...),
		}
	}
	return messages
}
