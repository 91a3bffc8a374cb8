package node

import (
	"context"
	"time"

	"github.com/prometheus/client_golang/prometheus"

	"github.com/coffer-ledger/coffer/node/relay"
)

// scrapeTimeout bounds the store reads for relay, payment and saga metrics.
const scrapeTimeout = 2 * time.Second

// sinkStat returns a metric with per-sink labels.
func sinkStat(name, help string, kind prometheus.ValueType, get func(*relay.SinkStatus) float64) stat[relay.SinkStatus] {
	return stat[relay.SinkStatus]{prometheus.NewDesc(name, help, []string{"tenant", "sink"}, nil), kind, get}
}

var sinkStats = stats[relay.SinkStatus]{
	sinkStat("coffer_sink_delivered_total", "Events that the sink's receiver accepted.", prometheus.CounterValue, func(s *relay.SinkStatus) float64 { return float64(s.Delivered) }),
	sinkStat("coffer_sink_failed_total", "Failed delivery attempts.", prometheus.CounterValue, func(s *relay.SinkStatus) float64 { return float64(s.Failed) }),
	sinkStat("coffer_sink_parked_total", "Events parked under their key to be retried separately.", prometheus.CounterValue, func(s *relay.SinkStatus) float64 { return float64(s.Parked) }),
	sinkStat("coffer_sink_lag_blocks", "Blocks that the sink has yet to pass in this node's partitions, with or without events for it, counted up to 1000 per partition.", prometheus.GaugeValue, func(s *relay.SinkStatus) float64 { return float64(s.Behind) }),
	sinkStat("coffer_sink_lag_seconds", "Age of the sink's oldest undelivered block in this node's partitions.", prometheus.GaugeValue, func(s *relay.SinkStatus) float64 { return s.Lag.Seconds() }),
}

var (
	relayPartitions = prometheus.NewDesc("coffer_relay_partitions", "Partitions whose events this node delivers.", nil, nil)
	relayTrimmed    = prometheus.NewDesc("coffer_relay_trimmed_total", "Outbox pointers that this node deleted after delivery to every sink.", nil, nil)
)

// relayCollector exports the metrics of the relay, and those that it has in common with the other followers.
type relayCollector struct{ *components }

// Describe implements prometheus.Collector.
func (c relayCollector) Describe(ch chan<- *prometheus.Desc) {
	sinkStats.describe(ch)
	followerStats.describe(ch)
	ch <- relayPartitions
	ch <- relayTrimmed
}

// Collect implements prometheus.Collector.
func (c relayCollector) Collect(ch chan<- prometheus.Metric) {
	ctx, cancel := context.WithTimeout(context.Background(), scrapeTimeout)
	defer cancel()
	st := c.relay.Status(ctx)
	ch <- prometheus.MustNewConstMetric(relayPartitions, prometheus.GaugeValue, float64(st.Partitions))
	ch <- prometheus.MustNewConstMetric(relayTrimmed, prometheus.CounterValue, float64(st.Trimmed))
	for _, s := range st.Sinks {
		sinkStats.collect(ch, s, s.Tenant, s.Name)
	}
	for name, s := range c.followerStatuses(&st) {
		followerStats.collect(ch, s, name)
	}
}
