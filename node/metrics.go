package node

import (
	"context"
	"errors"
	"math"
	"strings"
	"time"

	"github.com/prometheus/client_golang/prometheus"
	"github.com/prometheus/client_golang/prometheus/collectors"

	"github.com/coffer-ledger/coffer/ledger"
	"github.com/coffer-ledger/coffer/node/election"
	"github.com/coffer-ledger/coffer/node/scan"
	"github.com/coffer-ledger/coffer/rpc/server"
	"github.com/coffer-ledger/coffer/shard"
)

// meteredExecutor is the wrapper that times commands, and counts their replies by operation and outcome. It is the
// innermost one, so each phase and step of a whole order counts.
type meteredExecutor struct {
	next     server.Executor
	commands *prometheus.CounterVec
	seconds  prometheus.Histogram
	// applied caches the counters of the most common outcome, indexed by operation.
	applied [math.MaxUint8 + 1]prometheus.Counter
}

func newMeteredExecutor(next server.Executor) *meteredExecutor {
	m := &meteredExecutor{
		next: next,
		commands: prometheus.NewCounterVec(prometheus.CounterOpts{
			Name: "coffer_commands_total",
			Help: "Completed commands by operation and outcome: applied, replayed, skipped, void, pending (a command on a whole order that is sent again), or the rejection code.",
		}, []string{"op", "outcome"}),
		seconds: prometheus.NewHistogram(prometheus.HistogramOpts{
			Name:    "coffer_execute_seconds",
			Help:    "Time from a request's commands entering the executor to the last reply.",
			Buckets: prometheus.ExponentialBuckets(0.0001, 2, 18),
		}),
	}
	for op := range m.applied {
		if op := ledger.Op(op); op.Valid() { // not every number is an operation
			m.applied[op] = m.commands.WithLabelValues(strings.ToLower(op.String()), "applied")
		}
	}
	return m
}

// DoAll implements server.Executor.
func (m *meteredExecutor) DoAll(ctx context.Context, cmds []ledger.Command) []ledger.Reply {
	start := time.Now()
	replies := m.next.DoAll(ctx, cmds)
	m.seconds.Observe(time.Since(start).Seconds())
	for i := range replies {
		m.count(cmds[i].Op, &replies[i])
	}
	return replies
}

func (m *meteredExecutor) count(op ledger.Op, r *ledger.Reply) {
	if o := outcome(r); o != "applied" || !op.Valid() {
		m.commands.WithLabelValues(strings.ToLower(op.String()), o).Inc()
		return
	}
	m.applied[op].Inc()
}

// outcome returns the metric label for a reply. The set of labels is fixed: the rejection codes and a few constants.
func outcome(r *ledger.Reply) string {
	switch {
	case ledger.IsUnconfirmed(r.Err): // HoldCart checks the code, and sends the command again
		return "pending"
	case r.Err != nil:
		return rejectionLabel(r.Err)
	case r.Result.Order != nil && r.Result.Order.Pending != nil:
		return "pending"
	case r.Result.Replayed:
		return "replayed"
	case r.Result.Skipped:
		return "skipped"
	case r.Result.Void:
		return "void"
	}
	return "applied"
}

func rejectionLabel(err error) string {
	if r := (*ledger.Rejection)(nil); errors.As(err, &r) {
		return strings.ToLower(string(r.Code))
	}
	return "internal"
}

// Describe implements prometheus.Collector.
func (m *meteredExecutor) Describe(ch chan<- *prometheus.Desc) {
	m.commands.Describe(ch)
	m.seconds.Describe(ch)
}

// Collect implements prometheus.Collector.
func (m *meteredExecutor) Collect(ch chan<- prometheus.Metric) {
	m.commands.Collect(ch)
	m.seconds.Collect(ch)
}

// stat is a metric that is read from a status value of type T at scrape time.
type stat[T any] struct {
	desc *prometheus.Desc
	kind prometheus.ValueType
	get  func(*T) float64
}

// stats lists the metrics of one component.
type stats[T any] []stat[T]

func (list stats[T]) describe(ch chan<- *prometheus.Desc) {
	for _, s := range list {
		ch <- s.desc
	}
}

func (list stats[T]) collect(ch chan<- prometheus.Metric, status T, labels ...string) {
	for _, s := range list {
		ch <- prometheus.MustNewConstMetric(s.desc, s.kind, s.get(&status), labels...)
	}
}

func counter[T any](name, help string, get func(*T) float64) stat[T] {
	return stat[T]{prometheus.NewDesc(name, help, nil, nil), prometheus.CounterValue, get}
}

