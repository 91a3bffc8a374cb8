package node

import (
	"crypto/tls"
	"math"
	"slices"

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

func storeUnreachable(p *components) prometheus.Collector {
	opts := prometheus.GaugeOpts{Name: "coffer_store_unreachable", Help: "1 while the database has answered this node nothing for several seconds. 0 on an embedded store."}
	return prometheus.NewGaugeFunc(opts, func() float64 {
		if p.members != nil && p.health.StoreIsSilent() {
			return 1
		}
		return 0
	})
}

func absentVoters(p *components, voters []string) prometheus.Collector {
	opts := prometheus.GaugeOpts{Name: "coffer_cluster_absent_voters", Help: "Nodes in cluster.peers of which this node sees no recent heartbeat."}
	return prometheus.NewGaugeFunc(opts, func() float64 {
		if p.members == nil {
			return 0
		}

		absent := len(voters)
		for _, s := range p.members.Nodes() {
			if s.Live && slices.Contains(voters, s.Node) {
				absent--
			}
		}
		return float64(absent)
	})
}

// certificateExpiry describes the certificate that a server presents. config is nil without TLS.
func certificateExpiry(config *tls.Config) prometheus.Collector {
	opts := prometheus.GaugeOpts{Name: "coffer_certificate_expiry_timestamp_seconds", Help: "When this node's certificate expires, or the cluster's CA if that is earlier; +Inf without TLS."}
	return prometheus.NewGaugeFunc(opts, func() float64 {
		if config == nil {
			return math.Inf(1)
		}

		expiry, err := expiryOf(config)
		if err != nil {
			return math.NaN()
		}
		return float64(expiry.Unix())
	})
}
