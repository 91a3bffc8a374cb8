package fdbserver

import (
	"bytes"
	"context"
	"fmt"
	"net"
	"sync"
	"sync/atomic"
	"time"
)

// Limits for the data buffered in one direction of a connection.
const (
	chunkBytes = 64 << 10
	maxChunks  = 4096
)

// Proxy forwards TCP connections and delays both directions equally. The delay does not limit throughput. It is safe
// for concurrent use.
type Proxy struct {
	listener net.Listener
	oneWay   atomic.Int64 // delay in each direction, in nanoseconds
	cancel   func()
	wg       sync.WaitGroup
}

// NewProxy listens on listenAddr and forwards connections to serverAddr, initially without delay.
func NewProxy(listenAddr, serverAddr string) (*Proxy, error) {
	listener, err := net.Listen("tcp", listenAddr)
	if err != nil {
		return nil, fmt.Errorf("start proxy: %w", err)
	}
	ctx, cancel := context.WithCancel(context.Background())
	p := &Proxy{listener: listener, cancel: cancel}
	p.wg.Go(func() {
		for {
			client, err := listener.Accept()
			if err != nil {
				return
			}
			p.wg.Go(func() { p.connect(ctx, client, serverAddr) })
		}
	})
	return p, nil
}

// Addr returns the address that clients connect to.
func (p *Proxy) Addr() string { return p.listener.Addr().String() }

// SetDistance sets the time added to a round trip. It also affects open connections.
func (p *Proxy) SetDistance(roundTrip time.Duration) { p.oneWay.Store(int64(roundTrip / 2)) }

// Close closes the listener and all connections.
func (p *Proxy) Close() {
	p.cancel()
	_ = p.listener.Close() // fails only if it is already closed
	p.wg.Wait()
}

func (p *Proxy) connect(ctx context.Context, client net.Conn, server string) {
	upstream, err := (&net.Dialer{}).DialContext(ctx, "tcp", server)
	if err != nil { // the server is not listening yet
		_ = client.Close()
		return
	}
	stop := context.AfterFunc(ctx, func() { _, _ = client.Close(), upstream.Close() })
	defer stop()
	var both sync.WaitGroup
	both.Go(func() { p.forward(upstream, client) })
	p.forward(client, upstream)
	both.Wait()
}

// forward copies data from src to dst with the configured delay, and closes dst when src ends.
func (p *Proxy) forward(dst, src net.Conn) {
	type chunk struct {
		due  time.Time
		data []byte
	}
	inTransit := make(chan chunk, maxChunks)
	go func() {
		defer close(inTransit)
		for buf := make([]byte, chunkBytes); ; {
			n, err := src.Read(buf)
			if err != nil {
				return
			}
			inTransit <- chunk{time.Now().Add(time.Duration(p.oneWay.Load())), bytes.Clone(buf[:n])}
		}
	}()
	for c := range inTransit {
		time.Sleep(time.Until(c.due))
		_, _ = dst.Write(c.data) // if dst is closed, the forward call that reads from dst handles it
	}
	_ = dst.Close()
}
