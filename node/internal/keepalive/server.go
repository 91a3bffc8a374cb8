// Package keepalive serves long sequences of small requests on an HTTP/1.1 connection more cheaply than net/http, which
// parses each request's headers anew and starts a goroutine to watch its connection.
//
// After a run of consecutive eligible requests (see Config.Eligible), the package hijacks the connection. Clients
// repeat their headers byte for byte, so the package parses the headers once, with net/http's parser, and afterwards
// only compares bytes. At the first request that is not eligible or is in any way unusual, it returns the connection to
// net/http with that request unread. net/http thus serves every stream, upload and upgrade, and rejects every malformed
// request.
package keepalive

import (
	"context"
	"net"
	"net/http"
	"sync"
	"time"
)

// minRun is the number of consecutive eligible requests after which a connection is hijacked. Hijacking a connection
// and returning it costs about as much as one request, so it pays off only for long runs.
const minRun = 16

// Config selects and serves the eligible requests.
type Config struct {
	// Eligible reports whether Handler may serve a request. It is called for each small POST request, before the body
	// is read, and must be safe for concurrent use.
	Eligible func(*http.Request) bool
	// Handler serves requests on hijacked connections, once their body has arrived. It must not change or retain a
	// request, and must set Content-Type. Its response is buffered. Its context ends with the connection.
	Handler http.Handler
	// BodyTimeout bounds the wait for a body, after which the connection is closed.
	BodyTimeout time.Duration
}

// Server is an http.Server whose Shutdown and Close include the hijacked connections.
type Server struct {
	*http.Server
	cfg       Config
	connState func(net.Conn, http.ConnState)

	// Shutdown cancels s.draining. Close cancels both s.draining and s.closed.
	draining, closed context.Context // signals for context.AfterFunc
	drain, close     context.CancelFunc
	hijacked         sync.WaitGroup
}

// runKey is the context key of a connection's count of consecutive eligible requests.
type runKey struct{}

// New extends srv, which must have a Handler, ConnState, ConnContext and IdleTimeout, and must not be serving yet. The
// handlers of srv must not hijack connections. The ConnState and ConnContext hooks see each connection as if net/http
// served it throughout.
func New(srv *http.Server, cfg Config) *Server {
	s := &Server{Server: srv, cfg: cfg, connState: srv.ConnState}
	s.closed, s.close = context.WithCancel(context.Background())
	s.draining, s.drain = context.WithCancel(s.closed)
	next, connContext := srv.Handler, srv.ConnContext
	srv.ConnState = func(c net.Conn, state http.ConnState) {
		if c, _ := unwrap(c); state != http.StateHijacked {
			s.connState(c, state)
		}
	}
	srv.ConnContext = func(ctx context.Context, c net.Conn) context.Context {
		c, _ = unwrap(c)
		return context.WithValue(connContext(ctx, c), runKey{}, new(int))
	}
	srv.Handler = http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if r.ProtoMajor != 1 || !s.completesRun(r) || !s.hijack(w, r) {
			next.ServeHTTP(w, r)
		}
	})
	return s
}

// completesRun counts r in its connection's run, and reports whether the run is long enough.
func (s *Server) completesRun(r *http.Request) bool {
	run, _ := r.Context().Value(runKey{}).(*int)
	if *run++; !isSimple(r) || !s.cfg.Eligible(r) {
		*run = 0
	}
	return *run > minRun
}

// hijack serves r and the following requests of its connection. It reports whether it could take the connection.
func (s *Server) hijack(w http.ResponseWriter, r *http.Request) bool {
	// Count the connection first: once it is hijacked, http.Server.Shutdown no longer waits for it.
	s.hijacked.Add(1)
	defer s.hijacked.Done()
	hijacked, buffered, err := http.NewResponseController(w).Hijack()
	if err != nil {
		return false
	}
	raw, unread := unwrap(hijacked)
	bufferedBytes, _ := buffered.Peek(buffered.Reader.Buffered()) // cannot fail
	c := newConn(s, raw, bufferedBytes, unread)
	returned := false
	defer func() { // deferred, so that the connection is also closed if a handler panics
		if !returned {
			_ = raw.Close()
			s.connState(raw, http.StateClosed)
		}
	}()
	returned = c.serve(r) && s.giveBack(raw, c.unread)
	return true
}

// Shutdown closes the idle connections and waits for the requests in flight, like http.Server.Shutdown.
func (s *Server) Shutdown(ctx context.Context) error {
	s.drain()
	if err := s.Server.Shutdown(ctx); err != nil {
		return err
	}
	done := make(chan struct{})
	go func() {
		s.hijacked.Wait()
		close(done)
	}()
	select {
	case <-done:
		return nil
	case <-ctx.Done():
		return ctx.Err()
	}
}

// Close closes all connections immediately, like http.Server.Close.
func (s *Server) Close() error {
	s.close()
	return s.Server.Close()
}
