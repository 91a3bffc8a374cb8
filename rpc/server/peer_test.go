package server

import (
	"context"
	"errors"
	"io"
	"net/http"
	"net/http/httptest"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/coffer-ledger/coffer/ledger"
	cofferv1 "github.com/coffer-ledger/coffer/proto/gen/coffer/v1"
	"github.com/coffer-ledger/coffer/rpc/client"
)

// peerServer starts a server that accepts forwarded commands.
func peerServer(t *testing.T, exec Executor, allow func(*http.Request) bool) string {
	t.Helper()
	deps := emptyDeps(t, &fakeExec{})
	deps.Peers = &Peers{Here: exec, Run: 5, Allow: allow}
	s, err := NewServer(DefaultConfig(), deps)
	if err != nil {
		t.Fatal(err)
	}
	return serveAsNode(t, s).URL
}

// serveAsNode starts a server with the protocols of a node without TLS.
func serveAsNode(t *testing.T, h http.Handler) *httptest.Server {
	t.Helper()
	srv := httptest.NewUnstartedServer(h)
	srv.Config.Protocols = new(http.Protocols)
	srv.Config.Protocols.SetHTTP1(true)
	srv.Config.Protocols.SetUnencryptedHTTP2(true)

	srv.Start()
	t.Cleanup(srv.Close)
	return srv
}

// A flooded node holds new connections back, so its peers must get by with the one that they have.
func TestPeerKeepsItsConnection(t *testing.T) {
	arrived := make(chan string)
	srv := serveAsNode(t, http.HandlerFunc(func(_ http.ResponseWriter, r *http.Request) {
		_, _ = io.Copy(io.Discard, r.Body)
		arrived <- r.RemoteAddr
		<-r.Context().Done()
	}))

	p := NewPeerClient("n1", nil)
	defer p.Close()

	call := func() (from string, giveUp func()) {
		ctx, cancel := context.WithCancel(t.Context())
		var caller sync.WaitGroup
		caller.Go(func() { _, _ = p.Forward(ctx, srv.URL, 5, nil) })

		return <-arrived, func() {
			cancel()
			caller.Wait()
		}
	}

	first, endFirst := call()
	beside, endBeside := call()
	endFirst()
	after, endAfter := call()
	endBeside()
	endAfter()

	if beside != first || after != first {
		t.Errorf("the calls came from %s, %s and %s, want one connection", first, beside, after)
	}
}

func TestPeerClient(t *testing.T) {
	exec := &fakeExec{do: func(c ledger.Command) (ledger.Result, error) {
		if c.Key.Order == "bad" {
			return ledger.Result{}, &ledger.Rejection{Code: ledger.Fenced, Field: "term", Value: "3", Limit: "4", Message: "old", Cause: errors.New("secret")}
		}
		return accepted(c), nil
	}}
	var allowed bool
	url := peerServer(t, exec, func(*http.Request) bool { return allowed })
	p := NewPeerClient("n1", nil)
	defer p.Close()
	cmds := []ledger.Command{
		{Op: ledger.OpExpire, Key: ledger.OrderKey{Tenant: "shop", Order: "o", Benefit: "b"}, Attempt: 2, Term: 7, Correlation: "trace"},
		{Op: ledger.OpExpire, Key: ledger.OrderKey{Tenant: "other", Order: "bad", Benefit: "b"}, Attempt: 1},
	}
	if _, err := p.Forward(t.Context(), url, 5, cmds); err == nil || len(exec.commands()) != 0 {
		t.Errorf("a stranger's commands: %v, %d ran", err, len(exec.commands()))
	}
	allowed = true
	// The node at an address may use another store, where the commands would be applied to the wrong ledger.
	for _, run := range []uint64{0, 6} {
		if _, err := p.Forward(t.Context(), url, run, cmds); err == nil || !strings.Contains(err.Error(), "does not identify the node at this address") || len(exec.commands()) != 0 {
			t.Errorf("commands for another node, %d: %v, %d ran", run, err, len(exec.commands()))
		}
	}
	for _, op := range []ledger.Op{ledger.OpMove, ledger.OpReshard, ledger.OpFund, ledger.OpFreeze} {
		if _, err := p.Forward(t.Context(), url, 5, append(cmds[:1:1], ledger.Command{Op: op})); err == nil || len(exec.commands()) != 0 {
			t.Errorf("a forwarded %s: %v, %d ran", op, err, len(exec.commands()))
		}
	}
	got, err := p.Forward(t.Context(), url, 5, cmds)
	if err != nil {
		t.Fatal(err)
	}
	if !same(exec.commands(), cmds) {
		t.Errorf("ran %+v, want %+v", exec.commands(), cmds)
	}
	if want := accepted(cmds[0]); !same(got[0].Result, want) || got[0].Err != nil {
		t.Errorf("reply %+v, want %+v", got[0], want)
	}
	want := &ledger.Rejection{Code: ledger.Fenced, Field: "term", Value: "3", Limit: "4", Message: "old"}
	if !same(got[1].Err, want) {
		t.Errorf("reply %+v, want %+v", got[1].Err, want)
	}
	many := make([]ledger.Command, maxForwarded+1)
	if _, err := p.Forward(t.Context(), url, 5, many); err == nil || !strings.Contains(err.Error(), "exceeds the maximum count") {
		t.Errorf("%d commands: %v", len(many), err)
	}
	// A server without peers has no such service, and the API does not list it.
	w := newEnv(t)
	if _, err := p.Forward(t.Context(), w.url, 5, cmds); err == nil {
		t.Error("a node that shares nothing takes commands of others")
	}
	for _, s := range services {
		if strings.Contains(s, "ClusterService") {
			t.Errorf("%s is listed", s)
		}
	}
}

