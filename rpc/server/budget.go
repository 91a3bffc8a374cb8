package server

import (
	"context"

	"github.com/coffer-ledger/coffer/ledger"
	"github.com/coffer-ledger/coffer/ledger/store"
	"github.com/coffer-ledger/coffer/ledger/store/db"
	"github.com/coffer-ledger/coffer/ledger/store/views"
	cofferv1 "github.com/coffer-ledger/coffer/proto/gen/coffer/v1"
	"github.com/coffer-ledger/coffer/rpc/server/convert"
)

type budgetService struct {
	exec    Executor
	store   *store.Store
	shard   Shard
	sharing sharing
	regions Locator
}

func newBudgetService(deps *Deps, exec Executor) *budgetService {
	return &budgetService{exec: exec, store: deps.Store, shard: deps.Shard, sharing: sharing{deps.Sharing}, regions: deps.Locator}
}

// runExternal runs a budget command whose idempotency key was supplied by the caller. It returns the updated budget and
// whether the command was a duplicate.
func (s *budgetService) runExternal(ctx context.Context, c ledger.Command) (*cofferv1.Budget, bool, error) {
	if r := c.AcceptCallerKey(); r != nil {
		return nil, false, r
	}
	if err := s.regions.CheckFunding(ctx, &c); err != nil {
		return nil, false, err
	}
	return s.run(ctx, c)
}

// run is like runExternal but also accepts idempotency keys that are reserved for internal use.
func (s *budgetService) run(ctx context.Context, c ledger.Command) (*cofferv1.Budget, bool, error) {
	res, err := execute(ctx, s.exec, c)
	if err != nil {
		return nil, false, err
	}
	if res.Definition == nil {
		return nil, false, &ledger.Rejection{Code: ledger.Internal, Message: "the command returned no budget"}
	}
	b, err := states{s.store}.budgetAfter(ctx, &res)
	return b, res.Replayed, err
}

func (s *budgetService) CreateBudget(ctx context.Context, m *cofferv1.CreateBudgetRequest) (*cofferv1.CreateBudgetResponse, error) {
	c, r := convert.CreateOf(tenantOf(ctx), m)
	if r != nil {
		return nil, r
	}
	if m.GetPolicy().GetLateCommit() == cofferv1.LateCommit_LATE_COMMIT_UNSPECIFIED {
		if err := defaultLateCommit(ctx, s.store, &c); err != nil {
			return nil, err
		}
	}

	b, replayed, err := s.runExternal(ctx, c)
	if err != nil {
		return nil, err
	}
	return &cofferv1.CreateBudgetResponse{Budget: b, Replayed: replayed}, nil
}

func (s *budgetService) GetBudget(ctx context.Context, m *cofferv1.GetBudgetRequest) (*cofferv1.GetBudgetResponse, error) {
	id := ledger.ParseBudget(tenantOf(ctx), m.GetBudget())
	if r := checkBudget(id); r != nil {
		return nil, r
	}
	v, err := s.store.Budget(ctx, id)
	if err != nil {
		return nil, err
	}
	b, err := states{s.store}.budget(ctx, v)
	if err != nil {
		return nil, err
	}
	return &cofferv1.GetBudgetResponse{Budget: b, Buckets: convert.BucketsOf(v)}, nil
}

func (s *budgetService) ListBudgets(ctx context.Context, m *cofferv1.ListBudgetsRequest) (*cofferv1.ListBudgetsResponse, error) {
	views, next, err := s.listCampaigns(ctx, m)
	if err != nil {
		return nil, err
	}
	budgets, err := states{s.store}.budgets(ctx, pointersTo(views)...)
	if err != nil {
		return nil, err
	}
	return &cofferv1.ListBudgetsResponse{Budgets: budgets, NextPageToken: next}, nil
}

func (s *budgetService) listCampaigns(ctx context.Context, m *cofferv1.ListBudgetsRequest) (_ []views.Budget, next string, _ error) {
	page := db.Page{Size: int(m.GetPageSize()), Token: m.GetPageToken()}
	if !m.GetAutomatic() {
		return listBudgets(ctx, s.store, ledger.KindPromotion, page)
	}

	by := callerFrom(ctx)
	campaigns, err := s.store.AutomaticCampaigns(ctx, by.tenant)

	var visible []ledger.BudgetID
	for _, c := range campaigns {
		if !by.key.Restricted() || by.key.Covers(c.ID) {
			visible = append(visible, c.ID)
		}
	}
	if err != nil || len(visible) == 0 {
		return nil, "", err
	}
	return s.store.BudgetsAmong(ctx, visible, ledger.KindPromotion, page)
}

