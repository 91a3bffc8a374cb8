package rpc

import (
	"net/http"
)

// NewPeerClientOver is the former name of [NewPeerClientWithTransport].
//
// Deprecated: Use NewPeerClientWithTransport.
func NewPeerClientOver(from string, rt http.RoundTripper) *PeerClient {
	return NewPeerClientWithTransport(from, rt)
}
