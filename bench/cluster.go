package bench

import (
	"context"
	"errors"
	"fmt"
	"time"

	"github.com/coffer-ledger/coffer/bench/fdbserver"
	"github.com/coffer-ledger/coffer/internal/pause"
)

// Cluster is a FoundationDB cluster that only the benchmark uses, such as a *fdbserver.Server.
type Cluster interface {
	// SetDistance sets the simulated network latency added to each round trip between the cluster and its clients.
	SetDistance(roundTrip time.Duration)
	// Usage returns the cluster's cumulative counters.
	Usage(ctx context.Context) (fdbserver.Usage, error)
	// Clear deletes all data.
	Clear(ctx context.Context) error
}

// StoreCost is the work that a run caused in FoundationDB.
type StoreCost struct {
	// Tasks is the number of tasks, such as checkouts or metered calls, including those of the warm-up. A checkout counts
	// even if its shopper only looks.
	Tasks uint64 `json:"tasks"`
	// PerTask is the work per task, excluding idle work. It is measured from the start of the load until every
	// background scanner has made another pass.
	PerTask fdbserver.Usage `json:"per_task"`
	// Idle is the work per second before the load, including FoundationDB's own housekeeping.
	Idle fdbserver.Usage `json:"idle_per_second"`
	// NodeMicros is the CPU time of all nodes per task in microseconds, measured like PerTask. It is 0 unless
	// Config.Nodes is set.
	NodeMicros float64 `json:"node_cpu_micros_per_task,omitempty"`
}

const (
	// scannerPeriod is the longest default interval of the background scanners that process new entries.
	scannerPeriod = 10 * time.Second
	// settleTime is long enough for a scanner to finish a pass and for the cluster to refresh its counters.
	settleTime = 2 * time.Second
)

// usageSample holds a cluster's counters at one point in time.
type usageSample struct {
	fdbserver.Usage
	at          time.Time
	nodeSeconds float64 // CPU time of the node processes
}

// readUsage reports the stage as progress, sleeps for the given time and then reads the cluster's counters.
func (b *Bench) readUsage(ctx context.Context, stage string, wait time.Duration) (usageSample, error) {
	b.deps.progress(Progress{What: stage})
	if !pause.For(ctx, wait) {
		return usageSample{}, ctx.Err()
	}
	u, err := b.deps.Cluster.Usage(ctx)
	sample := usageSample{Usage: u, at: time.Now()}
	if err != nil || b.cfg.Nodes == 0 {
		return sample, err
	}
	counters, err := b.target.Counters(ctx)
	sample.nodeSeconds = counters.cpuSeconds
	return sample, err
}

// startMeter measures the idle cluster and returns a function to call after the load. That function returns the
// load's cost, or nil if the round is not metered or had no tasks.
func (b *Bench) startMeter(ctx context.Context, w workload) (func(tasks uint64) (*StoreCost, error), error) {
	if !b.metered {
		return func(uint64) (*StoreCost, error) { return nil, nil }, nil
	}
	settle := settleTime
	if len(w.budgets()) > 1 {
		settle += scannerPeriod // the first pass over new budgets is not idle work
	}
	idleStart, err := b.readUsage(ctx, "measure idle work", settle)
	if err != nil {
		return nil, err
	}
	loadStart, err := b.readUsage(ctx, "measure idle work", scannerPeriod)
	if err != nil {
		return nil, err
	}
	idleSeconds := loadStart.at.Sub(idleStart.at).Seconds()
	idleCores := (loadStart.nodeSeconds - idleStart.nodeSeconds) / idleSeconds
	cost := &StoreCost{Idle: loadStart.Sub(idleStart.Usage).Scale(1 / idleSeconds)}
	return func(tasks uint64) (*StoreCost, error) {
		cost.Tasks = tasks
		end, err := b.readUsage(ctx, "wait for background work", scannerPeriod+settleTime)
		if err != nil || cost.Tasks == 0 {
			return nil, err
		}
		seconds := end.at.Sub(loadStart.at).Seconds()
		idle := cost.Idle.Scale(seconds)
		cost.PerTask = end.Sub(loadStart.Usage).Sub(idle).Scale(1 / float64(cost.Tasks))
		nodeSeconds := max(0, end.nodeSeconds-loadStart.nodeSeconds-idleCores*seconds)
		cost.NodeMicros = 1e6 * nodeSeconds / float64(cost.Tasks)
		return cost, nil
	}, nil
}

// setDistance sets the simulated latency of the private cluster, if there is one. The latency applies only during the
// load, not during setup, checks or the audit.
func (b *Bench) setDistance(d time.Duration) {
	if b.deps.Cluster != nil {
		b.deps.Cluster.SetDistance(d)
	}
}

// prepareCluster empties the private cluster for a new target.
func prepareCluster(ctx context.Context, cfg Config, deps Deps) error {
	switch {
	case deps.Cluster != nil:
		return deps.Cluster.Clear(ctx)
	case cfg.Distance > 0:
		return errors.New("a distance requires a private FoundationDB cluster")
	}
	return nil
}

// rows formats the cost for a table.
func (c *StoreCost) rows() []tableRow {
	if c == nil {
		return nil
	}
	o, idle := c.PerTask, c.Idle
	rows := []tableRow{
		{"FoundationDB reads per task", fmt.Sprintf("%.2f, returning %.2f keys and %.0f bytes", o.Reads, o.KeysRead, o.BytesRead)},
		{"FoundationDB writes per task", fmt.Sprintf("%.2f, of %.0f bytes in all", o.Writes, o.BytesWritten)},
		{"FoundationDB commits per task", fmt.Sprintf("%.3f, and %.3f read versions", o.Commits, o.ReadVersions)},
		{"FoundationDB idle, per second", fmt.Sprintf("%.0f reads, %.0f writes, %.0f read versions", idle.Reads, idle.Writes, idle.ReadVersions)},
	}
	if idle.CPUSeconds > 0 || o.CPUSeconds > 0 {
		cpu := fmt.Sprintf("%.0f µs, beyond %.3f cores when idle", 1e6*o.CPUSeconds, idle.CPUSeconds)
		rows = append(rows, tableRow{"CPU time of FoundationDB per task", cpu})
	}
	if c.NodeMicros > 0 {
		rows = append(rows, tableRow{"CPU time of the nodes per task", fmt.Sprintf("%.0f µs", c.NodeMicros)})
	}
	return rows
}
