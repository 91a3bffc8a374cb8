//go:build !unix

package handshake

import (
	"net"
	"syscall"
)

// This platform cannot change the queue of a socket that listens, nor look at a connection without waiting.

func hasLeft(syscall.Conn) bool { return false }

func setBacklog(net.Listener, int) {}
