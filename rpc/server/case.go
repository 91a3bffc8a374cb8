package server

import (
	"context"
	"errors"

	"github.com/coffer-ledger/coffer/ledger"
	"github.com/coffer-ledger/coffer/ledger/casefile"
	"github.com/coffer-ledger/coffer/ledger/store"
	"github.com/coffer-ledger/coffer/ledger/store/db"
	"github.com/coffer-ledger/coffer/ledger/store/payments"
	cofferv1 "github.com/coffer-ledger/coffer/proto/gen/coffer/v1"
	"github.com/coffer-ledger/coffer/rpc/server/convert"
	"github.com/coffer-ledger/coffer/rpc/server/internal/procedures"
)

type caseService struct {
	exec  Executor
	store *store.Store
}

func (s *caseService) ListCases(ctx context.Context, m *cofferv1.ListCasesRequest) (*cofferv1.ListCasesResponse, error) {
	if m.GetCountOpen() {
		return s.countOpen(ctx)
	}

	q, r := convert.CaseQueryOf(tenantOf(ctx), m)
	if r == nil && !q.Budget.IsZero() {
		r = checkBudget(q.Budget)
	}
	if r != nil {
		return nil, r
	}
	found, next, err := s.store.Cases.List(ctx, q, db.Page{Size: int(m.GetPageSize()), Token: m.GetPageToken()})
	if err != nil {
		return nil, err
	}

	res := &cofferv1.ListCasesResponse{NextPageToken: next}
	for i := range found {
		res.Cases = append(res.Cases, convert.CaseOf(&found[i]))
	}
	return res, nil
}

// maxCountedCases bounds the count of each kind, which reads an index entry for each case.
const maxCountedCases = 1000

func (s *caseService) countOpen(ctx context.Context) (*cofferv1.ListCasesResponse, error) {
	counts, err := s.store.Cases.CountOpenOf(ctx, tenantOf(ctx), maxCountedCases+1)
	if err != nil {
		return nil, err
	}

	res := &cofferv1.ListCasesResponse{}
	for _, c := range counts {
		res.OpenCounts = append(res.OpenCounts, &cofferv1.CaseCount{
			Kind: c.Kind.String(), Count: uint32(min(c.Count, maxCountedCases)), More: c.Count > maxCountedCases,
		})
	}
	return res, nil
}

func (s *caseService) GetCase(ctx context.Context, m *cofferv1.GetCaseRequest) (*cofferv1.GetCaseResponse, error) {
	c, err := s.store.Cases.Case(ctx, tenantOf(ctx), m.GetCaseId())
	if err != nil {
		return nil, err
	}
	resolutions, err := s.store.Cases.Endings(ctx, c.Tenant, c.Kind)
	if err != nil {
		return nil, err
	}
	res := &cofferv1.GetCaseResponse{Case: convert.CaseOf(c)}
	if c.Order != "" {
		if err := s.addOrderDetails(ctx, c, res); err != nil {
			return nil, err
		}
	}

	if err := s.addRequest(ctx, c, res); err != nil {
		return nil, err
	}

	// Support reads the case of an order, but does not repair it, and sees no notes on other cases.
	if !hasRoleOrIsOperator(ctx, procedures.Reviewers|financeRole) {
		res.Repair, res.RepairText = nil, ""
		return res, nil
	}
	for _, e := range resolutions {
		res.Similar = append(res.Similar, &cofferv1.CaseEnding{Resolution: convert.Text(e.Resolution), Count: uint32(e.Count)})
	}
	return res, nil
}

// addOrderDetails adds the suggested repair, timeline and payments of the case's order to res. It adds nothing if the
// ledger does not have the order.
func (s *caseService) addOrderDetails(ctx context.Context, c *casefile.Case, res *cofferv1.GetCaseResponse) error {
	explanation, err := s.store.Explain(ctx, c.Tenant, c.Order, "")
	if errors.Is(err, &ledger.Rejection{Code: ledger.ReservationNotFound}) {
		return nil
	}
	if err != nil {
		return err
	}
	if cmd, description, ok := explanation.Repair(c); ok {
		res.Repair, res.RepairText = convert.MessageOf(&cmd), description
	}
	timeline := convert.ExplanationOf(s.store.Now(), explanation)
	res.Reservations, res.Timeline = timeline.GetReservations(), timeline.GetTimeline()
	payments, _, err := s.store.Due.Payments(ctx, c.Tenant, payments.Query{Order: c.Order}, db.Page{})
	for i := range payments {
		res.Payments = append(res.Payments, convert.PaymentOf(&payments[i]))
	}
	return err
}

func (s *caseService) CloseCase(ctx context.Context, m *cofferv1.CloseCaseRequest) (*cofferv1.CloseCaseResponse, error) {
	cur, err := s.store.Cases.Case(ctx, tenantOf(ctx), m.GetCaseId())
	if err != nil {
		return nil, err
	}
	if cur.State == casefile.Open && cur.Kind.Settle() == "" { // only kinds without a settle command can be dismissed
		if r := cur.CheckDigest(m.GetDigest()); r != nil {
			return nil, r
		}
		if err := s.acknowledge(ctx, cur); err != nil {
			return nil, err
		}
		if err := s.endRequest(ctx, cur); err != nil {
			return nil, err
		}
	}
	c, replayed, err := s.store.Cases.Dismiss(ctx, tenantOf(ctx), m.GetCaseId(), m.GetDigest(), m.GetReason())
	if err != nil {
		return nil, err
	}
	return &cofferv1.CloseCaseResponse{Case: convert.CaseOf(&c), Replayed: replayed}, nil
}

// acknowledge records an operator's acknowledgement in the ledger if the case requires one. It may require approval.
func (s *caseService) acknowledge(ctx context.Context, c *casefile.Case) error {
	cmd, required := c.Acknowledge()
	if !required {
		return nil
	}
	_, err := execute(ctx, s.exec, cmd)
	return err
}

func (s *caseService) RestoreEvents(ctx context.Context, m *cofferv1.RestoreEventsRequest) (*cofferv1.RestoreEventsResponse, error) {
	c, err := s.store.Cases.Case(ctx, tenantOf(ctx), m.GetCaseId())
	if err != nil {
		return nil, err
	}
	if c.Kind == casefile.EventGap {
		if err := s.acknowledge(ctx, c); err != nil {
			return nil, err
		}
	}
	n, err := s.store.Reconciler.RestoreEvents(ctx, *c)
	if err != nil {
		return nil, err
	}
	if c, err = s.store.Cases.Case(ctx, c.Tenant, c.ID()); err != nil {
		return nil, err
	}
	return &cofferv1.RestoreEventsResponse{Case: convert.CaseOf(c), Events: uint32(n)}, nil
}
