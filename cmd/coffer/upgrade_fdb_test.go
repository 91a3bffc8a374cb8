//go:build fdb

package main

import (
	"context"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/coffer-ledger/coffer/cmd/coffer/storage"
	cofferv1 "github.com/coffer-ledger/coffer/proto/gen/coffer/v1"
	"github.com/coffer-ledger/coffer/rpc/client"
)

// drill is a cluster of three nodes whose binaries are replaced under load.
type drill struct {
	*threeNodes
	v010, v020, current string // paths of the binaries
	logs                []*announced
	// outcomes maps each order of budget P to the state that it must reach. mu guards it.
	outcomes map[string]string
}

// TestUpgradeDrill takes a cluster under load from release 0.2.0 to this version, back, and
// forward again, one node at a time. CONTRIBUTING.md says how to build the old binaries.
func TestUpgradeDrill(t *testing.T) {
	d := newDrill(t)
	d.fund(4)
	d.load(1)
	d.loadPayments(2)
	d.check("0.2.0 on all nodes", d.v020)

	for _, n := range d.nodes {
		d.replace(n, d.current, holdFormat...)
		d.check(n.id+" upgraded, format held", d.v020, d.current)
	}
	d.wantFormat("2; to raise it, remove cluster.max_format from these nodes: n1, n2, n3")
	for _, n := range d.nodes {
		d.replace(n, d.v020, holdFormat...) // 0.2.0 only warns about the variable
		d.check(n.id+" rolled back", d.v020, d.current)
	}
	for _, n := range d.nodes[:2] {
		d.replace(n, d.current)
		d.check(n.id+" upgraded", d.v020, d.current)
	}
	d.wantFormat("2; to raise it, upgrade these nodes: n3")
	d.settle(d.v020, d.current)
	for _, log := range d.logs {
		if strings.Contains(log.String(), "CORRUPT") {
			t.Errorf("a node logged CORRUPT:\n%s", log)
		}
	}

	d.raiseBehind(d.nodes[2])
	d.refused(d.v020)
	d.refused(d.v010)
	d.start(d.nodes[2], d.current)
	d.waitConnected()
	d.stop.Store(false)
	d.load(1)
	d.loadPayments(2)
	d.check("format raised", d.current)
	d.settle(d.current)
	d.end()
}

func newDrill(t *testing.T) *drill {
	t.Helper()
	d := &drill{v010: os.Getenv("COFFER_TEST_BINARY_010"), v020: os.Getenv("COFFER_TEST_BINARY_020"), current: os.Args[0], outcomes: map[string]string{}}
	if d.v010 == "" || d.v020 == "" {
		t.Skip("COFFER_TEST_BINARY_010 and COFFER_TEST_BINARY_020 name no binaries")
	}
	// An unpaced load would grow the store faster than the audits between the steps can read it.
	d.threeNodes = &threeNodes{T: t, place: onCluster(t), pace: 250 * time.Millisecond}
	var peers []string
	for i := range d.nodes {
		d.nodes[i] = &process{id: fmt.Sprint("n", i+1), gone: true}
		peers = append(peers, d.nodes[i].id+"="+freePort(t))
	}
	dir := t.TempDir()
	t.Cleanup(func() {
		d.stop.Store(true)
		for _, n := range d.nodes {
			if !n.gone {
				d.kill(n)
			}
		}
		d.wg.Wait()
	})
	for _, n := range d.nodes {
		n.env = []string{
			"COFFER_NODE_ID=" + n.id, "COFFER_CLUSTER_PEERS=" + strings.Join(peers, ","), "COFFER_CLUSTER_DATA_DIR=" + filepath.Join(dir, n.id),
			"COFFER_CLUSTER_ADVERTISE=auto", "COFFER_CLUSTER_HEARTBEAT=250ms",
			// The leader's checks run often, so that each version checks what the other one wrote.
			"COFFER_INTEGRITY_INTERVAL=500ms", "COFFER_RECONCILE_INTERVAL=500ms", "COFFER_RECONCILE_GRACE=10s", "COFFER_FACTS_RETRY_MAX=2s",
		}
		d.start(n, d.v020)
	}
	d.waitConnected()
	must(t, "budget", "create", "P", "--currency", "BRL", "--buckets", "2", "--server", d.nodes[0].url)
	must(t, "budget", "fund", "P", "--amount", "1000000.00", "--server", d.nodes[0].url)
	return d
}

func (d *drill) command(ctx context.Context, binary string, args ...string) *exec.Cmd {
	cmd := exec.CommandContext(ctx, binary, append(args, "--store", d.place)...)
	cmd.Env = os.Environ()
	if binary == d.current {
		cmd.Env = append(cmd.Env, childEnv+"=1")
	}
	return cmd
}

func (d *drill) start(n *process, binary string, env ...string) {
	d.Helper()
	log := newAnnounced()
	n.cmd = d.command(context.Background(), binary, "serve", "--listen", "127.0.0.1:0", "--log-format", "json")
	n.cmd.Env = append(append(n.cmd.Env, n.env...), env...)
	n.cmd.Stderr = log
	if err := n.cmd.Start(); err != nil {
		d.Fatal(err)
	}
	n.gone, d.logs = false, append(d.logs, log)
	select {
	case n.url = <-log.url:
	case <-time.After(patience):
		d.Fatalf("%s did not start:\n%s", n.id, log)
	}
	c := client.New(n.url, client.WithMaxAttempts(1), client.WithAttemptTimeout(10*time.Second))
	d.Cleanup(c.Close)
	n.client.Store(c)
}

