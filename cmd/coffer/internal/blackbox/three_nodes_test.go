package blackbox

import (
	"cmp"
	"context"
	"fmt"
	"math/rand/v2"
	"net"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"sync"
	"sync/atomic"
	"syscall"
	"testing"
	"time"

	"google.golang.org/protobuf/types/known/durationpb"

	"github.com/coffer-ledger/coffer/cmd/coffer/internal/display"
	"github.com/coffer-ledger/coffer/ledger"
	"github.com/coffer-ledger/coffer/ledger/kv/testengine"
	cofferv1 "github.com/coffer-ledger/coffer/proto/gen/coffer/v1"
	"github.com/coffer-ledger/coffer/rpc/client"
)

// process is one of the three nodes, running as a subprocess.
type process struct {
	id      string
	machine machine
	url     string
	env     []string
	cmd     *exec.Cmd
	client  atomic.Pointer[client.Client]
	gone    bool
}

// threeNodes is a group of three nodes that elect a leader and share buckets on one store.
type threeNodes struct {
	*testing.T
	place string
	nodes [3]*process
	pace  time.Duration // each caller's pause between orders

	next, done atomic.Int64
	stop       atomic.Bool
	wg         sync.WaitGroup
	mu         sync.Mutex
	paid, held []string

	checkouts       checkoutLoad
	checkoutCallers int64
	checkoutsDone   atomic.Int64
}

// freePort returns a free port below the ephemeral range.
func freePort(t *testing.T) string {
	t.Helper()
	for range 1000 {
		at := fmt.Sprint("127.0.0.1:", 20000+rand.IntN(12000))
		if ln, err := net.Listen("tcp", at); err == nil {
			_ = ln.Close()
			return at
		}
	}
	t.Fatal("no port is free")
	return ""
}

// startThree starts the nodes on the given machines, or else on loopback.
func startThree(t *testing.T, place, advertise string, machines ...machine) *threeNodes {
	t.Helper()
	w := &threeNodes{T: t, place: place}
	dir := t.TempDir()
	var peers []string
	for i := range w.nodes {
		w.nodes[i] = &process{id: fmt.Sprint("n", i+1)}
		raft := freePort(t)
		if machines != nil {
			w.nodes[i].machine, raft = machines[i], machines[i].ip+":7421"
		}
		peers = append(peers, w.nodes[i].id+"="+raft)
	}
	for _, n := range w.nodes {
		n.env = []string{
			"COFFER_NODE_ID=" + n.id, "COFFER_CLUSTER_PEERS=" + strings.Join(peers, ","), "COFFER_CLUSTER_DATA_DIR=" + filepath.Join(dir, n.id),
			"COFFER_CLUSTER_ADVERTISE=" + advertise, "COFFER_CLUSTER_HEARTBEAT=200ms", "COFFER_CLUSTER_DEAD_AFTER=2s",
			fmt.Sprint("COFFER_INSECURE=", machines != nil),
		}
		w.run(n)
	}
	t.Cleanup(func() {
		for _, n := range w.nodes {
			if !n.gone {
				_ = n.cmd.Process.Kill()
				_ = n.cmd.Wait()
			}
			if t.Failed() {
				log := fmt.Sprint(n.cmd.Stderr)
				t.Logf("the log of %s ends with:\n%s", n.id, log[max(0, len(log)-4000):])
			}
		}
	})
	w.waitConnected()
	return w
}

// run starts or restarts a node. COFFER_TEST_BINARY_N1 selects another release for the node n1.
func (w *threeNodes) run(n *process) {
	w.Helper()
	listen := cmp.Or(n.machine.ip, "127.0.0.1") + ":0"
	binary := cmp.Or(os.Getenv("COFFER_TEST_BINARY_"+strings.ToUpper(n.id)), os.Args[0])
	args := n.machine.command(binary, "serve", "--listen", listen, "--store", w.place, "--log-format", "json")
	n.cmd, n.url = startChild(w.T, args, n.env)
	n.gone = false
	n.client.Store(client.New(n.url, client.WithMaxAttempts(1), client.WithAttemptTimeout(2*time.Second)))
}

// waitConnected waits until all nodes see each other.
func (w *threeNodes) waitConnected() {
	w.Helper()
	for _, n := range w.nodes {
		until(w.T, n.id+" to see three live nodes", func() bool {
			st, err := n.client.Load().GetCluster(context.Background())
			live := 0
			for _, o := range st.GetNodes() {
				if o.GetLive() {
					live++
				}
			}
			return err == nil && live == 3
		})
	}
}

