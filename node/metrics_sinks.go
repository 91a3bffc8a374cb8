package node

import (
	"context"
	"errors"
	"slices"

	"github.com/prometheus/client_golang/prometheus"
	"golang.org/x/sync/errgroup"

	"github.com/coffer-ledger/coffer/ledger"
	"github.com/coffer-ledger/coffer/ledger/casefile"
	"github.com/coffer-ledger/coffer/ledger/store"
	"github.com/coffer-ledger/coffer/ledger/store/db"
	"github.com/coffer-ledger/coffer/ledger/store/schema"
)

var (
	sinkGivenUp = prometheus.NewDesc("coffer_sink_given_up", "1 while the sink has parked events that are no longer retried, and wait for a person.", []string{"tenant", "sink"}, nil)
	sinkPaused  = prometheus.NewDesc("coffer_sink_paused", "1 while the sink is paused, by a person or by its receiver's status 410.", []string{"tenant", "sink"}, nil)
)

// sinkCollector exports which sinks wait for a person. It reads the store, so all nodes agree, also after a restart. It
// omits what it cannot read.
type sinkCollector struct{ ledger *store.Store }

// Describe implements prometheus.Collector.
func (sinkCollector) Describe(ch chan<- *prometheus.Desc) {
	ch <- sinkGivenUp
	ch <- sinkPaused
}

// Collect implements prometheus.Collector.
func (c sinkCollector) Collect(ch chan<- prometheus.Metric) {
	ctx, cancel := context.WithTimeout(context.Background(), scrapeTimeout)
	defer cancel()

	sinks, err := c.ledger.Outbox.Sinks(ctx, "")
	if err != nil {
		return
	}

	var reads errgroup.Group
	reads.SetLimit(db.MaxParallel)
	for _, s := range sinks {
		ch <- prometheus.MustNewConstMetric(sinkPaused, prometheus.GaugeValue, oneIf(s.State == schema.SinkPaused), s.Tenant, s.Name)

		reads.Go(func() error {
			givenUp, err := c.hasGivenUp(ctx, s.SinkID)
			if err == nil {
				ch <- prometheus.MustNewConstMetric(sinkGivenUp, prometheus.GaugeValue, oneIf(givenUp), s.Tenant, s.Name)
			}
			return err
		})
	}
	_ = reads.Wait() // a failing store has its own alerts
}

// hasGivenUp reports whether a sink has a parked key that the relay no longer retries.
func (c sinkCollector) hasGivenUp(ctx context.Context, id schema.SinkID) (bool, error) {
	wanted := casefile.Case{Kind: casefile.EventsParked, Subject: id.Name}
	found, err := c.ledger.Cases.Case(ctx, id.Tenant, wanted.ID())
	if errors.Is(err, &ledger.Rejection{Code: ledger.CaseNotFound}) {
		return false, nil
	}
	if err != nil || found.State == casefile.Closed {
		return false, err
	}

	// The case opens with the first such key, but stays open while any key is parked. Beyond one page, it is believed.
	keys, nextPage, err := c.ledger.Outbox.ParkedKeys(ctx, id, db.Page{})
	waits := slices.ContainsFunc(keys, func(k schema.ParkedKey) bool { return !k.Retrying })
	return waits || nextPage != "", err
}

func oneIf(condition bool) float64 {
	if condition {
		return 1
	}
	return 0
}
