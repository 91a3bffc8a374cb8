package node

import (
	"github.com/prometheus/client_golang/prometheus"

	"github.com/coffer-ledger/coffer/node/internal/backup"
)

var backupStats = stats[backupCollector]{
	gauge("coffer_snapshot_age_seconds", "Age of the store's newest snapshot in backup.files; +Inf if none is known.",
		func(c *backupCollector) float64 { return c.AgeSeconds() }),
	gauge("coffer_snapshot_interval_seconds", "Time between scheduled snapshots; 0 if none are scheduled.",
		func(c *backupCollector) float64 { return c.Interval.Seconds() }),
	counter("coffer_snapshot_failures_total", "Failed attempts to upload a scheduled snapshot or to delete old ones.",
		func(c *backupCollector) float64 { return float64(c.Failures()) }),
	gauge("coffer_backup_lag_seconds", "Age of the oldest commit that the continuous backup lacks; +Inf if unknown. 0 if it lacks none, or is off.",
		func(c *backupCollector) float64 {
			if c.Stream == nil {
				return 0
			}
			return c.Stream.LagSeconds()
		}),
	gauge("coffer_backup_not_owner", "1 if the store is live, but a restore of backup.files would choose another store or ask.",
		func(c *backupCollector) float64 { return oneIf(c.presence.Warning() != "") }),
	gauge("coffer_backup_missing", "1 if the store is embedded, and neither backup.files nor backup.external is set.",
		func(c *backupCollector) float64 { return oneIf(c.missing) }),
}

// backupCollector exports the metrics of scheduled snapshots.
type backupCollector struct {
	*backup.Schedule
	presence *backup.Presence
	missing  bool
}

// newBackupCollector accepts a nil backup.
func newBackupCollector(b *backupParts, missing bool) backupCollector {
	if b == nil {
		return backupCollector{&backup.Schedule{}, backup.NewPresence(), missing}
	}
	return backupCollector{&b.schedule, b.presence, missing}
}

// Describe implements prometheus.Collector.
func (backupCollector) Describe(ch chan<- *prometheus.Desc) { backupStats.describe(ch) }

// Collect implements prometheus.Collector.
func (c backupCollector) Collect(ch chan<- prometheus.Metric) { backupStats.collect(ch, c) }
