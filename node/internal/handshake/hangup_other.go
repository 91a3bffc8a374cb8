//go:build !linux

package handshake

import "net"

// hasHungUp cannot see past an unread request on this system.
func hasHungUp(net.Conn) bool { return false }
