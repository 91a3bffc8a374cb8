package node

import (
	"context"
	"crypto/tls"
	"crypto/x509"
	"net"
	"net/http"
	"net/url"
	"os"
	"slices"
	"time"

	"github.com/rs/zerolog"

	"github.com/coffer-ledger/coffer/ledger"
	"github.com/coffer-ledger/coffer/ledger/store/schema"
	"github.com/coffer-ledger/coffer/node/internal/health"
	"github.com/coffer-ledger/coffer/node/members"
	"github.com/coffer-ledger/coffer/rpc/server"
)

// mutualTLS returns the TLS configuration between nodes. Both sides present a certificate from the cluster CA.
func (c Config) mutualTLS(log zerolog.Logger) (*tls.Config, error) {
	t, err := c.TLS.load(log)
	if err != nil {
		return nil, err
	}
	pool, err := c.Cluster.certPool()
	if err != nil {
		return nil, err
	}
	t.RootCAs, t.ClientCAs, t.ClientAuth, t.MinVersion = pool, pool, tls.RequireAndVerifyClientCert, tls.VersionTLS13
	return t, nil
}

func (c Cluster) certPool() (*x509.CertPool, error) { return loadCertPool("cluster.ca_file", c.CAFile) }

// liveNodes returns the number of nodes that accept commands.
func (p *components) liveNodes() int {
	if p.members == nil {
		return 1
	}
	return p.members.Live()
}

// mayHavePeers is false on the embedded engine, which locks its directory against other processes.
func (n *Node) mayHavePeers() bool {
	return n.cfg.Cluster.Advertise != "" || n.deps.StoreKind != embeddedKind
}

// joinPeers sets up cluster membership and, if cluster.advertise is set, command forwarding.
func (n *Node) joinPeers(p *components) (err error) {
	if !n.mayHavePeers() {
		return nil
	}
	log := n.log.With().Str("part", "members").Logger()
	// localStatus returns the number of buckets that this node serves, and its leadership term (0 unless it leads).
	localStatus := func() (int, uint64) { return p.exec.Stats().Active, p.leaderTerm() }
	table := n.witnessed(p)
	if n.cfg.Cluster.Advertise == "" {
		p.members, err = members.New(n.cfg.Cluster.members(), n.cfg.NodeID, table, nil, localStatus, log)
		return err
	}
	forward := func(ctx context.Context, to schema.Member, cmds []ledger.Command) ([]ledger.Reply, error) {
		return p.peers.Forward(ctx, to.Address, to.Run, cmds)
	}
	p.members, err = members.New(n.cfg.Cluster.members(), n.cfg.NodeID, table, forward, localStatus, log)
	if err != nil {
		return err
	}
	if p.peers, err = n.peerClient(); err != nil {
		return err
	}
	p.exec.SetPeers(p.members)
	return nil
}

// embeddedKind is the Deps.StoreKind of a single-process engine.
const embeddedKind = "embedded"

// peerClient returns a client for calls to other nodes.
func (n *Node) peerClient() (*server.PeerClient, error) {
	switch {
	case n.deps.PeerTransport != nil:
		return server.NewPeerClientWithTransport(n.cfg.NodeID, n.deps.PeerTransport), nil
	case n.cfg.Cluster.CAFile != "":
		t, err := n.cfg.mutualTLS(n.log)
		if err != nil {
			return nil, err
		}
		return server.NewPeerClient(n.cfg.NodeID, t), nil
	}
	return server.NewPeerClient(n.cfg.NodeID, nil), nil
}

// claimNodeID fails if another process on the same store uses this node's id.
func (n *Node) claimNodeID(ctx context.Context, p *components) error {
	if p.members == nil {
		return nil
	}
	scheme := "http://"
	if n.cfg.TLS.On() {
		scheme = "https://"
	}
	return n.explainOtherLedger(p.members.Claim(ctx, n.advertisedURL(scheme+n.cfg.Listen)))
}

// advertisedURL returns the URL to publish in heartbeats, given the listen URL. If forwarding is off, the URL only
// helps operators locate the node.
func (n *Node) advertisedURL(url string) string {
	switch a := n.cfg.Cluster.Advertise; a {
	case advertiseAuto:
		return url
	case "":
		return withHostname(url)
	default:
		return a
	}
}

// withHostname replaces a wildcard or localhost host in a URL with the machine's host name.
func withHostname(s string) string {
	u, err := url.Parse(s)
	if err != nil {
		return s
	}
	host, err := os.Hostname()
	if ip := net.ParseIP(u.Hostname()); err == nil && (u.Hostname() == "" || u.Hostname() == "localhost" || ip.IsUnspecified()) {
		u.Host = net.JoinHostPort(host, u.Port())
	}
	return u.String()
}

// peerService returns the server's dependencies for forwarded commands, or nil if forwarding is off.
func (n *Node) peerService(p *components) *server.Peers {
	if p.peers == nil {
		return nil
	}
	peers := &server.Peers{Here: p.exec.Local(), Run: p.members.RunID()}
	if n.cfg.Cluster.CAFile != "" {
		// The TLS handshake has already verified any client certificate.
		peers.Allow = func(r *http.Request) bool {
			isNode := r.TLS != nil && len(r.TLS.VerifiedChains) > 0
			if isNode {
				recordAuth(r.Context(), true)
			}
			return isNode
		}
	}
	return peers
}

