package relay

import (
	"context"
	"errors"
	"sync"
	"time"

	"github.com/rs/zerolog"

	"github.com/coffer-ledger/coffer/ledger/event"
	"github.com/coffer-ledger/coffer/ledger/store/schema"
	"github.com/coffer-ledger/coffer/node/relay/sink"
)

// reopenAfter is how long a driver may fail, without one delivery in between, before a new one replaces it.
const reopenAfter = 5 * time.Second

// reopeningDriver replaces a driver that keeps failing. The clients of brokers treat some errors as final that are not,
// such as a refused login or a topic with a new ID. It is safe for concurrent use.
type reopeningDriver struct {
	open   func(context.Context) sink.Sink
	limits sink.Limits
	log    zerolog.Logger

	mu      sync.Mutex
	current *openDriver
	// retired waits for the replaced drivers, which are closed when their calls have returned.
	retired sync.WaitGroup
}

type openDriver struct {
	sink.Sink
	calls sync.WaitGroup
	// failingSince is the time of the first failure since the last delivery, or zero. reopeningDriver.mu guards both.
	failingSince time.Time
	lastErr      error
}

// openSink returns the driver of a sink. If the sink cannot be opened, each delivery fails with the cause.
func (r *Relay) openSink(ctx context.Context, s *schema.Sink) sink.Sink {
	log := r.log.With().Str("tenant", s.Tenant).Str("sink", s.Name).Logger()
	open := func(ctx context.Context) sink.Sink {
		ctx, cancel := context.WithTimeout(ctx, r.cfg.Lease/2)
		defer cancel()

		driver, err := r.open(ctx, s)
		if err != nil {
			log.Error().Err(err).Msg("sink cannot be opened")
			return brokenDriver{err}
		}
		return driver
	}

	first := open(ctx)
	return &reopeningDriver{open: open, limits: first.Limits(), log: log, current: &openDriver{Sink: first}}
}

func (d *reopeningDriver) Deliver(ctx context.Context, e *event.Event) error {
	driver := d.acquire(ctx)
	defer driver.calls.Done()

	err := driver.Deliver(ctx, e)
	d.record(driver, err)
	return err
}

// Ping counts only a failure. A node that cannot ping gets no events to deliver, so its pings must replace the driver.
// But a client that can no longer publish may still answer them.
func (d *reopeningDriver) Ping(ctx context.Context) error {
	driver := d.acquire(ctx)
	defer driver.calls.Done()

	err := driver.Ping(ctx)
	if err != nil {
		d.record(driver, err)
	}
	return err
}

func (d *reopeningDriver) Limits() sink.Limits { return d.limits }

// Close must be called after all other calls have returned.
func (d *reopeningDriver) Close() error {
	d.retired.Wait()
	return d.current.Close()
}

// acquire returns the driver for one call, which ends with calls.Done.
func (d *reopeningDriver) acquire(ctx context.Context) *openDriver {
	d.mu.Lock()
	defer d.mu.Unlock()

	if old := d.current; !old.failingSince.IsZero() && time.Since(old.failingSince) >= reopenAfter {
		d.log.Info().Err(old.lastErr).Msg("connecting to a failing sink again")
		d.current = &openDriver{Sink: d.open(ctx)}

		d.retired.Go(func() {
			old.calls.Wait()
			if err := old.Close(); err != nil {
				d.log.Warn().Err(err).Msg("closing a sink failed")
			}
		})
	}

	d.current.calls.Add(1)
	return d.current
}

func (d *reopeningDriver) record(driver *openDriver, err error) {
	d.mu.Lock()
	defer d.mu.Unlock()

	switch {
	case err == nil, isRefused(err): // a rejected event has reached the receiver too
		driver.failingSince = time.Time{}
	case errors.Is(err, context.Canceled): // the relay has stopped waiting
	case driver.failingSince.IsZero():
		driver.failingSince = time.Now()
	}
	driver.lastErr = err
}
