package pgkv

import (
	"math"
	"net"
	"syscall"
	"time"

	"golang.org/x/sys/unix"
)

// limitRetransmission makes a socket fail if its data is not acknowledged in time. Keepalive probes cover only idle
// sockets, so the busy ones would keep their places in the limit long after their server has vanished.
func limitRetransmission(d *net.Dialer, limit time.Duration) {
	milliseconds := int(min(limit.Milliseconds(), math.MaxInt32))
	d.Control = func(_, _ string, c syscall.RawConn) error {
		return c.Control(func(fd uintptr) {
			_ = unix.SetsockoptInt(int(fd), unix.IPPROTO_TCP, unix.TCP_USER_TIMEOUT, milliseconds) // fails for a Unix socket
		})
	}
}
