package h2filter

import (
	"context"
	"crypto/tls"
	"net"
	"net/http"
	"sync"

	"github.com/coffer-ledger/coffer/internal/singleconn"
)

// Listen returns ln with a filter on each connection. It is for a server without TLS.
func Listen(ln net.Listener, cfg *Config) net.Listener { return listener{ln, cfg} }

type listener struct {
	net.Listener
	cfg *Config
}

func (l listener) Accept() (net.Conn, error) {
	conn, err := l.Listener.Accept()
	if err != nil {
		return nil, err
	}
	return New(conn, l.cfg), nil
}

// ServeAfterTLS gives the HTTP/2 connections of srv a filter. srv must have a ConnContext and a ConnState, and must not be
// serving yet.
//
// net/http lets nothing between TLS and its HTTP/2. So a second server gets the decrypted connections, as if they had no TLS.
func ServeAfterTLS(srv *http.Server, cfg *Config) {
	protocols := new(http.Protocols)
	protocols.SetUnencryptedHTTP2(true)

	decrypted := &http.Server{
		Handler:           withTLSState(srv.Handler),
		Protocols:         protocols,
		HTTP2:             srv.HTTP2,
		ReadHeaderTimeout: srv.ReadHeaderTimeout,
		IdleTimeout:       srv.IdleTimeout,
		MaxHeaderBytes:    srv.MaxHeaderBytes,
		ConnState:         srv.ConnState,
		ErrorLog:          srv.ErrorLog,
	}

	connContext := srv.ConnContext
	decrypted.ConnContext = func(ctx context.Context, conn net.Conn) context.Context {
		filtered, _ := conn.(*Conn)
		secure, _ := filtered.Conn.(*closingConn)
		return context.WithValue(connContext(ctx, conn), tlsKey{}, new(secure.ConnectionState()))
	}

	// The second server only announces the shutdown. srv waits for the connections, and closes them.
	ended, end := context.WithCancel(context.Background())
	end()
	srv.RegisterOnShutdown(func() { _ = decrypted.Shutdown(ended) })

	srv.TLSNextProto = map[string]func(*http.Server, *tls.Conn, http.Handler){
		"h2": func(_ *http.Server, conn *tls.Conn, _ http.Handler) {
			secure := &closingConn{Conn: conn, closed: make(chan struct{})}
			if singleconn.Serve(decrypted, New(secure, cfg)) {
				<-secure.closed
			}
		},
	}
}

type tlsKey struct{}

func withTLSState(next http.Handler) http.Handler {
	return http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		r.TLS, _ = r.Context().Value(tlsKey{}).(*tls.ConnectionState)
		next.ServeHTTP(w, r)
	})
}

// closingConn tells when it is closed.
type closingConn struct {
	*tls.Conn
	once   sync.Once
	closed chan struct{}
}

func (c *closingConn) Close() error {
	defer c.once.Do(func() { close(c.closed) })
	return c.Conn.Close()
}
