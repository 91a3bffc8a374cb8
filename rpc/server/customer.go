package server

import (
	"context"
	"errors"

	"github.com/coffer-ledger/coffer/ledger"
	"github.com/coffer-ledger/coffer/ledger/store"
	"github.com/coffer-ledger/coffer/ledger/store/privacy"
	"github.com/coffer-ledger/coffer/ledger/store/schema"
	cofferv1 "github.com/coffer-ledger/coffer/proto/gen/coffer/v1"
	"github.com/coffer-ledger/coffer/proto/gen/coffer/v1/cofferv1connect"
	"github.com/coffer-ledger/coffer/rpc/server/convert"
)

type customerService struct{ store *store.Store }

func (s *customerService) ExportCustomer(
	ctx context.Context, m *cofferv1.ExportCustomerRequest, stream cofferv1connect.CustomerServiceExportCustomerServerStream,
) error {
	subject := ledger.Attribute{Name: m.GetAttribute(), Value: m.GetCustomer()}
	return s.store.Privacy.Export(ctx, tenantOf(ctx), subject, func(r privacy.Record) error {
		res, err := s.describe(ctx, r)
		if err != nil {
			return err
		}
		return stream.Send(res)
	})
}

// describe converts a record, and reads the order, code or wallet that it names.
func (s *customerService) describe(ctx context.Context, r privacy.Record) (*cofferv1.ExportCustomerResponse, error) {
	res := &cofferv1.ExportCustomerResponse{Kind: r.Kind, Id: r.ID, Text: convert.Text(r.Text)}
	switch tenant := tenantOf(ctx); r.Kind {
	case privacy.KindOrder:
		e, err := s.store.Explain(ctx, tenant, r.ID, "")
		if err != nil {
			return nil, err
		}
		res.Order = convert.ExplanationOf(s.store.Now(), e)
		if res.OrderSummary, err = s.summarize(ctx, r.ID); err != nil {
			return nil, err
		}
	case privacy.KindCode:
		v, err := s.store.Coupons.Get(ctx, tenant, r.ID)
		if errors.Is(err, &ledger.Rejection{Code: ledger.CodeNotFound}) {
			res.Text = "not yet issued"
			break
		}
		if err != nil {
			return nil, err
		}
		res.Coupon = convert.CouponMessage(v, false)
	case privacy.KindWallet:
		v, err := s.store.Wallet(ctx, ledger.ParseBudget(tenant, r.ID))
		if err != nil {
			return nil, err
		}
		res.Wallet = walletOf(v)
	}
	return res, nil
}

// summarize returns what GetOrder says about an order, or nil if it can never show that order. The export still has
// the order's benefits then.
func (s *customerService) summarize(ctx context.Context, id string) (*cofferv1.GetOrderResponse, error) {
	summary, err := s.store.OrderSummary(ctx, tenantOf(ctx), id)
	if err == nil {
		return convert.OrderSummaryOf(id, summary), nil
	}

	switch convert.RejectionOf(err).Code {
	case ledger.ReservationNotFound, ledger.Gone, ledger.OperationLimit, ledger.Corrupt:
		return nil, nil
	}
	return nil, err
}

func (s *customerService) EraseCustomer(
	ctx context.Context, m *cofferv1.EraseCustomerRequest,
) (*cofferv1.EraseCustomerResponse, error) {
	subject := ledger.Attribute{Name: m.GetAttribute(), Value: m.GetCustomer()}
	task, err := s.store.Privacy.Erase(ctx, tenantOf(ctx), m.GetErasureId(), subject, m.GetIgnoreBalances())
	if err != nil {
		return nil, err
	}
	return &cofferv1.EraseCustomerResponse{Erasure: erasureMessage(task)}, nil
}

func (s *customerService) GetErasure(
	ctx context.Context, m *cofferv1.GetErasureRequest,
) (*cofferv1.GetErasureResponse, error) {
	task, err := s.store.Privacy.Erasure(ctx, tenantOf(ctx), m.GetErasureId())
	if err != nil {
		return nil, err
	}
	return &cofferv1.GetErasureResponse{Erasure: erasureMessage(task)}, nil
}

func erasureMessage(task *schema.Erasure) *cofferv1.Erasure {
	m := &cofferv1.Erasure{
		ErasureId: task.ID, State: cofferv1.ErasureState_ERASURE_STATE_RUNNING, WaitingFor: task.Waiting,
		ChangedRecords: task.Changed, NotReached: task.Remaining, NobodyFound: privacy.FoundNobody(task),
		CreateTime: convert.Timestamp(task.Created), EndTime: convert.Timestamp(task.Ended),
	}
	if !task.Ended.IsZero() {
		m.State = cofferv1.ErasureState_ERASURE_STATE_COMPLETED
	} else if len(task.Waiting) > 0 {
		m.State = cofferv1.ErasureState_ERASURE_STATE_WAITING
	}
	return m
}

// Privacy returns the part of the store in which the console keeps what must stay out of the ledger. It checks no
// permissions.
func (s *Server) Privacy() *privacy.Store { return s.store.Privacy }
