package relay

import (
	"context"
	"errors"
	"fmt"
	"sync/atomic"
	"time"

	"github.com/rs/zerolog"

	"github.com/coffer-ledger/coffer/internal/pause"
	"github.com/coffer-ledger/coffer/ledger/event"
	"github.com/coffer-ledger/coffer/ledger/store/outbox"
	"github.com/coffer-ledger/coffer/node/relay/sink"
)

// errSinkDeleted means that the sink has no cursor because it was deleted.
var errSinkDeleted = errors.New("the sink was deleted")

// pump delivers one partition's events to one sink, in sessions. A session starts from the stored cursor and parked
// keys, and ends when an operator or another relay changes them.
type pump struct {
	r         *Relay
	sink      *activeSink
	partition uint64
	fence     outbox.Fence
	cancel    context.CancelFunc
	done      chan struct{}
	wakeup    chan struct{} // signals a possible operator change

	// position and caughtUp are read by Status. All events up to position are delivered or parked; caughtUp is true
	// if no events follow it.
	position atomic.Pointer[event.Position]
	caughtUp atomic.Bool
}

func newPump(r *Relay, a *activeSink, f outbox.Fence) *pump {
	return &pump{r: r, sink: a, partition: f.Partition, fence: f, done: make(chan struct{}), wakeup: make(chan struct{}, 1)}
}

func (p *pump) log() *zerolog.Logger {
	l := p.r.log.With().Str("tenant", p.sink.Tenant).Str("sink", p.sink.Name).Uint64("partition", p.partition).Logger()
	return &l
}

func (p *pump) launch(ctx context.Context) {
	ctx, p.cancel = context.WithCancel(ctx)
	go func() {
		defer close(p.done)
		defer p.cancel()
		p.run(ctx)
	}()
}

func (p *pump) ended() bool {
	select {
	case <-p.done:
		return true
	default:
		return false
	}
}

// wake makes the pump check for operator changes.
func (p *pump) wake() {
	select {
	case p.wakeup <- struct{}{}:
	default:
	}
}

// run runs sessions until ctx is done, the partition's lease is lost, or the sink is deleted.
func (p *pump) run(ctx context.Context) {
	for attempt := 0; ctx.Err() == nil; attempt++ {
		began := time.Now()
		err := p.session(ctx)
		if time.Since(began) > p.r.cfg.MaxBackoff {
			attempt = 0
		}
		switch {
		case ctx.Err() != nil, errors.Is(err, outbox.ErrLeaseLost), errors.Is(err, errSinkDeleted):
			return
		case errors.Is(err, outbox.ErrCursorMoved): // restart from the new cursor
		default:
			p.log().Warn().Err(err).Msg("relay step failed")
			pause.For(ctx, pause.Backoff(firstBackoff, p.r.cfg.MaxBackoff, attempt))
		}
	}
}

// session delivers events until an error occurs, then waits for the deliveries in flight.
func (p *pump) session(ctx context.Context) error {
	f, err := p.load(ctx)
	if err != nil {
		return err
	}
	sctx, cancel := context.WithCancel(sink.WithScope(ctx, fmt.Sprintf("%s/%d", p.sink.Name, f.cursor.Moves)))
	err = f.serve(sctx)
	cancel()
	f.finish(ctx)
	return err
}

// load builds a session's state from the stored cursor and parked keys.
func (p *pump) load(ctx context.Context) (*flow, error) {
	c, ok, err := p.r.st.Cursor(ctx, p.sink.SinkID, p.partition)
	if err != nil {
		return nil, err
	}
	if !ok {
		return nil, errSinkDeleted
	}
	f := newFlow(p, c)
	if c.Parked == 0 {
		return f, nil
	}
	names, err := p.r.st.ParkedNames(ctx, p.sink.SinkID, p.partition)
	if err != nil {
		return nil, err
	}
	for name := range names {
		f.keys[name] = &key{name: name, state: parked}
	}
	return f, f.readRetries(ctx)
}

// serve runs the delivery loop until a step fails or ctx is done.
func (f *flow) serve(ctx context.Context) error {
	for {
		now := time.Now()
		f.sinkHealth = f.sink.health.snapshot(now)
		f.triage(now)
		if err := f.read(ctx); err != nil {
			return err
		}
		f.send(ctx, now)
		f.retry(ctx, now)
		f.popDelivered()
		f.parkStalled(now)
		if err := f.save(ctx, now); err != nil {
			return err
		}
		if err := f.wait(ctx, now); err != nil {
			return err
		}
	}
}

