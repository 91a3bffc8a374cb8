package node

import (
	"strings"

	"github.com/prometheus/client_golang/prometheus"

	"github.com/coffer-ledger/coffer/node/scan"
)

var reconcileStats = stats[scan.ReconcileStatus]{
	gauge("coffer_reconcile_behind_seconds", "Time since reconciliation last had no backlog.", func(s *scan.ReconcileStatus) float64 { return s.Behind.Seconds() }),
	counter("coffer_reconcile_orders_total", "Orders that this node reconciled.", func(s *scan.ReconcileStatus) float64 { return float64(s.Orders) }),
	counter("coffer_reconcile_unreadable_total", "Orders that could not be read, and were not compared.", func(s *scan.ReconcileStatus) float64 { return float64(s.Unreadable) }),
	counter("coffer_reconcile_failed_passes_total", "Failed passes of the reconciliation scanner.", func(s *scan.ReconcileStatus) float64 { return float64(s.Failed) }),
}

var differencesFound = prometheus.NewDesc("coffer_reconcile_differences_total", "Order discrepancies that this node found, by kind.", []string{"kind"}, nil)

// reconcileCollector exports reconciliation metrics.
type reconcileCollector struct{ *scan.Reconcile }

// Describe implements prometheus.Collector.
func (reconcileCollector) Describe(ch chan<- *prometheus.Desc) {
	reconcileStats.describe(ch)
	ch <- differencesFound
}

// Collect implements prometheus.Collector.
func (c reconcileCollector) Collect(ch chan<- prometheus.Metric) {
	st := c.Status()
	reconcileStats.collect(ch, st)
	for kind, n := range st.Found {
		ch <- prometheus.MustNewConstMetric(differencesFound, prometheus.CounterValue, float64(n), strings.ToLower(kind.String()))
	}
}
