package relay

import (
	"context"
	"crypto/rand"
	"errors"
	"fmt"
	"sync"
	"sync/atomic"
	"time"

	"github.com/rs/zerolog"

	"github.com/coffer-ledger/coffer/internal/invariant"
	"github.com/coffer-ledger/coffer/internal/pause"
	"github.com/coffer-ledger/coffer/ledger/event"
	"github.com/coffer-ledger/coffer/ledger/store/outbox"
	"github.com/coffer-ledger/coffer/ledger/store/schema"
	nodehealth "github.com/coffer-ledger/coffer/node/internal/health"
	"github.com/coffer-ledger/coffer/node/relay/sink"
)

// Store holds events, sinks and leases. *outbox.Outbox implements it.
type Store interface {
	SignalSource
	Now() time.Time
	// Sinks returns a tenant's sinks, or all sinks if tenant is empty.
	Sinks(ctx context.Context, tenant string) ([]schema.Sink, error)
	// ChangeSink applies change to a sink that still has the given version.
	ChangeSink(ctx context.Context, id schema.SinkID, version uint64, change func(*schema.Sink)) (schema.Sink, error)
	// Quiet reports whether the store is a restored copy in standby.
	Quiet(ctx context.Context) (bool, error)
	// RelayView returns the partition leases and the registered relays.
	RelayView(ctx context.Context) (outbox.RelayView, error)
	// BeatRelay writes a heartbeat and returns the leases that the relay now holds.
	BeatRelay(ctx context.Context, b outbox.RelayBeat) ([]schema.RelayLease, error)
	// ReadEvents returns the events that follow a position and match f. It reads at most the given number of blocks.
	ReadEvents(ctx context.Context, after event.Position, f *event.Filter, blocks int) (outbox.EventPage, error)
	// Cursor returns a sink's cursor in a partition, or false if the sink does not exist.
	Cursor(ctx context.Context, id schema.SinkID, partition uint64) (schema.Cursor, bool, error)
	// AdvanceSink moves a sink's cursor and parks events, in one transaction that also checks the lease f.
	AdvanceSink(ctx context.Context, f outbox.Fence, id schema.SinkID, a outbox.Advance) (schema.Cursor, error)
	// ParkedNames returns the set of a sink's parked keys in a partition.
	ParkedNames(ctx context.Context, id schema.SinkID, partition uint64) (map[string]bool, error)
	// ParkedRetries returns up to limit parked keys that are due for redelivery.
	ParkedRetries(ctx context.Context, id schema.SinkID, partition uint64, limit int) ([]outbox.Retry, error)
	// ParkedEvents returns the parked key with the given name, and up to limit of its events.
	ParkedEvents(ctx context.Context, id schema.SinkID, partition uint64, name string, limit int) (schema.ParkedKey, []*event.Event, error)
	// ReleaseParked removes delivered events from a parked key, and unparks the key once it has none left.
	ReleaseParked(ctx context.Context, f outbox.Fence, id schema.SinkID, rel outbox.Released) error
	// TrimOutbox deletes one page of delivered outbox rows from before the given time, and returns their number.
	TrimOutbox(ctx context.Context, f outbox.Fence, before time.Time) (int, error)
	// Lag measures the backlog that follows a position, counting up to limit blocks.
	Lag(ctx context.Context, after event.Position, limit int) (outbox.SinkLag, error)
}

// Opener returns the driver of a sink.
type Opener func(ctx context.Context, s *schema.Sink) (sink.Sink, error)

// Relay delivers events for one node. Create it with New and call Run once. The other methods are safe for concurrent
// use.
type Relay struct {
	cfg     Config
	st      Store
	open    Opener
	signals *Signals
	log     zerolog.Logger
	node    string
	token   string // random ID of this relay, stored in its leases
	now     func() time.Time
	monitor *nodehealth.Monitor // nil unless SetHealth was called

	// These fields are owned by Run's goroutine.
	sinks         map[schema.SinkID]*activeSink
	pumps         map[pumpID]*pump
	observer      observer
	held          []schema.RelayLease // partition leases that this relay holds
	lastHeartbeat time.Time           // time of the last successful heartbeat

	running atomic.Int64 // number of running sinks, which share maxEvents equally

	mu      sync.Mutex     // guards writes to pumps, and the fields below
	fences  []outbox.Fence // one per lease in held
	totals  map[schema.SinkID]*totals
	trimmed uint64 // number of outbox rows deleted
	// deliveredToDeleted counts the events that were delivered to sinks that no longer exist.
	deliveredToDeleted uint64
}

type pumpID struct {
	sink      schema.SinkID
	partition uint64
}

