package handshake

import (
	"net"
	"runtime"
	"time"
)

// chargeInterval is how often a listener asks whether the node can afford a connection.
const chargeInterval = 10 * time.Millisecond

// ListenCharged is like [Gate.Listen] for connections without a handshake. It accepts each once charge affords it.
func ListenCharged(ln net.Listener, charge func() (affords, isFlood bool)) net.Listener {
	return &charged{Listener: ln, charge: charge, queue: queueOf(ln)}
}

type charged struct {
	net.Listener
	charge func() (affords, isFlood bool)
	queue  kernelQueue
}

// Accept implements net.Listener.
func (c *charged) Accept() (net.Conn, error) {
	isFlood := c.awaitRoom()

	for {
		conn, err := c.Listener.Accept()
		if err != nil || !isFlood || !hasHungUp(conn) {
			return conn, err
		}

		// Its request has arrived, but nobody would read the answer.
		_ = conn.Close()
		c.queue.shorten()
	}
}

func (c *charged) awaitRoom() (isFlood bool) {
	for {
		affords, isFlood := c.charge()
		if !isFlood {
			return false
		}

		c.queue.shorten()
		if affords {
			runtime.Gosched() // the calls of earlier connections go first
			return true
		}
		time.Sleep(chargeInterval)
	}
}
