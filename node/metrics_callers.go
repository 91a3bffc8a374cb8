package node

import (
	"github.com/prometheus/client_golang/prometheus"

	"github.com/coffer-ledger/coffer/ledger"
	"github.com/coffer-ledger/coffer/node/scan"
)

var (
	duplicateCalls = prometheus.NewDesc("coffer_calls_again_total", "Duplicate commands by kind: a key reused with different values, a recent retry, or a retry after more than an hour.", []string{"kind"}, nil)
	unusualCallers = prometheus.NewDesc("coffer_callers_unusual", "Tenants and customers that sent an unusually high number of duplicate commands in the last five minutes.", []string{"kind"}, nil)
)

// callersCollector exports metrics about duplicate requests.
type callersCollector struct{ *scan.Callers }

// Describe implements prometheus.Collector.
func (callersCollector) Describe(ch chan<- *prometheus.Desc) {
	ch <- duplicateCalls
	ch <- unusualCallers
}

// Collect implements prometheus.Collector.
func (c callersCollector) Collect(ch chan<- prometheus.Metric) {
	s := c.Status()
	for _, kind := range []ledger.Again{ledger.KeyReused, ledger.SentAgain, ledger.SentLate} {
		ch <- prometheus.MustNewConstMetric(duplicateCalls, prometheus.CounterValue, float64(s.Total[kind]), kind.String())
		ch <- prometheus.MustNewConstMetric(unusualCallers, prometheus.GaugeValue, float64(s.Unusual[kind]), kind.String())
	}
}
