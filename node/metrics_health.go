package node

import (
	"github.com/prometheus/client_golang/prometheus"

	"github.com/coffer-ledger/coffer/node/internal/health"
)

var (
	nodeWithdrawn = prometheus.NewDesc("coffer_node_withdrawn", "1 while this node leaves work to its peers, by cause: all work because of the store, or events because of a receiver.", []string{"cause"}, nil)
	storeLatency  = prometheus.NewDesc("coffer_node_store_latency_seconds", "Latency of the store by which nodes compare themselves: the second worst of the last 20 samples. 0 on an embedded store.", nil, nil)
)

// healthCollector exports the node's verdicts on itself.
type healthCollector struct{ *health.Monitor }

// Describe implements prometheus.Collector.
func (healthCollector) Describe(ch chan<- *prometheus.Desc) {
	ch <- nodeWithdrawn
	ch <- storeLatency
}

// Collect implements prometheus.Collector.
func (c healthCollector) Collect(ch chan<- prometheus.Metric) {
	var store, receiver float64
	switch {
	case c.Withdrawn():
		store = 1
	case c.LeavesEvents():
		receiver = 1
	}

	ch <- prometheus.MustNewConstMetric(nodeWithdrawn, prometheus.GaugeValue, store, "store")
	ch <- prometheus.MustNewConstMetric(nodeWithdrawn, prometheus.GaugeValue, receiver, "receiver")
	ch <- prometheus.MustNewConstMetric(storeLatency, prometheus.GaugeValue, c.Latency().Seconds())
}
