package node

import (
	"sync/atomic"

	"github.com/prometheus/client_golang/prometheus"

	"github.com/coffer-ledger/coffer/ledger/store/coupons"
)

var codeChanges = prometheus.NewDesc("coffer_codes_total", "Coupon codes that this node created, assigned to a claim, revoked or expired.", []string{"change"}, nil)

// codeCollector exports the metrics of coupon codes.
type codeCollector struct{ totals *coupons.Totals }

// Describe implements prometheus.Collector.
func (codeCollector) Describe(ch chan<- *prometheus.Desc) { ch <- codeChanges }

// Collect implements prometheus.Collector.
func (c codeCollector) Collect(ch chan<- prometheus.Metric) {
	for change, n := range map[string]*atomic.Int64{"created": &c.totals.Created, "claimed": &c.totals.Claimed, "revoked": &c.totals.Revoked, "expired": &c.totals.Expired} {
		ch <- prometheus.MustNewConstMetric(codeChanges, prometheus.CounterValue, float64(n.Load()), change)
	}
}
