package node

import (
	"github.com/prometheus/client_golang/prometheus"

	"github.com/coffer-ledger/coffer/ledger/region"
	"github.com/coffer-ledger/coffer/node/scan"
)

func shareStat(name, help string, get func(*region.Share) float64) stat[region.Share] {
	return stat[region.Share]{prometheus.NewDesc("coffer_share_"+name, help, []string{"tenant", "budget", "currency", "region"}, nil), prometheus.GaugeValue, get}
}

var shareStats = stats[region.Share]{
	shareStat("funded_minor", "Last reported funds of a region's share of a budget, in minor units.", func(s *region.Share) float64 { return float64(s.Balances.Funded) }),
	shareStat("available_minor", "Last reported available amount of a region's share, in minor units.", func(s *region.Share) float64 { return float64(s.Balances.Available) }),
	shareStat("heard_timestamp_seconds", "Time of the region's last report.", func(s *region.Share) float64 { return float64(s.At.UnixMilli()) / 1000 }),
}

var inTransit = prometheus.NewDesc("coffer_share_in_transit_minor", "Funds of a shared budget in transit between two regions, in minor units.", []string{"tenant", "budget", "currency", "from", "to"}, nil)

var regionUnreachable = prometheus.NewDesc("coffer_region_unreachable", "1 while another region that is not drained does not respond to polls of shared budgets.", []string{"region"}, nil)

// shareCollector exports the leader's metrics for shared budgets.
type shareCollector struct{ *scan.Shares }

// Describe implements prometheus.Collector.
func (shareCollector) Describe(ch chan<- *prometheus.Desc) {
	shareStats.describe(ch)
	ch <- inTransit
	ch <- regionUnreachable
}

// Collect implements prometheus.Collector.
func (c shareCollector) Collect(ch chan<- prometheus.Metric) {
	for name, peer := range c.Peers() {
		unreachable := 0.0
		if peer.Error != "" && !peer.Drained {
			unreachable = 1
		}
		ch <- prometheus.MustNewConstMetric(regionUnreachable, prometheus.GaugeValue, unreachable, name)
	}

	for id, summary := range c.Status() {
		for _, s := range summary.Shares {
			shareStats.collect(ch, s, id.Tenant, id.String(), s.Currency, s.Region)
		}
		for _, transfer := range summary.InTransit {
			ch <- prometheus.MustNewConstMetric(inTransit, prometheus.GaugeValue, float64(transfer.Amount), id.Tenant, id.String(), summary.Shares[0].Currency, transfer.From, transfer.To)
		}
	}
}
