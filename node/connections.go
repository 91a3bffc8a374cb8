package node

import (
	"container/list"
	"context"
	"math/rand/v2"
	"net"
	"net/http"
	"runtime/debug"
	"sync"
	"sync/atomic"
	"time"

	"github.com/prometheus/client_golang/prometheus"
	"github.com/prometheus/client_golang/prometheus/promauto"

	"github.com/coffer-ledger/coffer/node/internal/handshake"
	"github.com/coffer-ledger/coffer/rpc/server/h2filter"
)

const (
	// maxHeaderBytes bounds the header of a request.
	maxHeaderBytes = 64 << 10
	// connectionBytes is the worst-case heap use of a connection: two copies of a request header, plus the smaller
	// buffers that were discarded as the header was read.
	connectionBytes = 4 * maxHeaderBytes
	// defaultMaxConnections is the default connection limit, unless the memory limit requires a lower one.
	defaultMaxConnections = 4096
	// operatorConnections is the connection limit of the operator address.
	operatorConnections = 256
	// sendBufferBytes bounds the kernel's buffer for a response that the client does not read.
	sendBufferBytes = 128 << 10
	// maxAuthFailures is the number of consecutive authentication failures after which a connection is closed. Each
	// failure lengthens the delay before the next read, up to maxReadDelay.
	maxAuthFailures = 100
	maxReadDelay    = time.Second
	// maxResponseWait bounds how long a read on an unauthenticated connection waits for the request in flight to
	// finish. The bound prevents a deadlock when that request is itself waiting for the rest of its body.
	maxResponseWait = 10 * time.Millisecond
	// maxReadLag is how long a commit may wait unread behind new work during a flood.
	maxReadLag = 100 * time.Millisecond
	// untrustedDivisor sets the part of the connection limit (a quarter) that untrusted connections may fill. Beyond that
	// part, they are evicted before idle connections; see limitListener. Every new connection is untrusted, so without
	// this allowance clients that connect at the same time would evict each other.
	untrustedDivisor = 4
)

// limitListener limits the open connections of an address. At the limit, a new connection evicts the one that has
// waited longest for a request. A connection is untrusted if it has sent no request yet or its last request failed
// authentication. If untrusted connections fill more than a quarter of the limit, one of them is evicted; otherwise an
// idle connection is preferred. If every connection has a request in flight, the new connection is closed instead.
//
// netutil.LimitListener is not used because it blocks at the limit: one client could lock out all others by opening
// connections and sending nothing.
type limitListener struct {
	net.Listener
	limit         int
	requiresToken bool
	// callsWait reports whether the node has more work than it runs at once.
	callsWait    func() bool
	unreadySince atomic.Pointer[time.Time] // nil while the node is ready

	mu   sync.Mutex
	open int // number of open connections
	// untrusted and idle hold the connections that wait for a request, longest-waiting first.
	untrusted, idle list.List
	busy            list.List          // connections with a request in flight
	closed          prometheus.Counter // connections closed because of the limit
}

// connection is a connection accepted by a limitListener. The listener's mutex guards the non-atomic fields that change.
type connection struct {
	*net.TCPConn
	listener *limitListener
	opened   time.Time
	jitter   time.Duration // delays its departure from a node that is not ready
	queue    *list.List    // the listener's untrusted, idle or busy list
	elem     *list.Element // the connection's element in queue
	removed  bool          // whether the listener has stopped counting the connection
	// authenticated is true if the last request had a valid token, or if none is required.
	authenticated atomic.Bool
	authFailures  atomic.Int64 // consecutive requests without a valid token
	// readGate is closed when an unauthenticated connection may be read again. It is nil if reads need not wait.
	readGate chan struct{}
	// behindSince is the time of the first of the latest reads that each left bytes in the socket, or nil.
	behindSince atomic.Pointer[time.Time]
	// handshake is the connection's turn for its TLS handshake.
	handshake handshake.Turn
}

