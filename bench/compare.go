package bench

import (
	"context"
	"errors"
	"fmt"
	"math"
	"slices"
	"strings"
)

// CompareConfig describes a comparison of configurations (sides) that run alternately.
type CompareConfig struct {
	Base Config
	// Sides are targets with optional settings, such as "node" or "executor,workload=grown". Ratios compare the first
	// with each of the others, and each node's side with PostgreSQL at its best.
	Sides []string
	// Rounds is the number of runs per side.
	Rounds int
	// Against, if set, is the path of a second coffer binary. Each side then runs twice, once with Base.Binary and once
	// with this binary, and each ratio compares those two runs.
	Against string
	// PostgresCallers, if not empty, lists the only numbers of callers with which PostgreSQL runs.
	PostgresCallers []int
}

// Comparison is the result of Compare.
type Comparison struct {
	Rounds int     `json:"rounds"`
	Sides  []Side  `json:"sides"`
	Ratios []Ratio `json:"ratios"`
}

// Side holds one side's results, in round order.
type Side struct {
	Name string `json:"name"`
	// PerSecond is the throughput of each round, in commands per second.
	PerSecond []float64 `json:"commands_per_second"`
	Median    float64   `json:"median_commands_per_second"`
	// MedianTasks is the median throughput in tasks per second, such as whole checkouts.
	MedianTasks float64 `json:"median_tasks_per_second"`
	// MedianCPU is the median CPU time per task.
	MedianCPU TaskCPU   `json:"median_task_cpu"`
	Results   []*Result `json:"results"`
	Audit     *Audit    `json:"audit"`

	// group is the common name of PostgreSQL sides that differ only in their callers and buckets. The fastest side of a
	// group gets its own ratio. group is empty for other targets.
	group string
	// meetsBest is set if the side gets a ratio to the fastest of each group, as the first side does.
	meetsBest bool
	// against is CompareConfig.Against if the side runs that binary.
	against string
}

// Spread returns the lowest and highest throughput of all rounds, in commands per second.
func (s *Side) Spread() (low, high float64) {
	if len(s.PerSecond) == 0 {
		return 0, 0
	}
	return slices.Min(s.PerSecond), slices.Max(s.PerSecond)
}

// summarize sets the medians.
func (s *Side) summarize() {
	var tasks, server, withCallers []float64
	for _, r := range s.Results {
		tasks = append(tasks, r.TasksPerSecond)
		server = append(server, r.TaskCPU.Server)
		withCallers = append(withCallers, r.TaskCPU.WithCallers)
	}

	s.Median, s.MedianTasks = median(s.PerSecond), median(tasks)
	s.MedianCPU = TaskCPU{Server: median(server), WithCallers: median(withCallers)}
}

// Ratio compares the sides named Of and To. Rounds holds the throughput of side Of divided by that of side To, for
// each round. Median, Low and High summarize those quotients.
type Ratio struct {
	Of     string    `json:"of"`
	To     string    `json:"to"`
	Median float64   `json:"median"`
	Low    float64   `json:"low"`
	High   float64   `json:"high"`
	Rounds []float64 `json:"rounds"`
	// P99 is the median over rounds of the first side's p99 latency divided by the other's.
	P99 float64 `json:"p99_ratio"`
}

// Distant reports whether any side simulates network latency (Config.Distance), which requires Deps.Cluster.
func (c CompareConfig) Distant() bool {
	cfgs, _, _ := c.sides() // Validate reports the error
	return slices.ContainsFunc(cfgs, func(cfg Config) bool { return cfg.Distance > 0 })
}

// Validate reports errors in the comparison and its sides.
func (c CompareConfig) Validate() error {
	cfgs, sides, err := c.sides()
	if err != nil {
		return err
	}
	var errs []error
	for i := range cfgs {
		if err := cfgs[i].Validate(); err != nil {
			errs = append(errs, fmt.Errorf("side %s: %w", sides[i].Name, err))
		}
	}
	return errors.Join(errs...)
}

// Compare runs the sides alternately (A B A B …) and audits each. It returns a *VoidError if any side fails its
// checks or audit.
//
// On a private cluster, or with the reconciler at work, each run opens its own target and ends with its own audit, so
// that one side's background work does not slow another. Otherwise all sides stay open and keep their data.
func Compare(ctx context.Context, c CompareConfig, deps Deps) (*Comparison, error) {
	cfgs, sides, err := c.sides()
	if err != nil {
		return nil, err
	}
	run := runTogether
	if deps.Cluster != nil || c.Base.Reconcile > 0 {
		run = runIsolated
	}
	if err := run(ctx, c.Rounds, cfgs, sides, deps); err != nil {
		return nil, err
	}
	for i := range sides {
		sides[i].summarize()
	}
	out := &Comparison{Rounds: c.Rounds, Sides: sides}
	if c.Against == "" {
		out.Ratios = ratios(sides)
		return out, nil
	}
	for pair := range slices.Chunk(sides, 2) {
		out.Ratios = append(out.Ratios, ratios(pair)...)
	}
	return out, nil
}

// runIsolated opens, runs, audits and closes each side in every round.
func runIsolated(ctx context.Context, rounds int, cfgs []Config, sides []Side, deps Deps) error {
	for range rounds {
		for i := range sides {
			b, err := Open(ctx, cfgs[i], deps)
			if err == nil {
				err = errors.Join(b.runSide(ctx, sides, i, true), b.Close())
			}
			if err != nil {
				return fmt.Errorf("side %s: %w", sides[i].Name, err)
			}
		}
	}
	return nil
}