func (d *drill) signal(n *process, s syscall.Signal) {
	d.Helper()
	if err := n.cmd.Process.Signal(s); err != nil {
		d.Fatal(err)
	}
}

func (d *drill) replace(n *process, binary string, env ...string) {
	d.Helper()
	d.signal(n, syscall.SIGTERM)
	err := n.cmd.Wait()
	if n.gone = true; err != nil {
		d.Fatalf("%s: %v:\n%s", n.id, err, n.cmd.Stderr)
	}
	d.start(n, binary, env...)
	d.waitConnected()
}

// check audits the store with each binary while the load continues.
func (d *drill) check(stage string, auditors ...string) {
	d.Helper()
	d.more(40)
	settled := d.paymentOrders() + 20
	until(d.T, "more payments", func() bool { return d.Failed() || d.paymentOrders() >= settled })
	d.healthy(auditors...)
	leader, _ := d.leader(d.nodes[0], 0)
	d.Logf("%s: %d orders, %d with payments or facts; %s leads", stage, d.done.Load(), d.paymentOrders(), leader.id)
}

// healthy requires passing audits, open budgets and no case.
func (d *drill) healthy(auditors ...string) {
	d.Helper()
	for _, binary := range auditors {
		out, err := d.command(d.Context(), binary, "audit").Output()
		if err != nil {
			d.Fatalf("audit by %s: %v:\n%s", binary, err, out)
		}
		checkAudit(d.T, string(out))
	}
	c := d.nodes[0].client.Load()
	for _, budget := range []string{"B", "P"} {
		if b, err := c.GetBudget(d.Context(), budget); err != nil || b.GetBudget().GetState() != cofferv1.BudgetState_BUDGET_STATE_OPEN {
			d.Errorf("budget %s: %v, %v", budget, b, err)
		}
	}
	if res, err := c.ListCases(d.Context(), &cofferv1.ListCasesRequest{}); err != nil || len(res.GetCases()) > 0 {
		d.Errorf("cases: %v, %v", res, err)
	}
	if d.Failed() {
		d.FailNow()
	}
}

func (d *drill) wantFormat(want string) {
	d.Helper()
	until(d.T, "format "+want, func() bool {
		return strings.Contains(must(d.T, "cluster", "status", "--server", d.nodes[0].url), "format   "+want+"\n")
	})
}

// raiseBehind raises the format while a 0.2.0 node is paused. When that node resumes, it must exit without executing
// a command.
func (d *drill) raiseBehind(n *process) {
	d.Helper()
	d.signal(n, syscall.SIGSTOP)
	d.forget(n.id)
	d.wantFormat("3")
	funded := make(chan error, 1)
	go func() {
		_, err := n.client.Load().FundBudget(d.Context(), &cofferv1.FundBudgetRequest{Budget: "B", AmountMinor: 1, Currency: "BRL", IdempotencyKey: "late"})
		funded <- err
	}()
	d.signal(n, syscall.SIGCONT)
	err := <-funded
	if err == nil {
		d.Error("a node of 0.2.0 executed a command on a store of format 3")
	}
	timeout := time.AfterFunc(patience, func() { _ = n.cmd.Process.Kill() })
	defer timeout.Stop()
	exit := n.cmd.Wait()
	n.gone = true
	contains(d.T, fmt.Sprint(n.cmd.Stderr), "the store's format was raised: upgrade this node")
	d.Logf("the resumed node answered %q and ended with %v", err, exit)
}

// forget removes a node's heartbeat, as the other nodes do after ten minutes of silence.
func (d *drill) forget(node string) {
	d.Helper()
	loc, err := storage.Parse(d.place)
	if err != nil {
		d.Fatal(err)
	}
	st, engine, err := loc.OpenLedger(d.Context(), false)
	if err != nil {
		d.Fatal(err)
	}
	defer engine.Close()
	until(d.T, "the heartbeat to go", func() bool {
		all, _, err := st.Cluster.Members(d.Context())
		for _, m := range all {
			if m.Node == node {
				_ = st.Cluster.Forget(d.Context(), m) // a failure shows in the next poll
				return false
			}
		}
		return err == nil
	})
}

func (d *drill) refused(binary string) {
	d.Helper()
	ctx, cancel := context.WithTimeout(d.Context(), patience)
	defer cancel()
	out, err := d.command(ctx, binary, "serve", "--listen", "127.0.0.1:0").CombinedOutput()
	if exit := (*exec.ExitError)(nil); !errors.As(err, &exit) || exit.ExitCode() != exitFailed {
		d.Errorf("%s: %v, want exit code %d", binary, err, exitFailed)
	}
	contains(d.T, string(out), "it has format 3, this version reads 1")
	d.Logf("%s: %s", filepath.Base(binary), out)
}