// wait blocks until the next result, signal or timer, and handles it.
func (f *flow) wait(ctx context.Context, now time.Time) error {
	// A nil channel disables its select case. slots is nil if no event can be sent now, and wakeup is nil if the last
	// sync is too recent.
	var slots chan struct{}
	if f.hasReady() && f.canSend(now) {
		slots = f.sink.slots
	}
	wakeup := f.wakeup
	if now.Sub(f.synced) < syncInterval {
		wakeup = nil
	}
	deadline := f.wakeAt(now)
	if f.shouldRead() {
		deadline = now
	}
	t := time.NewTimer(deadline.Sub(now))
	defer t.Stop()
	select {
	case <-ctx.Done():
		return ctx.Err()
	case res := <-f.results:
		f.handleResult(ctx, res)
		for range len(f.results) {
			f.handleResult(ctx, <-f.results)
		}
		return ctx.Err()
	case r := <-f.retryResults:
		return f.handleRetry(r)
	case slots <- struct{}{}:
		f.sendNext(ctx, now)
	case <-f.newEvents:
		f.newEvents, f.moreToRead = nil, true
	case <-wakeup:
		return f.sync(ctx)
	case <-f.sinkHealth.recovered:
	case <-t.C:
	}
	return nil
}

// wakeAt returns the time of the next timed action.
func (f *flow) wakeAt(now time.Time) time.Time {
	earliest := now.Add(time.Minute)
	consider := func(t time.Time) {
		if t.Before(earliest) {
			earliest = t
		}
	}
	if delay, ok := f.saveAfter(); ok {
		consider(f.saved.Add(delay))
	}
	if len(f.held) > 0 {
		consider(f.held[0].failedAt.Add(failureGracePeriod))
	}
	if len(f.window) > 0 && f.isStalled(f.window[0], now.Add(failureGracePeriod)) {
		consider(f.window[0].key.sent.Add(failureGracePeriod))
	}
	if now.Sub(f.synced) < syncInterval {
		consider(f.synced.Add(syncInterval))
	}
	switch {
	case !f.sinkHealth.healthy && now.Before(f.sinkHealth.until):
		consider(f.sinkHealth.until)
	case len(f.due) > 0 && f.retries < maxConcurrentRetries:
		consider(f.due[0].nextRetry)
	}
	return earliest
}

// sync reads operator changes: the cursor, and retry requests for parked keys.
func (f *flow) sync(ctx context.Context) error {
	c, ok, err := f.r.st.Cursor(ctx, f.sink.SinkID, f.partition)
	switch {
	case err != nil:
		return err
	case !ok:
		return errSinkDeleted
	case c.Moves != f.cursor.Moves:
		return outbox.ErrCursorMoved
	}
	f.cursor.Parked, f.synced = c.Parked, time.Now()
	if c.Parked == 0 {
		return nil
	}
	return f.readRetries(ctx)
}

// finish ends a session. It waits for the deliveries in flight and writes the cursor, so that the next session does not
// repeat those deliveries.
func (f *flow) finish(ctx context.Context) {
	// With a canceled context, handleResult records successes but ignores failures.
	canceled, cancel := context.WithCancel(ctx)
	cancel()
	for f.inFlight > 0 || f.retries > 0 {
		select {
		case res := <-f.results:
			if res.key.state == stalledParked || res.key.state == emptied {
				f.inFlight--
			} else {
				f.handleResult(canceled, res)
			}
		case <-f.retryResults:
			f.retries--
		}
	}
	f.popDelivered()
	if f.unsaved > 0 {
		ctx, cancel := context.WithTimeout(context.WithoutCancel(ctx), shutdownTimeout)
		defer cancel()
		err := f.advance(ctx, outbox.Advance{To: f.donePos, Trouble: f.cursor.Trouble})
		if err != nil && !errors.Is(err, outbox.ErrLeaseLost) && !errors.Is(err, outbox.ErrCursorMoved) {
			f.log().Warn().Err(err).Msg("could not save the cursor; some events will be delivered again")
		}
	}
	f.pop(len(f.window))
}
