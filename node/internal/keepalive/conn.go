package keepalive

import (
	"bytes"
	"context"
	"errors"
	"io"
	"net"
	"net/http"
	"os"
	"slices"
	"time"
)

const (
	// maxHeads is the number of parsed request heads (request line and headers) that a connection caches.
	maxHeads = 4
	// watchAfter is how long a handler runs before its connection is watched for a disconnect.
	watchAfter = 50 * time.Millisecond
)

// conn is a hijacked connection.
type conn struct {
	net.Conn
	server *Server
	// unread is the part of buf that is received but not yet served.
	buf, unread []byte
	heads       []*head // cache of parsed heads, oldest first
	response    response

	// cancel ends the context of the connection's requests.
	cancel context.CancelFunc
	// watchTimer runs the watch method when a handler has taken longer than watchAfter.
	watchTimer *time.Timer
	// watchDone receives a value when the watch method has finished.
	watchDone chan struct{}
}

// newConn returns a conn that has already received the given bytes.
func newConn(s *Server, raw net.Conn, received ...[]byte) *conn {
	buf := slices.Grow(slices.Concat(received...), maxHeadBytes+maxBodyBytes)
	return &conn{Conn: raw, server: s, buf: buf, unread: buf, response: response{header: http.Header{}}, watchDone: make(chan struct{})}
}

// serve serves the connection's requests, starting with firstRequest, whose head has already been read. It returns
// true if net/http must serve the next request, and false if the connection must be closed.
func (c *conn) serve(firstRequest *http.Request) (giveBack bool) {
	ctx, cancel := context.WithCancel(firstRequest.Context())
	defer cancel()
	c.cancel = cancel
	c.watchTimer = time.AfterFunc(time.Hour, c.watch)
	c.watchTimer.Stop()
	defer context.AfterFunc(c.server.draining, c.interruptRead)()
	defer context.AfterFunc(c.server.closed, func() {
		cancel()
		_ = c.Close()
	})()
	firstRequest = firstRequest.WithContext(ctx)
	var body bytes.Reader
	bodyCloser := io.NopCloser(&body)
	for r := firstRequest; r != nil; r = c.nextRequest(firstRequest) {
		if !c.receive(int(r.ContentLength), c.server.cfg.BodyTimeout) {
			return false
		}
		body.Reset(c.unread[:r.ContentLength])
		r.Body, c.unread = bodyCloser, c.unread[r.ContentLength:]
		c.handle(r)
		closing := c.server.draining.Err() != nil || c.response.header.Get("Connection") == "close"
		if err := c.response.send(c.Conn, closing); err != nil || closing {
			return false
		}
		c.server.connState(c.Conn, http.StateIdle)
		if !c.awaitRequest() {
			return false
		}
	}
	return c.SetReadDeadline(time.Time{}) == nil
}

// awaitRequest waits for the first byte of a request. Like net/http, it skips the line breaks that some clients send
// after a body.
func (c *conn) awaitRequest() bool {
	const maxSkipped = 4
	for skipped := 0; c.receive(1, c.server.IdleTimeout); skipped++ {
		if skipped == maxSkipped || c.unread[0] != '\r' && c.unread[0] != '\n' {
			return true
		}
		c.unread = c.unread[1:]
	}
	return false
}

// receive reads from the connection until c.unread holds at least n bytes. It reports false after an error, the timeout
// or the start of a shutdown.
func (c *conn) receive(n int, timeout time.Duration) bool {
	if len(c.unread) >= n {
		return true
	}
	// Setting the deadline undoes any earlier interruptRead, so check for a shutdown only afterwards.
	if c.SetReadDeadline(time.Now().Add(timeout)) != nil || c.server.draining.Err() != nil {
		return false
	}
	c.unread = append(c.buf[:0], c.unread...)
	for len(c.unread) < n {
		if err := c.readMore(); err != nil && len(c.unread) < n {
			return false
		}
	}
	return true
}

// readMore appends the bytes of one read to c.unread.
func (c *conn) readMore() error {
	n, err := c.Read(c.unread[len(c.unread):cap(c.unread)])
	c.unread = c.unread[:len(c.unread)+n]
	return err
}

func (c *conn) interruptRead() { _ = c.SetReadDeadline(time.Unix(1, 0)) }

// nextRequest consumes the head of the next request and returns that request. The request inherits its context, remote
// address and TLS state from firstRequest. If net/http must serve the request, nextRequest consumes nothing and
// returns nil.
func (c *conn) nextRequest(firstRequest *http.Request) *http.Request {
	i := slices.IndexFunc(c.heads, func(h *head) bool {
		_, _, ok := h.match(c.unread)
		return ok
	})
	if i < 0 {
		h := parseHead(c.unread)
		if h == nil {
			return nil
		}
		h.request = h.request.WithContext(firstRequest.Context())
		h.request.RemoteAddr, h.request.TLS = firstRequest.RemoteAddr, firstRequest.TLS
		if len(c.heads) == maxHeads {
			c.heads = slices.Delete(c.heads, 0, 1)
		}
		i, c.heads = len(c.heads), append(c.heads, h)
	}
	r := c.heads[i].request
	headSize, bodySize, _ := c.heads[i].match(c.unread)
	if r.ContentLength = int64(bodySize); !c.server.cfg.Eligible(r) {
		return nil
	}
	c.unread = c.unread[headSize:]
	c.server.connState(c.Conn, http.StateActive)
	return r
}

// handle runs the handler. If the handler runs for longer than watchAfter, the connection is watched for a disconnect
// until the handler returns.
func (c *conn) handle(r *http.Request) {
	c.watchTimer.Reset(watchAfter)
	defer func() {
		if !c.watchTimer.Stop() {
			c.interruptRead()
			<-c.watchDone
		}
	}()
	c.server.cfg.Handler.ServeHTTP(&c.response, r)
}

// watch cancels the request in flight if the client disconnects. Like net/http, it stops watching when more bytes
// arrive.
func (c *conn) watch() {
	if err := c.readMore(); err != nil && !errors.Is(err, os.ErrDeadlineExceeded) {
		c.cancel()
	}
	c.watchDone <- struct{}{}
}
