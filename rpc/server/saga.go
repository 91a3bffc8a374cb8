package server

import (
	"context"
	"time"

	"github.com/coffer-ledger/coffer/ledger"
	"github.com/coffer-ledger/coffer/ledger/saga"
	"github.com/coffer-ledger/coffer/ledger/store/db"
	"github.com/coffer-ledger/coffer/ledger/store/due"
	cofferv1 "github.com/coffer-ledger/coffer/proto/gen/coffer/v1"
	"github.com/coffer-ledger/coffer/rpc/server/convert"
)

// Sagas runs sagas. *sagas.Runner implements it. Errors are *ledger.Rejection. Implementations must be safe for
// concurrent use.
type Sagas interface {
	// Start starts a saga, or returns it if it already exists.
	Start(ctx context.Context, r saga.Request) (s *saga.Saga, replayed bool, err error)
	// Change modifies an existing saga and advances it.
	Change(ctx context.Context, k saga.Key, change func(now time.Time, s *saga.Saga) *ledger.Rejection) (*saga.Saga, error)
}

type sagaService struct {
	sagas Sagas
	lists *due.Store
}

func (s *sagaService) StartSaga(ctx context.Context, m *cofferv1.StartSagaRequest) (*cofferv1.StartSagaResponse, error) {
	r, rej := convert.SagaRequestOf(tenantOf(ctx), m)
	if rej != nil {
		return nil, rej
	}
	r.By = callerFrom(ctx).Person
	got, replayed, err := s.sagas.Start(ctx, r)
	if err != nil {
		return nil, err
	}
	return &cofferv1.StartSagaResponse{Saga: convert.SagaOf(got, true), Replayed: replayed}, nil
}

func (s *sagaService) GetSaga(ctx context.Context, m *cofferv1.GetSagaRequest) (*cofferv1.GetSagaResponse, error) {
	got, err := s.lists.Saga(ctx, saga.Key{Tenant: tenantOf(ctx), ID: m.GetSagaId()})
	if err != nil {
		return nil, err
	}
	return &cofferv1.GetSagaResponse{Saga: convert.SagaOf(got, true)}, nil
}

func (s *sagaService) ListSagas(ctx context.Context, m *cofferv1.ListSagasRequest) (*cofferv1.ListSagasResponse, error) {
	sagas, next, err := s.lists.Sagas(ctx, tenantOf(ctx), convert.SagaStates.From(m.GetState()), db.Page{Size: int(m.GetPageSize()), Token: m.GetPageToken()})
	if err != nil {
		return nil, err
	}
	res := &cofferv1.ListSagasResponse{NextPageToken: next}
	for _, listed := range sagas {
		res.Sagas = append(res.Sagas, convert.SagaOf(listed, false))
	}
	return res, nil
}

// change applies a change to a saga and returns the result as a message.
func (s *sagaService) change(ctx context.Context, id string, change func(now time.Time, s *saga.Saga) *ledger.Rejection) (*cofferv1.Saga, error) {
	got, err := s.sagas.Change(ctx, saga.Key{Tenant: tenantOf(ctx), ID: id}, change)
	if err != nil {
		return nil, err
	}
	return convert.SagaOf(got, true), nil
}

func (s *sagaService) CompensateSaga(ctx context.Context, m *cofferv1.CompensateSagaRequest) (*cofferv1.CompensateSagaResponse, error) {
	got, err := s.change(ctx, m.GetSagaId(), func(now time.Time, s *saga.Saga) *ledger.Rejection {
		return s.Compensate(now, m.GetReason(), callerFrom(ctx).Person)
	})
	if err != nil {
		return nil, err
	}
	return &cofferv1.CompensateSagaResponse{Saga: got}, nil
}

func (s *sagaService) RetrySaga(ctx context.Context, m *cofferv1.RetrySagaRequest) (*cofferv1.RetrySagaResponse, error) {
	got, err := s.change(ctx, m.GetSagaId(), func(now time.Time, s *saga.Saga) *ledger.Rejection { return s.Retry(now) })
	if err != nil {
		return nil, err
	}
	return &cofferv1.RetrySagaResponse{Saga: got}, nil
}

func (s *sagaService) StopSaga(ctx context.Context, m *cofferv1.StopSagaRequest) (*cofferv1.StopSagaResponse, error) {
	got, err := s.change(ctx, m.GetSagaId(), func(now time.Time, s *saga.Saga) *ledger.Rejection { return s.Stop(now, m.GetReason()) })
	if err != nil {
		return nil, err
	}
	return &cofferv1.StopSagaResponse{Saga: got}, nil
}

func (s *sagaService) ResumeSaga(ctx context.Context, m *cofferv1.ResumeSagaRequest) (*cofferv1.ResumeSagaResponse, error) {
	got, err := s.change(ctx, m.GetSagaId(), func(now time.Time, s *saga.Saga) *ledger.Rejection { return s.Resume(now) })
	if err != nil {
		return nil, err
	}
	return &cofferv1.ResumeSagaResponse{Saga: got}, nil
}

func (s *sagaService) SettleSagaStep(ctx context.Context, m *cofferv1.SettleSagaStepRequest) (*cofferv1.SettleSagaStepResponse, error) {
	got, err := s.change(ctx, m.GetSagaId(), func(now time.Time, s *saga.Saga) *ledger.Rejection { return s.Settle(now, m.GetStep(), m.GetReason()) })
	if err != nil {
		return nil, err
	}
	return &cofferv1.SettleSagaStepResponse{Saga: got}, nil
}