// leader waits until the node by reports a leader in a term greater than above.
func (w *threeNodes) leader(by *process, above uint64) (*process, uint64) {
	w.Helper()
	var st *cofferv1.GetClusterResponse
	until(w.T, "a leader", func() bool {
		var err error
		st, err = by.client.Load().GetCluster(context.Background())
		return err == nil && st.GetTerm() > above
	})
	for _, n := range w.nodes {
		if n.id == st.GetLeader() {
			return n, st.GetTerm()
		}
	}
	w.Fatalf("the leader is %q", st.GetLeader())
	return nil, 0
}

// other returns a node that is not among the given ones.
func (w *threeNodes) other(than ...*process) *process {
	for _, n := range w.nodes {
		free := true
		for _, o := range than {
			free = free && n != o
		}
		if free {
			return n
		}
	}
	return nil
}

// kill sends SIGKILL to a node.
func (w *threeNodes) kill(n *process) {
	w.Helper()
	if err := n.cmd.Process.Kill(); err != nil {
		w.Fatal(err)
	}
	_ = n.cmd.Wait()
	n.gone = true
}

// load sends orders until end is called, retrying each on the nodes in turn until it is acknowledged. One order in
// eight is left to expire.
func (w *threeNodes) load(callers int) {
	for range callers {
		w.wg.Go(func() {
			for !w.stop.Load() {
				w.order(int(w.next.Add(1)))
				time.Sleep(w.pace)
			}
		})
	}
}

func (w *threeNodes) order(i int) {
	w.orderThrough(i, func(n *process) *client.Client { return n.client.Load() })
}

// resend sends an order that a restored store accepts before it is live.
func (w *threeNodes) resend(i int) {
	clients := map[*process]*client.Client{}
	for _, n := range w.nodes {
		clients[n] = client.New(n.url, client.WithResent(), client.WithMaxAttempts(1), client.WithAttemptTimeout(2*time.Second))
	}

	w.orderThrough(i, func(n *process) *client.Client { return clients[n] })
	for _, c := range clients {
		c.Close()
	}
}

func (w *threeNodes) orderThrough(i int, clientOf func(*process) *client.Client) {
	id := fmt.Sprint("o", i)
	ttl, commit := time.Hour, true
	if i%8 == 0 {
		ttl, commit = time.Second, false
	}
	for try := i; ; try++ {
		c := clientOf(w.nodes[try%3])
		_, err := c.Reserve(context.Background(), &cofferv1.ReserveRequest{OrderId: id, BenefitKey: "b", Budget: "B", AmountMinor: 100, Currency: "BRL", Ttl: durationpb.New(ttl)})
		if err == nil && commit {
			_, err = c.Commit(context.Background(), &cofferv1.CommitRequest{OrderId: id, BenefitKey: "b", Budget: "B"})
		}
		if err == nil {
			break
		}
		if c := client.ReasonOf(err).Info().Class; client.ReasonOf(err) != "" && c != ledger.ClassRetry && c != ledger.ClassUnknown {
			w.Errorf("order %s: %v", id, err)
			return
		}
		if try > i+1000 || w.Context().Err() != nil {
			w.Errorf("order %s: no node takes it: %v", id, err)
			return
		}
		time.Sleep(10 * time.Millisecond)
	}
	w.mu.Lock()
	defer w.mu.Unlock()
	if commit {
		w.paid = append(w.paid, id)
	} else {
		w.held = append(w.held, id)
	}
	w.done.Add(1)
}

// loadCheckouts is like load, with whole checkouts.
func (w *threeNodes) loadCheckouts(callers int) {
	w.Helper()
	prepareCheckouts(w.T, w.nodes[0].url)
	w.checkoutCallers = int64(callers)
	for caller := range callers {
		w.wg.Go(func() {
			for i := caller; !w.stop.Load(); i++ {
				o := w.checkouts.begin()
				if err := w.retry(i, o.run); err != nil {
					w.Errorf("order %s, call %d: %v", o.id, o.acknowledged+1, err)
					return
				}
				w.checkoutsDone.Add(1)
				time.Sleep(w.pace)
			}
		})
	}
}

// more waits for n more acknowledged orders and, if checkouts are being sent, for one that began after this call.
func (w *threeNodes) more(n int64) {
	w.Helper()
	want := w.done.Load() + n
	begun := w.checkoutsDone.Load() + w.checkoutCallers
	until(w.T, fmt.Sprint(n, " more orders"), func() bool { return w.done.Load() >= want })
	until(w.T, "another checkout", func() bool { return w.checkoutCallers == 0 || w.checkoutsDone.Load() > begun })
}

func (w *threeNodes) fund(buckets uint32) {
	w.Helper()
	c := w.nodes[0].client.Load()
	if _, err := c.CreateBudget(w.Context(), &cofferv1.CreateBudgetRequest{Budget: "B", Currency: "BRL", Buckets: buckets}); err != nil {
		w.Fatal(err)
	}
	if _, err := c.FundBudget(w.Context(), &cofferv1.FundBudgetRequest{Budget: "B", AmountMinor: 1e9, Currency: "BRL", IdempotencyKey: "k"}); err != nil {
		w.Fatal(err)
	}
}

