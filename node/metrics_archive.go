package node

import (
	"github.com/prometheus/client_golang/prometheus"

	"github.com/coffer-ledger/coffer/node/scan"
)

var archiveStats = stats[scan.ArchiveStatus]{
	counter("coffer_archive_files_total", "Archive files that this node has completed.", func(s *scan.ArchiveStatus) float64 { return float64(s.Files) }),
	counter("coffer_archive_entries_total", "Ledger entries that this node has moved to the archive.", func(s *scan.ArchiveStatus) float64 { return float64(s.Entries) }),
	counter("coffer_archive_orders_total", "Benefits and charges that this node has moved to the archive.", func(s *scan.ArchiveStatus) float64 { return float64(s.Orders) }),
	gauge("coffer_archive_lag_seconds", "How long data that is due for the archive may have waited for this node.", func(s *scan.ArchiveStatus) float64 { return s.Lag.Seconds() }),
	counter("coffer_archive_failed_passes_total", "Failed passes of the scanner that moves old entries to the archive.", func(s *scan.ArchiveStatus) float64 { return float64(s.Failed) }),
	counter("coffer_archive_gone_total", "Commands rejected because their order was archived.", func(s *scan.ArchiveStatus) float64 { return float64(s.Gone) }),
	gauge("coffer_archive_oldest_repeat_seconds", "Age of the oldest command that was retried on this node.", func(s *scan.ArchiveStatus) float64 { return s.OldestRepeat.Seconds() }),
}

var repeatAge = prometheus.NewDesc("coffer_archive_repeats_total", "Retried commands by the age of the original; up_to is the upper bound.", []string{"up_to"}, nil)

// archiveCollector exports archive metrics and the age of retried commands.
type archiveCollector struct{ *scan.Archive }

// Describe implements prometheus.Collector.
func (archiveCollector) Describe(ch chan<- *prometheus.Desc) {
	archiveStats.describe(ch)
	ch <- repeatAge
}

// Collect implements prometheus.Collector.
func (c archiveCollector) Collect(ch chan<- prometheus.Metric) {
	st := c.Status()
	archiveStats.collect(ch, st)
	for age, n := range st.Repeats {
		ch <- prometheus.MustNewConstMetric(repeatAge, prometheus.CounterValue, float64(n), age.String())
	}
}
