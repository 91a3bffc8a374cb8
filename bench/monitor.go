package bench

import (
	"context"
	"errors"
	"fmt"
	"strings"
	"time"

	dto "github.com/prometheus/client_model/go"

	"github.com/coffer-ledger/coffer/internal/pause"
)

// monitoredTarget is a target whose nodes serve metrics.
type monitoredTarget interface {
	// nodeMetrics returns the metrics of each node, always in the same order.
	nodeMetrics(ctx context.Context) ([]metrics, error)
}

// metrics holds one node's metrics by name.
type metrics map[string]*dto.MetricFamily

// follower is a kind of background work that grows with the traffic.
type follower struct {
	name string
	unit string // of its work
	// period is the default time between its passes. Its lag rises and falls by that much even if it keeps up.
	period time.Duration
}

var followers = []follower{
	{"index", "entries", time.Second},
	{"integrity", "entries", scannerPeriod},
	{"reconcile", "orders", scannerPeriod},
	{"relay", "events", time.Second},
	{expiry, "holds", time.Second},
}

// expiry has no partitions, and so has metrics of its own.
const expiry = "expiry"

func valueOf(m *dto.Metric) float64 { return m.GetGauge().GetValue() + m.GetCounter().GetValue() }

// sum adds up the series of a metric.
func (m metrics) sum(name string) (sum float64) {
	for _, series := range m[name].GetMetric() {
		sum += valueOf(series)
	}
	return sum
}

// progress returns a follower's lag in seconds, and the work that it has done.
func (m metrics) progress(follower string) (lag, work float64) {
	if follower == expiry {
		return m.sum("coffer_expiry_oldest_overdue_seconds"), m.sum("coffer_expired_total")
	}
	return m.ofFollower("coffer_follower_lag_seconds", follower), m.ofFollower("coffer_follower_work_total", follower)
}

// ofFollower returns a follower's series of the named metric, or 0.
func (m metrics) ofFollower(name, follower string) float64 {
	for _, series := range m[name].GetMetric() {
		for _, label := range series.GetLabel() {
			if label.GetValue() == follower {
				return valueOf(series)
			}
		}
	}
	return 0
}

// sample describes one interval of a run.
type sample struct {
	// At is the end of the interval, in seconds since the warm-up.
	At              float64 `json:"at_seconds"`
	ServedPerSecond float64 `json:"served_per_second"`
	// Shed counts the tasks that were refused or found no caller.
	Shed    uint64      `json:"shed"`
	Latency Percentiles `json:"served_latency"`
	// Lag is the longest lag of each follower on any node.
	Lag map[string]float64 `json:"lag_seconds"`
	// Memory is the resident memory of each node.
	Memory []float64 `json:"resident_mib"`
	// Archive is nil without Config.Archive.
	Archive *archiveSample `json:"archive,omitempty"`

	work map[string][]float64 // by follower and node, since the node started
}

// monitor takes a sample at each Config.Interval of the measured window, until ctx ends.
func (r *runner) monitor(ctx context.Context) (*course, error) {
	var samples []sample
	previous := r.start

	for due := r.begin; !due.After(r.end); due = due.Add(r.cfg.Interval) {
		pause.For(ctx, time.Until(due))
		now := time.Now()
		if now.Before(due) { // the load has ended
			break
		}

		// Samples that catch up after a slow one would be nearly empty, and would look healthy.
		missed := len(samples) > 0 && now.Sub(due) > r.cfg.Interval/2
		if missed {
			continue
		}

		s := r.sampleLoad(now.Sub(previous))
		s.At = now.Sub(r.begin).Seconds()
		previous = now

		err := r.sampleNodes(ctx, &s)
		if errors.Is(err, errNoMetrics) && len(samples) == 0 {
			return nil, err
		}
		if err != nil { // an overloaded node may miss a sample, which must not cost the whole result
			r.report(err.Error())
			continue
		}

		// The first sample only sets the counters' base.
		if len(samples) > 0 {
			r.report(s.String())
		}
		samples = append(samples, s)
	}

	return newCourse(r.cfg, samples), nil
}

func (r *runner) report(line string) {
	if r.note != nil {
		r.note(line)
	}
}

// sampleLoad summarizes the tasks that have ended since the previous call, which was the given time ago.
func (r *runner) sampleLoad(elapsed time.Duration) (s sample) {
	latency := newHist()
	for _, rec := range r.recs {
		rec.mu.Lock()
		latency.Merge(rec.recentLatency)
		s.Shed += rec.recentShed
		rec.recentLatency.Reset()
		rec.recentShed = 0
		rec.mu.Unlock()
	}

	s.Latency = percentiles(latency)
	s.ServedPerSecond = float64(s.Latency.Count) / max(elapsed, time.Millisecond).Seconds()

	return s
}

// sampleNodes adds the nodes' metrics to s, if the target has nodes.
func (r *runner) sampleNodes(ctx context.Context, s *sample) error {
	if r.nodes == nil {
		return nil
	}

	// The last sample is due just as the load ends.
	ctx, cancel := context.WithTimeout(context.WithoutCancel(ctx), drainTimeout)
	defer cancel()
	nodes, err := r.nodes.nodeMetrics(ctx)
	if err != nil {
		return fmt.Errorf("monitor the nodes: %w", err)
	}

	if r.acks != nil {
		s.Archive = sampleArchive(nodes, r.acks.reservations.Load())
	}

	s.Lag, s.work = map[string]float64{}, map[string][]float64{}
	for _, m := range nodes {
		s.Memory = append(s.Memory, m.sum("process_resident_memory_bytes")/(1<<20))
		for _, f := range followers {
			lag, work := m.progress(f.name)
			s.Lag[f.name] = max(s.Lag[f.name], lag)
			s.work[f.name] = append(s.work[f.name], work)
		}
	}

	return nil
}

// String formats the sample as one line.
func (s *sample) String() string {
	var b strings.Builder
	fmt.Fprintf(&b, "%5.0f s: %5.0f served/s, %d not served, p50 %.0f ms, p99 %.0f ms", s.At, s.ServedPerSecond, s.Shed, 1000*s.Latency.P50, 1000*s.Latency.P99)
	if len(s.Memory) == 0 {
		return b.String()
	}

	b.WriteString("; lag in s:")
	for _, f := range followers {
		fmt.Fprintf(&b, " %s %.1f", f.name, s.Lag[f.name])
	}

	if a := s.Archive; a != nil {
		if a.Lag != nil {
			fmt.Fprintf(&b, " archive %.1f", *a.Lag)
		}
		fmt.Fprintf(&b, "; %.0f unarchived", a.Unarchived)
	}

	b.WriteString("; MiB:")
	for _, mib := range s.Memory {
		fmt.Fprintf(&b, " %.0f", mib)
	}

	return b.String()
}
