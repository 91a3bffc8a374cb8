package handshake

import (
	"net"
	"syscall"

	"golang.org/x/sys/unix"
)

// hasHungUp reports whether the caller has closed conn, even if its request is still unread.
func hasHungUp(conn net.Conn) (closed bool) {
	if socket, ok := conn.(syscall.Conn); ok {
		control(socket, func(fd int) {
			ready, _ := unix.Poll([]unix.PollFd{{Fd: int32(fd), Events: unix.POLLRDHUP}}, 0)
			closed = ready > 0
		})
	}
	return closed
}
