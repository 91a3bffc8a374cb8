package rpc

import (
	"context"
	"slices"

	"github.com/coffer-ledger/coffer/ledger"
	"github.com/coffer-ledger/coffer/ledger/store"
	"github.com/coffer-ledger/coffer/ledger/store/privacy"
	cofferv1 "github.com/coffer-ledger/coffer/proto/gen/coffer/v1"
	"github.com/coffer-ledger/coffer/rpc/convert"
)

// Previewer computes a command's result without applying it. *store.Store implements it. Errors are as for Reader.
// Implementations must be safe for concurrent use.
type Previewer interface {
	Preview(ctx context.Context, c ledger.Command) (store.Preview, error)
}

type reservationService struct {
	*cartService

	exec    Executor
	reads   Reader
	lists   Lists
	facts   FactLists      // may be nil
	privacy *privacy.Store // may be nil
	preview Previewer
	// approvals holds the commands that await approval. It may be nil.
	approvals Approvals
	metrics   *metrics
	regions   locator
}

// runCommand runs a command on one benefit or charge and returns its outcome.
func (s *reservationService) runCommand(ctx context.Context, c ledger.Command) (*cofferv1.Outcome, error) {
	res, err := execute(ctx, s.exec, c)
	if err != nil {
		return nil, err
	}
	if res.Skipped {
		s.metrics.skipped.Inc()
	}
	return convert.ResultOf(&res), nil
}

func (s *reservationService) Reserve(ctx context.Context, m *cofferv1.ReserveRequest) (*cofferv1.ReserveResponse, error) {
	c, r := convert.ReserveOf(tenantOf(ctx), m)
	if r != nil {
		return nil, r
	}
	o, err := s.runCommand(ctx, c)
	if err != nil {
		return nil, err
	}
	return &cofferv1.ReserveResponse{Outcome: o}, nil
}

func (s *reservationService) Commit(ctx context.Context, m *cofferv1.CommitRequest) (*cofferv1.CommitResponse, error) {
	o, err := s.runCommand(ctx, convert.CommitOf(tenantOf(ctx), m))
	if err != nil {
		return nil, err
	}
	return &cofferv1.CommitResponse{Outcome: o}, nil
}

func (s *reservationService) Extend(ctx context.Context, m *cofferv1.ExtendRequest) (*cofferv1.ExtendResponse, error) {
	c, r := convert.ExtendOf(tenantOf(ctx), m)
	if r != nil {
		return nil, r
	}
	o, err := s.runCommand(ctx, c)
	if err != nil {
		return nil, err
	}
	return &cofferv1.ExtendResponse{Outcome: o}, nil
}

func (s *reservationService) Release(ctx context.Context, m *cofferv1.ReleaseRequest) (*cofferv1.ReleaseResponse, error) {
	o, err := s.runCommand(ctx, convert.ReleaseOf(tenantOf(ctx), m))
	if err != nil {
		return nil, err
	}
	return &cofferv1.ReleaseResponse{Outcome: o}, nil
}

func (s *reservationService) Reclaim(ctx context.Context, m *cofferv1.ReclaimRequest) (*cofferv1.ReclaimResponse, error) {
	o, err := s.runCommand(ctx, convert.ReclaimOf(tenantOf(ctx), m))
	if err != nil {
		return nil, err
	}
	return &cofferv1.ReclaimResponse{Outcome: o}, nil
}

func (s *reservationService) Refund(ctx context.Context, m *cofferv1.ReverseRequest) (*cofferv1.ReverseResponse, error) {
	return s.Reverse(ctx, m)
}

func (s *reservationService) Reverse(ctx context.Context, m *cofferv1.ReverseRequest) (*cofferv1.ReverseResponse, error) {
	o, err := s.runCommand(ctx, convert.ReverseOf(tenantOf(ctx), m))
	if err != nil {
		return nil, err
	}
	return &cofferv1.ReverseResponse{Outcome: o}, nil
}

func (s *reservationService) Reinstate(ctx context.Context, m *cofferv1.ReinstateRequest) (*cofferv1.ReinstateResponse, error) {
	o, err := s.runCommand(ctx, convert.ReinstateOf(tenantOf(ctx), m))
	if err != nil {
		return nil, err
	}
	return &cofferv1.ReinstateResponse{Outcome: o}, nil
}

func (s *reservationService) Resolve(ctx context.Context, m *cofferv1.ResolveRequest) (*cofferv1.ResolveResponse, error) {
	res, err := execute(ctx, s.exec, convert.ResolveOf(tenantOf(ctx), m))
	if err != nil {
		return nil, err
	}
	return convert.ResolutionOf(&res), nil
}

func (s *reservationService) GetReservation(
	ctx context.Context, m *cofferv1.GetReservationRequest,
) (*cofferv1.GetReservationResponse, error) {
	key := ledger.OrderKey{Tenant: tenantOf(ctx), Order: m.GetOrderId(), Benefit: m.GetBenefitKey()}
	if r := checkKey(key); r != nil {
		return nil, r
	}
	row, err := s.reads.Reservation(ctx, key)
	if err != nil {
		return nil, err
	}
	attempts := convert.AttemptsOf(s.reads.Now(), row)
	if slices.ContainsFunc(row.Attempts, func(a ledger.Attempt) bool { return a.Quoted() }) {
		allocations, err := s.reads.Allocations(ctx, key)
		if err != nil {
			return nil, err
		}
		convert.WithAllocations(attempts, allocations)
	}
	return &cofferv1.GetReservationResponse{Attempts: attempts}, nil
}

// commandToPreview returns the command in m, or the command of the approval request that m names.
func (s *reservationService) commandToPreview(ctx context.Context, m *cofferv1.PreviewRequest) (ledger.Command, error) {
	if id := m.GetApprovalId(); id != "" && s.approvals != nil {
		r, err := s.approvals.Get(ctx, tenantOf(ctx), id)
		if err != nil {
			return ledger.Command{}, err
		}
		if r.Policy != nil || r.Command.Op.Administrative() {
			return r.Command, &ledger.Rejection{
				Code: ledger.InvalidArgument, Field: "approval_id", Value: id, Limit: "an approval request for a ledger command",
				Message: "does not change a balance", Instead: "review the request (coffer approval get)",
			}
		}
		return r.Command, nil
	}
	c, r := convert.PreviewOf(tenantOf(ctx), m)
	c.By.Resent = callerFrom(ctx).Resent
	if c.ApprovedAs().Proposable() { // so that the preview knows which approvals the caller needs
		c.By = callerFrom(ctx).Caller
	}
	if r == nil && c.Op.OnBudget() {
		r = c.AcceptCallerKey()
	}
	if r == nil {
		r = callerFrom(ctx).checkFromCart(&c)
	}
	if r != nil {
		return c, r
	}
	return c, nil
}

func (s *reservationService) Preview(ctx context.Context, m *cofferv1.PreviewRequest) (*cofferv1.PreviewResponse, error) {
	c, err := s.commandToPreview(ctx, m)
	if err != nil {
		return nil, err
	}
	p, err := s.preview.Preview(withGuesser(ctx), c)
	if err != nil {
		return nil, err
	}

	s.regions.redirectPreview(ctx, c, &p)

	// The checkout role reads no budgets, so it learns only what the command itself would tell it.
	res := convert.PreviewResponseOf(c.Op, &p)
	if !hasRoleOrIsOperator(ctx, readerRoles|staffRoles) {
		return &cofferv1.PreviewResponse{Result: res.GetResult(), ApprovalsRequired: res.GetApprovalsRequired()}, nil
	}
	return res, nil
}
