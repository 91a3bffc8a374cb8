package rpc

import (
	"context"
	"time"

	"github.com/prometheus/client_golang/prometheus/promauto"

	"github.com/coffer-ledger/coffer/ledger/pause"
	"github.com/coffer-ledger/coffer/proto/gen/coffer/v1/cofferv1connect"
	"github.com/coffer-ledger/coffer/shard/admission"
)

// maxScanWait is how long a full scan waits for memory. Its request is still unread, so the wait must end before a
// node's deadline for request bodies. Config.MaxScans bounds the number that wait.
const maxScanWait = 20 * time.Second

// scanBytes holds what each full scan reserves: an audit for a round of buckets, and the others for their pages and
// the row groups of files.
var scanBytes = map[string]int64{
	cofferv1connect.OperatorServiceAuditProcedure:     128 << 20,
	cofferv1connect.ReportServiceExportProcedure:      32 << 20,
	cofferv1connect.LedgerServiceVerifyChainProcedure: 32 << 20,
}

// scanMemory is the memory that full scans share.
type scanMemory struct {
	limit *admission.Limit
	size  int64
}

func newScanMemory(f promauto.Factory, size int64) scanMemory {
	return scanMemory{newMemoryLimit(f, "scan", "bytes for audits and exports", 0, size), size}
}

// reserve waits until memory is free. It fails with OVERLOADED after maxScanWait.
func (m scanMemory) reserve(ctx context.Context, tenant string, bytes int64) (release func(), _ error) {
	needed := int(min(bytes, m.size)) // even the smallest node runs one scan at a time
	giveUp := time.Now().Add(maxScanWait)

	share, refusal := m.limit.Acquire(tenant, needed)
	for refusal != nil && time.Now().Before(giveUp) {
		if !pause.For(ctx, refusal.RetryAfter) {
			return nil, ctx.Err()
		}
		share, refusal = m.limit.Acquire(tenant, needed)
	}
	if refusal != nil {
		refusal.Instead = "retry when another audit or export has ended, or give the node more memory"
		return nil, refusal
	}
	return func() { m.limit.Release(share, needed) }, nil
}
