package election

import (
	"crypto/tls"
	"errors"
	"fmt"
	"io"
	"math"
	"net"
	"os"
	"path/filepath"
	"strconv"
	"strings"
	"time"

	"github.com/hashicorp/raft"
	"github.com/rs/zerolog"

	"github.com/coffer-ledger/coffer/internal/bounds"
	"github.com/coffer-ledger/coffer/ledger"
)

// MaxPeers is the maximum number of peers in a cluster.
const MaxPeers = 15

// Peer is a node that takes part in elections.
type Peer struct {
	ID string
	// Address is the host:port at which other peers reach this peer's Raft listener.
	Address string
}

// ParsePeers parses a list such as "n1=host:port,n2=host:port".
func ParsePeers(s string) ([]Peer, error) {
	var out []Peer
	seen := map[string]bool{} // IDs, and addresses prefixed with "=" so that they cannot collide with IDs
	for part := range strings.SplitSeq(s, ",") {
		id, addr, ok := strings.Cut(strings.TrimSpace(part), "=")
		host, port, err := net.SplitHostPort(addr)
		if _, perr := strconv.ParseUint(port, 10, 16); !ok || err != nil || perr != nil || host == "" {
			return nil, fmt.Errorf("peer %.80q is not ID=HOST:PORT", part)
		}
		if id == "" || len(id) > ledger.MaxIDBytes {
			return nil, fmt.Errorf("peer %.80q has an id of %d bytes (allowed: 1 to %d)", part, len(id), ledger.MaxIDBytes)
		}
		if seen[id] || seen["="+addr] {
			return nil, fmt.Errorf("peer %.80q has the same id or address as another peer", part)
		}
		seen[id], seen["="+addr] = true, true
		out = append(out, Peer{id, addr})
	}
	return out, nil
}

// Config configures a Raft elector.
type Config struct {
	// Node is this node's ID. The node votes only if it is in Peers.
	Node  string
	Peers []Peer
	// Listen is Raft's listen address. Empty means this node's address in Peers.
	Listen string
	// Dir is the directory of the Raft log.
	Dir string
	// ElectionTimeout is how long peers wait for the leader before starting an election.
	ElectionTimeout time.Duration
	// WarnAfter is how long this node may see no leader before it logs a warning. Zero disables the warning.
	WarnAfter time.Duration
	// TLS, if not nil, configures mutual TLS between peers.
	TLS *tls.Config
}

// Validate reports every field that is out of range.
func (c Config) Validate() error {
	errs := []error{bounds.Check("election_timeout", c.ElectionTimeout, 50*time.Millisecond, time.Minute)}
	if c.Node == "" || len(c.Peers) == 0 {
		errs = append(errs, errors.New("peers or this node's id is empty (allowed: an id and at least one peer)"))
	}
	for _, p := range c.Peers {
		misspelled := !c.votes() && p.Address == c.Listen
		if misspelled {
			errs = append(errs, fmt.Errorf("peers does not include this node, %q, but lists its Raft address under %q (allowed: the same id in both)", c.Node, p.ID))
		}
	}
	if n := len(c.Peers); n > MaxPeers {
		errs = append(errs, fmt.Errorf("peers has %d nodes (allowed: up to %d)", n, MaxPeers))
	}
	return errors.Join(errs...)
}

// votes reports whether this node is among the peers.
func (c Config) votes() bool { return c.self().ID != "" }

// self returns this node's entry in c.Peers, or the zero Peer if there is none.
func (c Config) self() Peer {
	for _, p := range c.Peers {
		if p.ID == c.Node {
			return p
		}
	}
	return Peer{}
}

// raftConfig returns the configuration for the Raft library.
func (c Config) raftConfig(log io.Writer) *raft.Config {
	r := raft.DefaultConfig()
	r.LocalID = raft.ServerID(c.Node)
	r.HeartbeatTimeout, r.ElectionTimeout, r.LeaderLeaseTimeout = c.ElectionTimeout, c.ElectionTimeout, c.ElectionTimeout/2
	r.CommitTimeout = min(r.CommitTimeout, c.ElectionTimeout/10)
	r.SnapshotThreshold = math.MaxUint64 // there is no state to snapshot
	r.SnapshotInterval = time.Hour
	r.LogOutput, r.LogLevel, r.NoLegacyTelemetry = log, "WARN", true
	return r
}

// open opens the Raft log and starts the listener.
func (c Config) open(log zerolog.Logger) (Parts, error) {
	if err := os.MkdirAll(c.Dir, 0o700); err != nil {
		return Parts{}, fmt.Errorf("create raft directory: %w", err)
	}
	db, err := openLog(filepath.Join(c.Dir, "raft.db"), log)
	if err != nil {
		return Parts{}, fmt.Errorf("open raft log in %s: %w", c.Dir, err)
	}
	layer, err := c.listen()
	if err != nil {
		return Parts{}, errors.Join(err, db.Close())
	}
	t := raft.NewNetworkTransport(layer, 3, 2*c.ElectionTimeout, io.Discard)
	return Parts{Transport: unpipelined{t}, Logs: db, Stable: db, Close: func() error { return errors.Join(t.Close(), db.Close()) }}, nil
}
