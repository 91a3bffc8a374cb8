package server

import (
	"context"
	"slices"

	"connectrpc.com/connect/v2"

	"github.com/coffer-ledger/coffer/ledger"
	"github.com/coffer-ledger/coffer/ledger/store"
	cofferv1 "github.com/coffer-ledger/coffer/proto/gen/coffer/v1"
	"github.com/coffer-ledger/coffer/rpc/server/convert"
)

// reservationService serves ReservationService. This file has its calls on single benefits. Those on whole orders are in
// order.go, batches in execute.go, and previews in preview.go.
type reservationService struct {
	// cartService serves HoldCart, which has its own entrance to the chain of executors.
	*cartService

	// exec is executorChain.gated.
	exec    Executor
	store   *store.Store
	metrics *metrics
	regions locator
	// api takes the carts of an Execute, as calls of their own.
	api *connect.Server
}

func newReservationService(deps *Deps, api *connect.Server, gated Executor, carts *cartService, m *metrics) *reservationService {
	return &reservationService{
		cartService: carts,

		exec:    gated,
		store:   deps.Store,
		metrics: m,
		regions: locator{deps.Locator},
		api:     api,
	}
}

// runBenefitCommand runs a command on one benefit and returns its outcome.
func (s *reservationService) runBenefitCommand(ctx context.Context, c ledger.Command) (*cofferv1.Outcome, error) {
	return executeForOutcome(ctx, s.exec, s.metrics, c)
}

// Reserve holds money for one benefit.
func (s *reservationService) Reserve(ctx context.Context, m *cofferv1.ReserveRequest) (*cofferv1.ReserveResponse, error) {
	c, r := convert.ReserveOf(tenantOf(ctx), m)
	if r != nil {
		return nil, r
	}
	markOmitted(ctx, m, &c)

	outcome, err := s.runBenefitCommand(ctx, c)
	if err != nil {
		return nil, err
	}
	return &cofferv1.ReserveResponse{Outcome: outcome}, nil
}

// Commit spends a hold.
func (s *reservationService) Commit(ctx context.Context, m *cofferv1.CommitRequest) (*cofferv1.CommitResponse, error) {
	c := convert.CommitOf(tenantOf(ctx), m)
	markOmitted(ctx, m, &c)

	outcome, err := s.runBenefitCommand(ctx, c)
	if err != nil {
		return nil, err
	}
	return &cofferv1.CommitResponse{Outcome: outcome}, nil
}

// Extend makes a hold expire later.
func (s *reservationService) Extend(ctx context.Context, m *cofferv1.ExtendRequest) (*cofferv1.ExtendResponse, error) {
	c, r := convert.ExtendOf(tenantOf(ctx), m)
	if r != nil {
		return nil, r
	}

	outcome, err := s.runBenefitCommand(ctx, c)
	if err != nil {
		return nil, err
	}
	return &cofferv1.ExtendResponse{Outcome: outcome}, nil
}

// Release gives a hold back.
func (s *reservationService) Release(ctx context.Context, m *cofferv1.ReleaseRequest) (*cofferv1.ReleaseResponse, error) {
	c := convert.ReleaseOf(tenantOf(ctx), m)

	outcome, err := s.runBenefitCommand(ctx, c)
	if err != nil {
		return nil, err
	}
	return &cofferv1.ReleaseResponse{Outcome: outcome}, nil
}

// Reclaim spends the money of a hold that has already ended.
func (s *reservationService) Reclaim(ctx context.Context, m *cofferv1.ReclaimRequest) (*cofferv1.ReclaimResponse, error) {
	c := convert.ReclaimOf(tenantOf(ctx), m)
	markOmitted(ctx, m, &c)

	outcome, err := s.runBenefitCommand(ctx, c)
	if err != nil {
		return nil, err
	}
	return &cofferv1.ReclaimResponse{Outcome: outcome}, nil
}

// Reverse refunds spent money to its budget.
func (s *reservationService) Reverse(ctx context.Context, m *cofferv1.ReverseRequest) (*cofferv1.ReverseResponse, error) {
	c := convert.ReverseOf(tenantOf(ctx), m)

	outcome, err := s.runBenefitCommand(ctx, c)
	if err != nil {
		return nil, err
	}
	return &cofferv1.ReverseResponse{Outcome: outcome}, nil
}

// Reinstate undoes a refund.
func (s *reservationService) Reinstate(ctx context.Context, m *cofferv1.ReinstateRequest) (*cofferv1.ReinstateResponse, error) {
	c := convert.ReinstateOf(tenantOf(ctx), m)

	outcome, err := s.runBenefitCommand(ctx, c)
	if err != nil {
		return nil, err
	}
	return &cofferv1.ReinstateResponse{Outcome: outcome}, nil
}

// Resolve reports whether an earlier command has taken effect, and voids the command if it has not.
func (s *reservationService) Resolve(ctx context.Context, m *cofferv1.ResolveRequest) (*cofferv1.ResolveResponse, error) {
	c := convert.ResolveOf(tenantOf(ctx), m)

	result, err := execute(ctx, s.exec, c)
	if err != nil {
		return nil, err
	}
	return convert.ResolutionOf(&result), nil
}

// GetReservation returns the attempts of one benefit.
func (s *reservationService) GetReservation(
	ctx context.Context, m *cofferv1.GetReservationRequest,
) (*cofferv1.GetReservationResponse, error) {
	key := ledger.OrderKey{Tenant: tenantOf(ctx), Order: m.GetOrderId(), Benefit: m.GetBenefitKey()}
	if r := checkKey(key); r != nil {
		return nil, r
	}

	reservation, err := s.store.Reservation(ctx, key)
	if err != nil {
		return nil, err
	}
	attempts := convert.AttemptsOf(s.store.Now(), reservation)

	// Only a quote divides a benefit among funders, so other benefits save the second read.
	hasQuote := slices.ContainsFunc(reservation.Attempts, func(a ledger.Attempt) bool { return a.Quoted() })
	if hasQuote {
		allocations, err := s.store.Allocations(ctx, key)
		if err != nil {
			return nil, err
		}
		convert.WithAllocations(attempts, allocations)
	}
	return &cofferv1.GetReservationResponse{Attempts: attempts}, nil
}
