package sink

import (
	"context"
	"time"

	"github.com/coffer-ledger/coffer/ledger/event"
)

// Sink delivers events to one receiver. It is safe for concurrent use. It does not order events: the caller must wait
// for a delivery before sending the same key's next event.
type Sink interface {
	// Deliver sends one event and returns nil once the receiver has acknowledged it. A *outbound.RejectedError permanently
	// rejects this event. Any other error requests a retry, no sooner than RetryAfter. The event may have arrived
	// despite an error.
	Deliver(ctx context.Context, e *event.Event) error
	// Limits returns the receiver's concurrency and backoff limits.
	Limits() Limits
	// Ping checks that the receiver is reachable and accepts this sink's credentials.
	Ping(ctx context.Context) error
	// Close closes the connections without waiting for deliveries.
	Close() error
}

type scopeKey struct{}

// WithScope sets the deduplication scope of the deliveries that use ctx. A receiver that deduplicates drops a repeated
// event only within the same scope. The relay uses one scope per sink, and starts a new one after each rewind.
func WithScope(ctx context.Context, scope string) context.Context {
	return context.WithValue(ctx, scopeKey{}, scope)
}

// Limits holds a receiver's concurrency and backoff limits.
type Limits struct {
	// AtOnce is the maximum number of events in flight.
	AtOnce int
	// Failures is the number of consecutive failing keys after which the receiver counts as down. 0 means
	// DefaultFailures.
	Failures int
	// Rest is the maximum backoff for a receiver that is down. If it is 0, the caller's default
	// applies.
	Rest time.Duration
}
