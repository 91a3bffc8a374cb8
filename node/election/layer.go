package election

import (
	"crypto/tls"
	"fmt"
	"net"
	"time"

	"github.com/hashicorp/raft"
)

// layer is Raft's stream layer: TCP, with TLS if configured.
type layer struct {
	net.Listener
	advertise address
	tls       *tls.Config
}

// address is the address advertised to peers.
type address string

func (address) Network() string  { return "tcp" }
func (a address) String() string { return string(a) }

func (c Config) listen() (*layer, error) {
	advertised := c.self().Address
	listenAddr := c.Listen
	if listenAddr == "" {
		listenAddr = advertised
	}
	ln, err := net.Listen("tcp", listenAddr) // the listener lives as long as the node
	if err != nil {
		return nil, fmt.Errorf("listen %s for raft: %w; choose another address with cluster.raft_listen", listenAddr, err)
	}
	if c.TLS != nil {
		ln = tls.NewListener(ln, c.TLS)
	}
	return &layer{Listener: ln, advertise: address(advertised), tls: c.TLS}, nil
}

// Addr returns the advertised address.
func (l *layer) Addr() net.Addr { return l.advertise }

// Dial connects to a peer.
func (l *layer) Dial(addr raft.ServerAddress, timeout time.Duration) (net.Conn, error) {
	d := &net.Dialer{Timeout: timeout}
	if l.tls != nil {
		return tls.DialWithDialer(d, "tcp", string(addr), l.tls)
	}
	return d.Dial("tcp", string(addr))
}

// unpipelined is a transport that awaits each response before it sends the next entries. The library's pipeline can block
// forever when a peer refuses entries while more are on their way, as after a change of leader, and Raft then never shuts
// down. A log that has only elections gains nothing from a pipeline.
type unpipelined struct{ *raft.NetworkTransport }

func (unpipelined) AppendEntriesPipeline(raft.ServerID, raft.ServerAddress) (raft.AppendPipeline, error) {
	return nil, raft.ErrPipelineReplicationNotSupported
}