// namedNode is a node without a cluster.
type namedNode struct {
	Node
	id string
}

func (n namedNode) Cluster(context.Context) (ClusterStatus, error) {
	return ClusterStatus{NodeID: n.id}, nil
}

type fakeCluster struct {
	Node
	asked []string
}

func (*fakeCluster) Cluster(context.Context) (ClusterStatus, error) {
	return ClusterStatus{
		NodeID: "n1", Term: 9, Leader: "n2", OldestOverdue: 1500 * time.Millisecond,
		Nodes: []ClusterNode{{NodeID: "n2", Address: "http://n2", Live: true, Draining: true, LeadsTerm: 9, Buckets: 5, LastSeen: time.Second}},
	}, nil
}

func (f *fakeCluster) Drain(_ context.Context, node string, undo bool) (ClusterNode, error) {
	if node != "n2" {
		return ClusterNode{}, NodeMissing(node)
	}
	if undo {
		node = "undo " + node
	}
	f.asked = append(f.asked, node)
	return ClusterNode{NodeID: "n2"}, nil
}

func (f *fakeCluster) GoLive(context.Context, bool) (bool, error) { return true, nil }

// contendedAt reports the command with that index as contended.
type contendedAt struct {
	Executor
	index int
}

func (e contendedAt) DoAll(ctx context.Context, cmds []ledger.Command) []ledger.Reply {
	replies := e.Executor.DoAll(ctx, cmds)
	replies[e.index].Contended = true
	return replies
}

func TestPeerReportsContention(t *testing.T) {
	url := peerServer(t, contendedAt{&fakeExec{}, 1}, nil)
	p := NewPeerClient("n1", nil)
	defer p.Close()

	expire := ledger.Command{Op: ledger.OpExpire, Key: ledger.OrderKey{Tenant: "shop", Order: "o", Benefit: "b"}, Attempt: 1}
	replies, err := p.Forward(t.Context(), url, 5, []ledger.Command{expire, expire, expire})
	if err != nil {
		t.Fatal(err)
	}
	for i, r := range replies {
		if want := i == 1; r.Contended != want {
			t.Errorf("reply %d is contended: %v, want %v", i, r.Contended, want)
		}
	}
}

func TestClusterStatus(t *testing.T) {
	deps := emptyDeps(t, &fakeExec{})
	f := &fakeCluster{Node: deps.Node}
	deps.Node = f
	for _, withCluster := range []bool{true, false} {
		if !withCluster {
			deps.Node = namedNode{f.Node, "lone"}
		}
		s, err := NewServer(DefaultConfig(), deps)
		if err != nil {
			t.Fatal(err)
		}
		srv := httptest.NewServer(s)
		c := client.New(srv.URL)
		got, err := c.GetCluster(t.Context())
		if err != nil {
			t.Fatal(err)
		}
		_, missing := c.DrainNode(t.Context(), "n9", false)
		if client.ReasonOf(missing) != ledger.NodeNotFound {
			t.Errorf("draining a node that is not there: %v", missing)
		}
		if !withCluster {
			if got.GetNodeId() != "lone" || len(got.GetNodes()) != 0 {
				t.Errorf("alone: %v", got)
			}
		} else if n := got.GetNodes()[0]; got.GetTerm() != 9 || got.GetLeader() != "n2" || got.GetOldestOverdueSeconds() != 1.5 ||
			n.GetNodeId() != "n2" || n.GetAddress() != "http://n2" || !n.GetLive() || !n.GetDraining() || n.GetLeadsTerm() != 9 || n.GetBuckets() != 5 || n.GetLastSeenSeconds() != 1 {
			t.Errorf("cluster %v", got)
		}
		if withCluster {
			for _, undo := range []bool{false, true} {
				var res *cofferv1.DrainNodeResponse
				if res, err = c.DrainNode(t.Context(), "n2", undo); err != nil || res.GetNode().GetNodeId() != "n2" {
					t.Errorf("drain: %v, %v", res, err)
				}
			}
			if !same(f.asked, []string{"n2", "undo n2"}) {
				t.Errorf("asked %q", f.asked)
			}
		}
		c.Close()
		srv.Close()
	}
}
