package bench

import (
	"context"
	"io"
	"net"
	"sync"
	"time"
)

// connPool keeps one connection per concurrent caller. The targets http and redis both use it, so that their clients
// cost about the same. It is safe for concurrent use.
type connPool[C io.Closer] struct {
	addr string
	wrap func(net.Conn) C // creates the protocol client for a new socket

	mu   sync.Mutex
	idle []pooledConn[C]
}

type pooledConn[C any] struct {
	client   C
	socket   net.Conn
	deadline time.Time
}

// use calls fn with a connection that no other caller is using. The connection's deadline is at least drainTimeout
// away. If fn fails, the connection is closed.
func (p *connPool[C]) use(ctx context.Context, fn func(C) error) error {
	c, err := p.take(ctx)
	if err != nil {
		return err
	}
	if err := fn(c.client); err != nil {
		_ = c.client.Close()
		return err
	}
	p.mu.Lock()
	defer p.mu.Unlock()
	p.idle = append(p.idle, c)
	return nil
}

// take returns an idle connection or a new one. An idle connection whose deadline has passed is replaced, because the
// server may have closed it.
func (p *connPool[C]) take(ctx context.Context) (c pooledConn[C], err error) {
	p.mu.Lock()
	if n := len(p.idle); n > 0 {
		c, p.idle = p.idle[n-1], p.idle[:n-1]
	}
	p.mu.Unlock()
	left := time.Until(c.deadline)
	if left > drainTimeout {
		return c, nil
	}
	if left <= 0 {
		if c.socket != nil {
			_ = c.client.Close()
		}
		if c.socket, err = new(net.Dialer).DialContext(ctx, "tcp", p.addr); err != nil {
			return c, err
		}
		c.client = p.wrap(c.socket)
	}
	c.deadline = time.Now().Add(drainTimeout + time.Second) // the extra second avoids a renewal on every call
	_ = c.socket.SetDeadline(c.deadline)                    // if the connection is closed, the next write reports it
	return c, nil
}

// close closes the idle connections.
func (p *connPool[C]) close() {
	p.mu.Lock()
	defer p.mu.Unlock()
	for _, c := range p.idle {
		_ = c.client.Close()
	}
	p.idle = nil
}
