package scan

import (
	"context"
	"errors"
	"fmt"
	"math"
	"runtime/pprof"
	"sync"
	"sync/atomic"
	"time"

	"github.com/rs/zerolog"

	"github.com/coffer-ledger/coffer/internal/pause"
	"github.com/coffer-ledger/coffer/ledger"
	"github.com/coffer-ledger/coffer/ledger/kv"
	"github.com/coffer-ledger/coffer/ledger/store/db"
)

var isFenced = db.Fenced

const (
	// noStall disables the stall timeout, for scanners whose passes may take arbitrarily long. Only their failures
	// affect readiness.
	noStall = time.Duration(math.MaxInt64)
	// maxThrottledDelay is the maximum backoff of a batch-priority scanner that the store has throttled.
	maxThrottledDelay = time.Minute
)

func newLoop(name string, interval, stallAfter time.Duration, pass func(context.Context) (bool, error), log zerolog.Logger) loop {
	return loop{name: name, interval: interval, stallAfter: stallAfter, pass: pass, log: log, passLock: make(chan struct{}, 1)}
}

// loop runs a scanner's passes one at a time and tracks their health.
type loop struct {
	name string // used in errors and logs, such as "expiry"
	// interval is the time between passes when there is no backlog.
	interval time.Duration
	// stallAfter is how long the loop may go without progress before it is not ready.
	stallAfter time.Duration
	// external is set if passes call other systems. Only persistent failures then count as a stall, so that a slow
	// dependency cannot take this node out of service.
	external bool
	// priority is the priority of the passes' transactions; see the package comment.
	priority kv.Priority
	// pass runs one pass. more reports whether a backlog remains.
	pass func(ctx context.Context) (more bool, err error)
	log  zerolog.Logger
	// now is an optional clock. If it is set, passes start at whole multiples of interval on that clock, so that work
	// due on a whole second is found without delay.
	now func() time.Time

	// passLock is a semaphore that serializes passes.
	passLock chan struct{}
	// finished counts the calls of markProgress.
	finished atomic.Uint64

	mu             sync.Mutex
	running        bool
	started        time.Time
	lastPass       time.Time // start of the last completed pass
	lastProgress   time.Time // when a pass last completed, or finished an item
	passes, failed uint64    // numbers of completed and failed passes
	// firstFailure and lastFailure are the times of the first and the last failed pass since the last completed pass.
	// They are zero if no pass has failed since.
	firstFailure, lastFailure time.Time
	// reason describes the last failure without naming any tenant's data.
	reason string
	// throttled counts the consecutive passes that the store throttled in favor of other transactions.
	throttled int
	batchSize batchSizer
}

type loopStatus struct {
	running        bool
	passes, failed uint64 // numbers of completed and failed passes
	// sincePass is the time since the last completed pass began, or since run began if there is none. It is zero when
	// not running.
	sincePass time.Duration
	// sinceProgress is like sincePass, but counts from the last progress.
	sinceProgress time.Duration
	// failing is the duration of the current failure streak, or zero when not running.
	failing time.Duration
	// reason describes the last failure of that streak.
	reason   string
	halvings int // number of times that the batch size is currently halved
}

// run runs passes until ctx is done and returns nil. Failed passes are logged and retried, except that a FENCED error
// is returned. run may be called again.
func (l *loop) run(ctx context.Context) error {
	l.begin()
	defer l.end()
	timer := time.NewTimer(0)
	defer timer.Stop()
	for {
		select {
		case <-ctx.Done():
			return nil
		case <-timer.C:
		}
		start := time.Now()
		more, err := l.safePass(ctx)
		if ctx.Err() != nil {
			return nil
		}
		if isFenced(err) {
			return err
		}
		l.finish(start, err)
		if more && err == nil {
			timer.Reset(0)
		} else {
			timer.Reset(l.nextDelay())
		}
	}
}

// nextDelay returns the time until the next pass.
func (l *loop) nextDelay() time.Duration {
	l.mu.Lock()
	throttled := l.throttled
	l.mu.Unlock()
	if throttled > 0 {
		return max(l.interval, pause.Backoff(l.interval, maxThrottledDelay, throttled))
	}
	if l.now == nil {
		return l.interval
	}
	return l.interval - time.Duration(l.now().UnixNano()%int64(l.interval))
}

// once runs a single pass and records its result.
func (l *loop) once(ctx context.Context) error {
	start := time.Now()
	_, err := l.safePass(ctx)
	l.finish(start, err)
	return err
}

