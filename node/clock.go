package node

import (
	"context"
	"time"

	"github.com/prometheus/client_golang/prometheus"
	"github.com/rs/zerolog"

	"github.com/coffer-ledger/coffer/ledger/store/db"
)

// clockPollInterval is how often the system clock is read. A jump that reverts between two readings goes unnoticed.
const clockPollInterval = time.Second

// watchClock logs jumps of the system clock, and logs again if a jump proves lasting and is accepted. The
// clock can tell a transient jump from a lasting one only if it is read regularly, so watchClock polls it even while
// the node is idle.
func watchClock(ctx context.Context, log zerolog.Logger, c *db.Clock) {
	tick := time.NewTicker(clockPollInterval)
	defer tick.Stop()
	var prev db.ClockStatus
	for {
		status := c.Status()
		if status.Jumps != prev.Jumps {
			log.Warn().Err(status.Err()).Msg("the system clock jumped")
		}
		if status.Followed != prev.Followed {
			log.Warn().Msg("the system clock is stable after a jump, and is trusted again")
		}
		prev = status
		select {
		case <-tick.C:
		case <-ctx.Done():
			return
		}
	}
}

var clockStats = stats[db.ClockStatus]{
	gauge("coffer_clock_off_seconds", "Offset of the system clock from ledger time after a jump; 0 while the system clock is trusted.", func(s *db.ClockStatus) float64 { return s.Off.Seconds() }),
	counter("coffer_clock_jumps_total", "System clock jumps detected against the monotonic clock.", func(s *db.ClockStatus) float64 { return float64(s.Jumps) }),
	counter("coffer_clock_followed_total", "Lasting clock jumps that this node has accepted.", func(s *db.ClockStatus) float64 { return float64(s.Followed) }),
	gauge("coffer_clock_skew_seconds", "How far this node's clock is ahead of the median of all nodes' clocks, which ledger time follows; 0 while they agree.", func(s *db.ClockStatus) float64 { return s.Skew.Seconds() }),
}

// clockCollector exports clock metrics.
type clockCollector struct{ clock *db.Clock }

// Describe implements prometheus.Collector.
func (clockCollector) Describe(ch chan<- *prometheus.Desc) { clockStats.describe(ch) }

// Collect implements prometheus.Collector.
func (c clockCollector) Collect(ch chan<- prometheus.Metric) {
	clockStats.collect(ch, c.clock.Status())
}