// handOver moves this node's buckets to other nodes before shutdown. A failure is only logged: at worst it causes extra
// transaction conflicts, or a peer forwards commands to this node after it has stopped.
func (n *Node) handOver(ctx context.Context, p *components) {
	// Allow enough time for an unresponsive peer to be declared dead, but leave half of the timeout to accepted commands.
	ctx, cancel := context.WithTimeout(ctx, min(2*n.cfg.Cluster.DeadAfter, n.cfg.Shutdown.Delay+n.cfg.Shutdown.Timeout/2))
	defer cancel()
	if err := p.members.Drain(ctx); err != nil {
		n.log.Warn().Err(err).Msg("handover did not finish; other nodes may still forward commands to this one")
	}
}

// leave deletes the node's heartbeat. Call it after heartbeats have stopped.
func (n *Node) leave(ctx context.Context, p *components) {
	if p.members == nil {
		return
	}
	ctx, cancel := context.WithTimeout(context.WithoutCancel(ctx), leaveTimeout)
	defer cancel()
	if err := p.members.Leave(ctx); err != nil {
		n.log.Debug().Err(err).Msg("could not delete heartbeat")
	}
	if p.peers != nil {
		p.peers.Close()
	}
}

// leaveTimeout bounds deleting the heartbeat. If the heartbeat is not deleted, peers treat the node as live until the
// heartbeat expires, and a restart of the node waits as long.
const leaveTimeout = 5 * time.Second

// clusterView implements the operator API for the cluster.
type clusterView struct {
	n *Node
	p *components
}

// Cluster returns the leader, the nodes and the store's format.
func (v clusterView) Cluster(ctx context.Context) (server.ClusterStatus, error) {
	l, err := v.p.ledger.Cluster.Leader(ctx)
	if err != nil {
		return server.ClusterStatus{}, err
	}
	formats, err := v.p.ledger.Cluster.FormatStatus(ctx)
	if err != nil {
		return server.ClusterStatus{}, err
	}
	st := server.ClusterStatus{
		NodeID: v.n.cfg.NodeID, Term: l.Term, Leader: l.Node, OldestOverdue: v.p.expiry.Status(ctx).OldestOverdue,
		Format: formats.Format, FormatSteps: formats.Steps, Voters: v.n.cfg.Cluster.voters(),
	}
	for _, s := range v.forwardingNodes() {
		node := toClusterNode(s)
		if i := slices.IndexFunc(formats.Nodes, func(f schema.NodeFormat) bool { return f.Node == s.Node }); i >= 0 {
			node.Format = formats.Nodes[i].Reads
		}
		st.Nodes = append(st.Nodes, node)
	}

	if st.Warnings, err = v.warnings(ctx); err != nil {
		return st, err
	}

	st.Quiet, err = v.p.ledger.Outbox.Quiet(ctx)
	st.RefusesSpending = st.Quiet && v.n.cfg.Restore.Wait
	return st, err
}

// GoLive takes a restored store out of standby, and reports whether it was in standby. Either way, the store claims
// its backup's location.
func (v clusterView) GoLive(ctx context.Context, acceptLoss bool) (wasStandby bool, err error) {
	inStandby, err := v.p.ledger.Outbox.Quiet(ctx)
	if err == nil && inStandby && !acceptLoss {
		err = v.n.requireWholeBackup(ctx, v.p)
	}
	if err != nil {
		return false, err
	}

	if wasStandby, err = v.p.ledger.Cluster.GoLive(ctx); err != nil {
		return wasStandby, err
	}
	if wasStandby {
		v.n.log.Warn().Bool("accept_loss", acceptLoss).
			Msg("an operator marked this store as live: events, payment queries and saga steps are sent from now on")
	}
	if v.p.backup != nil {
		v.p.backup.presence.Claim()
	}
	return wasStandby, nil
}

// forwardingNodes returns the nodes that take part in command forwarding. It returns nil if forwarding is off on this
// node.
func (v clusterView) forwardingNodes() []members.NodeStatus {
	if v.p.peers == nil {
		return nil
	}
	return slices.DeleteFunc(v.p.members.Nodes(), func(s members.NodeStatus) bool { return len(s.Sees) == 0 })
}

func toClusterNode(s members.NodeStatus) server.ClusterNode {
	return server.ClusterNode{
		NodeID: s.Node, Address: s.Address, Live: s.Live, Draining: s.Draining, LeadsTerm: s.Term, Buckets: s.Buckets, LastSeen: s.Since,
		Withdrawn: health.HasWithdrawn(s.Member),
	}
}

// Drain sets or clears a node's drain flag. The node sees the change at its next heartbeat.
func (v clusterView) Drain(ctx context.Context, node string, undo bool) (server.ClusterNode, error) {
	for _, s := range v.forwardingNodes() {
		if s.Node == node {
			return toClusterNode(s), v.p.ledger.Cluster.MarkDrain(ctx, node, !undo)
		}
	}
	return server.ClusterNode{}, server.NodeMissing(node)
}
