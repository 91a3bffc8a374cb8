package node

import (
	"github.com/prometheus/client_golang/prometheus"

	"github.com/coffer-ledger/coffer/node/scan"
)

func scannerStat(name, help string, kind prometheus.ValueType, get func(*scan.Progress) float64) stat[scan.Progress] {
	return stat[scan.Progress]{prometheus.NewDesc("coffer_scanner_"+name, help, []string{"scanner"}, nil), kind, get}
}

var scannerStats = stats[scan.Progress]{
	scannerStat("passes_total", "Completed passes of a scanner.", prometheus.CounterValue, func(p *scan.Progress) float64 { return float64(p.Passes) }),
	scannerStat("failed_passes_total", "Failed passes of a scanner.", prometheus.CounterValue, func(p *scan.Progress) float64 { return float64(p.Failed) }),
	scannerStat("last_pass_seconds", "Time since a scanner's last completed pass began; 0 while it does not run.", prometheus.GaugeValue, func(p *scan.Progress) float64 { return p.SincePass.Seconds() }),
	scannerStat("failing_seconds", "Time for which every pass of a scanner has failed.", prometheus.GaugeValue, func(p *scan.Progress) float64 { return p.Failing.Seconds() }),
	scannerStat("batch_halvings", "Number of times that a scanner's batch is halved because passes timed out; 0 at full size.", prometheus.GaugeValue, func(p *scan.Progress) float64 { return float64(p.Halvings) }),
}

// scannerCollector exports the progress of every scanner.
type scannerCollector struct{ *components }

// Describe implements prometheus.Collector.
func (scannerCollector) Describe(ch chan<- *prometheus.Desc) { scannerStats.describe(ch) }

// Collect implements prometheus.Collector.
func (c scannerCollector) Collect(ch chan<- prometheus.Metric) {
	for _, s := range c.scanners() {
		p := s.Progress()
		scannerStats.collect(ch, p, p.Name)
	}
}
