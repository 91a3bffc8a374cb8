package server

import (
	"context"

	"github.com/coffer-ledger/coffer/ledger"
	"github.com/coffer-ledger/coffer/ledger/store/views"
	cofferv1 "github.com/coffer-ledger/coffer/proto/gen/coffer/v1"
	"github.com/coffer-ledger/coffer/rpc/server/convert"
	"github.com/coffer-ledger/coffer/shard"
)

func (s *budgetService) ReshardBudget(ctx context.Context, m *cofferv1.ReshardBudgetRequest) (*cofferv1.ReshardBudgetResponse, error) {
	b, replayed, err := s.runExternal(ctx, convert.ReshardOf(tenantOf(ctx), m))
	if err != nil {
		return nil, err
	}
	return &cofferv1.ReshardBudgetResponse{Budget: b, Replayed: replayed}, nil
}

func (s *budgetService) GetBuckets(ctx context.Context, m *cofferv1.GetBucketsRequest) (*cofferv1.GetBucketsResponse, error) {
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
	return bucketStatuses(b, v, s.shard.Loads(id)), nil
}

func bucketStatuses(b *cofferv1.Budget, v *views.Budget, loads map[uint16]shard.BucketLoad) *cofferv1.GetBucketsResponse {
	res := &cofferv1.GetBucketsResponse{Budget: b, Buckets: make([]*cofferv1.BucketStatus, len(v.Buckets))}
	balances := convert.BucketsOf(v)
	var activeBalances []int64
	for i := range v.Buckets {
		b := &v.Buckets[i]
		l := loads[b.ID.Index]
		st := &cofferv1.BucketStatus{
			Balances: balances[i], RatePerSecond: l.Rate, Queued: uint32(l.Queued),
			Commands: l.Commands, Batches: l.Batches, Conflicts: l.Conflicts, Retries: l.Retries,
		}
		if v.Total.Available > 0 {
			st.Share = float64(b.Available) / float64(v.Total.Available)
		}
		if int(b.ID.Index) < v.Budget.Buckets() {
			activeBalances = append(activeBalances, b.Available)
		}
		res.Buckets[i] = st
	}
	res.Skew = shard.Skew(activeBalances)
	return res
}
