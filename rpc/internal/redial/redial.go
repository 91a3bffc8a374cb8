// Package redial is the HTTP transport of calls to a node. It leaves connections whose server has gone silent, so that
// a load balancer can choose another.
//
// A machine that dies closes no connection. Left alone, net/http would send every retry over the same HTTP/2
// connection, or over one idle HTTP/1.1 connection after another.
//
// It also bounds new connections. While those of a pool are full, net/http begins a TLS handshake for each further request,
// and thousands of them leave a busy server no time for calls.
package redial

import (
	"context"
	"errors"
	"net"
	"net/http"
	"net/http/httptrace"
	"sync"
	"sync/atomic"
	"time"
)

const (
	// maxSilence is how long requests may fail, without any response in between, before their pool is replaced. It is
	// also the shortest life of a pool, so callers that give up on a busy server do not flood it with handshakes.
	maxSilence = 2 * time.Second

	// A stream has no timeout, so a connection is probed when it has received nothing for probeAfter, and closed if it
	// then stays silent for probeTimeout.
	probeAfter   = 3 * time.Second
	probeTimeout = 5 * time.Second

	// firstDialTimeout allows for one lost packet, which TCP repeats after a second.
	firstDialTimeout = 1500 * time.Millisecond
	connectTimeout   = 10 * time.Second // of the second dial, and again of the TLS handshake
	idleTimeout      = 90 * time.Second

	// maxConnecting is the most requests that may wait for a TLS connection to one server. The others wait for their turn.
	maxConnecting = 16
	// abandonedDialTime is how long a request that has given up still counts among them, because its dial goes on.
	abandonedDialTime = time.Second
)

// Transport is an http.RoundTripper. It is safe for concurrent use.
type Transport struct {
	mu   sync.Mutex
	pool *http.Transport
	// silentSince is the start of the first request that has failed since the pool's last response, or zero.
	silentSince time.Time
	// connecting has an element for each request that waits for a connection, by server. A client has few servers.
	connecting map[string]chan struct{}
}

// New returns a Transport that takes over base, and sets its timeouts and probes.
func New(base *http.Transport) *Transport {
	base.TLSHandshakeTimeout = connectTimeout
	base.IdleConnTimeout = idleTimeout
	base.HTTP2 = &http.HTTP2Config{SendPingTimeout: probeAfter, PingTimeout: probeTimeout}

	if base.DialContext == nil {
		probes := net.KeepAliveConfig{Enable: true, Idle: probeAfter, Interval: time.Second, Count: int(probeTimeout / time.Second)}
		dialer := &net.Dialer{Timeout: connectTimeout, KeepAliveConfig: probes}
		base.DialContext = dialer.DialContext
	}
	base.DialContext = dialTwice(base.DialContext)

	return &Transport{pool: base, connecting: map[string]chan struct{}{}}
}

type dialFunc = func(ctx context.Context, network, address string) (net.Conn, error)

// dialTwice gives up early on a first dial, because a balancer keeps choosing a dead node for a while.
func dialTwice(dial dialFunc) dialFunc {
	return func(ctx context.Context, network, address string) (net.Conn, error) {
		first, cancel := context.WithTimeout(ctx, firstDialTimeout)
		defer cancel()

		conn, err := dial(first, network, address)
		if failure, ok := errors.AsType[net.Error](err); ok && failure.Timeout() {
			return dial(ctx, network, address)
		}
		return conn, err
	}
}

// RoundTrip sends a request over the current pool. Replacing a pool does not interrupt its other requests.
func (t *Transport) RoundTrip(r *http.Request) (*http.Response, error) {
	endTurn, err := t.awaitTurn(r)
	if err != nil {
		if r.Body != nil {
			_ = r.Body.Close()
		}
		return nil, err
	}

	var connected atomic.Bool
	gotConn := func(httptrace.GotConnInfo) {
		if !connected.Swap(true) {
			endTurn()
		}
	}
	trace := &httptrace.ClientTrace{GotConn: gotConn}
	r = r.WithContext(httptrace.WithClientTrace(r.Context(), trace))

	pool := t.current()
	began := time.Now()
	res, err := pool.RoundTrip(r)
	if !connected.Swap(true) {
		if r.Context().Err() == nil {
			endTurn()
		} else {
			time.AfterFunc(abandonedDialTime, endTurn)
		}
		return res, err // a slow dial continues in its pool, and serves the retry
	}

	replaced := t.record(pool, began, err)
	if replaced {
		pool.CloseIdleConnections()
	}
	return res, err
}

// awaitTurn returns when a request may ask the pool for a connection. Call endTurn once it has one, or has failed.
func (t *Transport) awaitTurn(r *http.Request) (endTurn func(), err error) {
	if r.URL.Scheme != "https" {
		return func() {}, nil
	}

	t.mu.Lock()
	turns := t.connecting[r.URL.Host]
	if turns == nil {
		turns = make(chan struct{}, maxConnecting)
		t.connecting[r.URL.Host] = turns
	}
	t.mu.Unlock()

	select {
	case turns <- struct{}{}:
		return func() { <-turns }, nil
	case <-r.Context().Done():
		return nil, r.Context().Err()
	}
}

// CloseIdleConnections closes the idle connections of the current pool.
func (t *Transport) CloseIdleConnections() { t.current().CloseIdleConnections() }

func (t *Transport) current() *http.Transport {
	t.mu.Lock()
	defer t.mu.Unlock()
	return t.pool
}

// record notes the result of a request, and reports whether its pool has been replaced, now or earlier.
func (t *Transport) record(pool *http.Transport, began time.Time, err error) (replaced bool) {
	t.mu.Lock()
	defer t.mu.Unlock()

	if pool != t.pool {
		return true
	}
	if err == nil {
		t.silentSince = time.Time{}
		return false
	}

	if t.silentSince.IsZero() {
		t.silentSince = began
	}
	if time.Since(t.silentSince) < maxSilence {
		return false
	}

	t.pool = pool.Clone()
	t.silentSince = time.Time{}
	return true
}
