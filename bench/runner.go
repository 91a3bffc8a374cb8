package bench

import (
	"cmp"
	"context"
	"fmt"
	"sync"
	"sync/atomic"
	"time"

	"github.com/coffer-ledger/coffer/internal/pause"
)

// runner runs one round of a workload against a target.
type runner struct {
	cfg    Config
	w      workload
	target Target
	sale   *flashSale // w, if it is a flash sale
	// retries is set if the runner decides which calls to retry, instead of the target's client.
	retries bool

	nodes  monitoredTarget   // nil if the target has none
	note   func(line string) // receives each sample; may be nil
	course *course           // set by run, with Config.Interval
	acks   *acknowledgements // nil without Config.Archive

	start      time.Time     // start of the load, including the warm-up
	begin, end time.Time     // the measured window, which excludes the warm-up
	tick       time.Duration // length of one timeline interval
	recs       [recorderCount]*recorder
	completed  atomic.Uint64 // commands that have received a reply
	tasksEnded atomic.Uint64 // including those of the warm-up
}

// lateAfter is the delay after which an arrival counts as late. It is long enough to ignore timer jitter.
const lateAfter = 2 * time.Millisecond

// drainTimeout is how long a run waits for its last responses.
const drainTimeout = 30 * time.Second

// maxLateness is how long an arrival waits for a free caller. Without it, a load above the capacity would fall further
// and further behind its schedule.
const maxLateness = 5 * time.Second

// retryingTarget is a target whose client retries refused calls.
type retryingTarget interface {
	// withoutRetries returns a view of the target that sends each call once. The view needs no Close.
	withoutRetries() Target
}

func newRunner(cfg Config, w workload, t Target) *runner {
	r := &runner{cfg: cfg.withRoomForPauses(), w: w, target: t}
	r.sale, _ = w.(*flashSale)
	r.nodes, _ = t.(monitoredTarget)
	for i := range r.recs {
		r.recs[i] = newRecorder()
	}

	// A closed loop keeps the client's backoff, or its refused callers would spin. So does a real client. Plain HTTP has
	// no such client.
	r.retries = cfg.hasShoppers() && !cfg.RealClient && (cfg.Rate > 0 || cfg.Target == "http")
	if retrying, ok := t.(retryingTarget); ok && r.retries {
		r.target = retrying.withoutRetries()
	}

	return r
}

// plan sets the measured window of a load that starts now, and returns its schedule.
func (r *runner) plan() *schedule {
	limit := r.w.tasks()
	if limit == 0 {
		limit = uint64(r.cfg.Tasks)
	}

	r.start = time.Now()
	r.begin, r.end = r.start.Add(r.cfg.Warmup), r.start.Add(r.cfg.Warmup+r.cfg.Duration)
	if limit > 0 { // no warm-up: every task is measured
		r.begin = r.start
	}
	if p, ok := r.w.(phasedWorkload); ok {
		r.end = p.until()
	}
	r.tick = timelineInterval(r.end.Sub(r.start))

	if r.sale != nil {
		r.cfg.Warmup = 0
		r.begin, r.end, r.tick = r.start, r.start.Add(maxDuration), time.Second
	}

	return newSchedule(r.cfg, r.start, r.end, limit)
}

// run runs the load and returns the merged measurements.
func (r *runner) run(ctx context.Context) (*recorder, error) {
	s := r.plan()
	loadCtx, cancel := context.WithDeadline(ctx, r.end.Add(r.cfg.timePaused()+drainTimeout))

	var observers sync.WaitGroup
	if r.sale != nil {
		observers.Go(func() {
			r.sale.awaitEnd(loadCtx, r.target)
			s.stop()
		})
	}

	var monitorErr error
	if r.cfg.Interval > 0 {
		observers.Go(func() { r.course, monitorErr = r.monitor(loadCtx) })
	}

	var callers sync.WaitGroup
	if r.cfg.Rate > 0 {
		r.pace(loadCtx, s, &callers)
	} else {
		for c := range r.cfg.Callers {
			callers.Go(func() { r.caller(loadCtx, s, r.recs[c%recorderCount]) })
		}
	}
	callers.Wait()
	finished := time.Now()

	mayEndEarly := s.limit > 0 || r.sale != nil
	if r.cfg.Interval > 0 && !mayEndEarly { // the last arrival may precede the last sample
		pause.For(ctx, time.Until(r.end))
	}

	cancel()
	observers.Wait()
	if err := cmp.Or(ctx.Err(), monitorErr); err != nil {
		return nil, fmt.Errorf("run: %w", err)
	}

	if mayEndEarly && finished.Before(r.end) {
		r.end = finished
	}

	sum := newRecorder()
	for _, rec := range r.recs {
		sum.merge(rec)
	}

	return sum, nil
}

