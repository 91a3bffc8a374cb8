package server

import (
	"context"
	"time"

	"github.com/coffer-ledger/coffer/ledger/store"
	"github.com/coffer-ledger/coffer/ledger/store/archiver"
	cofferv1 "github.com/coffer-ledger/coffer/proto/gen/coffer/v1"
	"github.com/coffer-ledger/coffer/proto/gen/coffer/v1/cofferv1connect"
	"github.com/coffer-ledger/coffer/rpc/server/convert"
)

// progressEvery is the minimum interval between progress messages.
const progressEvery = 200 * time.Millisecond

type operatorService struct {
	store    *store.Store
	node     Node
	gate     *gate
	snapshot Snapshot // nil if the store has its own backup tools
	archive  Archive
	clock    TestClock // nil in production
}

// Archive forecasts what an archive run would move. *scan.Archive implements it. Implementations must be safe for
// concurrent use.
type Archive interface {
	Forecast(ctx context.Context) (archiver.Forecast, error)
}

// progressThrottle allows the first progress message of each phase, and then one per progressEvery.
type progressThrottle struct {
	phase string
	last  time.Time // when the last message was allowed
}

func (p *progressThrottle) due(phase string) bool {
	now := time.Now()
	if phase == p.phase && now.Sub(p.last) < progressEvery {
		return false
	}
	p.phase, p.last = phase, now
	return true
}

// stopCause returns the context's cancellation cause if there is one, and err otherwise.
func stopCause(ctx context.Context, err error) error {
	if cause := context.Cause(ctx); cause != nil {
		return cause
	}
	return err
}

func (s *operatorService) Audit(ctx context.Context, _ *cofferv1.AuditRequest, stream cofferv1connect.OperatorServiceAuditServerStream) error {
	ctx, stop := context.WithCancelCause(ctx) // stop the audit if a send fails
	defer stop(nil)
	var p progressThrottle
	report, err := s.node.Audit(ctx, func(phase string, done uint64) {
		if !p.due(phase) {
			return
		}
		event := &cofferv1.AuditResponse_Progress{Progress: &cofferv1.AuditProgress{Phase: phase, Done: done}}
		if err := stream.Send(&cofferv1.AuditResponse{Event: event}); err != nil {
			stop(err)
		}
	})
	if err != nil {
		return stopCause(ctx, err)
	}
	return stream.Send(&cofferv1.AuditResponse{Event: &cofferv1.AuditResponse_Report{Report: convert.ReportOf(report)}})
}

func (s *operatorService) RebuildExpiry(
	ctx context.Context, _ *cofferv1.RebuildExpiryRequest, stream cofferv1connect.OperatorServiceRebuildExpiryServerStream,
) error {
	ctx, stop := context.WithCancelCause(ctx)
	defer stop(nil)
	var p progressThrottle
	var scanned, written uint64
	err := s.node.RebuildExpiry(ctx, func(scannedSoFar, writtenSoFar uint64) {
		scanned, written = scannedSoFar, writtenSoFar
		if !p.due("rebuild") {
			return
		}
		if err := stream.Send(&cofferv1.RebuildExpiryResponse{ReservationsScanned: scanned, RowsWritten: written}); err != nil {
			stop(err)
		}
	})
	if err != nil {
		return stopCause(ctx, err)
	}
	return stream.Send(&cofferv1.RebuildExpiryResponse{ReservationsScanned: scanned, RowsWritten: written, Done: true})
}

func (s *operatorService) GetStatus(ctx context.Context, _ *cofferv1.GetStatusRequest) (*cofferv1.GetStatusResponse, error) {
	st := s.node.Status(ctx)
	return &cofferv1.GetStatusResponse{
		Version: st.Version, NodeId: st.NodeID, Store: st.Store, Draining: st.Draining, QueuedCommands: st.QueuedCommands,
		OldestOverdueSeconds: st.OldestOverdue.Seconds(), LastExpiryPassSeconds: st.LastExpiryPass.Seconds(),
	}, nil
}

func (s *operatorService) PlanArchive(ctx context.Context, _ *cofferv1.PlanArchiveRequest) (*cofferv1.PlanArchiveResponse, error) {
	f, err := s.archive.Forecast(ctx)
	if err != nil {
		return nil, err
	}
	return convert.ForecastOf(&f), nil
}