// maxConnections returns the configured limit if positive, or else a default based on the memory limit.
func maxConnections(configured int) int {
	if configured > 0 {
		return configured
	}
	return int(max(1, min(defaultMaxConnections, debug.SetMemoryLimit(-1)/connectionBytes)))
}

// newLimitListener returns a limitListener whose metrics are labeled with address.
func newLimitListener(address string, limit int, reg prometheus.Registerer) *limitListener {
	f, label := promauto.With(reg), prometheus.Labels{"address": address}
	c := &limitListener{limit: limit, callsWait: func() bool { return false }}
	c.closed = f.NewCounter(prometheus.CounterOpts{
		Name: "coffer_connections_closed_total", Help: "Connections closed because the limit was reached.", ConstLabels: label,
	})
	f.NewGaugeFunc(prometheus.GaugeOpts{
		Name: "coffer_connections_open", Help: "Open connections.", ConstLabels: label,
	}, func() float64 {
		c.mu.Lock()
		defer c.mu.Unlock()
		return float64(c.open)
	})
	f.NewGaugeFunc(prometheus.GaugeOpts{
		Name: "coffer_connections_limit", Help: "Maximum open connections.", ConstLabels: label,
	}, func() float64 { return float64(limit) })
	return c
}

// wrap sets the underlying listener and returns c.
func (c *limitListener) wrap(ln net.Listener) net.Listener {
	c.Listener = ln
	return c
}

// Accept returns the next connection, evicting another if necessary.
func (c *limitListener) Accept() (net.Conn, error) {
	for {
		conn, err := c.Listener.Accept()
		if err != nil {
			return nil, err
		}
		tcp, ok := conn.(*net.TCPConn)
		if !ok {
			return conn, nil
		}
		k := &connection{TCPConn: tcp, listener: c, opened: time.Now(), jitter: rand.N(maxReconnectJitter)}
		k.authenticated.Store(!c.requiresToken)
		if c.add(k) {
			_ = tcp.SetWriteBuffer(sendBufferBytes)
			return k, nil
		}
		_ = tcp.Close()
	}
}

// add registers k, evicting another connection if necessary. It reports false if there is no room.
func (c *limitListener) add(k *connection) bool {
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.open >= c.limit {
		c.closed.Inc()
		victim := c.untrusted.Front()
		if idle := c.idle.Front(); idle != nil && c.untrusted.Len() <= c.limit/untrustedDivisor {
			victim = idle
		}
		if victim == nil {
			return false
		}
		oldest, _ := victim.Value.(*connection)
		oldest.remove()
		_ = oldest.Close()
	}
	c.open++
	k.moveTo(&c.untrusted)
	return true
}

// onStateChange is the http.Server.ConnState callback.
func (c *limitListener) onStateChange(conn net.Conn, s http.ConnState) {
	k := connectionOf(conn)
	if k == nil {
		return
	}
	k.resumeReads()
	c.mu.Lock()
	defer c.mu.Unlock()
	switch {
	case k.removed:
	case s == http.StateActive:
		k.moveTo(&c.busy)
		if !k.authenticated.Load() {
			k.readGate = make(chan struct{})
		}
	case s == http.StateIdle && k.authFailures.Load() == 0:
		k.moveTo(&c.idle)
	case s == http.StateIdle:
		k.moveTo(&c.untrusted)
	case s == http.StateClosed, s == http.StateHijacked:
		k.remove()
	}
}

// moveTo moves k to the back of a list. If queue is nil, moveTo only removes k from its current list.
func (k *connection) moveTo(queue *list.List) {
	if k.queue != nil {
		k.queue.Remove(k.elem)
	}
	if k.queue = queue; queue != nil {
		k.elem = queue.PushBack(k)
	}
}

func (k *connection) remove() {
	k.moveTo(nil)
	k.removed = true
	k.listener.open--
}

// resumeReads unblocks a Read that waits on readGate.
func (k *connection) resumeReads() {
	k.listener.mu.Lock()
	defer k.listener.mu.Unlock()
	if k.readGate != nil {
		close(k.readGate)
		k.readGate = nil
	}
}

