package h2filter

import (
	"bufio"
	"bytes"
	"io"
	"net"
	"sync"
	"sync/atomic"
	"time"

	"golang.org/x/net/http2/hpack"

	"github.com/coffer-ledger/coffer/internal/capped"
)

// preface begins every HTTP/2 connection.
const preface = "PRI * HTTP/2.0\r\n\r\nSM\r\n\r\n"

// Config is shared by the connections of a server.
type Config struct {
	// Headers names, in lower case, the headers in which a request must equal the one whose refusal it gets.
	Headers []string
	// MaxHeaderBytes bounds the headers of a request. A larger request ends its connection.
	MaxHeaderBytes int
	// FlushDelay is how long a refusal waits for others to share its write, which costs more than the rest of it.
	FlushDelay time.Duration
	// IsBehind reports whether requests have been waiting in the socket of a connection. See [Repeat].
	IsBehind func(net.Conn) bool
}

// Conn is a server's connection. It passes everything unchanged unless its caller begins with the preface of HTTP/2.
// As for any net.Conn, one goroutine may read while another writes.
type Conn struct {
	net.Conn
	cfg *Config

	// matched is the number of bytes of the preface that have been read, or -1 after any other byte.
	matched int
	// in and out are nil until the preface has been read.
	in  *inbound
	out atomic.Pointer[outbound]

	// wantsRefusal is set while requests are recorded, so that one may become a refusal to repeat.
	wantsRefusal atomic.Bool

	mu       sync.Mutex
	refusals capped.Map[requestKey, *refusal]
}

// New returns conn with a filter.
func New(conn net.Conn, cfg *Config) *Conn { return &Conn{Conn: conn, cfg: cfg} }

// NetConn returns the connection below the filter.
func (c *Conn) NetConn() net.Conn { return c.Conn }

// CloseWrite lets net/http end an HTTP/1.1 connection without losing its last response.
func (c *Conn) CloseWrite() error {
	if halves, ok := c.Conn.(interface{ CloseWrite() error }); ok {
		return halves.CloseWrite()
	}
	return nil
}

// Read implements net.Conn.
func (c *Conn) Read(p []byte) (int, error) {
	switch {
	case c.in != nil:
		return c.readFrames(p)
	case c.matched < 0:
		return c.Conn.Read(p)
	}

	n, err := c.Conn.Read(p)
	expected := preface[c.matched:]
	common := min(n, len(expected))
	if string(p[:common]) != expected[:common] {
		c.matched = -1
		return n, err
	}

	c.matched += common
	if c.matched == len(preface) {
		c.beginFrames(bytes.Clone(p[common:n]))
	}
	return common, err
}

// beginFrames starts the filter. early has the bytes that were read with the preface.
func (c *Conn) beginFrames(early []byte) {
	source := io.MultiReader(bytes.NewReader(early), c.Conn)

	in := &inbound{source: bufio.NewReader(source), unfinished: map[uint32]bool{}, streamWindow: initialWindow}
	in.decoder = hpack.NewDecoder(headerTableBytes, in.addField)
	in.decoder.SetMaxStringLength(c.cfg.MaxHeaderBytes)
	in.encoder = hpack.NewEncoder(&in.block)

	c.in = in
	c.out.Store(&outbound{conn: c.Conn, flushDelay: c.cfg.FlushDelay})
}

// Write implements net.Conn.
func (c *Conn) Write(p []byte) (int, error) {
	if out := c.out.Load(); out != nil {
		return out.pass(p)
	}
	return c.Conn.Write(p)
}
