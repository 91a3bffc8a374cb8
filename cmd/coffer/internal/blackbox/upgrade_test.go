package blackbox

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

	"github.com/coffer-ledger/coffer/cmd/coffer/internal/storage"
	"github.com/coffer-ledger/coffer/ledger/kv/testengine"
	"github.com/coffer-ledger/coffer/ledger/store/schema"
	cofferv1 "github.com/coffer-ledger/coffer/proto/gen/coffer/v1"
	"github.com/coffer-ledger/coffer/rpc/client"
)

// oldRelease is a release that the drill starts from.
type oldRelease struct {
	name   string
	format int
	reads  int // the highest format, as its messages number it
}

// binary returns the path of the release's binary, or skips the test.
func (r oldRelease) binary(t *testing.T) string {
	t.Helper()
	name := "COFFER_TEST_BINARY_" + strings.ReplaceAll(r.name, ".", "")
	if os.Getenv(name) == "" {
		t.Skip(name + " names no binary")
	}
	return os.Getenv(name)
}

// refusal returns what the release says about a store of a later format.
func (r oldRelease) refusal(format int) string {
	return fmt.Sprintf("it has format %d, this version reads %d", format, r.reads)
}

var (
	release010 = oldRelease{"0.1.0", 1, 1}
	release020 = oldRelease{"0.2.0", 2, 1}
	release030 = oldRelease{"0.3.0", 3, 3}
	release040 = oldRelease{"0.4.0", 4, 4}
	release050 = oldRelease{"0.5.0", 5, 5}
	release060 = oldRelease{"0.6.0", 6, 6}
	release070 = oldRelease{"0.7.0", 7, 7}
	release080 = oldRelease{"0.8.0", 8, 8}
	release090 = oldRelease{"0.9.0", 9, 9}

	release0100 = oldRelease{"0.10.0", 10, 10}
)

// drill is a cluster of three nodes whose binaries are replaced under load.
type drill struct {
	*threeNodes
	old, current string // paths of the binaries
	logs         []*announced
	// outcomes maps each order of budget P to the state that it must reach. mu guards it.
	outcomes map[string]string
	// hasOrders is set once the nodes know priced lines. Payments and facts need them.
	hasOrders bool
	carts     *drillCarts   // nil if the old release has no priced lines
	wallets   *drillWallets // nil if the old release cannot merge wallets
}

// TestUpgradeDrill upgrades a cluster under load from each earlier release. ".ci/run drills" builds the old binaries.
func TestUpgradeDrill(t *testing.T) {
	t.Run(release020.name, func(t *testing.T) { runMigration(t, release020, release010) })
	for _, from := range []oldRelease{release030, release040, release050, release060, release070, release080, release090} {
		t.Run(from.name, func(t *testing.T) { runMigration(t, from) })
	}
	t.Run(release0100.name, func(t *testing.T) { runRollingUpgrade(t, release0100) })
}

// startDrill returns a cluster of an old release that is under load, and has work in flight.
func startDrill(t *testing.T, from oldRelease) *drill {
	t.Helper()
	d := newDrill(t, from.binary(t))
	d.fund(4)
	d.hasOrders = from.format >= release070.format
	if d.hasOrders {
		d.fundCarts()
	}
	if from.format >= release040.format {
		d.wallets = &drillWallets{}
	}

	d.startLoad()
	d.check(from.name+" on all nodes", d.old)
	return d
}

// runMigration stops the nodes of an old release, and migrates their store. That release and the earlier ones must then
// refuse the store.
func runMigration(t *testing.T, from oldRelease, earlier ...oldRelease) {
	t.Helper()
	d := startDrill(t, from)
	d.refused(d.current, "stop all nodes, and run "+filepath.Base(d.current)+" store migrate")
	fails(t, exitFailed, "is running at", "store", "migrate", "--store", d.place, "--silence", "3s")
	d.settle(d.old)

	d.terminate(d.nodes[0])
	d.terminate(d.nodes[1])
	d.kill(d.nodes[2]) // which leaves its heartbeat behind
	contains(t, must(t, "store", "migrate", "--store", d.place, "--silence", "1s"), "is migrated")
	checkAudit(t, must(t, "audit", "--store", d.place))
	for _, r := range append(earlier, from) {
		d.refused(r.binary(t), r.refusal(schema.OldestFormat))
	}

	for _, n := range d.nodes {
		d.start(n, d.current)
	}
	d.wantFormat(fmt.Sprint(schema.MaxFormat))
	d.finish()
}

