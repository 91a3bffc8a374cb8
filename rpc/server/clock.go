package server

import (
	"context"
	"time"

	"google.golang.org/protobuf/types/known/durationpb"
	"google.golang.org/protobuf/types/known/timestamppb"

	"github.com/coffer-ledger/coffer/ledger"
	cofferv1 "github.com/coffer-ledger/coffer/proto/gen/coffer/v1"
)

// TestClock is a ledger clock that tests can move. Implementations must be safe for concurrent use.
type TestClock interface {
	// Ahead returns the sum of all advances.
	Ahead() time.Duration
	// Advance moves the clock forward, once for each key, and finishes the work that becomes due.
	Advance(ctx context.Context, d time.Duration, key string) (replayed bool, err error)
}

// Now returns the ledger time, which includes the advances of the test clock.
func (s *Server) Now() time.Time { return s.store.Now() }

func clockAhead(c TestClock) time.Duration {
	if c == nil {
		return 0
	}
	return c.Ahead()
}

func (s *operatorService) GetClock(context.Context, *cofferv1.GetClockRequest) (*cofferv1.GetClockResponse, error) {
	return s.readClock(), nil
}

func (s *operatorService) readClock() *cofferv1.GetClockResponse {
	return &cofferv1.GetClockResponse{LedgerTime: timestamppb.New(s.store.Now()), Ahead: durationpb.New(clockAhead(s.clock))}
}

func (s *operatorService) AdvanceClock(
	ctx context.Context, req *cofferv1.AdvanceClockRequest,
) (*cofferv1.AdvanceClockResponse, error) {
	if s.clock == nil {
		return nil, &ledger.Rejection{
			Code: ledger.IllegalState, Message: "this server has no test clock",
			Instead: `run the test against "coffer dev" with an embedded store`,
		}
	}
	replayed, err := s.clock.Advance(ctx, req.GetDuration().AsDuration(), req.GetIdempotencyKey())
	if err != nil {
		return nil, err
	}
	clock := s.readClock()
	return &cofferv1.AdvanceClockResponse{LedgerTime: clock.LedgerTime, Ahead: clock.Ahead, Replayed: replayed}, nil
}
