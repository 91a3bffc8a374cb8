package bench

import (
	"context"
	"crypto/rand"
	"encoding/hex"
	"errors"
	"fmt"
	"slices"
	"time"

	"golang.org/x/sync/errgroup"

	"github.com/coffer-ledger/coffer/bench/internal/cpucap"
	"github.com/coffer-ledger/coffer/internal/pause"
)

// Bench is an open target and its load configuration. It is not safe for concurrent use.
type Bench struct {
	cfg    Config
	deps   Deps
	target Target
	cond   Conditions
	round  int
	// metered makes Drive report the work done by the private FoundationDB cluster (Result.Store).
	metered bool
	// note receives each sample, or is nil. Only a single run reports them as they come.
	note func(line string)
}

// Run runs one round and audits it, or a ramp of such rounds. It returns a *VoidError if a check or an audit fails.
// With Config.Archive, it then returns the result too.
func Run(ctx context.Context, cfg Config, deps Deps) (res *Result, err error) {
	if cfg.Archive != "" {
		return runLife(ctx, cfg, deps)
	}
	if cfg.Ramp > 0 {
		return runRamp(cfg, deps, func(step Config) (*Result, error) { return runAlone(ctx, step, deps) })
	}

	b, err := Open(ctx, cfg, deps)
	if err != nil {
		return nil, err
	}
	defer func() { err = errors.Join(err, b.Close()) }()
	peak := 0.0
	if cfg.PeakShare > 0 {
		if cfg.Workload == "flash-sale" { // the rate of a whole sale depends on its funds
			b.cfg.Workload = "checkout"
		}
		if res, err = b.Drive(ctx); err != nil {
			return nil, err
		}
		peak = res.TasksPerSecond
		b.cfg.Workload = cfg.Workload
		b.cfg.Rate, b.cfg.Callers = peak*cfg.PeakShare, max(cfg.Callers, PeakCallers)
	}
	// Metering delays the start of the load. Skip it for expiry-storm, whose holds would expire during the delay.
	b.metered = deps.Cluster != nil && cfg.Workload != "expiry-storm"
	b.note = deps.Note
	if res, err = b.Drive(ctx); err != nil {
		return nil, err
	}
	res.PeakTasksPerSecond = peak
	res.Audit, err = b.Audit(ctx)
	if err != nil {
		return nil, err
	}
	return res, nil
}

// Open validates cfg and opens the target.
func Open(ctx context.Context, cfg Config, deps Deps) (*Bench, error) {
	if cfg.RunID == "" {
		id := make([]byte, 4)
		_, _ = rand.Read(id) // never fails
		cfg.RunID = hex.EncodeToString(id)
	}
	if err := cfg.Validate(); err != nil {
		return nil, fmt.Errorf("invalid run:\n%w", err)
	}
	if _, err := newWorkload(cfg, 0); err != nil { // validate the workload before starting anything
		return nil, err
	}
	if err := prepareCluster(ctx, cfg, deps); err != nil {
		return nil, err
	}

	if cfg.Cores > 0 {
		caps, err := cpucap.New(max(cfg.Nodes, 1))
		if err != nil {
			return nil, fmt.Errorf("--cores: %w", err)
		}
		deps.caps = caps
	}

	if cfg.RealClient {
		if err := deps.certify(cfg); err != nil {
			return nil, errors.Join(err, deps.release())
		}
	}

	t, err := openTarget(ctx, cfg, deps)
	if err != nil {
		return nil, errors.Join(err, deps.release())
	}

	nodes, monitored := t.(monitoredTarget)
	if monitored && cfg.startsNodes() && cfg.Warmup > 0 {
		// The run goes ahead anyway, because an existing store may take hours, or be indexed by other nodes.
		if err := awaitIndex(ctx, nodes); err != nil {
			deps.note(err.Error())
		}
	}
	return &Bench{cfg: cfg, deps: deps, target: t, cond: conditions(cfg, deps, t)}, nil
}

// Close closes the target.
func (b *Bench) Close() error {
	if err := errors.Join(b.target.Close(), b.deps.release()); err != nil {
		return fmt.Errorf("close target %s: %w", b.cfg.Target, err)
	}
	return nil
}

// Drive runs the next round: it creates the budgets, generates the load and runs the workload's checks. The result is
// valid only if a later Audit passes.
func (b *Bench) Drive(ctx context.Context) (*Result, error) {
	if d, ok := b.target.(driver); ok {
		return d.drive(ctx, b.cfg)
	}
	if r, ok := b.target.(resetter); ok && b.round > 0 {
		if err := r.reset(ctx); err != nil {
			return nil, fmt.Errorf("reset %s: %w", b.cfg.Target, err)
		}
	}
	w, err := newWorkload(b.cfg, b.round)
	if err != nil {
		return nil, err
	}
	b.round++
	if err := b.prepare(ctx, w); err != nil {
		return nil, err
	}

	sinks, ok := b.target.(sinkTarget)
	if !ok || !b.cfg.Webhook || !b.cfg.startsNodes() {
		return b.measure(ctx, w)
	}

	stopSink, err := sinks.startSink(ctx, fmt.Sprintf("bench-%s-%d", b.cfg.RunID, b.round))
	if err != nil {
		return nil, err
	}
	res, err := b.measure(ctx, w)

	return res, errors.Join(err, stopSink())
}

