package server

import (
	"context"

	"github.com/coffer-ledger/coffer/ledger/store"
	"github.com/coffer-ledger/coffer/ledger/store/db"
	"github.com/coffer-ledger/coffer/ledger/store/limits"
	cofferv1 "github.com/coffer-ledger/coffer/proto/gen/coffer/v1"
	"github.com/coffer-ledger/coffer/rpc/server/convert"
)

type limitService struct {
	store   *store.Store
	limits  *limits.Limits
	sharing sharing
}

func (s *limitService) CreateLimit(ctx context.Context, m *cofferv1.CreateLimitRequest) (*cofferv1.CreateLimitResponse, error) {
	if r := checkAmounts(ctx, m.GetLimit()); r != nil {
		return nil, r
	}

	l, r := convert.LimitOf(tenantOf(ctx), m.GetLimit())
	if r != nil {
		return nil, r
	}

	l, replayed, err := s.limits.Create(ctx, l, callerFrom(ctx).Caller)
	if err != nil {
		return nil, err
	}
	return &cofferv1.CreateLimitResponse{Limit: states{s.store}.limit(l), Replayed: replayed}, nil
}

func (s *limitService) UpdateLimit(ctx context.Context, m *cofferv1.UpdateLimitRequest) (*cofferv1.UpdateLimitResponse, error) {
	if r := checkAmounts(ctx, m); r != nil {
		return nil, r
	}

	c := limits.Change{Max: m.Max, Paused: m.Paused, AlertOnSpend: m.AlertOnSpend, Exceptions: convert.ExceptionsOf(m.GetExceptions())}
	c.ExpectedVersion = m.ExpectedVersion
	if m.Alerts != nil {
		c.AlertPercents = new(convert.AlertPercentsOf(m.GetAlerts().GetPercents()))
	}
	if m.StartTime != nil {
		t, r := convert.TimeOf("start_time", m.GetStartTime())
		if r != nil {
			return nil, r
		}
		c.Starts = &t
	}
	if m.EndTime != nil {
		t, r := convert.TimeOf("end_time", m.GetEndTime())
		if r != nil {
			return nil, r
		}
		c.Ends = &t
	}

	l, err := s.limits.Update(ctx, tenantOf(ctx), m.GetLimit(), c, callerFrom(ctx).Caller)
	if err != nil {
		return nil, err
	}
	regions, err := s.sharing.confirmLimit(ctx, l.Name)
	if err != nil {
		return nil, err
	}
	return &cofferv1.UpdateLimitResponse{Limit: states{s.store}.limit(l), Regions: regions}, nil
}

func (s *limitService) DeleteLimit(ctx context.Context, m *cofferv1.DeleteLimitRequest) (*cofferv1.DeleteLimitResponse, error) {
	if err := s.limits.Delete(ctx, tenantOf(ctx), m.GetLimit(), callerFrom(ctx).Caller); err != nil {
		return nil, err
	}
	return &cofferv1.DeleteLimitResponse{}, nil
}

func (s *limitService) GetLimit(ctx context.Context, m *cofferv1.GetLimitRequest) (*cofferv1.GetLimitResponse, error) {
	l, err := s.limits.Get(ctx, tenantOf(ctx), m.GetLimit())
	if err != nil {
		return nil, err
	}
	return &cofferv1.GetLimitResponse{Limit: states{s.store}.limit(l)}, nil
}

func (s *limitService) ListLimits(ctx context.Context, m *cofferv1.ListLimitsRequest) (*cofferv1.ListLimitsResponse, error) {
	all, next, err := s.limits.List(ctx, tenantOf(ctx), db.Page{Size: int(m.GetPageSize()), Token: m.GetPageToken()})
	if err != nil {
		return nil, err
	}
	res := &cofferv1.ListLimitsResponse{NextPageToken: next}
	for _, l := range all {
		res.Limits = append(res.Limits, states{s.store}.limit(l))
	}
	return res, nil
}

func (s *limitService) ListLimitExceptions(
	ctx context.Context, m *cofferv1.ListLimitExceptionsRequest,
) (*cofferv1.ListLimitExceptionsResponse, error) {
	page, next, err := s.limits.ListExceptions(ctx, tenantOf(ctx), m.GetLimit(), db.Page{Size: int(m.GetPageSize()), Token: m.GetPageToken()})
	if err != nil {
		return nil, err
	}
	return &cofferv1.ListLimitExceptionsResponse{Exceptions: convert.ExceptionMessages(page), NextPageToken: next}, nil
}

func (s *limitService) GetLimitUsage(ctx context.Context, m *cofferv1.GetLimitUsageRequest) (*cofferv1.GetLimitUsageResponse, error) {
	at, r := convert.TimeOf("time", m.GetTime())
	if r != nil {
		return nil, r
	}
	attributes := convert.AttributesOf(m.GetAttributes())
	u, err := s.limits.Usage(ctx, tenantOf(ctx), m.GetLimit(), attributes, at)
	if err != nil {
		return nil, err
	}
	return &cofferv1.GetLimitUsageResponse{Usage: convert.UsageOf(u, attributes)}, nil
}
