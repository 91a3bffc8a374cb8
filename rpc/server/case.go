package server

import (
	"context"
	"errors"

	"github.com/coffer-ledger/coffer/ledger"
	"github.com/coffer-ledger/coffer/ledger/casefile"
	"github.com/coffer-ledger/coffer/ledger/store/cases"
	"github.com/coffer-ledger/coffer/ledger/store/db"
	"github.com/coffer-ledger/coffer/ledger/store/payments"
	cofferv1 "github.com/coffer-ledger/coffer/proto/gen/coffer/v1"
	"github.com/coffer-ledger/coffer/rpc/server/convert"
)

// Cases stores the cases that need manual review. *cases.Cases implements it. Errors are *ledger.Rejection.
// Implementations must be safe for concurrent use.
type Cases interface {
	List(ctx context.Context, q cases.Query, p db.Page) (found []casefile.Case, next string, err error)
	Case(ctx context.Context, tenant, id string) (*casefile.Case, error)
	// Endings returns the resolutions of recently closed cases of kind k, most frequent first.
	Endings(ctx context.Context, tenant string, k casefile.Kind) ([]cases.Ending, error)
	// Dismiss closes a case that needs no action. digest identifies the version that the operator reviewed.
	Dismiss(ctx context.Context, tenant, id, digest, reason string) (c casefile.Case, replayed bool, err error)
}

type caseService struct {
	exec  Executor
	cases Cases
	reads Reader
	// evidence reads the ledger rows that support a case.
	evidence Maintainer
	// paymentStore is nil if the node does not store payments.
	paymentStore PaymentStore
	orders       Orders
}

func (s *caseService) ListCases(ctx context.Context, m *cofferv1.ListCasesRequest) (*cofferv1.ListCasesResponse, error) {
	q, r := convert.CaseQueryOf(tenantOf(ctx), m)
	if r == nil && !q.Budget.IsZero() {
		r = checkBudget(q.Budget)
	}
	if r != nil {
		return nil, r
	}
	found, next, err := s.cases.List(ctx, q, db.Page{Size: int(m.GetPageSize()), Token: m.GetPageToken()})
	if err != nil {
		return nil, err
	}

	res := &cofferv1.ListCasesResponse{NextPageToken: next}
	for i := range found {
		res.Cases = append(res.Cases, convert.CaseOf(&found[i]))
	}
	return res, nil
}

func (s *caseService) GetCase(ctx context.Context, m *cofferv1.GetCaseRequest) (*cofferv1.GetCaseResponse, error) {
	c, err := s.cases.Case(ctx, tenantOf(ctx), m.GetCaseId())
	if err != nil {
		return nil, err
	}
	resolutions, err := s.cases.Endings(ctx, c.Tenant, c.Kind)
	if err != nil {
		return nil, err
	}
	res := &cofferv1.GetCaseResponse{Case: convert.CaseOf(c)}
	if c.Order != "" {
		if err := s.addOrderDetails(ctx, c, res); err != nil {
			return nil, err
		}
	}
	for _, e := range resolutions {
		res.Similar = append(res.Similar, &cofferv1.CaseEnding{Resolution: convert.Text(e.Resolution), Count: uint32(e.Count)})
	}
	return res, nil
}

// addOrderDetails adds the suggested repair, timeline and payments of the case's order to res. It adds nothing if the
// ledger does not have the order.
func (s *caseService) addOrderDetails(ctx context.Context, c *casefile.Case, res *cofferv1.GetCaseResponse) error {
	explanation, err := s.reads.Explain(ctx, c.Tenant, c.Order, "")
	if errors.Is(err, &ledger.Rejection{Code: ledger.ReservationNotFound}) {
		return nil
	}
	if err != nil {
		return err
	}
	if cmd, description, ok := explanation.Repair(c); ok {
		res.Repair, res.RepairText = convert.MessageOf(&cmd), description
	}
	timeline := convert.ExplanationOf(s.reads.Now(), explanation)
	res.Reservations, res.Timeline = timeline.GetReservations(), timeline.GetTimeline()
	if s.paymentStore == nil {
		return nil
	}
	payments, _, err := s.paymentStore.Payments(ctx, c.Tenant, payments.Query{Order: c.Order}, db.Page{})
	for i := range payments {
		res.Payments = append(res.Payments, convert.PaymentOf(&payments[i]))
	}
	return err
}

func (s *caseService) CloseCase(ctx context.Context, m *cofferv1.CloseCaseRequest) (*cofferv1.CloseCaseResponse, error) {
	cur, err := s.cases.Case(ctx, tenantOf(ctx), m.GetCaseId())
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
	}
	c, replayed, err := s.cases.Dismiss(ctx, tenantOf(ctx), m.GetCaseId(), m.GetDigest(), m.GetReason())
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
	c, err := s.cases.Case(ctx, tenantOf(ctx), m.GetCaseId())
	if err != nil {
		return nil, err
	}
	if c.Kind == casefile.EventGap {
		if err := s.acknowledge(ctx, c); err != nil {
			return nil, err
		}
	}
	n, err := s.orders.RestoreEvents(ctx, *c)
	if err != nil {
		return nil, err
	}
	if c, err = s.cases.Case(ctx, c.Tenant, c.ID()); err != nil {
		return nil, err
	}
	return &cofferv1.RestoreEventsResponse{Case: convert.CaseOf(c), Events: uint32(n)}, nil
}