// New returns a relay. The caller must call signals.Run, and may share the Signals with other event consumers.
func New(cfg Config, st Store, signals *Signals, open Opener, node string, log zerolog.Logger) (*Relay, error) {
	if err := cfg.Validate(); err != nil {
		return nil, fmt.Errorf("relay config: %w", err)
	}
	r := &Relay{
		cfg: cfg, st: st, open: open, signals: signals, log: log, node: node, token: rand.Text(), now: time.Now,
		sinks: map[schema.SinkID]*activeSink{}, pumps: map[pumpID]*pump{}, totals: map[schema.SinkID]*totals{},
	}
	r.observer = observer{token: r.token, lease: cfg.Lease}
	return r, nil
}

// Run delivers events until ctx is done, then releases its leases and returns nil. Errors are logged and retried.
func (r *Relay) Run(ctx context.Context) error {
	var wg sync.WaitGroup
	defer wg.Wait()
	tctx, stop := context.WithCancel(ctx)
	defer stop()
	wg.Go(func() { r.runTrimmer(tctx) })
	defer r.leave(ctx)
	var lastChangeCount uint64
	sinksLoaded := false
	for ctx.Err() == nil {
		if !sinksLoaded {
			if err := r.readSinks(ctx); err != nil {
				r.warn(ctx, err, "reading the sinks failed")
				pause.For(ctx, r.cfg.Poll)
				continue
			}
			sinksLoaded = true
		}
		if err := r.maintain(ctx); err != nil {
			r.warn(ctx, err, "relay heartbeat failed")
			pause.For(ctx, r.cfg.Lease/8)
		}
		changeCount, err := r.waitSinks(ctx, lastChangeCount, r.nextWakeup())
		if err != nil {
			r.warn(ctx, err, "waiting for sink changes failed")
			pause.For(ctx, min(r.cfg.Poll, r.cfg.Lease/4))
			continue
		}
		sinksLoaded, lastChangeCount = sinksLoaded && changeCount == lastChangeCount, changeCount
	}
	return nil
}

// nextWakeup returns the time until the next heartbeat or poll for sink changes.
func (r *Relay) nextWakeup() time.Duration {
	if len(r.sinks) == 0 {
		return r.cfg.Poll
	}
	if r.standsBy() {
		return min(r.cfg.Poll, r.cfg.Lease/4)
	}
	return min(r.cfg.Poll, max(0, r.cfg.Lease/4-r.now().Sub(r.lastHeartbeat)))
}

func (r *Relay) warn(ctx context.Context, err error, msg string) {
	if ctx.Err() == nil {
		r.log.Warn().Err(err).Msg(msg)
	}
}

// readSinks reloads the sinks. It stops changed and deleted sinks, and opens new ones. No sink runs while the store
// is in standby.
func (r *Relay) readSinks(ctx context.Context) error {
	stored, err := r.st.Sinks(ctx, "")
	if err != nil {
		return err
	}
	standby, err := r.st.Quiet(ctx)
	if err != nil {
		return err
	}
	running, exists := map[schema.SinkID]*schema.Sink{}, map[schema.SinkID]bool{}
	for i := range stored {
		exists[stored[i].SinkID] = true
		if stored[i].State == schema.SinkRunning && !standby {
			running[stored[i].SinkID] = &stored[i]
		}
	}
	for id, a := range r.sinks {
		if s := running[id]; s == nil || s.Version != a.Version || !s.Created.Equal(a.Created) {
			r.stopPumps(func(p *pump) bool { return p.sink.SinkID == id })
			r.closeSink(a)
			delete(r.sinks, id)
		}
	}
	for id, s := range running {
		if r.sinks[id] != nil {
			continue
		}
		r.sinks[id] = newActiveSink(s, r.watch(ctx, s, r.openSink(ctx, s)), r)
	}
	r.running.Store(int64(len(r.sinks)))
	r.dropTotals(exists)
	for _, p := range r.pumps {
		p.wake() // an operator may have moved a cursor or released a parked key
	}
	return nil
}

// dropTotals drops the counters of the sinks that no longer exist.
func (r *Relay) dropTotals(exists map[schema.SinkID]bool) {
	r.mu.Lock()
	defer r.mu.Unlock()
	for id, t := range r.totals {
		if !exists[id] {
			r.deliveredToDeleted += t.delivered.Load()
			delete(r.totals, id)
		}
	}
}

func (r *Relay) closeSink(a *activeSink) {
	if err := a.driver.Close(); err != nil {
		r.log.Warn().Err(err).Str("tenant", a.Tenant).Str("sink", a.Name).Msg("closing a sink failed")
	}
}

// maintain sends a heartbeat when one is due, and keeps one pump per running sink and leased partition.
func (r *Relay) maintain(ctx context.Context) error {
	if r.standsBy() {
		r.stopPumps(func(*pump) bool { return true })
		if r.lastHeartbeat.IsZero() {
			return nil
		}
		return r.releaseLeases(ctx)
	}
	var err error
	if r.lastHeartbeat.IsZero() || r.now().Sub(r.lastHeartbeat) >= r.cfg.Lease/4 {
		err = r.sendHeartbeat(ctx)
	}
	if err != nil && r.now().Sub(r.lastHeartbeat) >= r.cfg.Lease {
		r.stopPumps(func(*pump) bool { return true }) // other relays may have taken over
		r.setHeld(nil)
	}
	r.startPumps(ctx)
	return err
}

