package sink

import (
	"context"
	"errors"
	"net"
	"net/http"
	"net/netip"
	"net/url"
	"time"

	"github.com/coffer-ledger/coffer/ledger/event"
)

// Sink delivers events to one receiver. It is safe for concurrent use. It does not order events: the caller must wait
// for a delivery before sending the same key's next event.
type Sink interface {
	// Deliver sends one event and returns nil once the receiver has acknowledged it. A *Refused error permanently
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

// WithScope names the series of deliveries that a context belongs to, such as one sink since its last
// rewind. A receiver that deduplicates drops a repeated event only within one scope.
func WithScope(ctx context.Context, scope string) context.Context {
	return context.WithValue(ctx, scopeKey{}, scope)
}

// ErrGone is wrapped in a Trouble when the receiver wants no more events. The caller should stop sending.
var ErrGone = errors.New("the receiver is gone")

// Limits holds a receiver's concurrency and backoff limits.
type Limits struct {
	// AtOnce is the maximum number of events in flight.
	AtOnce int
	// Failures is the number of consecutive failing keys after which the receiver counts as down. 0 means
	// DefaultFailures.
	Failures int
	// Rest is the maximum backoff for a receiver that is down. 0 lets the caller choose.
	Rest time.Duration
}

// Refused is a permanent delivery error: the receiver rejects the event.
type Refused struct {
	// Reason is the receiver's message, truncated to MaxReason bytes.
	Reason string
}

// MaxReason is the maximum stored length of a receiver's message, in bytes.
const MaxReason = 512

func (r *Refused) Error() string { return "refused by the receiver: " + r.Reason }

// Trouble is a transient delivery error: a retry may succeed.
type Trouble struct {
	Err error
	// After is the delay that the receiver requested, or 0.
	After time.Duration
}

func (t *Trouble) Error() string { return t.Err.Error() }
func (t *Trouble) Unwrap() error { return t.Err }

// RetryAfter returns the retry delay that err requests, or 0.
func RetryAfter(err error) time.Duration {
	var t *Trouble
	if errors.As(err, &t) {
		return t.After
	}
	return 0
}

// Deps holds the dependencies that the node supplies to sinks.
type Deps struct {
	// Private allows loopback, private and link-local addresses. It lets anyone who can configure a webhook reach the
	// node's own network.
	Private bool
	// Source is the CloudEvents source of pings. It defaults to event.DefaultSource.
	Source string
	// Tenant owns the sink. NATS pings use it in their subject, as events do.
	Tenant string
	// Now returns the time for signatures and pings. It defaults to time.Now.
	Now func() time.Time
	// Dial, if set, replaces the network in tests.
	Dial func(ctx context.Context, network, address string) (net.Conn, error)
	// Proxy returns the proxy for an https request, or nil for a direct connection;
	// http.ProxyFromEnvironment is such a function. If Proxy is nil, no proxy is used.
	Proxy func(*http.Request) (*url.URL, error)

	// lookup replaces the resolver that checks a proxied target, for tests.
	lookup func(ctx context.Context, network, host string) ([]netip.Addr, error)
}
