package node

import (
	"github.com/prometheus/client_golang/prometheus"

	"github.com/coffer-ledger/coffer/ledger/store"
)

var (
	codeRedemptions = prometheus.NewDesc("coffer_code_redemptions_total", "Reserves with a coupon code that this node processed, by result: accepted, or the internal rejection reason.", []string{"result"}, nil)
	codeChecks      = prometheus.NewDesc("coffer_code_checks_total", "Checks and previews of a coupon code, by result.", []string{"result"}, nil)
)

// redemptionCollector exports metrics about the coupon codes that callers present.
type redemptionCollector struct{ store *store.Store }

// Describe implements prometheus.Collector.
func (redemptionCollector) Describe(ch chan<- *prometheus.Desc) {
	ch <- codeRedemptions
	ch <- codeChecks
}

// Collect implements prometheus.Collector.
func (c redemptionCollector) Collect(ch chan<- prometheus.Metric) {
	counts := c.store.CodeResults()
	for _, result := range store.CodeResultNames() {
		ch <- prometheus.MustNewConstMetric(codeRedemptions, prometheus.CounterValue, float64(counts[store.CodeResult{Result: result}]), result)
		ch <- prometheus.MustNewConstMetric(codeChecks, prometheus.CounterValue, float64(counts[store.CodeResult{DryRun: true, Result: result}]), result)
	}
}
