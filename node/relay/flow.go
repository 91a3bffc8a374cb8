package relay

import (
	"context"
	"errors"
	"time"

	"github.com/coffer-ledger/coffer/internal/invariant"
	"github.com/coffer-ledger/coffer/ledger/event"
	"github.com/coffer-ledger/coffer/ledger/store/outbox"
	"github.com/coffer-ledger/coffer/ledger/store/schema"
)

// flow is the delivery state of one pump from the time it loads its cursor until it stops or fails. One goroutine
// owns it. Deliveries and retries run in separate goroutines and report back on its channels.
type flow struct {
	*pump
	cursor schema.Cursor // as stored
	saved  time.Time     // when the cursor was last written
	synced time.Time     // when operator changes were last read

	window     []*entry        // events read but not yet passed by the cursor, in order
	donePos    event.Position  // all events up to here are delivered or parked
	readPos    event.Position  // all events up to here are read
	moreToRead bool            // there may be events after readPos
	newEvents  <-chan struct{} // closed when new events arrive; nil if not subscribed

	keys       map[string]*key // keys that are parked or have events in the window
	ready      []*key          // keys waiting to send
	failed     []*key          // keys that failed during a sink outage; sent after ready
	held       []*key          // failed keys that triage has not yet classified
	due        []*key          // parked keys, ordered by next retry
	inFlight   int             // number of events in flight, excluding retries
	retries    int             // number of parked keys being retried
	delivered  int             // number of delivered events still in the window
	unsaved    int             // number of events delivered since the cursor was written
	sinkHealth healthState     // the sink's health at the start of this iteration of the pump's loop

	results      chan deliveryResult
	retryResults chan retryResult
}

// entry is an event in the window.
type entry struct {
	*event.Event
	key  *key
	done bool // delivered
}

// deliveryResult is the outcome of sending an event.
type deliveryResult struct {
	*entry
	sent time.Time
	err  error
}

func newFlow(p *pump, c schema.Cursor) *flow {
	f := &flow{
		pump: p, cursor: c, donePos: c.At, readPos: c.At, moreToRead: true, keys: map[string]*key{},
		results: make(chan deliveryResult, p.r.cfg.Batch), retryResults: make(chan retryResult, maxConcurrentRetries),
	}
	p.position.Store(&c.At)
	return f
}

// shouldRead reports whether to read more events. A sink that has used its share of memory still reads one block at a
// time per partition.
func (f *flow) shouldRead() bool {
	room := len(f.window) == 0 || len(f.window) < maxWindow && !f.sink.full()
	return f.moreToRead && room && len(f.ready) < f.r.cfg.Batch
}

// read appends the next page of events to the window.
func (f *flow) read(ctx context.Context) error {
	if !f.shouldRead() {
		return nil
	}
	if f.newEvents == nil {
		f.newEvents = f.r.signals.Wait(f.partition) // subscribe before reading, so that nothing is missed
	}
	blocks := outbox.MaxEventBlocks
	if f.sink.full() {
		blocks = 1
	}
	if f.r.signals.busy.Load() { // so other pumps read now too
		ctx = outbox.WithSharing(ctx)
	}
	page, err := f.r.st.ReadEvents(ctx, f.readPos, &f.sink.Filter, blocks)
	if err != nil {
		return err
	}
	f.checkPage(&page)
	f.readPos, f.moreToRead = page.Next, page.More
	f.sink.events.Add(int64(len(page.Events)))
	for _, e := range page.Events {
		name := e.Key()
		k := f.keys[name]
		if k == nil {
			k = &key{name: name}
			f.keys[name] = k
		}
		en := &entry{Event: e, key: k}
		f.window, k.queue = append(f.window, en), append(k.queue, en)
		f.enqueue(k)
	}
	return nil
}

// enqueue queues an idle key for sending, or deletes it if it has no events.
func (f *flow) enqueue(k *key) {
	switch {
	case k.state != idle:
	case len(k.queue) == 0:
		delete(f.keys, k.name)
	case k.err != nil && !f.sinkHealth.healthy:
		k.setState(ready)
		f.failed = append(f.failed, k)
	default:
		k.setState(ready)
		f.ready = append(f.ready, k)
	}
}

// hasReady reports whether any key is waiting to send.
func (f *flow) hasReady() bool { return len(f.ready)+len(f.failed) > 0 }

// next dequeues the next key. Keys that have failed come last: when probing an unhealthy sink, another failure of such
// a key would not show whether the key or the sink is at fault.
func (f *flow) next() *key {
	from := &f.ready
	if len(*from) == 0 {
		from = &f.failed
	}
	k := (*from)[0]
	(*from)[0] = nil
	*from = (*from)[1:]
	return k
}

// canSend reports whether a new event may be sent. An unhealthy sink gets one event at a time, after its backoff.
func (f *flow) canSend(now time.Time) bool {
	if !f.sinkHealth.healthy {
		return f.inFlight == 0 && !now.Before(f.sinkHealth.until)
	}
	return f.inFlight < f.r.cfg.Batch
}

// send sends the first event of each ready key, within the sink's limits.
func (f *flow) send(ctx context.Context, now time.Time) {
	for f.hasReady() && f.canSend(now) {
		select {
		case f.sink.slots <- struct{}{}:
			f.sendNext(ctx, now)
		default:
			return
		}
	}
}

