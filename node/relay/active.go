package relay

import (
	"context"
	"errors"
	"fmt"
	"sync"
	"sync/atomic"
	"time"

	"github.com/coffer-ledger/coffer/ledger/event"
	"github.com/coffer-ledger/coffer/ledger/store/schema"
	"github.com/coffer-ledger/coffer/node/internal/outbound"
	"github.com/coffer-ledger/coffer/node/relay/sink"
)

// activeSink is a running sink and its driver. It is shared by the pumps (delivery loops) of all
// partitions.
type activeSink struct {
	schema.Sink
	driver sink.Sink
	totals *totals
	health *health
	// slots is a semaphore for events in flight. retries is a second, smaller semaphore that redeliveries of parked
	// events must acquire as well.
	slots, retries chan struct{}
	events         atomic.Int64  // number of events that all pumps hold in memory
	running        *atomic.Int64 // number of running sinks; points to Relay.running
	inFlight       sync.Map      // eventKey to event.Position, for checkSingleInFlight

	// pause stores the sink as paused, and reports whether it succeeded.
	pause   func(ctx context.Context, cause error) bool
	pausing atomic.Bool // true while pause is running or once it has succeeded
}

func newActiveSink(s *schema.Sink, driver sink.Sink, r *Relay) *activeSink {
	l := driver.Limits()
	return &activeSink{
		Sink: *s, driver: driver, totals: r.totalsFor(s.SinkID), health: newHealth(l, r.cfg.MaxBackoff), running: &r.running,
		pause: func(ctx context.Context, cause error) bool { return r.pauseSink(ctx, s, cause) },
		slots: make(chan struct{}, l.AtOnce), retries: make(chan struct{}, max(1, l.AtOnce/4)),
	}
}

// full reports whether the sink has used its share of maxEvents. All sinks get an equal share, which keeps a
// failing sink from starving the others of memory.
func (a *activeSink) full() bool { return a.events.Load() >= maxEvents/max(1, a.running.Load()) }

// deliver calls the driver once. A driver panic fails the event instead of the node.
func (a *activeSink) deliver(ctx context.Context, e *event.Event, timeout time.Duration) (err error) {
	defer a.checkSingleInFlight(e)()
	defer func() {
		if v := recover(); v != nil {
			err = fmt.Errorf("panic: %v", v)
		}
	}()
	ctx, cancel := context.WithTimeout(ctx, timeout)
	defer cancel()
	err = a.driver.Deliver(ctx, e)
	if errors.Is(err, outbound.ErrGone) && a.pausing.CompareAndSwap(false, true) {
		a.pausing.Store(a.pause(ctx, err))
	}
	return err
}

// pauseSink pauses a sink whose receiver is gone, unless the sink was changed since it was opened.
// It reports whether the sink is paused.
func (r *Relay) pauseSink(ctx context.Context, s *schema.Sink, cause error) bool {
	_, err := r.st.ChangeSink(ctx, s.SinkID, s.Version, func(k *schema.Sink) { k.State, k.Reason = schema.SinkPaused, cause.Error() })
	if err != nil {
		r.warn(ctx, err, "pausing a sink failed")
		return false
	}
	r.log.Warn().Err(cause).Str("tenant", s.Tenant).Str("sink", s.Name).Msg("sink paused")
	return true
}

// recordOutcome counts a delivery in the sink's totals. It also records a success, but not a failure, in a.health.
func (a *activeSink) recordOutcome(err error) {
	if err != nil {
		a.totals.failed.Add(1)
		return
	}
	a.totals.delivered.Add(1)
	a.health.recordSuccess()
}

// redeliver sends an event of a parked key, that is, a key whose events were set aside after a failure. Parked keys may
// use only a quarter of the slots, so other events are still delivered if the receiver hangs on the parked ones.
func (a *activeSink) redeliver(ctx context.Context, e *event.Event, timeout time.Duration) error {
	for _, slots := range []chan struct{}{a.retries, a.slots} {
		select {
		case slots <- struct{}{}:
			defer func() { <-slots }()
		case <-ctx.Done():
			return ctx.Err()
		}
	}
	err := a.deliver(ctx, e, timeout)
	if ctx.Err() == nil || err == nil {
		a.recordOutcome(err)
	}
	return err
}

// isRefused reports whether err is a permanent rejection by the receiver.
func isRefused(err error) bool {
	var refused *outbound.RejectedError
	return errors.As(err, &refused)
}

// brokenDriver stands in for a sink whose configuration cannot be used.
type brokenDriver struct{ err error }

func (b brokenDriver) Deliver(context.Context, *event.Event) error { return b.err }
func (b brokenDriver) Limits() sink.Limits                         { return sink.Limits{AtOnce: 1, Failures: 1} }
func (b brokenDriver) Ping(context.Context) error                  { return b.err }
func (b brokenDriver) Close() error                                { return nil }