// safePass runs one pass under passLock and converts a panic into an error.
func (l *loop) safePass(ctx context.Context) (more bool, err error) {
	select {
	case l.passLock <- struct{}{}:
		defer func() { <-l.passLock }()
	case <-ctx.Done():
		return false, ctx.Err()
	}
	defer func() {
		if p := recover(); p != nil {
			err = fmt.Errorf("%s pass: panic: %v", l.name, p)
		}
	}()

	// The label attributes CPU profiles, and operations on the store, to the scanner.
	ctx = kv.WithPriority(db.WithSmallerBatches(ctx, l.status().halvings), l.priority)
	pprof.Do(ctx, pprof.Labels("scanner", l.name), func(ctx context.Context) { more, err = l.pass(ctx) })
	return more, err
}

func (l *loop) begin() {
	l.mu.Lock()
	defer l.mu.Unlock()
	l.running, l.started, l.lastPass = true, time.Now(), time.Time{}
	l.lastProgress = l.started
	l.firstFailure, l.lastFailure, l.reason = time.Time{}, time.Time{}, ""
}

func (l *loop) end() {
	l.mu.Lock()
	defer l.mu.Unlock()
	l.running = false
}

// markProgress records that the running pass has finished an item. A pass that does so has not stalled, however long
// it takes.
func (l *loop) markProgress() {
	l.finished.Add(1)
	l.mu.Lock()
	defer l.mu.Unlock()
	l.lastProgress = time.Now()
}

// finish records the result of the pass that began at start, and logs its error, if any.
func (l *loop) finish(start time.Time, err error) {
	l.mu.Lock()
	l.batchSize.observe(err)
	switch {
	case err == nil:
		l.passes++
		l.lastProgress = time.Now()
		l.lastPass, l.firstFailure, l.lastFailure, l.reason, l.throttled = start, time.Time{}, time.Time{}, "", 0
	case l.priority == kv.PriorityBatch && errors.Is(err, kv.ErrThrottled):
		// Throttling of batch work is expected. Failing readiness for it would only add load to the other nodes.
		l.failed++
		l.throttled++
		l.firstFailure, l.lastFailure, l.reason = time.Time{}, time.Time{}, ""
	default:
		l.failed++
		if l.lastFailure, l.reason, l.throttled = time.Now(), publicReason(err), 0; l.firstFailure.IsZero() {
			l.firstFailure = l.lastFailure
		}
	}
	halvings := l.batchSize.halvings
	l.mu.Unlock()
	if err != nil {
		level := zerolog.ErrorLevel
		if errors.Is(err, &ledger.Rejection{Code: ledger.Unavailable}) || errors.Is(err, &ledger.Rejection{Code: ledger.OutcomeUnknown}) {
			level = zerolog.WarnLevel // only a warning: this is usually transient, and a lasting outage is logged elsewhere
		}
		ev := l.log.WithLevel(level).Err(err)
		if r := (*ledger.Rejection)(nil); errors.As(err, &r) {
			ev = ev.AnErr("cause", r.Cause)
		}
		if halvings > 0 {
			ev = ev.Int("batch_halvings", halvings)
		}
		ev.Msg(l.name + " pass failed")
	}
}

// publicReason describes err for health checks. Anyone can read those without a token, so the description omits the
// names of tenants and budgets.
func publicReason(err error) string {
	if reason := kv.Summary(err); reason != "" {
		return reason
	}
	if r := (*ledger.Rejection)(nil); errors.As(err, &r) {
		return string(r.Code)
	}
	return otherReason
}

// otherReason is the public reason for an error that is neither a store error nor a rejection.
const otherReason = "see the log"

func (l *loop) status() loopStatus {
	l.mu.Lock()
	defer l.mu.Unlock()
	s := loopStatus{running: l.running, passes: l.passes, failed: l.failed, halvings: l.batchSize.halvings}
	if l.running {
		s.failing, s.reason = l.lastFailure.Sub(l.firstFailure), l.reason
		s.sinceProgress = time.Since(l.lastProgress)
	}
	switch {
	case !l.running:
	case !l.lastPass.IsZero():
		s.sincePass = time.Since(l.lastPass)
	case !l.started.IsZero():
		s.sincePass = time.Since(l.started)
	}
	return s
}

// ready returns an error if the loop has stalled. A stopped loop is ready, because scanners run only on the leader.
func (l *loop) ready() error {
	s := l.status()
	if s.sinceProgress <= l.stallAfter || l.external && s.failing <= l.stallAfter {
		return nil
	}
	err := fmt.Errorf("the %s scanner has completed no pass for %s (allowed: %s)", l.name, s.sincePass.Round(time.Millisecond), l.stallAfter)
	if s.reason != "" {
		err = fmt.Errorf("%w: %s", err, s.reason)
	}
	return err
}

// throttle limits work to rate operations per second. n is the number of operations that have run since startTime.
// throttle sleeps until n/rate seconds after startTime.
func throttle(ctx context.Context, startTime time.Time, n, rate int) error {
	pause.For(ctx, time.Duration(n)*time.Second/time.Duration(rate)-time.Since(startTime))
	return ctx.Err()
}
