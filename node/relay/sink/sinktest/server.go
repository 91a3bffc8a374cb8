// Package sinktest provides an in-memory HTTP server, so that relay and webhook tests can run under testing/synctest.
package sinktest

import (
	"context"
	"errors"
	"io"
	"log" //nolint:depguard // http.Server.ErrorLog requires a *log.Logger
	"net"
	"net/http"
	"sync"
)

// Server serves the connections opened by Dial.
type Server struct {
	http   http.Server
	conns  chan net.Conn
	closed chan struct{}
	served sync.WaitGroup
}

// Serve starts a server. Close it before the synctest bubble ends.
func Serve(h http.Handler) *Server {
	s := &Server{conns: make(chan net.Conn), closed: make(chan struct{})}
	s.http.Handler, s.http.ErrorLog = h, log.New(io.Discard, "", 0)
	s.served.Go(func() { _ = s.http.Serve(&listener{Server: s}) })
	return s
}

// Close closes the server and its connections.
func (s *Server) Close() {
	_ = s.http.Close()
	s.served.Wait()
}

// Dial connects to the server, ignoring the address.
func (s *Server) Dial(ctx context.Context, _, _ string) (net.Conn, error) {
	client, server := net.Pipe()
	select {
	case s.conns <- server:
		return client, nil
	case <-s.closed:
		return nil, errors.New("connection refused")
	case <-ctx.Done():
		return nil, ctx.Err()
	}
}

type listener struct {
	*Server
	once sync.Once
}

func (l *listener) Accept() (net.Conn, error) {
	select {
	case c := <-l.conns:
		return c, nil
	case <-l.closed:
		return nil, net.ErrClosed
	}
}

func (l *listener) Close() error { l.once.Do(func() { close(l.closed) }); return nil }
func (*listener) Addr() net.Addr { return &net.IPAddr{} }
