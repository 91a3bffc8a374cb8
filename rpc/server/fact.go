package server

import (
	"context"
	"fmt"

	"github.com/coffer-ledger/coffer/ledger/fact"
	"github.com/coffer-ledger/coffer/ledger/store"
	"github.com/coffer-ledger/coffer/ledger/store/db"
	"github.com/coffer-ledger/coffer/ledger/store/due"
	"github.com/coffer-ledger/coffer/ledger/store/facts"
	cofferv1 "github.com/coffer-ledger/coffer/proto/gen/coffer/v1"
	"github.com/coffer-ledger/coffer/rpc/server/convert"
)

// Facts ingests facts. facts.Intake implements it. Implementations must be safe for concurrent use.
type Facts interface {
	// Submit stores facts, settles their orders and returns one result per fact.
	Submit(ctx context.Context, facts []fact.Fact) ([]facts.Submitted, error)
	Get(ctx context.Context, id fact.ID) (*fact.Row, error)
	// Retry evaluates a fact now.
	Retry(ctx context.Context, id fact.ID) (*fact.Row, error)
	// Resolve closes a fact in state EXCEPTION and reports whether it was already closed.
	Resolve(ctx context.Context, id fact.ID, reason string) (fact.Row, bool, error)
}

type factService struct {
	facts   Facts
	store   *store.Store
	lists   *due.Store
	metrics *metrics
	regions locator
}

func factIDOf(ctx context.Context, m interface {
	GetSource() string
	GetEventId() string
},
) fact.ID {
	return fact.ID{Tenant: tenantOf(ctx), Source: m.GetSource(), Event: m.GetEventId()}
}

func (s *factService) SubmitFacts(ctx context.Context, m *cofferv1.SubmitFactsRequest) (*cofferv1.SubmitFactsResponse, error) {
	facts := make([]fact.Fact, len(m.GetFacts()))
	for i, f := range m.GetFacts() {
		facts[i] = convert.NewFactOf(tenantOf(ctx), f)
		facts[i].By = callerFrom(ctx).Person
		facts[i].Resent = callerFrom(ctx).Resent
	}
	submitted, err := s.facts.Submit(ctx, facts)
	if err != nil {
		return nil, err
	}
	res := &cofferv1.SubmitFactsResponse{Results: make([]*cofferv1.SubmitFactsResult, len(submitted))}
	regions := s.regions.ofFacts(ctx, submitted)
	for i := range submitted {
		res.Results[i] = convert.SubmittedOf(&submitted[i])
		res.Results[i].Region = regions[i]
		if d := res.Results[i].GetError(); d != nil {
			s.metrics.rejected(convert.RejectionOf(submitted[i].Err))
			if d.Field != "" {
				d.Field = fmt.Sprintf("facts[%d].%s", i, d.Field)
			}
		}
	}
	return res, nil
}

func (s *factService) GetFact(ctx context.Context, m *cofferv1.GetFactRequest) (*cofferv1.GetFactResponse, error) {
	row, err := s.facts.Get(ctx, factIDOf(ctx, m))
	if err != nil {
		return nil, err
	}
	return &cofferv1.GetFactResponse{Fact: convert.FactOf(row)}, nil
}

func (s *factService) ListFacts(ctx context.Context, m *cofferv1.ListFactsRequest) (*cofferv1.ListFactsResponse, error) {
	rows, next, err := s.lists.Facts(ctx, tenantOf(ctx), convert.FactStates.From(m.GetState()), db.Page{Size: int(m.GetPageSize()), Token: m.GetPageToken()})
	if err != nil {
		return nil, err
	}
	res := &cofferv1.ListFactsResponse{NextPageToken: next}
	for i := range rows {
		res.Facts = append(res.Facts, convert.FactOf(&rows[i]))
	}
	return res, nil
}

func (s *factService) RetryFact(ctx context.Context, m *cofferv1.RetryFactRequest) (*cofferv1.RetryFactResponse, error) {
	row, err := s.facts.Retry(ctx, factIDOf(ctx, m))
	if err != nil {
		return nil, err
	}
	return &cofferv1.RetryFactResponse{Fact: convert.FactOf(row)}, nil
}

func (s *factService) ResolveFact(ctx context.Context, m *cofferv1.ResolveFactRequest) (*cofferv1.ResolveFactResponse, error) {
	row, replayed, err := s.facts.Resolve(withActor(ctx), factIDOf(ctx, m), m.GetReason())
	if err != nil {
		return nil, err
	}
	return &cofferv1.ResolveFactResponse{Fact: convert.FactOf(&row), Replayed: replayed}, nil
}
