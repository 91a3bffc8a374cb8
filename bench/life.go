package bench

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"sync"
	"time"

	"github.com/coffer-ledger/coffer/internal/pause"
	"github.com/coffer-ledger/coffer/ledger"
)

// Values of Config.Archive.
const archiveDuring, archiveAfter = "during", "after"

// peakTime is the longest load that measures the peak for a whole life.
const peakTime = 15 * time.Second

// lifeRun follows tasks from their first call until they have left the store.
type lifeRun struct {
	*Bench
	dir  string // outlives the nodes
	acks acknowledgements
	life life
}

// runLife implements Run for Config.Archive.
func runLife(ctx context.Context, cfg Config, deps Deps) (res *Result, err error) {
	if err := cfg.Validate(); err != nil {
		return nil, fmt.Errorf("invalid run:\n%w", err)
	}
	if deps.Shared != "" && deps.Cluster == nil {
		return nil, errors.New("--archive requires --store embedded or fdb, because it archives everything in the store")
	}
	if deps.Store == nil || deps.ReadEngine == nil || deps.Executable == "" {
		return nil, errors.New("cannot archive: Deps.Store, Deps.ReadEngine or Deps.Executable is not set")
	}

	peak := 0.0
	if cfg.PeakShare > 0 {
		if peak, err = measurePeak(ctx, cfg, deps); err != nil {
			return nil, fmt.Errorf("measure the peak: %w", err)
		}
		cfg.Rate, cfg.Callers = peak*cfg.PeakShare, max(cfg.Callers, PeakCallers)
	}

	dir, remove, err := tempDir(cfg)
	if err != nil {
		return nil, err
	}
	defer func() { err = errors.Join(err, remove()) }()

	l := &lifeRun{dir: dir}
	if err := l.open(ctx, cfg, deps); err != nil {
		return nil, err
	}
	defer func() { err = errors.Join(err, l.Close()) }()

	if res, err = l.run(ctx); err != nil {
		return nil, err
	}
	res.PeakTasksPerSecond = peak

	return res, l.voidError(res.Audit.Problems, res.Checks, res.Audit)
}

// measurePeak returns the tasks served per second by a young store of its own, which archives nothing.
func measurePeak(ctx context.Context, cfg Config, deps Deps) (float64, error) {
	cfg.Duration = min(cfg.Duration, peakTime)

	res, err := runAlone(ctx, cfg, deps)
	if err != nil {
		return 0, err
	}
	if res.Demand.ServedPerSecond == 0 {
		return 0, errNoResults
	}

	deps.note(fmt.Sprintf("peak: %.0f served/s", res.Demand.ServedPerSecond))
	return res.Demand.ServedPerSecond, nil
}

func (l *lifeRun) filesDir() string { return filepath.Join(l.dir, "archive") }

func (l *lifeRun) open(ctx context.Context, cfg Config, deps Deps) (err error) {
	if err := os.Mkdir(l.filesDir(), 0o750); err != nil {
		return err
	}
	if cfg.Archive == archiveDuring {
		cfg.archiveFiles = l.filesDir()
	}

	store := deps.Store(filepath.Join(l.dir, "store"))
	deps.Store = func(string) string { return store }

	l.Bench, err = Open(ctx, cfg, deps)
	return err
}

// nodes returns the running nodes. Config.Validate allows no other target.
func (l *lifeRun) nodes() startedNodes {
	nodes, _ := l.target.(startedNodes)
	return nodes
}

// run returns a result once the load has ended. Later errors become failed checks, since a run may take hours.
func (l *lifeRun) run(ctx context.Context) (*Result, error) {
	w, err := newWorkload(l.cfg, 0)
	if err != nil {
		return nil, err
	}
	if err := l.prepare(ctx, w); err != nil {
		return nil, err
	}

	stopSink := func() error { return nil }
	if l.cfg.Webhook {
		if stopSink, err = l.nodes().startSink(ctx, "bench"); err != nil {
			return nil, err
		}
	}

	res, rec, err := l.load(ctx, w)
	if err != nil {
		return nil, errors.Join(err, stopSink())
	}

	l.deps.note("the load has ended; waiting for the retention and the archive")
	pause.For(ctx, unpaidTTL+ledger.MinRetention+settleTime)
	drained := errors.Join(stopSink(), l.drain(ctx))

	l.life.summarize(res)
	res.Life = &l.life
	res.Checks = []Check{
		checkf("unexpected responses", len(rec.problems) == 0, "%s", cmp.Or(strings.Join(rec.problems, "; "), "none")),
		checkOf("the archive takes the orders", drained, "%.0f of %d", l.life.Archived, l.acks.reservations.Load()),
	}

	l.deps.note("checking the balances, the audit and the exports; an interrupt keeps the results")
	l.verify(ctx, w, &rec.tally, res)

	return res, nil
}

// load runs the tasks, and measures the store before and meanwhile.
func (l *lifeRun) load(ctx context.Context, w workload) (*Result, *recorder, error) {
	before, err := l.target.Counters(ctx)
	if err != nil {
		return nil, nil, err
	}

	pause.For(ctx, settleTime) // for the index of the new wallets
	if l.life.empty, err = l.takeCensus(ctx); err != nil {
		return nil, nil, err
	}

	r := newRunner(l.cfg, w, l.target)
	r.note, r.acks = l.deps.Note, &l.acks

	var counting sync.WaitGroup
	defer counting.Wait()
	if l.cfg.Archive == archiveDuring {
		counting.Go(func() { l.watchSize(ctx) })
	}

	l.setDistance(l.cfg.Distance)
	rec, err := l.runCapped(ctx, r)
	l.setDistance(0)
	if err != nil {
		return nil, nil, err
	}

	after, err := l.target.Counters(ctx)
	if err != nil { // costs only the sizes of batches
		l.deps.note(err.Error())
	}

	res, err := r.result(rec, before, after)
	if err != nil {
		return nil, nil, err
	}
	res.Conditions = l.cond

	return res, rec, nil
}

// verify adds the audit and the final checks to res.
func (l *lifeRun) verify(ctx context.Context, w workload, responses *tally, res *Result) {
	checks, err := w.check(ctx, l.target, responses)
	if err != nil {
		checks = []Check{checkf("read the balances", false, "%v", err)}
	}
	res.Checks = append(res.Checks, checks...)

	if res.Audit, err = l.target.Audit(ctx, func(string, uint64) {}); err != nil {
		res.Audit = &Audit{Problems: []string{err.Error()}}
	}

	res.Checks = append(res.Checks, l.acks.checkExports(ctx, l.nodes().api())...)
}

// checkOf returns a check that fails with err, unless that is nil.
func checkOf(name string, err error, format string, args ...any) Check {
	if err != nil {
		return checkf(name, false, "%v", err)
	}
	return checkf(name, true, format, args...)
}