func (s *budgetService) FundBudget(ctx context.Context, m *cofferv1.FundBudgetRequest) (*cofferv1.FundBudgetResponse, error) {
	b, replayed, err := s.runExternal(ctx, convert.MoneyCommand(ledger.OpFund, tenantOf(ctx), m))
	if err != nil {
		return nil, err
	}
	return &cofferv1.FundBudgetResponse{Budget: b, Replayed: replayed}, nil
}

func (s *budgetService) DefundBudget(ctx context.Context, m *cofferv1.DefundBudgetRequest) (*cofferv1.DefundBudgetResponse, error) {
	b, replayed, err := s.runExternal(ctx, convert.MoneyCommand(ledger.OpDefund, tenantOf(ctx), m))
	if err != nil {
		return nil, err
	}
	return &cofferv1.DefundBudgetResponse{Budget: b, Replayed: replayed}, nil
}

func (s *budgetService) FreezeBudget(ctx context.Context, m *cofferv1.FreezeBudgetRequest) (*cofferv1.FreezeBudgetResponse, error) {
	b, replayed, err := s.runExternal(ctx, convert.BudgetCommand(ledger.OpFreeze, tenantOf(ctx), m))
	if err != nil {
		return nil, err
	}
	regions, err := s.sharing.confirmState(ctx, b)
	if err != nil {
		return nil, err
	}
	return &cofferv1.FreezeBudgetResponse{Budget: b, Replayed: replayed, Regions: regions}, nil
}

func (s *budgetService) UnfreezeBudget(ctx context.Context, m *cofferv1.UnfreezeBudgetRequest) (*cofferv1.UnfreezeBudgetResponse, error) {
	b, replayed, err := s.runExternal(ctx, convert.BudgetCommand(ledger.OpUnfreeze, tenantOf(ctx), m))
	if err != nil {
		return nil, err
	}
	regions, err := s.sharing.confirmState(ctx, b)
	if err != nil {
		return nil, err
	}
	return &cofferv1.UnfreezeBudgetResponse{Budget: b, Replayed: replayed, Regions: regions}, nil
}

func (s *budgetService) CloseBudget(ctx context.Context, m *cofferv1.CloseBudgetRequest) (*cofferv1.CloseBudgetResponse, error) {
	b, replayed, err := s.runExternal(ctx, convert.BudgetCommand(ledger.OpClose, tenantOf(ctx), m))
	if err != nil {
		return nil, err
	}
	regions, err := s.sharing.confirmState(ctx, b)
	if err != nil {
		return nil, err
	}
	return &cofferv1.CloseBudgetResponse{Budget: b, Replayed: replayed, Regions: regions}, nil
}

func (s *budgetService) UpdateBudget(ctx context.Context, m *cofferv1.UpdateBudgetRequest) (*cofferv1.UpdateBudgetResponse, error) {
	c, r := convert.UpdateOf(tenantOf(ctx), m)
	if r != nil {
		return nil, r
	}

	b, replayed, err := s.runExternal(ctx, c)
	if err != nil {
		return nil, err
	}
	regions, err := s.sharing.confirmTerms(ctx, &c, b)
	if err != nil {
		return nil, err
	}
	return &cofferv1.UpdateBudgetResponse{Budget: b, Replayed: replayed, Regions: regions}, nil
}

func (s *budgetService) ListBudgetChanges(ctx context.Context, m *cofferv1.ListBudgetChangesRequest) (*cofferv1.ListBudgetChangesResponse, error) {
	id := ledger.ParseBudget(tenantOf(ctx), m.GetBudget())
	if r := checkBudget(id); r != nil {
		return nil, r
	}
	changes, next, err := s.store.Changes(ctx, id, db.Page{Size: int(m.GetPageSize()), Token: m.GetPageToken()})
	if err != nil {
		return nil, err
	}
	res := &cofferv1.ListBudgetChangesResponse{Changes: make([]*cofferv1.BudgetChange, len(changes)), NextPageToken: next}
	for i := range changes {
		res.Changes[i] = convert.ChangeOf(&changes[i])
	}
	return res, nil
}
