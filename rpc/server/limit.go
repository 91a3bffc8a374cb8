package server

import (
	"context"
	"time"

	"github.com/coffer-ledger/coffer/ledger"
	"github.com/coffer-ledger/coffer/ledger/approval"
	"github.com/coffer-ledger/coffer/ledger/store/db"
	"github.com/coffer-ledger/coffer/ledger/store/limits"
	cofferv1 "github.com/coffer-ledger/coffer/proto/gen/coffer/v1"
	"github.com/coffer-ledger/coffer/rpc/server/convert"
)

// Limits stores limits. *limits.Limits implements it. Errors are as for Reader. Implementations must be safe for
// concurrent use.
type Limits interface {
	Create(ctx context.Context, l *ledger.Limit, by ledger.Caller) (created *ledger.Limit, replayed bool, err error)
	Update(ctx context.Context, tenant, name string, c limits.Change, by ledger.Caller) (*ledger.Limit, error)
	Delete(ctx context.Context, tenant, name string, by ledger.Caller) error
	// Redo applies a limit change that was held for approval and has now been approved.
	Redo(ctx context.Context, r *approval.Request) error
	Get(ctx context.Context, tenant, name string) (*ledger.Limit, error)
	List(ctx context.Context, tenant string, p db.Page) (all []*ledger.Limit, next string, err error)
	// Usage returns how much of a limit the subject with these attributes has used in the period that contains the time.
	Usage(ctx context.Context, tenant, name string, attributes []ledger.Attribute, at time.Time) (*limits.Usage, error)
}

// exceptionLister is the optional part of Limits that lists all exceptions of a limit.
type exceptionLister interface {
	ListExceptions(ctx context.Context, tenant, name string, p db.Page) (page []ledger.Exception, next string, err error)
}

var _ exceptionLister = (*limits.Limits)(nil)

type limitService struct {
	limits     Limits
	exceptions exceptionLister // nil if limits cannot list them
	sharing    sharing
}

func (s *limitService) CreateLimit(ctx context.Context, m *cofferv1.CreateLimitRequest) (*cofferv1.CreateLimitResponse, error) {
	l, r := convert.LimitOf(tenantOf(ctx), m.GetLimit())
	if r != nil {
		return nil, r
	}
	l, replayed, err := s.limits.Create(ctx, l, callerFrom(ctx).Caller)
	if err != nil {
		return nil, err
	}
	return &cofferv1.CreateLimitResponse{Limit: convert.LimitMessage(l), Replayed: replayed}, nil
}

func (s *limitService) UpdateLimit(ctx context.Context, m *cofferv1.UpdateLimitRequest) (*cofferv1.UpdateLimitResponse, error) {
	c := limits.Change{Max: m.Max, Paused: m.Paused, AlertOnSpend: m.AlertOnSpend, Exceptions: convert.ExceptionsOf(m.GetExceptions())}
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
	return &cofferv1.UpdateLimitResponse{Limit: convert.LimitMessage(l), Regions: regions}, nil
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
	return &cofferv1.GetLimitResponse{Limit: convert.LimitMessage(l)}, nil
}

func (s *limitService) ListLimits(ctx context.Context, m *cofferv1.ListLimitsRequest) (*cofferv1.ListLimitsResponse, error) {
	all, next, err := s.limits.List(ctx, tenantOf(ctx), db.Page{Size: int(m.GetPageSize()), Token: m.GetPageToken()})
	if err != nil {
		return nil, err
	}
	res := &cofferv1.ListLimitsResponse{NextPageToken: next}
	for _, l := range all {
		res.Limits = append(res.Limits, convert.LimitMessage(l))
	}
	return res, nil
}

func (s *limitService) ListLimitExceptions(
	ctx context.Context, m *cofferv1.ListLimitExceptionsRequest,
) (*cofferv1.ListLimitExceptionsResponse, error) {
	if s.exceptions == nil {
		return nil, &ledger.Rejection{Code: ledger.Internal, Message: "this server cannot list the exceptions of limits"}
	}

	page, next, err := s.exceptions.ListExceptions(ctx, tenantOf(ctx), m.GetLimit(), db.Page{Size: int(m.GetPageSize()), Token: m.GetPageToken()})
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
