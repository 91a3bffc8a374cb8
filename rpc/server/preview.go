package server

import (
	"cmp"
	"context"

	"github.com/coffer-ledger/coffer/ledger"
	cofferv1 "github.com/coffer-ledger/coffer/proto/gen/coffer/v1"
	"github.com/coffer-ledger/coffer/rpc/server/convert"
	"github.com/coffer-ledger/coffer/rpc/server/internal/procedures"
)

// Preview returns what a command would do. It asks the store directly, and passes no executor.
func (s *reservationService) Preview(ctx context.Context, m *cofferv1.PreviewRequest) (*cofferv1.PreviewResponse, error) {
	if m.GetFirstFunds() {
		return s.previewFirstFunds(ctx, m)
	}

	c, err := s.commandToPreview(ctx, m)
	if err != nil {
		return nil, err
	}

	preview, err := s.store.Preview(withGuesser(ctx), c)
	if err != nil {
		return nil, err
	}

	s.regions.redirectPreview(ctx, c, &preview)
	res := convert.PreviewResponseOf(c.Op, &preview)

	// The checkout role reads no budgets, so it learns only what the command itself would tell it.
	readsBudgets := hasRoleOrIsOperator(ctx, procedures.Readers|procedures.Staff)
	if !readsBudgets {
		return &cofferv1.PreviewResponse{Result: res.GetResult(), ApprovalsRequired: res.GetApprovalsRequired()}, nil
	}

	budgets, err := states{s.store}.budgets(ctx, preview.Before, preview.After)
	if err != nil {
		return nil, err
	}
	res.Before, res.After = budgets[0], budgets[1]
	return res, nil
}

// previewFirstFunds applies the approval policy to the funds of a campaign or wallet that does not exist yet.
func (s *reservationService) previewFirstFunds(ctx context.Context, m *cofferv1.PreviewRequest) (*cofferv1.PreviewResponse, error) {
	if m.GetFund() == nil && m.GetGrant() == nil {
		return nil, invalidArgument("first_funds", "true", "does not apply to this command", "with fund or grant")
	}

	currency := cmp.Or(m.GetFund().GetCurrency(), m.GetGrant().GetCurrency())
	amount := cmp.Or(m.GetFund().GetAmountMinor(), m.GetGrant().GetAmountMinor())
	approvals, err := s.store.PreviewFirstFunds(ctx, tenantOf(ctx), callerFrom(ctx).Caller, currency, amount)
	return &cofferv1.PreviewResponse{ApprovalsRequired: uint32(approvals)}, err
}

// commandToPreview returns the command in m, or the command of the approval request that m names.
func (s *reservationService) commandToPreview(ctx context.Context, m *cofferv1.PreviewRequest) (ledger.Command, error) {
	if id := m.GetApprovalId(); id != "" {
		return s.proposedCommand(ctx, id)
	}

	if asksForReward(m.GetGrant()) {
		return rewardOf(ctx, s.store, m.GetGrant())
	}

	by := callerFrom(ctx)
	c, r := convert.PreviewOf(by.tenant, m)
	if r != nil {
		return c, r
	}

	// No attributingExecutor names the caller here, yet the approvals that a command needs depend on who sends it.
	c.By.Resent = by.Resent
	if c.ApprovedAs().Proposable() {
		c.By = by.Caller
	}

	// The command's own handler would make these checks.
	if c.Op.OnBudget() {
		if r := c.AcceptCallerKey(); r != nil {
			return c, r
		}
	}
	markOmittedInCommand(ctx, m.GetCommand(), &c)

	r = cmp.Or(by.checkFromCart(&c), checkAmounts(ctx, m.GetVoidGrant()), checkAmounts(ctx, m.GetUndoVoid()))
	if r != nil {
		return c, r
	}
	return c, nil
}

// proposedCommand returns the command of an approval request.
func (s *reservationService) proposedCommand(ctx context.Context, id string) (ledger.Command, error) {
	request, err := s.store.Approvals.Get(ctx, tenantOf(ctx), id)
	if err != nil {
		return ledger.Command{}, err
	}

	changesOnlySettings := request.Policy != nil || request.Command.Op.Administrative()
	if changesOnlySettings {
		return ledger.Command{}, &ledger.Rejection{
			Code:    ledger.InvalidArgument,
			Field:   "approval_id",
			Value:   id,
			Limit:   "an approval request for a ledger command",
			Message: "does not change a balance",
			Instead: "review the request (coffer approval get)",
		}
	}
	return request.Command, nil
}
