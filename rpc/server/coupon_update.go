package server

import (
	"context"

	"github.com/coffer-ledger/coffer/ledger/approval"
	"github.com/coffer-ledger/coffer/ledger/coupon"
	"github.com/coffer-ledger/coffer/ledger/store/coupons"
	"github.com/coffer-ledger/coffer/ledger/store/limits"
	cofferv1 "github.com/coffer-ledger/coffer/proto/gen/coffer/v1"
	"github.com/coffer-ledger/coffer/rpc/server/convert"
)

func (s *couponService) UpdateCode(ctx context.Context, m *cofferv1.UpdateCodeRequest) (*cofferv1.UpdateCodeResponse, error) {
	if r := checkAmounts(ctx, m); r != nil {
		return nil, r
	}

	change, r := convert.CodeChangeOf(m)
	if r != nil {
		return nil, r
	}
	id, err := s.codeID(ctx, m.GetCodeId(), m.GetCode())
	if err != nil {
		return nil, err
	}
	addCodeToActivity(ctx, id)
	if err := s.codes.Update(ctx, tenantOf(ctx), id, change, callerFrom(ctx).Caller); err != nil {
		return nil, err
	}
	regions, err := s.sharing.confirmCode(ctx, s.codes, id)
	if err != nil {
		return nil, err
	}
	v, err := s.codes.Get(ctx, tenantOf(ctx), id) // after the confirmation, which may change this region's uses
	if err != nil {
		return nil, err
	}
	updated, err := states{s.store}.codeAfter(ctx, v, false)
	if err != nil {
		return nil, err
	}
	return &cofferv1.UpdateCodeResponse{Coupon: updated, Regions: regions}, nil
}

func (s *couponService) UpdateCodeBatch(
	ctx context.Context, m *cofferv1.UpdateCodeBatchRequest,
) (*cofferv1.UpdateCodeBatchResponse, error) {
	change := coupon.Change{Paused: m.Paused, NoClaims: m.NoClaims}
	if err := s.codes.UpdateBatch(ctx, tenantOf(ctx), m.GetBatchId(), change, callerFrom(ctx).Caller); err != nil {
		return nil, err
	}
	res, err := s.GetCodeBatch(ctx, &cofferv1.GetCodeBatchRequest{BatchId: m.GetBatchId()})
	if err != nil {
		return nil, err
	}
	return &cofferv1.UpdateCodeBatchResponse{Batch: res.GetBatch()}, nil
}

// redoLimitOrCode returns the function that applies an approved request of the operation LIMIT.
func redoLimitOrCode(l *limits.Limits, codes *coupons.Store) func(context.Context, *approval.Request) error {
	return func(ctx context.Context, r *approval.Request) error {
		switch p := coupons.ProposalOf(r); {
		case p == nil:
			return l.Redo(ctx, r)
		case p.CodeID != "":
			return codes.Update(ctx, r.Tenant, p.CodeID, p.Change, r.Command.By)
		default:
			return codes.UpdateBatch(ctx, r.Tenant, p.BatchID, p.Change, r.Command.By)
		}
	}
}
