package node

import (
	"context"
	"strings"
	"time"

	"github.com/prometheus/client_golang/prometheus"

	"github.com/coffer-ledger/coffer/ledger/store"
	"github.com/coffer-ledger/coffer/shard/sagas"
)

var (
	sagaCount    = prometheus.NewDesc("coffer_sagas", "Sagas by state.", []string{"state"}, nil)
	sagaOldest   = prometheus.NewDesc("coffer_sagas_oldest_stuck_seconds", "Age of the oldest saga with a step that exhausted its retries; 0 for none.", nil, nil)
	sagaMessages = prometheus.NewDesc("coffer_saga_messages_total", "Saga step messages that this node sent to the ledger and to services, by outcome.", []string{"message", "answer"}, nil)
	storeStandby = prometheus.NewDesc("coffer_store_quiet", "1 while the store is a restored copy in standby that makes no outbound calls, else 0.", nil, nil)
)

// sagaCollector exports saga metrics and the standby flag.
type sagaCollector struct {
	sagas  *sagas.Runner
	ledger *store.Store
}

// Describe implements prometheus.Collector.
func (c sagaCollector) Describe(ch chan<- *prometheus.Desc) {
	for _, d := range []*prometheus.Desc{sagaCount, sagaOldest, sagaMessages, storeStandby} {
		ch <- d
	}
}

// Collect implements prometheus.Collector. It omits metrics whose store read fails or times out.
func (c sagaCollector) Collect(ch chan<- prometheus.Metric) {
	for m, n := range c.sagas.Messages() {
		ch <- prometheus.MustNewConstMetric(sagaMessages, prometheus.CounterValue, float64(n), string(m.Message), m.Answer.String())
	}
	ctx, cancel := context.WithTimeout(context.Background(), scrapeTimeout)
	defer cancel()
	if standby, err := c.ledger.Outbox.Quiet(ctx); err == nil {
		value := 0.0
		if standby {
			value = 1
		}
		ch <- prometheus.MustNewConstMetric(storeStandby, prometheus.GaugeValue, value)
	}
	g, err := c.ledger.Due.SagaGauges(ctx)
	if err != nil {
		return
	}
	for st, n := range g.Count {
		ch <- prometheus.MustNewConstMetric(sagaCount, prometheus.GaugeValue, float64(n), strings.ToLower(st.String()))
	}
	var oldest time.Duration
	if !g.OldestStuck.IsZero() {
		oldest = max(0, c.ledger.Now().Sub(g.OldestStuck))
	}
	ch <- prometheus.MustNewConstMetric(sagaOldest, prometheus.GaugeValue, oldest.Seconds())
}
