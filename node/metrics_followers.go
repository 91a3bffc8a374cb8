package node

import (
	"time"

	"github.com/prometheus/client_golang/prometheus"

	"github.com/coffer-ledger/coffer/node/relay"
)

// followerStatus describes this node's part in one follower of the outbox.
type followerStatus struct {
	lag        time.Duration
	work       uint64
	partitions int
}

func followerStat(name, help string, kind prometheus.ValueType, get func(*followerStatus) float64) stat[followerStatus] {
	return stat[followerStatus]{prometheus.NewDesc("coffer_follower_"+name, help, []string{"follower"}, nil), kind, get}
}

var followerStats = stats[followerStatus]{
	followerStat("lag_seconds", "Time since a follower was last up to date in this node's partitions: index, integrity, reconcile or relay.", prometheus.GaugeValue, func(s *followerStatus) float64 { return s.lag.Seconds() }),
	followerStat("partitions", "Partitions of a follower that are assigned to this node.", prometheus.GaugeValue, func(s *followerStatus) float64 { return float64(s.partitions) }),
	followerStat("work_total", "Entries that this node indexed or verified, orders that it compared, or events that it delivered.", prometheus.CounterValue, func(s *followerStatus) float64 { return float64(s.work) }),
}

// followerStatuses returns the status of each follower by name. The caller supplies the relay's, which costs reads.
func (p *components) followerStatuses(relayed *relay.Status) map[string]followerStatus {
	var sinkLag time.Duration
	for _, s := range relayed.Sinks {
		sinkLag = max(sinkLag, s.Lag)
	}

	index, integrity, reconcile := p.lists.Status(), p.integrityScanner.Status(), p.reconciler.Status()
	return map[string]followerStatus{
		indexFollower:     {index.Behind, index.Entries, p.partitionsOf(indexFollower)},
		integrityFollower: {integrity.Behind, integrity.Entries, p.partitionsOf(integrityFollower)},
		reconcileFollower: {reconcile.Behind, reconcile.Finished, p.partitionsOf(reconcileFollower)},
		relayFollower:     {sinkLag, relayed.Delivered, relayed.Partitions},
	}
}
