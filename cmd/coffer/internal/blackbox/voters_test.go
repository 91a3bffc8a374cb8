package blackbox

import (
	"testing"

	"github.com/coffer-ledger/coffer/cmd/coffer/internal/nodecmd"
	cofferv1 "github.com/coffer-ledger/coffer/proto/gen/coffer/v1"
)

func TestAbsentVotersAreMarked(t *testing.T) {
	res := &cofferv1.GetClusterResponse{Voters: []string{"n1", "n2", "n3"}}
	if got, want := nodecmd.Voters(res), "n1, n2, n3"; got != want {
		t.Errorf("without a list of nodes: %q, want %q", got, want)
	}

	res.Nodes = []*cofferv1.ClusterNode{{NodeId: "n1", Live: true}, {NodeId: "n2"}, {NodeId: "m3", Live: true}}
	if got, want := nodecmd.Voters(res), "n1, n2 (absent), n3 (absent)"; got != want {
		t.Errorf("got %q, want %q", got, want)
	}
}
