// Package singleconn gives an http.Server a connection that was accepted elsewhere.
package singleconn

import (
	"net"
	"net/http"
)

// Serve starts serving conn, and returns at once. It returns false if srv is shutting down, and has not taken conn.
func Serve(srv *http.Server, conn net.Conn) (taken bool) {
	l := &listener{conn: conn, addr: conn.LocalAddr()}
	_ = srv.Serve(l) // it fails at the second Accept
	return l.conn == nil
}

// listener accepts one connection and is then closed.
type listener struct {
	conn net.Conn // nil once accepted
	addr net.Addr
}

func (l *listener) Accept() (net.Conn, error) {
	c := l.conn
	if c == nil {
		return nil, net.ErrClosed
	}
	l.conn = nil
	return c, nil
}

func (l *listener) Addr() net.Addr { return l.addr }

func (*listener) Close() error { return nil }
