package node

import (
	"context"
	"strings"
	"time"

	"github.com/prometheus/client_golang/prometheus"

	"github.com/coffer-ledger/coffer/ledger/store"
)

var (
	paymentCount  = prometheus.NewDesc("coffer_payments", "Payments by channel and state.", []string{"tenant", "channel", "state"}, nil)
	paymentOldest = prometheus.NewDesc("coffer_payments_oldest_unknown_seconds", "Age of the oldest payment whose outcome is unknown; 0 for none.", nil, nil)
)

// paymentCollector exports payment metrics.
type paymentCollector struct{ ledger *store.Store }

// Describe implements prometheus.Collector.
func (paymentCollector) Describe(ch chan<- *prometheus.Desc) {
	ch <- paymentCount
	ch <- paymentOldest
}

// Collect implements prometheus.Collector. It omits metrics whose store read fails or times out.
func (c paymentCollector) Collect(ch chan<- prometheus.Metric) {
	ctx, cancel := context.WithTimeout(context.Background(), scrapeTimeout)
	defer cancel()
	g, err := c.ledger.Due.PaymentGauges(ctx)
	if err != nil {
		return
	}
	for _, n := range g.Counts {
		ch <- prometheus.MustNewConstMetric(paymentCount, prometheus.GaugeValue, float64(n.Count), n.Tenant, n.Channel, strings.ToLower(n.Status.String()))
	}
	var oldest time.Duration
	if !g.OldestUnknown.IsZero() {
		oldest = max(0, c.ledger.Now().Sub(g.OldestUnknown))
	}
	ch <- prometheus.MustNewConstMetric(paymentOldest, prometheus.GaugeValue, oldest.Seconds())
}