func gauge[T any](name, help string, get func(*T) float64) stat[T] {
	return stat[T]{prometheus.NewDesc(name, help, nil, nil), prometheus.GaugeValue, get}
}

var shardStats = stats[shard.Stats]{
	gauge("coffer_queue_depth", "Commands accepted and not yet completed.", func(s *shard.Stats) float64 { return float64(s.Pending) }),
	gauge("coffer_queues", "Budgets with queued commands. A tenant's commands that specify no budget count as one additional budget.", func(s *shard.Stats) float64 { return float64(s.Queues) }),
	counter("coffer_batch_splits_total", "Batches that were split in half.", func(s *shard.Stats) float64 { return float64(s.Splits) }),
	counter("coffer_reroutes_total", "Commands that moved to another bucket's queue.", func(s *shard.Stats) float64 { return float64(s.Reroutes) }),
	counter("coffer_batch_conflicts_total", "Batches that conflicted with another writer.", func(s *shard.Stats) float64 { return float64(s.Conflicts) }),
	counter("coffer_batch_retries_total", "Batch retries after a conflict or a retryable store error.", func(s *shard.Stats) float64 { return float64(s.Retries) }),
	gauge("coffer_buckets_active", "Buckets that this node processed in about the last minute.", func(s *shard.Stats) float64 { return float64(s.Active) }),
	counter("coffer_forwards_total", "Calls that forwarded commands to other nodes.", func(s *shard.Stats) float64 { return float64(s.Forwards) }),
	counter("coffer_forwards_failed_total", "Forwarding calls that got no response.", func(s *shard.Stats) float64 { return float64(s.ForwardFailed) }),
	counter("coffer_forwarded_commands_total", "Commands that other nodes executed.", func(s *shard.Stats) float64 { return float64(s.Forwarded) }),
	counter("coffer_forwarded_ran_here_total", "Commands for other nodes' buckets that ran locally because the node did not respond or was draining.", func(s *shard.Stats) float64 { return float64(s.RanHere) }),
	counter("coffer_overloaded_total", "Commands rejected because a queue or the node was full, or their tenant was at its limit.", func(s *shard.Stats) float64 { return float64(s.Overloaded) }),
	counter("coffer_tenant_limited_total", "Commands rejected because their tenant exceeded its share of the node's capacity or its rate limit.", func(s *shard.Stats) float64 { return float64(s.TenantLimited) }),
	gauge("coffer_tenants_pending", "Tenants with commands in flight.", func(s *shard.Stats) float64 { return float64(s.Tenants) }),
	gauge("coffer_tenant_pending_max", "Highest number of commands in flight for any one tenant.", func(s *shard.Stats) float64 { return float64(s.TenantMost) }),
	counter("coffer_skipped_benefits_total", "Reserves that granted no benefit under SKIP_BENEFIT.", func(s *shard.Stats) float64 { return float64(s.Skipped) }),
}

var expiryStats = stats[scan.Status]{
	gauge("coffer_expiry_oldest_overdue_seconds", "Age of the oldest reservation that is due and not yet expired.", func(s *scan.Status) float64 { return s.OldestOverdue.Seconds() }),
	gauge("coffer_expiry_last_pass_seconds", "Time since the expiry scanner last completed a pass.", func(s *scan.Status) float64 { return s.SincePass.Seconds() }),
	counter("coffer_expiry_passes_total", "Completed passes of the expiry scanner.", func(s *scan.Status) float64 { return float64(s.Passes) }),
	counter("coffer_expiry_failed_passes_total", "Failed passes of the expiry scanner.", func(s *scan.Status) float64 { return float64(s.Failed) }),
	counter("coffer_expired_total", "Reservations expired by this node.", func(s *scan.Status) float64 { return float64(s.Expired) }),
	counter("coffer_expiry_skipped_total", "Due reservations that had already been settled or extended.", func(s *scan.Status) float64 { return float64(s.Skipped) }),
	counter("coffer_expiry_deferred_total", "Due reservations left for a later pass.", func(s *scan.Status) float64 { return float64(s.Deferred) }),
}