// measure runs a prepared workload and its checks.
func (b *Bench) measure(ctx context.Context, w workload) (*Result, error) {
	stopMeter, err := b.startMeter(ctx, w)
	if err != nil {
		return nil, err
	}
	before, err := b.target.Counters(ctx)
	if err != nil {
		return nil, fmt.Errorf("counters of %s: %w", b.cfg.Target, err)
	}
	r := newRunner(b.cfg, w, b.target)
	r.note = b.note
	stop := b.watch(ctx, r)
	cpuTime := cpuTimeUsed()
	b.setDistance(b.cfg.Distance)
	rec, err := b.runCapped(ctx, r)
	b.setDistance(0)
	cpuTime = cpuTimeUsed() - cpuTime
	stop()
	if err != nil {
		return nil, err
	}
	after, err := b.target.Counters(ctx)
	if err != nil {
		return nil, fmt.Errorf("counters of %s: %w", b.cfg.Target, err)
	}
	cost, err := stopMeter(r.tasksEnded.Load())
	if err != nil {
		return nil, err
	}
	checks, err := w.check(ctx, b.target, &rec.tally)
	if err != nil {
		return nil, err
	}
	if err := b.voidError(rec.problems, checks, nil); err != nil {
		return nil, err
	}
	res, err := r.result(rec, before, after)
	if err != nil {
		return nil, err
	}
	res.Checks, res.Conditions, res.Store = checks, b.cond, cost

	hasNodeProcesses := b.cfg.Binary != "" || b.cfg.Nodes > 0 || b.cfg.RealClient
	runsElsewhere := hasNodeProcesses || slices.Contains([]string{"http", "postgres", "redis", "tigerbeetle"}, b.cfg.Target)
	perTask := 1e6 / float64(max(r.tasksEnded.Load(), 1))
	serverSeconds := after.cpuSeconds - before.cpuSeconds

	if runsElsewhere && serverSeconds > 0 {
		res.TaskCPU = TaskCPU{Server: serverSeconds * perTask, WithCallers: (serverSeconds + cpuTime.Seconds()) * perTask}
	}
	if b.cond.SameMachine && !runsElsewhere {
		res.TaskCPU.WithCallers = cpuTime.Seconds() * perTask
		res.ResidentBytes = residentBytes()
		res.ProcessorMicros = float64(cpuTime.Microseconds()) / float64(max(r.completed.Load(), 1))
	}
	return res, nil
}

// runCapped runs the load under Config.Cores. Setup, checks and the audit have no cap, so that they end sooner.
func (b *Bench) runCapped(ctx context.Context, r *runner) (*recorder, error) {
	if b.deps.caps == nil {
		return r.run(ctx)
	}

	if err := b.deps.caps.Limit(b.cfg.Cores); err != nil {
		return nil, fmt.Errorf("cap each node at %g cores, which must be within this process's own limit: %w", b.cfg.Cores, err)
	}
	rec, err := r.run(ctx)

	return rec, errors.Join(err, b.deps.caps.Lift())
}

// prepareCallers is the number of budgets created concurrently.
const prepareCallers = 32

func (b *Bench) prepare(ctx context.Context, w workload) error {
	specs := w.budgets()
	g, gctx := errgroup.WithContext(ctx)
	g.SetLimit(prepareCallers)
	for i, s := range specs {
		b.deps.progress(Progress{What: "create budgets", Done: uint64(i), Of: uint64(len(specs))})
		g.Go(func() error { return b.target.Make(gctx, s) })
	}
	if err := g.Wait(); err != nil {
		return err
	}
	p, ok := w.(preloader)
	if !ok {
		return nil
	}
	return p.preload(ctx, b.target, func(done, total int) {
		b.deps.progress(Progress{What: "preload", Done: uint64(done), Of: uint64(total)})
	})
}

// watch reports the round's progress ten times per second.
func (b *Bench) watch(ctx context.Context, r *runner) (stop func()) {
	if b.deps.Progress == nil {
		return func() {}
	}
	ctx, cancel := context.WithCancel(ctx)
	done := make(chan struct{})
	warmup := r.cfg.Warmup
	start, total := time.Now(), warmup+b.cfg.Duration
	if r.sale != nil {
		total = 0 // unknown
	}
	go func() {
		defer close(done)
		for pause.For(ctx, 100*time.Millisecond) {
			stage, elapsed := "run", time.Since(start)
			if elapsed < min(warmup, total) {
				stage = "warm up"
			}
			b.deps.progress(Progress{What: stage, Done: uint64(elapsed / time.Millisecond), Of: uint64(total / time.Millisecond), Commands: r.completed.Load()})
		}
	}()
	return func() { cancel(); <-done }
}

// Audit checks the data of all rounds so far. It reports problems as a *VoidError.
func (b *Bench) Audit(ctx context.Context) (*Audit, error) {
	a, err := b.target.Audit(ctx, func(phase string, done uint64) {
		b.deps.progress(Progress{What: "audit " + phase, Done: done})
	})
	if err != nil {
		return nil, fmt.Errorf("audit of %s: %w", b.cfg.Target, err)
	}
	if err := b.voidError(a.Problems, nil, a); err != nil {
		return nil, err
	}
	return a, nil
}

// voidError returns a *VoidError for any problems or failed checks, or nil.
func (b *Bench) voidError(problems []string, checks []Check, a *Audit) error {
	for _, c := range checks {
		if !c.OK {
			problems = append(problems, c.Name+": failed: "+c.Says)
		}
	}
	if a != nil && !a.OK && len(problems) == 0 {
		problems = append(problems, "the audit failed")
	}
	if len(problems) == 0 {
		return nil
	}
	return &VoidError{Workload: b.cfg.Workload, Target: b.cfg.Target, Faults: problems, Checks: checks, Audit: a}
}
