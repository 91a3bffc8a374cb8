package node

import (
	"crypto/tls"
	"errors"
	"fmt"
	"log"
	"net"
	"net/http"
	"time"

	"github.com/rs/zerolog"

	"github.com/coffer-ledger/coffer/node/internal/handshake"
	"github.com/coffer-ledger/coffer/node/internal/keepalive"
	"github.com/coffer-ledger/coffer/rpc/server"
	"github.com/coffer-ledger/coffer/rpc/server/h2filter"
)

// httpServer is an HTTP server with a connection limit.
type httpServer struct {
	*keepalive.Server
	connections *limitListener
	// ration, if not nil, makes a listener hold new connections back during a flood.
	ration func(net.Listener) net.Listener
}

// filterConfig leaves net/http room to answer a request whose headers are a little too large.
var filterConfig = &h2filter.Config{
	Headers: server.RefusalHeaders, MaxHeaderBytes: maxHeaderBytes + 16<<10, FlushDelay: 10 * time.Millisecond, IsBehind: isBehind,
}

// server returns a server for HTTP/1.1 and HTTP/2, with or without TLS.
func (n *Node) server(h http.Handler, connections *limitListener) (*httpServer, error) {
	connections.requiresToken = n.cfg.Tokens != ""
	encrypts := n.cfg.TLS.On()

	// gRPC needs HTTP/2, even without TLS.
	protocols := new(http.Protocols)
	protocols.SetHTTP1(true)
	protocols.SetHTTP2(encrypts)
	protocols.SetUnencryptedHTTP2(!encrypts)

	standard := &http.Server{
		Handler:           closeUnwanted(bodyDeadline(h2filter.Handler(h), bodyTimeout)),
		Protocols:         protocols,
		HTTP2:             &http.HTTP2Config{MaxConcurrentStreams: n.cfg.HTTP.MaxStreams},
		ReadHeaderTimeout: n.cfg.HTTP.ReadHeaderTimeout,
		IdleTimeout:       n.cfg.HTTP.IdleTimeout,
		MaxHeaderBytes:    maxHeaderBytes,
		ConnState:         connections.onStateChange,
		ConnContext:       withConnection,
		ErrorLog:          log.New(logWriter{n.log}, "", 0),
	}

	// During a run of small commands, package keepalive takes an HTTP/1.1 connection from net/http. It calls the same handler.
	fastPath := keepalive.Config{Eligible: isTrustedCommand, Handler: h, BodyTimeout: bodyTimeout}
	s := &httpServer{Server: keepalive.New(standard, fastPath), connections: connections}
	if !encrypts {
		return s, nil
	}

	var err error
	if s.TLSConfig, err = n.serverTLS(); err != nil {
		return nil, err
	}
	h2filter.ServeAfterTLS(standard, filterConfig)
	return s, nil
}

// rationConnections makes new connections yield to the calls that wait. With TLS, their handshakes take turns. Without it, a
// connection costs too little to measure, so each is accepted only once charge affords it.
func (s *httpServer) rationConnections(charge func() (affords, isFlood bool)) {
	if s.TLSConfig == nil {
		s.ration = func(ln net.Listener) net.Listener { return handshake.ListenCharged(ln, charge) }
		return
	}

	handshakes := handshake.NewGate(s.connections.callsWait)
	s.ration = handshakes.Listen
	s.TLSConfig.GetConfigForClient = func(hello *tls.ClientHelloInfo) (sameConfig *tls.Config, err error) {
		if k := connectionOf(hello.Conn); k != nil {
			err = k.handshake.Begin(handshakes, k.TCPConn)
		}
		return nil, err
	}
}

// serverTLS returns the TLS configuration of the node's addresses.
func (n *Node) serverTLS() (*tls.Config, error) {
	config, err := n.cfg.TLS.load(n.log)
	if err != nil {
		return nil, err
	}
	if n.cfg.Cluster.CAFile == "" {
		return config, nil
	}

	// Peers and callers share the address, and only peers need a client certificate.
	config.ClientAuth = tls.VerifyClientCertIfGiven
	if config.ClientCAs, err = n.cfg.Cluster.certPool(); err != nil {
		return nil, err
	}
	return config, nil
}

// serveHTTP serves requests until the server is closed.
func (n *Node) serveHTTP(s *httpServer, ln net.Listener) (err error) {
	if s.ration != nil {
		ln = s.ration(ln)
	}
	ln = s.connections.wrap(ln)

	if s.TLSConfig != nil {
		err = s.ServeTLS(ln, "", "")
	} else {
		err = s.Serve(h2filter.Listen(ln, filterConfig))
	}

	if errors.Is(err, http.ErrServerClosed) {
		return nil
	}
	return fmt.Errorf("serve %s: %w", ln.Addr(), err)
}

// isTrustedCommand reports whether r is a plain command or check (see server.IsPlainCommand) on a trusted connection. A
// connection is trusted if its last request was authenticated, or if the node requires no tokens.
func isTrustedCommand(r *http.Request) bool {
	conn, _ := r.Context().Value(connectionKey{}).(*connection)

	trusted := conn != nil && conn.authenticated.Load()
	if !trusted {
		return false
	}

	// A connection whose caller should reconnect is left to net/http, which closes it.
	if conn.shouldReconnect() {
		return false
	}
	return server.IsPlainCommand(r) || server.IsPlainCheck(r)
}

// logWriter logs net/http's errors, mostly client disconnects, at debug level.
type logWriter struct{ log zerolog.Logger }

func (w logWriter) Write(p []byte) (int, error) {
	w.log.Debug().Bytes("detail", p).Msg("http server")
	return len(p), nil
}