var workStats = stats[scan.WorkStatus]{
	gauge("coffer_facts_pending", "Facts that are waiting for a prerequisite.", func(s *scan.WorkStatus) float64 { return float64(s.Facts.Pending) }),
	gauge("coffer_facts_oldest_pending_seconds", "Age of the oldest pending fact.", func(s *scan.WorkStatus) float64 { return s.OldestPending.Seconds() }),
	gauge("coffer_facts_exceptions", "Facts that cannot be applied and need manual review.", func(s *scan.WorkStatus) float64 { return float64(s.Facts.Exceptions) }),
	gauge("coffer_facts_applied", "Facts applied to the ledger.", func(s *scan.WorkStatus) float64 { return float64(s.Facts.Applied) }),
	gauge("coffer_work_last_pass_seconds", "Time since the work scanner last completed a pass.", func(s *scan.WorkStatus) float64 { return s.SincePass.Seconds() }),
	counter("coffer_work_passes_total", "Completed passes of the work scanner.", func(s *scan.WorkStatus) float64 { return float64(s.Passes) }),
	counter("coffer_work_failed_passes_total", "Failed passes of the work scanner.", func(s *scan.WorkStatus) float64 { return float64(s.Failed) }),
	counter("coffer_work_lapsed_leases_total", "Expired leases that this node found.", func(s *scan.WorkStatus) float64 { return float64(s.Lapsed) }),
	counter("coffer_work_forgotten_jobs_total", "Finished tasks deleted after their retention period.", func(s *scan.WorkStatus) float64 { return float64(s.Forgotten) }),
	counter("coffer_facts_settled_total", "Checks of orders with pending facts by this node's scanner.", func(s *scan.WorkStatus) float64 { return float64(s.Settled) }),
	counter("coffer_facts_deferred_total", "Orders that could not be checked and remain due.", func(s *scan.WorkStatus) float64 { return float64(s.Deferred) }),
}

var rebalanceStats = stats[scan.RebalanceStatus]{
	gauge("coffer_rebalance_last_pass_seconds", "Time since the rebalance scanner last completed a pass.", func(s *scan.RebalanceStatus) float64 { return s.SincePass.Seconds() }),
	gauge("coffer_rebalance_widest_skew", "Largest gap between the buckets of a budget in the last round, in equal shares.", func(s *scan.RebalanceStatus) float64 { return s.WidestSkew }),
	counter("coffer_rebalance_passes_total", "Completed passes of the rebalance scanner.", func(s *scan.RebalanceStatus) float64 { return float64(s.Passes) }),
	counter("coffer_rebalance_failed_passes_total", "Failed passes of the rebalance scanner.", func(s *scan.RebalanceStatus) float64 { return float64(s.Failed) }),
	counter("coffer_rebalance_budgets_total", "Budget checks by this node's rebalance scanner.", func(s *scan.RebalanceStatus) float64 { return float64(s.Budgets) }),
	counter("coffer_rebalance_moves_total", "Moves between buckets that this node's scanner made.", func(s *scan.RebalanceStatus) float64 { return float64(s.Moves) }),
	counter("coffer_rebalance_refused_total", "Moves that the budget's state no longer allowed.", func(s *scan.RebalanceStatus) float64 { return float64(s.Refused) }),
	counter("coffer_rebalance_deferred_total", "Moves that were not accepted and will be planned again.", func(s *scan.RebalanceStatus) float64 { return float64(s.Deferred) }),
	counter("coffer_resharded_total", "Budgets whose bucket count this node's scanner changed.", func(s *scan.RebalanceStatus) float64 { return float64(s.Resharded) }),
}

var integrityStats = stats[scan.IntegrityStatus]{
	gauge("coffer_integrity_differences", "Inconsistencies found in ledgers; any value above 0 needs manual review.", func(s *scan.IntegrityStatus) float64 { return float64(s.Differences) }),
	gauge("coffer_integrity_lag_entries", "Entries that were not yet replayed when the last round over all budgets ended.", func(s *scan.IntegrityStatus) float64 { return float64(s.Lag) }),
	gauge("coffer_integrity_last_pass_seconds", "Time since the integrity scanner last completed a pass.", func(s *scan.IntegrityStatus) float64 { return s.SincePass.Seconds() }),
	counter("coffer_integrity_passes_total", "Completed passes of the integrity scanner.", func(s *scan.IntegrityStatus) float64 { return float64(s.Passes) }),
	counter("coffer_integrity_failed_passes_total", "Failed passes of the integrity scanner.", func(s *scan.IntegrityStatus) float64 { return float64(s.Failed) }),
	counter("coffer_integrity_looks_total", "Bucket checks by this node's integrity scanner.", func(s *scan.IntegrityStatus) float64 { return float64(s.Looks) }),
	counter("coffer_integrity_entries_total", "Entries that this node's integrity scanner replayed.", func(s *scan.IntegrityStatus) float64 { return float64(s.Entries) }),
	counter("coffer_integrity_frozen_total", "Budgets that this node's integrity scanner froze.", func(s *scan.IntegrityStatus) float64 { return float64(s.Frozen) }),
	counter("coffer_integrity_freeze_seconds_total", "Total time from inconsistent new entries until their budgets were frozen.", func(s *scan.IntegrityStatus) float64 { return s.Took.Seconds() }),
	counter("coffer_integrity_freeze_failed_total", "Failed attempts to freeze a budget.", func(s *scan.IntegrityStatus) float64 { return float64(s.FreezeFailed) }),
}

