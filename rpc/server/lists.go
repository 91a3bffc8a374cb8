package server

import (
	"context"

	"github.com/coffer-ledger/coffer/ledger"
	"github.com/coffer-ledger/coffer/ledger/store/db"
	"github.com/coffer-ledger/coffer/ledger/store/lists"
	cofferv1 "github.com/coffer-ledger/coffer/proto/gen/coffer/v1"
	"github.com/coffer-ledger/coffer/rpc/server/convert"
)

func (s *reservationService) ListReservations(
	ctx context.Context, m *cofferv1.ListReservationsRequest,
) (*cofferv1.ListReservationsResponse, error) {
	q := lists.Query{Budget: ledger.ParseBudget(tenantOf(ctx), m.GetBudget()), State: convert.StateOf(m.GetState()), NewestFirst: m.GetNewestFirst(), Attributes: convert.AttributesOf(m.GetAttributes())}
	q.CodeID = m.GetCodeId()
	var r *ledger.Rejection
	if m.GetBudget() != "" || len(q.Attributes) == 0 && q.CodeID == "" {
		r = checkBudget(q.Budget)
	}
	if r == nil {
		q.OlderThan, r = convert.DurationOf("older_than", m.GetOlderThan())
	}
	if r == nil {
		q.NewerThan, r = convert.DurationOf("newer_than", m.GetNewerThan())
	}
	if r != nil {
		return nil, r
	}
	page, err := s.store.Lists.List(ctx, q, db.Page{Size: int(m.GetPageSize()), Token: m.GetPageToken()})
	if err != nil {
		return nil, err
	}
	res := &cofferv1.ListReservationsResponse{NextPageToken: page.Next, Incomplete: page.Incomplete, ArchiveOmitted: page.ArchiveOmitted}
	for _, f := range page.Found {
		single := ledger.Reservation{Key: f.Key, Attempts: []ledger.Attempt{*f.Reservation.Attempt(f.Attempt)}}
		reservations, jobs := convert.ListedOf(s.store.Now(), &single)
		res.Reservations, res.Jobs = append(res.Reservations, reservations...), append(res.Jobs, jobs...)
	}
	return res, nil
}

func (s *reservationService) FindReservations(
	ctx context.Context, m *cofferv1.FindReservationsRequest,
) (*cofferv1.FindReservationsResponse, error) {
	if r := ledger.CheckID("id", m.GetId()); r != nil {
		return nil, r
	}
	found, err := s.find(ctx, m)
	if err != nil {
		return nil, err
	}
	res := &cofferv1.FindReservationsResponse{
		NextPageToken: found.Next, RefusedOrderIds: found.Refused, OrderIds: found.Orders, ArchiveOmitted: found.ArchiveOmitted,
	}
	for _, f := range found.Reservations {
		reservations, jobs := convert.ListedOf(s.store.Now(), f)
		res.Reservations, res.Jobs = append(res.Reservations, reservations...), append(res.Jobs, jobs...)
	}
	return res, nil
}
