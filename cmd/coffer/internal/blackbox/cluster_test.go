package blackbox

import (
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/coffer-ledger/coffer/ledger/kv/testengine"
)

func TestClusterCommands(t *testing.T) {
	t.Parallel()
	testengine.OnlyEmbedded(t, "it opens a directory")
	s := serveEnv(t, t.TempDir(), []string{"COFFER_CLUSTER_ADVERTISE=auto", "COFFER_CLUSTER_HEARTBEAT=20ms"}, "--node-id", "n1")
	until(t, "the node to be there and lead", func() bool {
		return strings.Contains(s.cli(t, "cluster", "status"), "term 1")
	})
	until(t, "the node to be live", func() bool { return strings.Contains(s.cli(t, "cluster", "status"), "live") })
	contains(t, s.cli(t, "cluster", "status"), "n1, in term 1", "overdue  0s", s.url)
	contains(t, s.cli(t, "cluster", "drain", "n1"), "node n1 is handing over its buckets")
	type status struct {
		NodeID, Leader, Term string
		Nodes                []struct {
			NodeID, Address string
			Live, Draining  bool
		}
	}
	until(t, "the node to drain", func() bool {
		st := decode[status](t, s.cli(t, "cluster", "status", "--json"))
		return st.NodeID == "n1" && st.Leader == "n1" && st.Term == "1" && len(st.Nodes) == 1 && st.Nodes[0].Draining
	})
	contains(t, s.cli(t, "cluster", "status"), "draining")
	// A drained node keeps serving if it is the only one.
	s.cli(t, "campaign", "create", "B", "--currency", "BRL")
	contains(t, s.cli(t, "cluster", "drain", "n1", "--undo"), "can own buckets again")
	until(t, "the drain to end", func() bool {
		return !decode[status](t, s.cli(t, "cluster", "status", "--json")).Nodes[0].Draining
	})
	fails(t, exitFailed, "NODE_NOT_FOUND: node_id \"n9\" is not a node of this cluster; coffer cluster status lists the nodes", "cluster", "drain", "n9", "--server", s.url)

	file := filepath.Join(t.TempDir(), "coffer.yaml")
	if err := os.WriteFile(file, []byte("cluster:\n  peers: n1=127.0.0.1:1\n"), 0o600); err != nil {
		t.Fatal(err)
	}
	lone := serve(t, t.TempDir())
	if status := lone.cli(t, "cluster", "status"); strings.Contains(status, "cluster.advertise") {
		t.Errorf("an embedded node is told to share its buckets:\n%s", status)
	}
	fails(t, exitUsage, "cluster.peers is set and the store is embedded:", "serve", "--store", t.TempDir(), "--node-id", "n1", "--config", file)
}
