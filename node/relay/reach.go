package relay

import (
	"context"
	"fmt"
	"sync"
	"time"

	"github.com/coffer-ledger/coffer/ledger"
	"github.com/coffer-ledger/coffer/ledger/event"
	"github.com/coffer-ledger/coffer/ledger/store/schema"
	nodehealth "github.com/coffer-ledger/coffer/node/internal/health"
	"github.com/coffer-ledger/coffer/node/internal/outbound"
	"github.com/coffer-ledger/coffer/node/relay/sink"
)

// SetHealth makes the relay give up its partitions while the node's peers are fitter to deliver them. Call it before Run.
func (r *Relay) SetHealth(m *nodehealth.Monitor) { r.monitor = m }

// standsBy reports whether the relay should hold no partitions.
func (r *Relay) standsBy() bool {
	return len(r.sinks) == 0 || r.monitor != nil && r.monitor.LeavesEvents()
}

// watch returns a driver that tells the node's monitor, if any, whether the receiver is within reach.
func (r *Relay) watch(ctx context.Context, s *schema.Sink, driver sink.Sink) sink.Sink {
	if r.monitor == nil {
		return driver
	}

	id := ledger.Hash64(0, fmt.Sprintf("%q %q %d", s.Tenant, s.Name, s.Version))
	log := r.log.With().Str("tenant", s.Tenant).Str("sink", s.Name).Logger()
	w := &watchedDriver{Sink: driver, receiver: r.monitor.Receiver(id, target{driver}, log)}

	ctx, w.stop = context.WithCancel(ctx)
	w.running.Go(func() { w.receiver.Run(ctx) })
	return w
}

type watchedDriver struct {
	sink.Sink
	receiver *nodehealth.Receiver
	stop     context.CancelFunc
	running  sync.WaitGroup
}

func (w *watchedDriver) Deliver(ctx context.Context, e *event.Event) error {
	w.receiver.Await()
	err := w.Sink.Deliver(ctx, e)
	if reachOf(err) == nodehealth.Accepted {
		w.receiver.Reached()
	}
	return err
}

func (w *watchedDriver) Close() error {
	w.stop()
	w.running.Wait()
	return w.Sink.Close()
}

// reachOf classifies a result. A receiver that rejects a message, or asks for a pause, would do the same to any node.
func reachOf(err error) nodehealth.Reach {
	switch {
	case err == nil, isRefused(err), outbound.RetryAfter(err) > 0:
		return nodehealth.Accepted
	case outbound.Answered(err):
		return nodehealth.Failed
	}
	return nodehealth.Unanswered
}

// target implements health.Target.
type target struct{ driver sink.Sink }

func (t target) Ping(ctx context.Context) (nodehealth.Reach, time.Duration) {
	err := t.driver.Ping(ctx)
	return reachOf(err), outbound.RetryAfter(err)
}
