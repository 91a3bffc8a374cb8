package server

import (
	"context"

	"github.com/coffer-ledger/coffer/ledger"
	cofferv1 "github.com/coffer-ledger/coffer/proto/gen/coffer/v1"
	"github.com/coffer-ledger/coffer/proto/gen/coffer/v1/cofferv1connect"
)

// Snapshot copies the live store to a location that the server chooses, and returns the copy's path and size. It
// calls progress on the calling goroutine with the bytes read and the total.
type Snapshot func(ctx context.Context, progress func(done, total int64)) (path string, size int64, err error)

func (s *operatorService) TakeSnapshot(
	ctx context.Context, _ *cofferv1.TakeSnapshotRequest, stream cofferv1connect.OperatorServiceTakeSnapshotServerStream,
) error {
	if s.snapshot == nil {
		return &ledger.Rejection{
			Code: ledger.InvalidArgument, Field: "store", Value: s.node.Status(ctx).Store, Message: "does not support snapshots", Limit: "an embedded store",
			Instead: "use the cluster's own backup tool, fdbbackup",
		}
	}
	ctx, stop := context.WithCancelCause(ctx)
	defer stop(nil)
	var p progressThrottle
	path, size, err := s.snapshot(ctx, func(done, total int64) {
		if !p.due("read") {
			return
		}
		if err := stream.Send(&cofferv1.TakeSnapshotResponse{DoneBytes: uint64(done), TotalBytes: uint64(total)}); err != nil {
			stop(err)
		}
	})
	if err != nil {
		return stopCause(ctx, err)
	}
	n := uint64(size)
	return stream.Send(&cofferv1.TakeSnapshotResponse{DoneBytes: n, TotalBytes: n, Snapshot: &cofferv1.Snapshot{Path: path, Bytes: n}})
}
