package node

import (
	"cmp"
	"context"
	"net"
	"net/url"

	"github.com/coffer-ledger/coffer/internal/pause"
	"github.com/coffer-ledger/coffer/node/election"
)

// beatsPerCertificateCheck is low enough for an operator who has just installed the cluster.
const beatsPerCertificateCheck = 10

// checkCertificates keeps p.certificates up to date until ctx is done.
func (n *Node) checkCertificates(ctx context.Context, p *components) error {
	usesNetwork := n.deps.PeerTransport == nil && n.deps.Raft == nil
	if n.cfg.Cluster.CAFile == "" || !usesNetwork {
		return nil
	}

	config, err := n.cfg.mutualTLS(n.log)
	if err != nil {
		return err
	}
	for pause.For(ctx, beatsPerCertificateCheck*n.cfg.Cluster.Heartbeat) {
		p.certificates.Check(ctx, config, clusterView{n, p}.addresses(), n.log)
	}
	return nil
}

// addresses returns where peers call each node, including this one.
func (v clusterView) addresses() map[string][]string {
	addresses := map[string][]string{}

	voters, _ := election.ParsePeers(v.n.cfg.Cluster.Peers) // the setting is valid or empty
	for _, voter := range voters {
		addresses[voter.ID] = []string{voter.Address}
	}

	for _, s := range v.forwardingNodes() {
		if u, err := url.Parse(s.Address); err == nil && s.Live {
			addresses[s.Node] = append(addresses[s.Node], net.JoinHostPort(u.Hostname(), cmp.Or(u.Port(), "443")))
		}
	}
	return addresses
}
