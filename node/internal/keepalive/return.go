package keepalive

import (
	"crypto/tls"
	"net"

	"github.com/coffer-ledger/coffer/internal/singleconn"
)

// giveBack returns a hijacked connection to net/http. unread holds the bytes that were received but not yet served;
// net/http reads them before any new ones. It reports false if the server is shut down.
func (s *Server) giveBack(raw net.Conn, unread []byte) bool {
	c := &returnedConn{Conn: raw, unread: unread}
	if t, ok := raw.(*tls.Conn); ok {
		return singleconn.Serve(s.Server, returnedTLSConn{c, t})
	}
	return singleconn.Serve(s.Server, c)
}

// returnedConn is a connection with bytes that were received while it was hijacked.
type returnedConn struct {
	net.Conn
	unread []byte
}

func (c *returnedConn) Read(p []byte) (int, error) {
	if len(c.unread) == 0 {
		return c.Conn.Read(p)
	}
	n := copy(p, c.unread)
	c.unread = c.unread[n:]
	return n, nil
}

// CloseWrite half-closes the connection. net/http calls it after responding to a request that it has not read to the
// end, so that the client receives the response before the connection is reset.
func (c *returnedConn) CloseWrite() error {
	if w, ok := c.Conn.(interface{ CloseWrite() error }); ok {
		return w.CloseWrite()
	}
	return nil
}

// returnedTLSConn is a returnedConn that uses TLS. net/http calls its ConnectionState method to set Request.TLS.
type returnedTLSConn struct {
	*returnedConn
	tls *tls.Conn
}

func (c returnedTLSConn) ConnectionState() tls.ConnectionState { return c.tls.ConnectionState() }

// unwrap returns the connection as it was first accepted, and any bytes that were already received from it but not yet
// read.
func unwrap(c net.Conn) (raw net.Conn, unread []byte) {
	switch c := c.(type) {
	case *returnedConn:
		return c.Conn, c.unread
	case returnedTLSConn:
		return c.Conn, c.unread
	}
	return c, nil
}
