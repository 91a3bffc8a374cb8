package node

import (
	"context"
	"strings"
	"time"

	"github.com/prometheus/client_golang/prometheus"

	"github.com/coffer-ledger/coffer/ledger/store/cases"
	"github.com/coffer-ledger/coffer/node/scan"
)

// casesTimeout bounds the store reads for case metrics.
const casesTimeout = 2 * time.Second

var (
	casesOpen   = prometheus.NewDesc("coffer_cases_open", "Open cases across all tenants, counted up to 10,000 per kind.", []string{"kind", "severity"}, nil)
	casesOldest = prometheus.NewDesc("coffer_cases_oldest_seconds", "Age of the oldest open case of a kind.", []string{"kind", "severity"}, nil)
)

// freezeStats covers the budgets that are frozen automatically when a case is opened.
var freezeStats = stats[scan.NotesStatus]{
	counter("coffer_gate_frozen_total", "Budgets that this node froze because a case was opened.", func(s *scan.NotesStatus) float64 { return float64(s.Frozen) }),
	counter("coffer_gate_seconds_total", "Total time from opening such cases until their budgets were frozen.", func(s *scan.NotesStatus) float64 { return s.Took.Seconds() }),
}

// caseCollector exports metrics about open cases. It omits the counts if the store read fails.
type caseCollector struct {
	cases *cases.Cases
	notes *scan.Notes
	now   func() time.Time
}

// Describe implements prometheus.Collector.
func (caseCollector) Describe(ch chan<- *prometheus.Desc) {
	ch <- casesOpen
	ch <- casesOldest
	freezeStats.describe(ch)
}

// Collect implements prometheus.Collector.
func (c caseCollector) Collect(ch chan<- prometheus.Metric) {
	freezeStats.collect(ch, c.notes.Status())
	ctx, cancel := context.WithTimeout(context.Background(), casesTimeout)
	defer cancel()
	open, err := c.cases.CountOpen(ctx)
	if err != nil {
		return
	}
	for _, ofKind := range open {
		kind, severity, age := strings.ToLower(ofKind.Kind.String()), strings.ToLower(ofKind.Kind.Severity().String()), time.Duration(0)
		if ofKind.Count > 0 {
			age = max(0, c.now().Sub(ofKind.Oldest))
		}
		ch <- prometheus.MustNewConstMetric(casesOpen, prometheus.GaugeValue, float64(ofKind.Count), kind, severity)
		ch <- prometheus.MustNewConstMetric(casesOldest, prometheus.GaugeValue, age.Seconds(), kind, severity)
	}
}