// SetReadDeadline sets the read deadline. A deadline in the past also unblocks a throttled Read. The HTTP/1.1 server
// aborts its background read this way.
func (k *connection) SetReadDeadline(at time.Time) error {
	if !at.IsZero() && at.Before(time.Now()) {
		k.resumeReads()
	}
	return k.TCPConn.SetReadDeadline(at)
}

// Read reads from the connection. Unauthenticated connections are throttled to one request at a time.
func (k *connection) Read(p []byte) (int, error) {
	if !k.authenticated.Load() {
		k.throttle()
	}
	if k.listener.callsWait() {
		yieldToBacklog()
	}

	n, err := k.TCPConn.Read(p)
	if isDrained := n < len(p); isDrained {
		k.behindSince.Store(nil)
	} else if k.behindSince.Load() == nil {
		k.behindSince.Store(new(time.Now()))
	}
	return n, err
}

// isBehind reports whether the socket of conn has had unread bytes for longer than maxReadLag.
func isBehind(conn net.Conn) bool {
	k := connectionOf(conn)
	if k == nil {
		return false
	}

	since := k.behindSince.Load()
	return since != nil && time.Since(*since) > maxReadLag
}

// Write writes to the connection. The first write is the answer of a handshake, whose work is then done.
func (k *connection) Write(p []byte) (int, error) {
	k.handshake.End()
	return k.TCPConn.Write(p)
}

// Close closes the connection, whose handshake may have failed without an answer.
func (k *connection) Close() error {
	k.handshake.End()
	return k.TCPConn.Close()
}

// throttle waits for the requests in flight, then sleeps for a time that is quadratic in the number of authentication
// failures. Delaying the read keeps an unauthenticated HTTP/2 client from starting hundreds of goroutines at once and
// slowing down other clients.
func (k *connection) throttle() {
	k.listener.mu.Lock()
	gate := k.readGate
	k.listener.mu.Unlock()
	if gate != nil {
		select {
		case <-gate:
		case <-time.After(maxResponseWait):
		}
	}
	n := min(k.authFailures.Load(), maxAuthFailures)
	time.Sleep(maxReadDelay * time.Duration(n*n) / (maxAuthFailures * maxAuthFailures))
}

type connectionKey struct{}

// withConnection stores the connection in the context of its requests.
func withConnection(ctx context.Context, conn net.Conn) context.Context {
	return context.WithValue(h2filter.WithConn(ctx, conn), connectionKey{}, connectionOf(conn))
}

// recordAuth records on the request's connection whether authentication succeeded.
func recordAuth(ctx context.Context, valid bool) {
	k, _ := ctx.Value(connectionKey{}).(*connection)
	switch {
	case k == nil:
	case !valid:
		k.authenticated.Store(false)
		k.authFailures.Add(1)
	case !k.authenticated.Swap(true):
		k.authFailures.Store(0)
		k.resumeReads()
	}
}

// closeUnwanted closes a connection after maxAuthFailures failures in a row, or if its caller should reconnect.
// Requests already received still get a response.
func closeUnwanted(next http.Handler) http.Handler {
	return http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		k, _ := r.Context().Value(connectionKey{}).(*connection)
		if k != nil && (k.authFailures.Load() >= maxAuthFailures || k.shouldReconnect()) {
			w.Header().Set("Connection", "close") // HTTP/2 turns this into a GOAWAY
		}
		next.ServeHTTP(w, r)
	})
}

// connectionOf unwraps conn. It returns nil if conn is not from a limitListener.
func connectionOf(conn net.Conn) *connection {
	for {
		wrapper, isWrapped := conn.(interface{ NetConn() net.Conn }) // TLS, or the filter of HTTP/2
		if !isWrapped {
			k, _ := conn.(*connection)
			return k
		}
		conn = wrapper.NetConn()
	}
}
