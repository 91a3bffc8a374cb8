package server

import (
	"context"

	"connectrpc.com/connect/v2"
	"github.com/prometheus/client_golang/prometheus/promauto"

	"github.com/coffer-ledger/coffer/internal/pause"
	"github.com/coffer-ledger/coffer/shard/admission"
)

// scanMemory is the memory that full scans share.
type scanMemory struct {
	limit *admission.Limit
	size  int64
}

func newScanMemory(f promauto.Factory, size int64) scanMemory {
	return scanMemory{newMemoryLimit(f, "scan", "bytes for audits and exports", 0, size), size}
}

// serve runs a scan within its memory. The scan waits only once its request is read, because a node has a deadline for
// request bodies.
func (m scanMemory) serve(ctx context.Context, tenant string, bytes int64, stream connect.ServerStream, scan func(connect.ServerStream) error) error {
	var release func()
	defer func() {
		if release != nil {
			release()
		}
	}()

	return scan(&observedStream{ServerStream: stream, received: func(any) (err error) {
		if release == nil {
			release, err = m.reserve(ctx, tenant, bytes)
		}
		return err
	}})
}

// reserve waits until memory is free, for as long as the caller does. Config.MaxScans bounds the number that wait.
func (m scanMemory) reserve(ctx context.Context, tenant string, bytes int64) (release func(), _ error) {
	needed := int(min(bytes, m.size)) // even the smallest node runs one scan at a time

	share, refusal := m.limit.Acquire(tenant, needed)
	for refusal != nil {
		if !pause.For(ctx, refusal.RetryAfter) {
			return nil, ctx.Err()
		}
		share, refusal = m.limit.Acquire(tenant, needed)
	}
	return func() { m.limit.Release(share, needed) }, nil
}