// sendNext sends the next key's first event. The caller must have acquired a slot.
func (f *flow) sendNext(ctx context.Context, now time.Time) {
	k := f.next()
	k.setState(sending)
	k.sent, k.acceptedAtSend = now, f.sink.health.accepted.Load()
	f.inFlight++
	en := k.queue[0]
	go func() {
		err := f.sink.deliver(ctx, en.Event, f.r.cfg.DeliverTimeout)
		<-f.sink.slots
		f.results <- deliveryResult{en, now, err}
	}()
}

// handleResult updates a key's state after a delivery.
func (f *flow) handleResult(ctx context.Context, res deliveryResult) {
	k, s := res.key, f.sink
	f.inFlight--
	if ctx.Err() != nil && res.err != nil { // the flow is stopping, so do not blame the error on the receiver
		return
	}
	s.recordOutcome(res.err)
	if res.err != nil {
		s.health.recordFailure(k.name, res.sent, res.err)
	}
	switch {
	case k.state == emptied:
		f.release(k)
	case k.state == stalledParked: // the event was parked while in flight
		f.startRetry(ctx, k, &res)
	case res.err == nil:
		invariant.Check(k.queue[0] == res.entry, "event %s of key %s is delivered before %s", res.At, k.name, k.queue[0].At)
		res.done, k.err = true, nil
		k.queue = k.queue[1:]
		f.delivered++
		k.setState(idle)
		f.enqueue(k)
	case k.state == stalled:
		k.err = res.err
		k.setState(parking)
	case k.err != nil && s.health.accepted.Load() > k.acceptedAtFailure: // the key failed again while others succeeded
		f.park(k, parking, res.err)
	default:
		if k.err == nil {
			k.acceptedAtFailure = s.health.accepted.Load()
		}
		k.err, k.failedAt = res.err, time.Now()
		k.setState(held)
		f.held = append(f.held, k)
	}
}

// triage decides for each held key whether the key or the whole sink is failing. It parks the key if the sink has
// accepted other events since the key failed, or if the sink is still healthy after failureGracePeriod.
func (f *flow) triage(now time.Time) {
	if f.sinkHealth.healthy && len(f.failed) > 0 {
		f.ready, f.failed = append(f.ready, f.failed...), nil
	}
	undecided := f.held[:0]
	for _, k := range f.held {
		switch {
		case f.sink.health.accepted.Load() > k.acceptedAtFailure: // other keys succeed
			f.park(k, parking, k.err)
		case !f.sinkHealth.healthy: // the whole sink is failing
			k.setState(idle)
			f.enqueue(k)
		case now.Sub(k.failedAt) >= failureGracePeriod: // the sink still counts as healthy, so blame the key
			f.park(k, parking, k.err)
		default:
			undecided = append(undecided, k)
		}
	}
	clear(f.held[len(undecided):])
	f.held = undecided
}

// park moves a key to the given state, which must be parking or stalled. The next save stores the key's events as
// parked, and they are then retried separately.
func (f *flow) park(k *key, to keyState, cause error) {
	k.setState(to)
	k.err = cause
	line := f.log().Warn().Str("event_key", k.name).Err(cause)
	if len(k.queue) > 0 {
		e := k.queue[0]
		d := e.Entry.Delta
		line = line.Str("event", e.ID()).Str("type", e.Type()).Str("budget", e.Bucket.Budget.String()).Str("currency", e.Currency).
			Int64("amount_minor", max(d.Available, -d.Available, d.Reserved, -d.Reserved, d.Committed, -d.Committed))
	}
	line.Msg("key parked")
}

// errStalled is the reason for parking a key whose delivery has stalled.
var errStalled = errors.New("no response yet, although the receiver is accepting other events")

// popDelivered removes the delivered events from the head of the window.
func (f *flow) popDelivered() {
	n := 0
	for n < len(f.window) && f.window[n].done {
		n++
	}
	if n > 0 {
		f.donePos = f.window[n-1].At
		f.unsaved += n
		f.pop(n)
	}
	if len(f.window) == 0 {
		f.donePos = f.readPos
	}
	at := f.donePos
	f.position.Store(&at)
	f.caughtUp.Store(len(f.window) == 0 && !f.moreToRead)
}

// parkStalled parks the key of a stalled event, so that it stops blocking the cursor.
func (f *flow) parkStalled(now time.Time) {
	if len(f.window) > 0 && f.isStalled(f.window[0], now) {
		f.park(f.window[0].key, stalled, errStalled)
	}
}

// isStalled reports whether the window's first event has stalled in flight while many later events were delivered.
func (f *flow) isStalled(first *entry, now time.Time) bool {
	k := first.key
	return f.sinkHealth.healthy && k.state == sending && now.Sub(k.sent) >= failureGracePeriod &&
		f.delivered >= overtakeThreshold && f.sink.health.accepted.Load()-k.acceptedAtSend >= overtakeThreshold
}

// pop removes the first n events from the window.
func (f *flow) pop(n int) {
	for _, en := range f.window[:n] {
		if en.done {
			f.delivered--
		}
	}
	clear(f.window[:n])
	f.window = f.window[n:]
	left := f.sink.events.Add(int64(-n))
	invariant.Check(left >= 0, "the sink's windows released %d more events than were read", -left)
}