// runTogether opens all sides, runs all rounds and then audits each side.
func runTogether(ctx context.Context, rounds int, cfgs []Config, sides []Side, deps Deps) (err error) {
	benches := make([]*Bench, len(sides))
	defer func() {
		for i, b := range benches {
			if b != nil && !slices.Contains(benches[:i], b) {
				err = errors.Join(err, b.Close())
			}
		}
	}()
	for i := range cfgs {
		if benches[i], err = openSide(ctx, &cfgs[i], cfgs[:i], benches[:i], deps); err != nil {
			return fmt.Errorf("side %s: %w", sides[i].Name, err)
		}
	}
	for range rounds {
		for i, b := range benches {
			b.cfg.Callers, b.cfg.Buckets = cfgs[i].Callers, cfgs[i].Buckets
			_, resets := b.target.(resetter) // audit before the next round resets the data
			if err := b.runSide(ctx, sides, i, resets); err != nil {
				return fmt.Errorf("side %s: %w", sides[i].Name, err)
			}
		}
	}
	for i, b := range benches {
		if sides[i].Audit == nil {
			if sides[i].Audit, err = b.Audit(ctx); err != nil {
				return fmt.Errorf("side %s: %w", sides[i].Name, err)
			}
		}
		for _, r := range sides[i].Results {
			r.Audit = sides[i].Audit
		}
	}
	return nil
}

// runSide runs one round, optionally audits it, and adds the result to sides[i].
func (b *Bench) runSide(ctx context.Context, sides []Side, i int, audit bool) error {
	if b.cfg.Target == "raw" {
		b.matchExecutor(sides)
	}
	r, err := b.Drive(ctx)
	if err != nil {
		return err
	}
	s := &sides[i]
	if audit {
		if r.Audit, err = b.Audit(ctx); err != nil {
			return err
		}
		s.Audit = r.Audit
	}
	s.Results, s.PerSecond = append(s.Results, r), append(s.PerSecond, r.CommandsPerSecond)

	if r.Course != nil {
		line := fmt.Sprintf("%s, round %d: %.0f tasks/s; %s", s.Name, len(s.Results), r.TasksPerSecond, r.Course.background())
		b.deps.note(strings.TrimSuffix(line, "; "))
	}

	return nil
}

// openSide opens a side. PostgreSQL sides that differ only in callers and buckets share one server.
func openSide(ctx context.Context, cfg *Config, openCfgs []Config, openBenches []*Bench, deps Deps) (*Bench, error) {
	for i := range openCfgs {
		candidate := *cfg
		candidate.RunID = openCfgs[i].RunID
		hasConnections := cfg.Callers <= max(openCfgs[i].Callers, slices.Max(postgresCallers))
		if cfg.Target == "postgres" && candidate.formless() == openCfgs[i].formless() && hasConnections {
			return openBenches[i], nil
		}
	}
	openCfg := *cfg
	if cfg.Target == "postgres" { // enough connections for the largest caller count
		openCfg.Callers = max(cfg.Callers, slices.Max(postgresCallers))
	}
	b, err := Open(ctx, openCfg, deps)
	if err == nil {
		cfg.RunID = b.cfg.RunID
	}
	return b, err
}

// matchExecutor makes the raw target batch as Coffer's executor does: it uses one caller per bucket, and the mean
// batch size that the first side had in this round.
func (b *Bench) matchExecutor(sides []Side) {
	if rs := sides[0].Results; len(rs) > 0 && rs[len(rs)-1].Batches != nil {
		b.cfg.Batch = min(max(1, int(math.Round(rs[len(rs)-1].Batches.Mean))), maxBatch)
	}
	w, err := newWorkload(b.cfg, 0)
	if err != nil {
		return // Drive reports the error
	}
	b.cfg.Callers = 0
	for _, s := range w.budgets() {
		b.cfg.Callers += s.buckets
	}
}

// ratios compares the first side with each other side. It then compares the first side and those that ask for it with the
// best side of each group.
func ratios(sides []Side) []Ratio {
	var out []Ratio
	best := map[string]*Side{}
	var groups []string
	for i := 1; i < len(sides); i++ {
		s := &sides[i]
		if s.group == "" || best[s.group] == nil {
			out = append(out, ratio(&sides[0], s, s.Name))
		}
		if s.group == "" {
			continue
		}
		if b := best[s.group]; b == nil {
			groups = append(groups, s.group)
			best[s.group] = s
		} else if s.Median > b.Median {
			best[s.group] = s
		}
	}
	for _, g := range groups {
		for i := range sides {
			if i == 0 || sides[i].meetsBest {
				out = append(out, ratio(&sides[i], best[g], g+" at its best: "+best[g].Name))
			}
		}
	}
	return out
}

func ratio(a, b *Side, to string) Ratio {
	r := Ratio{Of: a.Name, To: to}
	var p99 []float64
	for i := range min(len(a.PerSecond), len(b.PerSecond)) {
		r.Rounds = append(r.Rounds, a.PerSecond[i]/b.PerSecond[i])
		if i < len(a.Results) && i < len(b.Results) && b.Results[i].Latency.P99 > 0 {
			p99 = append(p99, a.Results[i].Latency.P99/b.Results[i].Latency.P99)
		}
	}
	if len(r.Rounds) == 0 {
		return r
	}
	r.Median, r.Low, r.High, r.P99 = median(r.Rounds), slices.Min(r.Rounds), slices.Max(r.Rounds), median(p99)
	return r
}

// median returns the median of v, or 0 if v is empty.
func median(v []float64) float64 {
	if len(v) == 0 {
		return 0
	}
	s := slices.Sorted(slices.Values(v))
	if n := len(s); n%2 == 0 {
		return (s[n/2-1] + s[n/2]) / 2
	}
	return s[len(s)/2]
}
