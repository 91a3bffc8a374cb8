package server

import (
	"context"
	"fmt"

	"github.com/coffer-ledger/coffer/ledger"
	"github.com/coffer-ledger/coffer/ledger/payment"
	"github.com/coffer-ledger/coffer/ledger/store/db"
	cofferv1 "github.com/coffer-ledger/coffer/proto/gen/coffer/v1"
	"github.com/coffer-ledger/coffer/rpc/server/convert"
)

func (s *paymentService) BookStatement(ctx context.Context, m *cofferv1.BookStatementRequest) (*cofferv1.BookStatementResponse, error) {
	res := &cofferv1.BookStatementResponse{Results: make([]*cofferv1.BookingResult, len(m.GetBookings()))}
	reject := func(i int, r *ledger.Rejection) {
		d := convert.DetailOf(r)
		if d.Field != "" {
			d.Field = fmt.Sprintf("bookings[%d].%s", i, d.Field)
		}
		res.Results[i] = &cofferv1.BookingResult{Error: d}
	}
	var bookings []payment.Booking
	var requestIndexes []int
	for i, b := range m.GetBookings() {
		booking, r := convert.BookingOf(b)
		if r != nil {
			reject(i, r)
			continue
		}
		if booking.NearbyOccurrence == 0 {
			booking.NearbyOccurrence = nearbyOccurrence(booking, bookings)
		}
		bookings, requestIndexes = append(bookings, booking), append(requestIndexes, i)
	}
	for j, booked := range s.payments.BookAll(withActor(ctx), tenantOf(ctx), m.GetChannel(), bookings, m.GetDryRun()) {
		if booked.Err != nil {
			r := convert.RejectionOf(booked.Err)
			if r.Code.Retryable() {
				return nil, r // a temporary error fails the whole call, so that the caller retries it
			}
			reject(requestIndexes[j], r)
			continue
		}
		res.Results[requestIndexes[j]] = &cofferv1.BookingResult{
			Standing: convert.PaymentStandings.To(booked.Standing), State: convert.PaymentStates.To(booked.Payment.Status()), Replayed: booked.Replayed,
		}
	}
	return res, nil
}

func (s *paymentService) CloseStatement(ctx context.Context, m *cofferv1.CloseStatementRequest) (*cofferv1.CloseStatementResponse, error) {
	st, r := convert.PaymentStatementOf(tenantOf(ctx), m.GetStatement())
	if r != nil {
		return nil, r
	}
	missing, next, err := s.payments.CloseStatement(ctx, st, m.GetPageToken())
	if err != nil {
		return nil, err
	}
	return &cofferv1.CloseStatementResponse{Missing: uint32(missing), NextPageToken: next}, nil
}

func (s *paymentService) ListStatements(ctx context.Context, m *cofferv1.ListStatementsRequest) (*cofferv1.ListStatementsResponse, error) {
	all, next, err := s.store.Statements(ctx, tenantOf(ctx), m.GetChannel(), db.Page{Size: int(m.GetPageSize()), Token: m.GetPageToken()})
	if err != nil {
		return nil, err
	}
	res := &cofferv1.ListStatementsResponse{NextPageToken: next}
	for i := range all {
		res.Statements = append(res.Statements, convert.PaymentStatement(&all[i]))
	}
	return res, nil
}

func (s *paymentService) ResolveStatement(ctx context.Context, m *cofferv1.ResolveStatementRequest) (*cofferv1.ResolveStatementResponse, error) {
	st, err := s.store.ResolveStatement(ctx, tenantOf(ctx), m.GetChannel(), m.GetStatementId(), m.GetReason())
	if err != nil {
		return nil, err
	}
	return &cofferv1.ResolveStatementResponse{Statement: convert.PaymentStatement(&st)}, nil
}

// nearbyOccurrence numbers a booking among the earlier ones of its request, which are from the same statement.
func nearbyOccurrence(b payment.Booking, earlier []payment.Booking) uint32 {
	n := max(b.Occurrence, 1)
	for _, other := range earlier {
		days := b.Day.Sub(other.Day).Abs().Hours() / 24
		other.Day, other.Occurrence, other.NearbyOccurrence = b.Day, b.Occurrence, b.NearbyOccurrence
		if other == b && days > 0 && days <= payment.MaxShiftDays {
			n++
		}
	}
	return n
}
