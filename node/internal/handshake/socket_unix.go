//go:build unix

package handshake

import (
	"errors"
	"net"
	"syscall"
)

// hasLeft reports whether conn is closed at either end. It does not wait, and consumes nothing.
func hasLeft(conn syscall.Conn) bool {
	left := true
	control(conn, func(fd int) {
		n, _, err := syscall.Recvfrom(fd, make([]byte, 1), syscall.MSG_PEEK)
		left = n <= 0 && !errors.Is(err, syscall.EAGAIN)
	})
	return left
}

// setBacklog sets the length of the kernel's queue of connections. After a failure, the queue keeps its length.
func setBacklog(ln net.Listener, length int) {
	if socket, ok := ln.(syscall.Conn); ok {
		control(socket, func(fd int) { _ = syscall.Listen(fd, length) })
	}
}

// control calls use with the descriptor of a socket, unless the socket is closed.
func control(socket syscall.Conn, use func(fd int)) {
	if raw, err := socket.SyscallConn(); err == nil {
		_ = raw.Control(func(fd uintptr) { use(int(fd)) })
	}
}
