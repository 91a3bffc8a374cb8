package h2filter

import (
	"net"
	"slices"
	"sync"
	"testing"
	"testing/synctest"
	"time"
)

// countingConn records the length of each write.
type countingConn struct {
	net.Conn
	mu      sync.Mutex
	lengths []int
}

func (c *countingConn) Write(p []byte) (int, error) {
	c.mu.Lock()
	defer c.mu.Unlock()

	c.lengths = append(c.lengths, len(p))
	return len(p), nil
}

func (c *countingConn) writes() []int {
	c.mu.Lock()
	defer c.mu.Unlock()

	return slices.Clone(c.lengths)
}

func TestRefusalsShareAWrite(t *testing.T) {
	const size = 1024
	r := &refusal{headers: []byte{0x88}, body: make([]byte, size-1-2*frameHeaderBytes)}

	synctest.Test(t, func(t *testing.T) {
		conn := &countingConn{}
		out := &outbound{conn: conn, flushDelay: 10 * time.Millisecond}

		for stream := range uint32(20) {
			out.add(r, 2*stream+1)
		}
		if got := conn.writes(); !slices.Equal(got, []int{16 * size}) {
			t.Errorf("the writes have %v bytes, want one with 16 refusals", got)
		}

		time.Sleep(time.Second)
		if got := conn.writes(); !slices.Equal(got, []int{16 * size, 4 * size}) {
			t.Errorf("the writes have %v bytes, want a second one with the other 4 refusals", got)
		}
	})
}
