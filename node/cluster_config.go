package node

import (
	"fmt"
	"net"
	"net/url"
	"slices"
	"time"

	"github.com/coffer-ledger/coffer/node/election"
	"github.com/coffer-ledger/coffer/node/members"
)

// Cluster configures leader election and the distribution of buckets among nodes. All nodes of a cluster
// must use the same store.
type Cluster struct {
	// Peers lists the Raft addresses of the voting nodes, as comma-separated ID=HOST:PORT. A node that is not listed
	// serves without a vote, and does not use RaftListen. If empty, this node leads without an election.
	Peers string `yaml:"peers"`
	// RaftListen is the Raft listen address; it defaults to this node's address in Peers. A non-loopback address
	// requires TLS and CAFile, or Insecure.
	RaftListen string `yaml:"raft_listen"`
	// DataDir holds the Raft log, and what the node has seen of a shared store. It must be private to this node and
	// persist across restarts.
	DataDir string `yaml:"data_dir"`
	// ElectionTimeout is how long a leader may be silent before the others
	// elect a new one.
	ElectionTimeout time.Duration `yaml:"election_timeout"`
	// CAFile is the PEM file of the cluster's CA, which must sign only node certificates. Nodes authenticate to each
	// other with their TLS server certificates, so those certificates must also be valid for client authentication.
	CAFile string `yaml:"ca_file"`
	// Advertise is the base URL at which other nodes reach this node, or "auto" for the listen address. If empty, the
	// node runs all commands itself and neither forwards nor receives any.
	Advertise string `yaml:"advertise"`
	// Heartbeat is the heartbeat interval. After DeadAfter without a heartbeat, a node receives no more commands and
	// its id can be reused. ForwardTimeout bounds a call that forwards commands. All nodes should use the same
	// values.
	Heartbeat      time.Duration `yaml:"heartbeat"`
	DeadAfter      time.Duration `yaml:"dead_after"`
	ForwardTimeout time.Duration `yaml:"forward_timeout"`
	// BusyTimeout, if it is longer than ForwardTimeout, bounds a call to a node that is slow but answers probes.
	BusyTimeout time.Duration `yaml:"busy_timeout"`
	// MaxFormat is the highest format that the store may be upgraded to while this node runs. Set it to keep a rollback
	// to an older release possible. If it is 0, the store is upgraded once all nodes support the new format.
	MaxFormat int `yaml:"max_format"`
}

// advertiseAuto selects the node's listen address.
const advertiseAuto = "auto"

func defaultClusterConfig() Cluster {
	m := members.DefaultConfig()
	return Cluster{
		DataDir: "coffer-raft", ElectionTimeout: time.Second,
		Heartbeat: m.Interval, DeadAfter: m.DeadAfter, ForwardTimeout: m.ForwardTimeout, BusyTimeout: m.BusyTimeout,
	}
}

// On reports whether this node has peers.
func (c Cluster) On() bool { return c.Peers != "" }

// voters returns the ids in Peers.
func (c Cluster) voters() (ids []string) {
	peers, err := election.ParsePeers(c.Peers)
	if err != nil {
		return nil // Peers is empty, or validateCluster reports it
	}

	for _, p := range peers {
		ids = append(ids, p.ID)
	}
	return ids
}

// electionConfig returns the elector's configuration, without TLS.
func (c Config) electionConfig() (election.Config, error) {
	peers, err := election.ParsePeers(c.Cluster.Peers)
	if err != nil {
		return election.Config{}, err
	}
	return election.Config{
		Node: c.NodeID, Peers: peers, Listen: c.Cluster.RaftListen, Dir: c.Cluster.DataDir,
		ElectionTimeout: c.Cluster.ElectionTimeout, WarnAfter: c.Expiry.StallAfter,
	}, nil
}

func (c Cluster) members() members.Config {
	return members.Config{Interval: c.Heartbeat, DeadAfter: c.DeadAfter, ForwardTimeout: c.ForwardTimeout, BusyTimeout: c.BusyTimeout}
}

func (c Config) validateCluster(problems *configErrors) {
	problems.addSection("cluster", c.Cluster.members().Validate())
	c.validateAdvertise(problems)
	c.Cluster.validateMaxFormat(problems)
	if c.Cluster.CAFile != "" && !c.TLS.On() {
		problems.add("cluster.ca_file", c.Cluster.CAFile, "empty unless tls.cert_file and tls.key_file are set")
	}
	if !c.Cluster.On() {
		return
	}
	ec, err := c.electionConfig()
	if err != nil {
		problems.errs = append(problems.errs, fmt.Errorf("cluster.peers: %w", err))
		return
	}
	if err := ec.Validate(); err != nil {
		problems.addSection("cluster", err)
		return
	}
	if !slices.Contains(c.Cluster.voters(), c.NodeID) {
		return // the rest concerns Raft
	}
	if c.Cluster.DataDir == "" {
		problems.add("cluster.data_dir", "", "a directory used only by this node")
	}
	addr := c.Cluster.RaftListen
	for _, p := range ec.Peers {
		if addr == "" && p.ID == c.NodeID {
			addr = p.Address
		}
	}
	host, _, err := net.SplitHostPort(addr)
	if err != nil {
		problems.add("cluster.raft_listen", addr, "host:port")
		return
	}
	if !isLoopback(host) && !c.Insecure && (!c.TLS.On() || c.Cluster.CAFile == "") {
		problems.add("cluster.raft_listen", addr, "a loopback address; for any other set tls.cert_file, tls.key_file and cluster.ca_file, or insecure: true if the network is already encrypted")
	}
}

// validateAdvertise checks cluster.advertise. It rejects "auto" with a wildcard listen address, because a peer that
// dials such an address reaches itself. It also rejects forwarding on a non-loopback address unless peers are
// authenticated or Insecure is set.
func (c Config) validateAdvertise(problems *configErrors) {
	advertise := c.Cluster.Advertise
	if advertise == "" {
		return
	}
	scheme := "http"
	if c.TLS.On() {
		scheme = "https"
	}
	host, _, err := net.SplitHostPort(c.Listen)
	if err != nil {
		return // validateAddress reports an invalid listen address
	}
	wildcard := host == "" || net.ParseIP(host).IsUnspecified()
	switch u, err := url.Parse(advertise); {
	case advertise == advertiseAuto && wildcard:
		problems.add("cluster.advertise", advertise, scheme+"://HOST:PORT, because listen is the wildcard address "+c.Listen)
	case advertise != advertiseAuto && (err != nil || u.Scheme != scheme || u.Host == "" || (u.Path != "" && u.Path != "/")):
		problems.add("cluster.advertise", advertise, scheme+"://HOST:PORT, auto, or empty")
	}
	if !isLoopback(host) && c.Cluster.CAFile == "" && !c.Insecure {
		problems.add("cluster.ca_file", "", "the nodes' CA, required if advertise is set and listen is not loopback; or insecure: true if the network already restricts access")
	}
}
