package pgkv

import (
	"context"
	"errors"
	"fmt"
	"io"
	"net"
	"os"
	"sync"
	"time"

	"golang.org/x/sync/semaphore"

	"github.com/coffer-ledger/coffer/internal/pause"
)

// giveUpEvery is how often one socket that a silent host keeps open stops counting. A proxy can keep the sockets of a
// dead server for hours, while a new socket would reach the new primary.
const giveUpEvery = 30 * time.Second

// host limits the sockets to one address, as the other side counts them. A paused PgBouncer does not notice that a
// waiting client has left. Replacing each connection that times out would fill it, and lock out its administrator too.
type host struct {
	places   *semaphore.Weighted
	givingUp *semaphore.Weighted // held by the socket that is next to be given up

	mu         sync.Mutex
	silence    context.Context // done when the host next accepts a connection
	endSilence context.CancelFunc
}

func newHost(limit int) *host {
	h := &host{places: semaphore.NewWeighted(int64(limit)), givingUp: semaphore.NewWeighted(1)}
	h.silence, h.endSilence = context.WithCancel(context.Background())
	return h
}

// answered gives up all closed sockets, because a host that serves a new connection is not paused.
func (h *host) answered() {
	h.mu.Lock()
	defer h.mu.Unlock()

	h.endSilence()
	h.silence, h.endSilence = context.WithCancel(context.Background())
}

// dial opens a socket with the given function, once there is a place for it.
func (h *host) dial(ctx context.Context, open func() (net.Conn, error)) (net.Conn, error) {
	if err := h.places.Acquire(ctx, 1); err != nil {
		return nil, fmt.Errorf("the server has not answered earlier connections: %w", err)
	}
	conn, err := open()
	if err != nil {
		h.places.Release(1)
		return nil, err
	}
	return &socket{Conn: conn, host: h}, nil
}

// socket keeps its place until both sides have closed it.
type socket struct {
	net.Conn
	host    *host
	closing sync.Once
}

func (s *socket) Close() error {
	s.closing.Do(func() {
		s.host.mu.Lock()
		defer s.host.mu.Unlock()
		go s.linger(s.host.silence)
	})
	return nil
}

func (s *socket) linger(ctx context.Context) {
	ctx, cancel := context.WithCancel(ctx)
	go func() {
		defer cancel()
		s.drain()
	}()

	if s.host.givingUp.Acquire(ctx, 1) == nil {
		pause.For(ctx, giveUpEvery)
		s.host.givingUp.Release(1)
	}
	_ = s.Conn.Close()
	s.host.places.Release(1)
}

// drain closes this side of the socket, and waits for the other side.
func (s *socket) drain() {
	if half, ok := s.Conn.(interface{ CloseWrite() error }); ok {
		_ = half.CloseWrite() // if the socket is broken, the read fails too
	}
	// pgconn interrupts its own reads with a deadline, which it may set even after Close.
	for err := os.ErrDeadlineExceeded; errors.Is(err, os.ErrDeadlineExceeded); {
		_ = s.SetReadDeadline(time.Time{})
		_, err = io.Copy(io.Discard, s.Conn)
	}
}