// Three live processes that cannot reach each other each execute their own requests, even on one hot bucket, and the
// store keeps the ledger consistent.
func TestThreeProcessesApartOnOneCluster(t *testing.T) {
	place := testengine.Shared(t)
	w := startThree(t, place, "http://127.0.0.1:1") // nothing listens there
	w.fund(1)
	start := time.Now()
	w.load(12)
	w.more(400)
	took := time.Since(start)
	var ran, forwarded, conflicts, commits float64
	for _, n := range w.nodes {
		ran += metricValue(t, n.url, "coffer_forwarded_ran_here_total")
		forwarded += metricValue(t, n.url, "coffer_forwarded_commands_total")
		conflicts += metricValue(t, n.url, "coffer_kv_conflicts_total")
		commits += metricValue(t, n.url, "coffer_kv_commits_total")
	}
	t.Logf("apart: %.0f orders a second, %.1f %% of transactions in conflict", 400/took.Seconds(), 100*conflicts/(conflicts+commits))
	if ran == 0 || forwarded != 0 {
		t.Errorf("%.0f commands ran on the node that they came to, %.0f were answered by another one", ran, forwarded)
	}
	w.end()
}

// Under load, the leader of three processes is paused for a few seconds, then the leader is killed, then another
// node. No acknowledged command may be lost, every hold must expire once, and the audit must pass.
func TestThreeProcessesOneCluster(t *testing.T) {
	place := testengine.Shared(t)
	w := startThree(t, place, "auto")
	w.fund(4)
	w.loadCheckouts(6)
	w.load(12)
	w.more(200)

	first, term := w.leader(w.nodes[0], 0)
	start := time.Now()
	if err := first.cmd.Process.Signal(syscall.SIGSTOP); err != nil {
		t.Fatal(err)
	}
	second, next := w.leader(w.other(first), term)
	t.Logf("%s led in term %d and was stopped; %s led in term %d %.1fs later", first.id, term, second.id, next, time.Since(start).Seconds())
	w.more(200)
	if err := first.cmd.Process.Signal(syscall.SIGCONT); err != nil {
		t.Fatal(err)
	}
	w.more(200)

	second, term = w.leader(first, 0)
	start = time.Now()
	w.kill(second)
	third, next := w.leader(w.other(second), term)
	t.Logf("%s led in term %d and was killed; %s led in term %d %.1fs later", second.id, term, third.id, next, time.Since(start).Seconds())
	w.more(200)
	w.run(second)
	w.waitConnected()
	w.more(100)
	w.kill(w.other(third))
	w.more(200)
	w.end()
}

// end stops the load and verifies the ledger.
func (w *threeNodes) end() {
	w.Helper()
	w.stop.Store(true)
	w.wg.Wait()
	var alive *process
	for _, n := range w.nodes {
		if !n.gone {
			alive = n
		}
	}
	reader := alive.client.Load()
	state := func(id string) string {
		got, err := reader.GetReservation(context.Background(), id, "b")
		if err != nil {
			return err.Error()
		}
		return display.StateName(got[0].GetState())
	}
	for _, id := range w.paid {
		if s := state(id); s != "COMMITTED" {
			w.Errorf("order %s was acknowledged and is %s", id, s)
		}
	}
	for _, id := range w.held {
		until(w.T, "order "+id+" to expire", func() bool { return state(id) == "EXPIRED" })
	}
	b, err := reader.GetBudget(context.Background(), "B")
	paid := int64(len(w.paid)) * 100
	if m := b.GetBudget().GetBalances(); err != nil || m.GetCommittedMinor() != paid || m.GetReservedMinor() != 0 || m.GetAvailableMinor() != 1e9-paid {
		w.Errorf("balances %v, %v, want %d committed and none reserved", m, err, paid)
	}
	if w.checkoutCallers > 0 {
		patient := client.New(alive.url, client.WithAttemptTimeout(patience))
		w.checkouts.verify(w.T, patient)
		patient.Close()
	}
	w.Logf("%d orders paid, %d holds expired", len(w.paid), len(w.held))
	for _, n := range w.nodes {
		if n.gone {
			continue
		}
		_ = n.cmd.Process.Signal(syscall.SIGTERM)
		if err := n.cmd.Wait(); err != nil {
			w.Errorf("%s: %v:\n%s", n.id, err, n.cmd.Stderr)
		}
		n.gone = true
		n.client.Load().Close()
	}
	checkAudit(w.T, must(w.T, "audit", "--store", w.place))
}
