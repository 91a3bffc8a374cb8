package server

import (
	"context"
	"runtime/debug"
	"time"

	"connectrpc.com/connect/v2"
	"github.com/prometheus/client_golang/prometheus"
	"github.com/prometheus/client_golang/prometheus/promauto"

	"github.com/coffer-ledger/coffer/proto/gen/coffer/v1/cofferv1connect"
	"github.com/coffer-ledger/coffer/rpc/server/codec"
	"github.com/coffer-ledger/coffer/shard/admission"
)

// callLimits limits concurrent calls by kind, so that no tenant or kind can starve another. Commands, event streams,
// work streams and scans each have a limit, and all other calls share one more. Calls that cover all tenants count
// under the empty tenant name, so an operator is admitted even if their own tenant is at its limit. Forwarded calls are
// not limited, because the forwarding node has admitted them.
type callLimits struct {
	others      *admission.Limit
	byProcedure map[string]*admission.Limit
	memory      *admission.Limit // message bytes, across all kinds of calls
	scans       scanMemory
}

// commandProcedures lists the procedures that run on the executor.
var commandProcedures = []string{
	cofferv1connect.BudgetServiceCreateBudgetProcedure,
	cofferv1connect.BudgetServiceFundBudgetProcedure,
	cofferv1connect.BudgetServiceDefundBudgetProcedure,
	cofferv1connect.BudgetServiceFreezeBudgetProcedure,
	cofferv1connect.BudgetServiceUnfreezeBudgetProcedure,
	cofferv1connect.BudgetServiceCloseBudgetProcedure,
	cofferv1connect.BudgetServiceReshardBudgetProcedure,
	cofferv1connect.BudgetServiceUpdateBudgetProcedure,
	cofferv1connect.BudgetServiceSendShareProcedure,
	cofferv1connect.BudgetServiceReceiveShareProcedure,
	cofferv1connect.BudgetServiceRecoverShareProcedure,
	cofferv1connect.CreditServiceCreateWalletProcedure,
	cofferv1connect.CreditServiceGrantProcedure,
	cofferv1connect.CreditServiceVoidGrantProcedure,
	cofferv1connect.CreditServiceUndoVoidProcedure,
	cofferv1connect.CreditServiceUpdateGrantProcedure,
	cofferv1connect.CreditServiceSetPlanProcedure,
	cofferv1connect.CreditServiceEndPlanProcedure,
	cofferv1connect.CreditServiceUpdateWalletProcedure,
	cofferv1connect.CreditServiceMergeWalletsProcedure,
	cofferv1connect.CreditServiceTransferCreditsProcedure,
	cofferv1connect.CreditServiceRedeemCodeProcedure,
	cofferv1connect.CreditServiceExtendGiftCardProcedure,
	cofferv1connect.CreditServiceSellGiftCardProcedure,
	cofferv1connect.CreditServiceReplaceGiftCardProcedure,
	cofferv1connect.CreditServiceChargeProcedure,
	cofferv1connect.CreditServiceRefundProcedure,
	cofferv1connect.CreditServiceReclaimProcedure,
	cofferv1connect.CreditServiceHoldProcedure,
	cofferv1connect.CreditServiceSettleProcedure,
	cofferv1connect.CreditServiceReleaseHoldProcedure,
	cofferv1connect.ReservationServiceHoldCartProcedure,
	cofferv1connect.ReservationServiceHoldOrderProcedure,
	cofferv1connect.ReservationServiceCommitOrderProcedure,
	cofferv1connect.ReservationServiceReleaseOrderProcedure,
	cofferv1connect.ReservationServiceRefundOrderProcedure,
	cofferv1connect.ReservationServiceReversePaymentProcedure,
	cofferv1connect.ReservationServiceReserveProcedure,
	cofferv1connect.ReservationServiceCommitProcedure,
	cofferv1connect.ReservationServiceExtendProcedure,
	cofferv1connect.ReservationServiceReleaseProcedure,
	cofferv1connect.ReservationServiceReclaimProcedure,
	cofferv1connect.ReservationServiceReverseProcedure,
	cofferv1connect.ReservationServiceReinstateProcedure,
	cofferv1connect.ReservationServiceResolveProcedure,
	cofferv1connect.ReservationServiceExecuteProcedure,
	cofferv1connect.ReservationServiceExecuteBulkProcedure,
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
	events := newLimit("event_stream", "event streams", cfg.MaxEventStreams, longRetry)
	work := newLimit("work_stream", "work streams", cfg.MaxWorkStreams, longRetry)
	scans := newLimit("scan", "replays, verifications and audits", cfg.MaxScans, longRetry)
	commands := newLimit("command", "calls with commands", cfg.MaxCommandCalls, shortRetry)
	d := &callLimits{
		memory: newMemoryLimit(f, "message", "bytes of messages", cfg.MaxMessageMemory, memoryFraction(4)),
		scans:  newScanMemory(f, memoryFraction(2)),
		others: newLimit("other", "calls", cfg.MaxCalls, shortRetry),
		byProcedure: map[string]*admission.Limit{
			cofferv1connect.EventServiceSubscribeProcedure:        events,
			cofferv1connect.QueueServiceWorkProcedure:             work,
			cofferv1connect.LedgerServiceReplayProcedure:          scans,
			cofferv1connect.LedgerServiceVerifyChainProcedure:     scans,
			cofferv1connect.CaseServiceExportCaseProcedure:        scans,
			cofferv1connect.ReportServiceGetReportProcedure:       scans,
			cofferv1connect.ReportServiceGetCodeSalesProcedure:    scans,
			cofferv1connect.ReportServiceExportProcedure:          scans,
			cofferv1connect.LedgerServiceReconcileProcedure:       scans,
			cofferv1connect.OperatorServiceAuditProcedure:         scans,
			cofferv1connect.OperatorServiceRebuildExpiryProcedure: scans,
			cofferv1connect.OperatorServiceTakeSnapshotProcedure:  scans,
			cofferv1connect.OperatorServicePlanArchiveProcedure:   scans,

			cofferv1connect.CustomerServiceExportCustomerProcedure: scans,
		},
	}
	for _, procedure := range commandProcedures {
		d.byProcedure[procedure] = commands
	}
	return d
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

// limit returns the limit that applies to a procedure.
func (d *callLimits) limit(procedure string) *admission.Limit {
	if p := d.byProcedure[procedure]; p != nil {
		return p
	}
	return d.others
}

// interceptor holds a slot for the duration of each call, or rejects the call before its message is read.
func (d *callLimits) interceptor(next connect.ServerFunc) connect.ServerFunc {
	return func(ctx context.Context, spec connect.Spec, stream connect.ServerStream) error {
		limit, tenant := d.limit(spec.Procedure), tenantOf(ctx)
		if permissions[spec.Procedure].allTenants {
			tenant = ""
		}
		share, r := limit.Acquire(tenant, 1)
		if r != nil {
			return r
		}
		defer limit.Release(share, 1)
		memory := codec.MemoryOf(ctx)
		if r := memory.Begin(d.memory, tenant); r != nil {
			return r
		}
		defer memory.End()

		if bytes := scanBytes[spec.Procedure]; bytes > 0 {
			return d.scans.serve(ctx, tenant, bytes, stream, func(s connect.ServerStream) error { return next(ctx, spec, s) })
		}
		return next(ctx, spec, stream)
	}
}

// memoryFraction returns GOMEMLIMIT divided by divisor.
func memoryFraction(divisor int64) int64 { return debug.SetMemoryLimit(-1) / divisor }
