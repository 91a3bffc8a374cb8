package simulation

import (
	"bytes"
	"context"
	"crypto/tls"
	"io"
	"net"
	"net/http"
	"net/http/httptest"
	"slices"
	"sync"
	"syscall"
)

// servicesAddress is the address of the external services. Like all addresses here, it only names an in-memory
// listener.
const servicesAddress = "127.0.0.1:1"

// network connects dialers and listeners by pipes, on which goroutines wait in fake time.
type network struct {
	mu sync.Mutex
	// listeners holds the listeners per address. The newest gets new connections, as behind a load balancer.
	listeners map[string][]*listener
	all       []*listener
}

func newNetwork() *network { return &network{listeners: map[string][]*listener{}} }

func (n *network) listen(address string) *listener { return n.listenTLS(address, nil) }

// listenTLS is like listen. Unless client is nil, dial uses it for a handshake, as a proxy before the server would.
func (n *network) listenTLS(address string, client *tls.Config) *listener {
	n.mu.Lock()
	defer n.mu.Unlock()
	l := &listener{network: n, address: address, client: client, incoming: make(chan net.Conn), closed: make(chan struct{})}
	n.listeners[address], n.all = append(n.listeners[address], l), append(n.all, l)
	return l
}

func (n *network) dial(ctx context.Context, _, address string) (net.Conn, error) {
	n.mu.Lock()
	listeners := n.listeners[address]
	if len(listeners) == 0 {
		n.mu.Unlock()
		return nil, errRefused
	}
	l := listeners[len(listeners)-1]
	near, far := net.Pipe()
	l.conns = append(l.conns, far)
	n.mu.Unlock()
	select {
	case l.incoming <- far:
		if l.client == nil {
			return near, nil
		}
		conn := secured{tls.Client(near, l.client)}
		return conn, conn.HandshakeContext(ctx)
	case <-l.closed:
		return nil, errRefused
	case <-ctx.Done():
		return nil, ctx.Err()
	}
}

// close breaks all connections.
func (n *network) close() {
	for _, l := range n.all {
		l.cut()
	}
}

var errRefused = &net.OpError{Op: "dial", Err: syscall.ECONNREFUSED}

type listener struct {
	network  *network
	address  string
	client   *tls.Config
	incoming chan net.Conn
	closed   chan struct{}
	once     sync.Once
	conns    []net.Conn // guarded by network.mu
}

func (l *listener) Accept() (net.Conn, error) {
	select {
	case c := <-l.incoming:
		return c, nil
	case <-l.closed:
		return nil, net.ErrClosed
	}
}

func (l *listener) Close() error {
	l.once.Do(func() { close(l.closed) })
	l.network.mu.Lock()
	defer l.network.mu.Unlock()
	l.network.listeners[l.address] = slices.DeleteFunc(l.network.listeners[l.address], func(other *listener) bool { return other == l })
	return nil
}

func (l *listener) Addr() net.Addr { return &net.UnixAddr{Name: l.address, Net: "memory"} }

// cut closes the listener and breaks its connections.
func (l *listener) cut() {
	l.Close()
	l.network.mu.Lock()
	defer l.network.mu.Unlock()
	for _, c := range l.conns {
		c.Close()
	}
}

// serveLocked runs a handler under a lock. It does I/O outside the lock, because fake time does not advance while a
// goroutine waits for a mutex.
func serveLocked(mu *sync.Mutex, handler http.HandlerFunc, rw http.ResponseWriter, r *http.Request) {
	body, err := io.ReadAll(r.Body)
	if err != nil {
		return // the caller is gone
	}
	r.Body = io.NopCloser(bytes.NewReader(body))
	response := httptest.NewRecorder()
	mu.Lock()
	handler(response, r)
	mu.Unlock()
	rw.WriteHeader(response.Code)
	rw.Write(response.Body.Bytes())
}
