//go:build !linux

package pgkv

import (
	"net"
	"time"
)

// limitRetransmission needs Linux. Elsewhere, giveUpEvery frees the places of a vanished server's sockets.
func limitRetransmission(*net.Dialer, time.Duration) {}
