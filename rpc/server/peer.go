package server

import (
	"context"
	"crypto/tls"
	"fmt"
	"net/http"
	"slices"
	"sync"

	"connectrpc.com/connect/v2"
	"connectrpc.com/connect/v2/connecthttp"

	"github.com/coffer-ledger/coffer/internal/capped"
	"github.com/coffer-ledger/coffer/ledger"
	cofferv1 "github.com/coffer-ledger/coffer/proto/gen/coffer/v1"
	"github.com/coffer-ledger/coffer/proto/gen/coffer/v1/cofferv1connect"
	"github.com/coffer-ledger/coffer/rpc/internal/redial"
	"github.com/coffer-ledger/coffer/rpc/server/convert"
	"github.com/coffer-ledger/coffer/shard"
)

// Limits for node-to-node calls.
const (
	// maxForwardBytes bounds the size of a forwarded request and its response.
	maxForwardBytes = 64 << 20
	// maxForwarded is the maximum number of commands per call.
	maxForwarded = shard.ForwardLimit
	// maxPeers bounds the client cache, which is cleared when full.
	maxPeers = 64
)

// Peers configures a server to accept commands forwarded by other nodes.
type Peers struct {
	// Here runs forwarded commands on this node, without forwarding them again.
	Here Executor
	// Run is the random number that identifies this process. Calls addressed to another process are rejected. Zero
	// rejects all calls.
	Run uint64
	// Allow reports whether a request comes from a cluster node. If nil, all requests are allowed.
	Allow func(*http.Request) bool
}

// mountPeers mounts the node-to-node service, guarded by allow.
func mountPeers(mux connecthttp.ServeMux, s *connect.Server, allow func(*http.Request) bool) {
	inner := http.NewServeMux()
	connecthttp.Mount(inner, s, connecthttp.WithReadMaxBytes(maxForwardBytes), connecthttp.WithCompressMinBytes(compressMinBytes))
	mux.Handle("/"+cofferv1connect.ClusterServiceName+"/", http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if allow != nil && !allow(r) {
			http.Error(w, "this service is restricted to cluster nodes", http.StatusForbidden)
			return
		}
		inner.ServeHTTP(w, r)
	}))
}

type clusterService struct {
	local Executor
	run   uint64 // identifies this process; see Peers.Run
}

// ForwardCommands runs another node's commands.
func (s *clusterService) ForwardCommands(ctx context.Context, m *cofferv1.ForwardCommandsRequest) (*cofferv1.ForwardCommandsResponse, error) {
	if m.GetToRun() == 0 || m.GetToRun() != s.run {
		return nil, &ledger.Rejection{
			Code: ledger.NodeNotFound, Field: "to_run", Value: fmt.Sprint(m.GetToRun()), Limit: fmt.Sprint(s.run), Message: "does not identify the node at this address",
		}
	}
	if n := len(m.GetCommands()); n > maxForwarded {
		return nil, &ledger.Rejection{
			Code: ledger.InvalidArgument, Field: "commands", Value: fmt.Sprint(n), Limit: fmt.Sprint(maxForwarded), Message: "exceeds the maximum count for one call",
		}
	}
	cmds := make([]ledger.Command, len(m.GetCommands()))
	for i, c := range m.GetCommands() {
		var err error
		if cmds[i], err = convert.ReadCommand(c); err != nil {
			return nil, &ledger.Rejection{Code: ledger.InvalidArgument, Field: commandField(i), Value: "unreadable", Message: "is in a format that this node does not support", Cause: err}
		}
	}
	replies := s.local.DoAll(ctx, cmds)

	res := &cofferv1.ForwardCommandsResponse{Results: make([]*cofferv1.CommandResult, len(replies)), Pending: convert.PendingStepsOf(replies)}
	for i := range replies {
		res.Results[i] = convert.ForwardedReplyOf(cmds[i].Op, &replies[i])
		if replies[i].Contended {
			res.Contended = append(res.Contended, uint32(i))
		}
	}
	return res, nil
}

// PeerClient calls other nodes. It is safe for concurrent use.
type PeerClient struct {
	from string // the ID of the calling node
	http *http.Client

	mu      sync.Mutex
	clients capped.Map[string, cofferv1connect.ClusterServiceClient] // by address
}

// NewPeerClient returns a client that calls other nodes. The argument from is the ID of the calling node. If t is not
// nil, its certificate authenticates the calling node.
func NewPeerClient(from string, t *tls.Config) *PeerClient {
	// A flooded node holds new connections back. HTTP/2 needs none for a concurrent call, or after a call that has timed out.
	protocols := new(http.Protocols)
	protocols.SetHTTP2(true)
	protocols.SetUnencryptedHTTP2(true)

	return NewPeerClientWithTransport(from, redial.New(&http.Transport{TLSClientConfig: t.Clone(), Protocols: protocols}))
}

// NewPeerClientWithTransport is like NewPeerClient but uses the transport rt.
func NewPeerClientWithTransport(from string, rt http.RoundTripper) *PeerClient {
	return &PeerClient{from: from, http: &http.Client{Transport: rt}}
}

// Close closes idle connections.
func (p *PeerClient) Close() { p.http.CloseIdleConnections() }

func (p *PeerClient) client(address string) cofferv1connect.ClusterServiceClient {
	p.mu.Lock()
	defer p.mu.Unlock()
	if c, ok := p.clients[address]; ok {
		return c
	}
	c := cofferv1connect.NewClusterServiceClient(connect.NewClient(
		connecthttp.NewTransport(p.http, address, connecthttp.WithReadMaxBytes(maxForwardBytes))))
	p.clients.Put(address, c, maxPeers)
	return c
}

// Forward runs commands on the node at address, without retries, and returns one reply per command. The node rejects
// the call unless runID equals the node's Peers.Run. After an error, the commands' outcomes are unknown.
func (p *PeerClient) Forward(ctx context.Context, address string, runID uint64, cmds []ledger.Command) ([]ledger.Reply, error) {
	m := &cofferv1.ForwardCommandsRequest{From: p.from, ToRun: runID, Commands: make([]*cofferv1.ForwardedCommand, len(cmds))}
	for i := range cmds {
		m.Commands[i] = convert.ForwardedOf(&cmds[i])
	}
	res, err := p.client(address).ForwardCommands(ctx, m)
	if err != nil {
		return nil, err
	}
	if n := len(res.GetResults()); n != len(cmds) {
		return nil, fmt.Errorf("%d commands returned %d replies", len(cmds), n)
	}
	out := make([]ledger.Reply, len(cmds))
	for i, r := range res.GetResults() {
		if out[i], err = convert.ReadReply(&cmds[i], r); err != nil {
			return nil, fmt.Errorf("reply to command %d: %w", i, err)
		}
		_, out[i].Contended = slices.BinarySearch(res.GetContended(), uint32(i))
	}
	return out, convert.ReadPendingSteps(res.GetPending(), out)
}