// timelineInterval returns a timeline interval that divides d into at most about 120 points.
func timelineInterval(d time.Duration) time.Duration {
	for _, t := range []time.Duration{50 * time.Millisecond, 100 * time.Millisecond, 250 * time.Millisecond, time.Second, 10 * time.Second} {
		if d/t <= 120 {
			return t
		}
	}
	return time.Minute
}

// caller runs tasks sequentially until the schedule ends.
func (r *runner) caller(ctx context.Context, s *schedule, rec *recorder) {
	for {
		i, due, ok := s.take()
		if !ok || ctx.Err() != nil {
			return
		}
		r.do(ctx, r.w.task(i), due, rec)
	}
}

// sleeperFactory is replaced in tests, because newSleeper's timer ignores the fake clock that tests use.
var sleeperFactory = newSleeper

// maxSleep is the longest single sleep between arrivals, so that pace notices cancellation promptly.
const maxSleep = 100 * time.Millisecond

// arrival is a task and its due time.
type arrival struct {
	task task
	due  time.Time
}

// pace hands each arrival to a free caller when it is due. Callers start on demand, because the stacks of thousands
// of idle goroutines would add garbage collection work to the measured process. If all callers are busy, arrivals
// wait up to maxLateness, and the wait counts as latency.
func (r *runner) pace(ctx context.Context, s *schedule, wg *sync.WaitGroup) {
	sleep, cleanup := sleeperFactory()
	defer cleanup()
	arrivals := make(chan arrival)
	defer close(arrivals)
	for started := 0; ; {
		i, due, ok := s.take()
		if !ok {
			return
		}

		// A generator that is short of CPU time catches up here, without building tasks or waiting for timers.
		leaves := r.lastStart(s, due)
		if time.Now().After(leaves) {
			r.giveUp(taskDropped, due, r.recs[0])
			continue
		}

		a := arrival{r.w.task(i), due}
		for wait := time.Until(due); wait > 0 && ctx.Err() == nil; wait = time.Until(due) {
			sleep(min(wait, maxSleep))
		}
		if ctx.Err() != nil {
			return
		}
		select {
		case arrivals <- a:
			continue
		default:
		}
		if started < r.cfg.Callers {
			rec := r.recs[started%recorderCount]
			started++
			wg.Go(func() {
				r.do(ctx, a.task, a.due, rec)
				for a := range arrivals {
					r.do(ctx, a.task, a.due, rec)
				}
			})
			continue
		}

		select {
		case arrivals <- a:
		case <-time.After(time.Until(leaves)):
			r.giveUp(taskDropped, due, r.recs[0])
		case <-ctx.Done():
			return
		}
	}
}

// lastStart returns the time after which an arrival is dropped.
func (r *runner) lastStart(s *schedule, due time.Time) time.Time {
	if s.limit > 0 { // a fixed number of tasks is meant to run in full
		return r.end.Add(drainTimeout - maxLateness)
	}
	return due.Add(maxLateness)
}

// inWindow reports whether the given time is within the measured window.
func (r *runner) inWindow(at time.Time) bool { return !at.Before(r.begin) && at.Before(r.end) }

// measures reports whether a task that is due at the given time counts in the results.
func (r *runner) measures(due time.Time) bool { return !due.Before(r.begin) }