// runRollingUpgrade goes from the last release to this version, back, and forward again, one node at a time.
func runRollingUpgrade(t *testing.T, from oldRelease) {
	t.Helper()
	d := startDrill(t, from)

	hold := fmt.Sprint("COFFER_CLUSTER_MAX_FORMAT=", from.format)
	for _, n := range d.nodes {
		d.replace(n, d.current, hold)
		d.check(n.id+" upgraded, format held", d.old, d.current)
	}
	d.wantFormat(fmt.Sprint(from.format, "; to raise it, remove cluster.max_format from these nodes: n1, n2, n3"))
	for _, n := range d.nodes {
		d.replace(n, d.old, hold)
		d.check(n.id+" rolled back", d.old, d.current)
	}
	for _, n := range d.nodes[:2] {
		d.replace(n, d.current)
		d.check(n.id+" upgraded", d.old, d.current)
	}
	d.wantFormat(fmt.Sprint(from.format, "; to raise it, upgrade these nodes: n3"))
	d.settle(d.old, d.current)
	for _, log := range d.logs {
		if strings.Contains(log.String(), "CORRUPT") {
			t.Errorf("a node logged CORRUPT:\n%s", log)
		}
	}

	d.raiseBehind(d.nodes[2])
	d.refused(d.old, from.refusal(schema.MaxFormat))
	d.start(d.nodes[2], d.current)
	d.finish()
}

// finish puts the upgraded cluster under load, and completes the work that has been in flight since the old release.
func (d *drill) finish() {
	d.Helper()
	d.waitConnected()
	d.hasOrders = true
	d.startLoad()
	d.check("format raised", d.current)
	d.settle(d.current)
	if d.wallets != nil {
		d.settleWallets()
	}
	if d.carts != nil {
		d.settleCarts()
		d.healthy(d.current)
	}
	d.end()
}

func (d *drill) startLoad() {
	d.stop.Store(false)
	d.load(1)
	if d.hasOrders {
		d.loadPayments(2)
	}
	if d.carts != nil {
		d.loadCarts()
	}
	if d.wallets != nil {
		d.loadWallets()
	}
}

func newDrill(t *testing.T, old string) *drill {
	t.Helper()
	d := &drill{old: old, current: os.Args[0], outcomes: map[string]string{}}
	// An unpaced load would grow the store faster than the audits between the steps can read it.
	d.threeNodes = &threeNodes{T: t, place: testengine.Shared(t), pace: 250 * time.Millisecond}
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
		d.start(n, d.old)
	}
	d.waitConnected()
	must(t, "campaign", "create", "P", "--currency", "BRL", "--buckets", "2", "--server", d.nodes[0].url)
	must(t, "campaign", "fund", "P", "--amount", "1000000.00", "--server", d.nodes[0].url)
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

func (d *drill) terminate(n *process) {
	d.Helper()
	d.signal(n, syscall.SIGTERM)
	err := n.cmd.Wait()
	if n.gone = true; err != nil {
		d.Fatalf("%s: %v:\n%s", n.id, err, n.cmd.Stderr)
	}
}

func (d *drill) replace(n *process, binary string, env ...string) {
	d.Helper()
	d.terminate(n)
	d.start(n, binary, env...)
	d.waitConnected()
}

// check audits the store with each binary while the load continues.
func (d *drill) check(stage string, auditors ...string) {
	d.Helper()
	d.more(40)
	settled := d.paymentOrders() + 20
	until(d.T, "more payments", func() bool { return d.Failed() || !d.hasOrders || d.paymentOrders() >= settled })
	if d.carts != nil {
		d.rotateCarts()
	}
	if d.wallets != nil {
		d.rotateWallets()
	}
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

// raiseBehind raises the format while an old node is paused. When that node resumes, it must exit without executing
// a command.
func (d *drill) raiseBehind(n *process) {
	d.Helper()
	d.signal(n, syscall.SIGSTOP)
	d.forget(n.id)
	d.wantFormat(fmt.Sprint(schema.MaxFormat))
	funded := make(chan error, 1)
	go func() {
		_, err := n.client.Load().FundBudget(d.Context(), &cofferv1.FundBudgetRequest{Budget: "B", AmountMinor: 1, Currency: "BRL", IdempotencyKey: "late"})
		funded <- err
	}()
	d.signal(n, syscall.SIGCONT)
	err := <-funded
	if err == nil {
		d.Error("an old node executed a command after the format was raised")
	}
	timeout := time.AfterFunc(patience, func() { _ = n.cmd.Process.Signal(syscall.SIGQUIT) }) // which prints its stacks
	exit := n.cmd.Wait()
	n.gone = true
	if hasExited := timeout.Stop(); !hasExited {
		d.Fatalf("the resumed node did not exit:\n%s", n.cmd.Stderr)
	}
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

// refused checks that a node of that binary does not start, and gives the reason.
func (d *drill) refused(binary, reason string) {
	d.Helper()
	ctx, cancel := context.WithTimeout(d.Context(), patience)
	defer cancel()
	out, err := d.command(ctx, binary, "serve", "--listen", "127.0.0.1:0").CombinedOutput()
	if exit := (*exec.ExitError)(nil); !errors.As(err, &exit) || exit.ExitCode() != exitFailed {
		d.Errorf("%s: %v, want exit code %d", binary, err, exitFailed)
	}
	contains(d.T, string(out), reason)
	d.Logf("%s: %s", filepath.Base(binary), out)
}
