package storage

import (
	"github.com/prometheus/client_golang/prometheus"

	"github.com/coffer-ledger/coffer/ledger/kv"
	"github.com/coffer-ledger/coffer/ledger/kv/embedded"
	"github.com/coffer-ledger/coffer/ledger/kv/fdbkv"
	"github.com/coffer-ledger/coffer/ledger/kv/pgkv"
)

// engineMetrics holds the current values of the metrics that an engine supports.
type engineMetrics map[*engineStat]float64

// engineStat describes one metric, which several engines may share.
type engineStat struct {
	desc *prometheus.Desc
	kind prometheus.ValueType
}

func kvStat(kind prometheus.ValueType, name, help string) *engineStat {
	return &engineStat{prometheus.NewDesc("coffer_kv_"+name, help, nil, nil), kind}
}

const kvCounter, kvGauge = prometheus.CounterValue, prometheus.GaugeValue

var (
	kvCommits      = kvStat(kvCounter, "commits_total", "Acknowledged write transactions.")
	kvConflicts    = kvStat(kvCounter, "conflicts_total", "Transactions rejected because another transaction changed the data they read.")
	kvTooOld       = kvStat(kvCounter, "too_old_total", "Transactions rejected for being too old.")
	kvUnknown      = kvStat(kvCounter, "unknown_total", "Commits with an unknown outcome.")
	kvReadFaults   = kvStat(kvCounter, "read_faults_total", "Disk reads that failed.")
	kvThrottled    = kvStat(kvCounter, "throttled_total", "Throttling responses from the engine.")
	kvGroups       = kvStat(kvCounter, "groups_total", "Batches written and synced to disk.")
	kvWrittenBytes = kvStat(kvCounter, "written_bytes_total", "Bytes written to disk in batches.")
	kvInFlight     = kvStat(kvGauge, "transactions", "Open transactions.")
	kvLive         = kvStat(kvGauge, "live_versions", "Read versions kept for transactions.")
	kvRecent       = kvStat(kvGauge, "recent_writes", "Keys tracked for conflict detection.")
	kvWatches      = kvStat(kvGauge, "watches", "Open watches.")
	kvDiskBytes    = kvStat(kvGauge, "disk_bytes", "Size of the store's files.")
	kvDiskUsed     = kvStat(kvGauge, "disk_used_ratio", "Share in use of the embedded store's disk, or of FoundationDB's fullest disk. Absent on PostgreSQL.")

	kvStandbyBlocked = kvStat(kvGauge, "standby_blocked", "1 while commits are blocked because the synchronous standby does not confirm them.")

	kvFaultTolerance = kvStat(kvGauge, "fault_tolerance", "Zones that can fail without a loss of data or availability.")
	kvBackupAge      = kvStat(kvGauge, "backup_age_seconds", "Age of the latest restorable point of a backup; +Inf if no agent reports one.")
	kvRegionLag      = kvStat(kvGauge, "region_lag_seconds", "How far the cluster's second region is behind; +Inf while one is down.")
)

func embeddedMetrics(s embedded.Stats) engineMetrics {
	return engineMetrics{
		kvCommits: float64(s.Commits), kvConflicts: float64(s.Conflicts), kvTooOld: float64(s.TooOld), kvUnknown: float64(s.Unknown),
		kvReadFaults: float64(s.ReadFaults), kvGroups: float64(s.Groups), kvWrittenBytes: float64(s.Bytes), kvLive: float64(s.LiveVersions), kvRecent: float64(s.RecentWrites),
		kvWatches: float64(s.Watches), kvDiskBytes: float64(s.DiskBytes), kvDiskUsed: s.DiskUsed,
	}
}

func fdbMetrics(s fdbkv.Stats) engineMetrics {
	return engineMetrics{
		kvCommits: float64(s.Commits), kvConflicts: float64(s.Conflicts), kvTooOld: float64(s.TooOld), kvUnknown: float64(s.Unknown),
		kvThrottled: float64(s.Throttled), kvInFlight: float64(s.InFlight), kvWatches: float64(s.Watches),
	}
}

// engineCollector reads an engine's metrics on each scrape.
type engineCollector func() engineMetrics

// The engines' sources of metrics, which are asserted at run time.
type (
	embeddedStats interface{ Stats() embedded.Stats }
	fdbStats      interface{ Stats() fdbkv.Stats }
	fdbHealth     interface{ Health() *fdbkv.Health }
	postgresStats interface {
		Stats() pgkv.Stats
		Blocked() error
	}
)

var (
	_ embeddedStats = (*embedded.Store)(nil)
	_ postgresStats = (*pgkv.Store)(nil)
)

// Collector returns a collector for the engine's metrics, or nil if it has none.
func Collector(st kv.Store) prometheus.Collector {
	switch e := st.(type) {
	case embeddedStats:
		return engineCollector(func() engineMetrics { return embeddedMetrics(e.Stats()) })
	case postgresStats:
		return engineCollector(func() engineMetrics { return postgresMetrics(e) })
	case fdbStats:
		return fdbCollector{func() engineMetrics { return fdbMetrics(e.Stats()) }, st}
	}
	return nil
}

// Describe implements prometheus.Collector.
func (c engineCollector) Describe(ch chan<- *prometheus.Desc) {
	for s := range c() {
		ch <- s.desc
	}
}

// Collect implements prometheus.Collector.
func (c engineCollector) Collect(ch chan<- prometheus.Metric) {
	for s, v := range c() {
		ch <- prometheus.MustNewConstMetric(s.desc, s.kind, v)
	}
}

// fdbCollector adds the cluster's health to the engine's metrics, whenever it is known.
type fdbCollector struct {
	engineCollector
	engine kv.Store
}

func healthCollector(h *fdbkv.Health) engineCollector {
	return func() engineMetrics {
		return engineMetrics{
			kvFaultTolerance: float64(h.FaultTolerance), kvBackupAge: h.BackupAgeSeconds, kvRegionLag: h.RegionLagSeconds,
			kvDiskUsed: h.DiskUsed,
		}
	}
}

// Describe implements prometheus.Collector.
func (c fdbCollector) Describe(ch chan<- *prometheus.Desc) {
	c.engineCollector.Describe(ch)
	healthCollector(&fdbkv.Health{}).Describe(ch)
}

// Collect implements prometheus.Collector.
func (c fdbCollector) Collect(ch chan<- prometheus.Metric) {
	c.engineCollector.Collect(ch)
	cluster, ok := c.engine.(fdbHealth)
	if !ok {
		return
	}
	if h := cluster.Health(); h != nil {
		healthCollector(h).Collect(ch)
	}
}