// sendHeartbeat sends a heartbeat that acquires free partitions and releases those beyond this relay's fair share. It
// stops a partition's pumps before releasing it.
func (r *Relay) sendHeartbeat(ctx context.Context) error {
	view, err := r.st.RelayView(ctx)
	if err != nil {
		return err
	}
	at := r.now()
	b := r.observer.plan(at, view)
	b.Node = r.node
	drop := map[uint64]bool{}
	for _, p := range b.Drop {
		drop[p] = true
	}
	r.stopPumps(func(p *pump) bool { return drop[p.partition] })
	held, err := r.st.BeatRelay(ctx, b)
	if err != nil {
		return err
	}
	r.lastHeartbeat = at
	r.setHeld(held)
	return nil
}

func (r *Relay) setHeld(held []schema.RelayLease) {
	epochs := map[uint64]uint64{}
	fences := make([]outbox.Fence, 0, len(held))
	for _, l := range held {
		epochs[l.Partition] = l.Epoch
		fences = append(fences, outbox.Fence{Partition: l.Partition, Token: r.token, Epoch: l.Epoch})
	}
	r.stopPumps(func(p *pump) bool { return epochs[p.partition] != p.fence.Epoch })
	r.held = held
	r.mu.Lock()
	r.fences = fences
	r.mu.Unlock()
}

// startPumps starts missing pumps and restarts those that have exited.
func (r *Relay) startPumps(ctx context.Context) {
	r.mu.Lock()
	defer r.mu.Unlock()
	for _, f := range r.fences {
		for id, a := range r.sinks {
			key := pumpID{id, f.Partition}
			if p := r.pumps[key]; p != nil && !p.ended() {
				invariant.Check(p.fence == f && p.sink == a, "a pump of %s has a stale lease or configuration", id)
				continue
			}
			p := newPump(r, a, f)
			r.pumps[key] = p
			p.launch(ctx)
		}
	}
}

// stopPumps cancels the matching pumps and waits for them.
func (r *Relay) stopPumps(match func(*pump) bool) {
	var stopping []*pump
	r.mu.Lock()
	for key, p := range r.pumps {
		if match(p) {
			p.cancel()
			stopping = append(stopping, p)
			delete(r.pumps, key)
		}
	}
	r.mu.Unlock()
	for _, p := range stopping {
		<-p.done
	}
}

// leave stops all pumps and releases the leases, so that other relays need not wait for them to expire.
func (r *Relay) leave(ctx context.Context) {
	r.stopPumps(func(*pump) bool { return true })
	for _, a := range r.sinks {
		r.closeSink(a)
	}
	if r.lastHeartbeat.IsZero() {
		return
	}
	ctx, cancel := context.WithTimeout(context.WithoutCancel(ctx), shutdownTimeout)
	defer cancel()
	if err := r.releaseLeases(ctx); err != nil {
		r.log.Warn().Err(err).Msg("could not release leases; they will expire")
	}
}

func (r *Relay) releaseLeases(ctx context.Context) error {
	b := outbox.RelayBeat{Token: r.token, Node: r.node, Gone: true}
	for _, l := range r.held {
		b.Drop = append(b.Drop, l.Partition)
	}
	r.setHeld(nil)
	_, err := r.st.BeatRelay(ctx, b)
	if err == nil {
		r.lastHeartbeat = time.Time{}
	} else { // remember the leases, so that the next call tries again to release them
		for _, p := range b.Drop {
			r.held = append(r.held, schema.RelayLease{Partition: p})
		}
	}
	return err
}

// runTrimmer periodically deletes outbox rows that are past their retention period.
func (r *Relay) runTrimmer(ctx context.Context) {
	for pause.For(ctx, trimInterval) {
		r.mu.Lock()
		fences := append([]outbox.Fence(nil), r.fences...)
		r.mu.Unlock()
		for _, f := range fences {
			if err := r.trim(ctx, f); err != nil && !errors.Is(err, outbox.ErrLeaseLost) {
				r.warn(ctx, err, "trimming the outbox failed")
			}
		}
	}
}

func (r *Relay) trim(ctx context.Context, f outbox.Fence) error {
	before := r.st.Now().Add(-r.cfg.Retention) // fixed, so that the loop ends at any rate of traffic
	for {
		n, err := r.st.TrimOutbox(ctx, f, before)
		if err != nil || n == 0 {
			return err
		}
		r.mu.Lock()
		r.trimmed += uint64(n)
		r.mu.Unlock()
	}
}