var listsStats = stats[scan.ListsStatus]{
	gauge("coffer_lists_behind_seconds", "Time since the order index was last up to date with the ledger.", func(s *scan.ListsStatus) float64 { return s.Behind.Seconds() }),
	counter("coffer_lists_entries_total", "Entries that this node added to the order index.", func(s *scan.ListsStatus) float64 { return float64(s.Entries) }),
	counter("coffer_lists_failed_passes_total", "Failed passes of the order indexer.", func(s *scan.ListsStatus) float64 { return float64(s.Failed) }),
}

var leaderStats = stats[election.Status]{
	gauge("coffer_leader", "1 while this node is the leader and runs the scanners, else 0.", func(s *election.Status) float64 {
		if s.Leading {
			return 1
		}
		return 0
	}),
	gauge("coffer_leader_term", "Latest leader term known to this node.", func(s *election.Status) float64 { return float64(s.Term) }),
	counter("coffer_leader_gained_total", "Terms in which this node was the leader.", func(s *election.Status) float64 { return float64(s.Gained) }),
	counter("coffer_leader_lost_total", "Times this node lost leadership while running.", func(s *election.Status) float64 { return float64(s.Lost) }),
}

var memberCount = prometheus.NewDesc("coffer_cluster_nodes", "Nodes that accept commands, as seen by this node; 1 if it shares no buckets.", nil, nil)

var droppedCalls = prometheus.NewDesc("coffer_record_dropped_total", "Duplicate and rejected commands dropped from the call record under load.", nil, nil)

var batchSizes = prometheus.NewDesc("coffer_batch_size", "Commands in one transaction.", nil, nil)

// collector exports the metrics of the node's core components.
type collector struct{ *components }

// Describe implements prometheus.Collector.
func (collector) Describe(ch chan<- *prometheus.Desc) {
	shardStats.describe(ch)
	expiryStats.describe(ch)
	workStats.describe(ch)
	rebalanceStats.describe(ch)
	integrityStats.describe(ch)
	listsStats.describe(ch)
	leaderStats.describe(ch)
	ch <- memberCount
	ch <- droppedCalls
	ch <- batchSizes
}

// Collect implements prometheus.Collector.
func (c collector) Collect(ch chan<- prometheus.Metric) {
	st := c.exec.Stats()
	shardStats.collect(ch, st)
	buckets := map[float64]uint64{}
	var batches uint64
	for i, n := range st.BatchSizes {
		batches += n
		buckets[float64(uint64(1)<<i)] = batches
	}
	ch <- prometheus.MustNewConstHistogram(batchSizes, batches, float64(st.Commands), buckets)
	expiryStats.collect(ch, c.expiry.Status(context.Background()))
	workStats.collect(ch, c.work.Status(context.Background()))
	rebalanceStats.collect(ch, c.rebalancer.Status())
	integrityStats.collect(ch, c.integrityScanner.Status())
	listsStats.collect(ch, c.lists.Status())
	leaderStats.collect(ch, c.leader.Status())
	ch <- prometheus.MustNewConstMetric(memberCount, prometheus.GaugeValue, float64(c.liveNodes()))
	ch <- prometheus.MustNewConstMetric(droppedCalls, prometheus.CounterValue, float64(c.record.Dropped()))
}

// newRegistry returns a per-node registry, independent of the global one.
func newRegistry(version, kind, nodeID string) *prometheus.Registry {
	r := prometheus.NewRegistry()
	info := prometheus.NewGauge(prometheus.GaugeOpts{
		Name: "coffer_build_info", Help: "Always 1; the labels identify the version, store and node.",
		ConstLabels: prometheus.Labels{"version": version, "store": kind, "node_id": nodeID},
	})
	info.Set(1)
	r.MustRegister(info, collectors.NewGoCollector(), collectors.NewProcessCollector(collectors.ProcessCollectorOpts{}))
	return r
}
