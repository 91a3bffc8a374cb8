package server

import (
	"context"
	"runtime/debug"
	"time"

	"connectrpc.com/connect/v2"
	"github.com/prometheus/client_golang/prometheus"
	"github.com/prometheus/client_golang/prometheus/promauto"

	"github.com/coffer-ledger/coffer/rpc/server/codec"
	"github.com/coffer-ledger/coffer/rpc/server/internal/procedures"
	"github.com/coffer-ledger/coffer/shard/admission"
)

// callLimits limits concurrent calls by kind, so that no tenant or kind can starve another. Commands, event streams,
// work streams and scans each have a limit, and all other calls share one more. Calls that cover all tenants count
// under the empty tenant name, so an operator is admitted even if their own tenant is at its limit. Forwarded calls are
// not limited, because the forwarding node has admitted them.
type callLimits struct {
	byKind map[procedures.Kind]*admission.Limit
	memory *admission.Limit // message bytes, across all kinds of calls
	scans  scanMemory
}

func newCallLimits(cfg Config, reg prometheus.Registerer) *callLimits {
	f := promauto.With(reg)
	newLimit := func(kind, unit string, n int, retry time.Duration) *admission.Limit {
		p := admission.New(admission.Config{Name: "open", Things: unit, Slots: int64(n), Retry: retry})
		label := prometheus.Labels{"kind": kind}
		f.NewGaugeFunc(prometheus.GaugeOpts{
			Name: "coffer_rpc_open_calls", Help: "Open calls, by kind.", ConstLabels: label,
		}, func() float64 { return float64(p.InUse()) })
		f.NewCounterFunc(prometheus.CounterOpts{
			Name: "coffer_rpc_tenant_limited_total", Help: "Calls rejected because their tenant had used its share of the node's slots, by kind.", ConstLabels: label,
		}, func() float64 { return float64(p.Throttled()) })
		return p
	}
	const shortRetry, longRetry = 100 * time.Millisecond, time.Second
	others := newLimit("other", "calls", cfg.MaxCalls, shortRetry)

	return &callLimits{
		memory: newMemoryLimit(f, "message", "bytes of messages", cfg.MaxMessageMemory, memoryFraction(4)),
		scans:  newScanMemory(f, memoryFraction(2)),
		byKind: map[procedures.Kind]*admission.Limit{
			procedures.Other:       others,
			procedures.Check:       others,
			procedures.Command:     newLimit("command", "calls with commands", cfg.MaxCommandCalls, shortRetry),
			procedures.Scan:        newLimit("scan", "replays, verifications and audits", cfg.MaxScans, longRetry),
			procedures.EventStream: newLimit("event_stream", "event streams", cfg.MaxEventStreams, longRetry),
			procedures.WorkStream:  newLimit("work_stream", "work streams", cfg.MaxWorkStreams, longRetry),
		},
	}
}

// newMemoryLimit returns a limit in bytes that is shared fairly among tenants. Its size is configuredSize, or
// defaultSize if configuredSize is 0.
func newMemoryLimit(f promauto.Factory, kind, unit string, configuredSize int, defaultSize int64) *admission.Limit {
	size := int64(configuredSize)
	if size == 0 {
		size = defaultSize
	}
	p := admission.New(admission.Config{Name: "memory", Things: unit, Slots: size, Retry: 100 * time.Millisecond})
	label := prometheus.Labels{"kind": kind}
	f.NewGaugeFunc(prometheus.GaugeOpts{
		Name: "coffer_rpc_memory_bytes", Help: "Memory currently accounted to request messages, event pages and full scans.", ConstLabels: label,
	}, func() float64 { return float64(p.InUse()) })
	f.NewGaugeFunc(prometheus.GaugeOpts{
		Name: "coffer_rpc_memory_limit_bytes", Help: "Memory limit for request messages, event pages and full scans.", ConstLabels: label,
	}, func() float64 { return float64(size) })
	f.NewCounterFunc(prometheus.CounterOpts{
		Name: "coffer_rpc_memory_refused_bytes_total", Help: "Memory denied because the limit or a tenant's share was exhausted.", ConstLabels: label,
	}, func() float64 { return float64(p.Throttled() + p.Full()) })
	return p
}

// interceptor holds a slot for the duration of each call, or rejects the call before its message is read.
func (d *callLimits) interceptor(next connect.ServerFunc) connect.ServerFunc {
	return func(ctx context.Context, spec connect.Spec, stream connect.ServerStream) error {
		row := procedures.Of(spec.Procedure)
		limit, tenant := d.byKind[row.Kind], tenantOf(ctx)
		if row.AllTenants {
			tenant = ""
		}
		share, r := limit.Acquire(tenant, 1)
		if r != nil {
			return r
		}
		defer limit.Release(share, 1)

		memory := codec.MemoryOf(ctx)
		if isCombined(ctx) { // the shared request accounts for the message
			memory = new(codec.CallMemory)
		}
		if r := memory.Begin(d.memory, tenant); r != nil {
			return r
		}
		defer memory.End()

		if row.ScanBytes > 0 {
			return d.scans.serve(ctx, tenant, row.ScanBytes, stream, func(s connect.ServerStream) error { return next(ctx, spec, s) })
		}
		return next(ctx, spec, stream)
	}
}

// memoryFraction returns GOMEMLIMIT divided by divisor.
func memoryFraction(divisor int64) int64 { return debug.SetMemoryLimit(-1) / divisor }
