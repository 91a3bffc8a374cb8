package blackbox

import (
	"context"
	"errors"
	"fmt"
	"math/rand/v2"
	"os"
	"os/exec"
	"strconv"
	"sync"
	"syscall"
	"testing"
	"time"

	"google.golang.org/protobuf/types/known/durationpb"

	"github.com/coffer-ledger/coffer/internal/long"
	"github.com/coffer-ledger/coffer/internal/seeded"
	cofferv1 "github.com/coffer-ledger/coffer/proto/gen/coffer/v1"
	"github.com/coffer-ledger/coffer/rpc/client"
)

// child starts this binary as "coffer serve" in a subprocess.
func child(t testing.TB, dir string, env ...string) (cmd *exec.Cmd, url string) {
	t.Helper()
	return childIn(t, "", dir, env...)
}

// childIn is like child but uses the given cgroup, or the current one if group is empty.
func childIn(t testing.TB, group, dir string, env ...string) (cmd *exec.Cmd, url string) {
	t.Helper()
	args := []string{os.Args[0], "serve", "--listen", "127.0.0.1:0", "--store", dir, "--log-format", "json"}
	if group != "" {
		args = append([]string{"/bin/sh", "-c", `echo $$ >"$0/cgroup.procs" && exec "$@"`, group}, args...)
	}
	return startChild(t, args, env)
}

// startChild runs a command line that starts the test binary as a node, and waits until it serves.
func startChild(t testing.TB, args, env []string) (cmd *exec.Cmd, url string) {
	t.Helper()
	log := newAnnounced()
	cmd = exec.Command(args[0], args[1:]...)
	cmd.Env = append(append(os.Environ(), childEnv+"=1", "COFFER_EXPIRY_INTERVAL=250ms", newDataDir(t)), env...)
	cmd.Stderr = log
	if err := cmd.Start(); err != nil {
		t.Fatal(err)
	}
	select {
	case url = <-log.url:
	case <-time.After(patience):
		_ = cmd.Process.Kill()
		_ = cmd.Wait()
		t.Fatalf("the child did not start:\n%s", log)
	}
	return cmd, url
}

// killsEnv overrides the small default number of kills in TestKill. The long form takes several minutes:
//
//	COFFER_TEST_KILLS=200 go test ./cmd/coffer/internal/blackbox -run 'TestKill$' -v -timeout 2h
const killsEnv = "COFFER_TEST_KILLS"

// A server is killed repeatedly at random moments under a load of checkouts and plain reserves. After each kill, the
// store must be intact and contain every acknowledged command exactly once.
func TestKill(t *testing.T) {
	long.Test(t)
	t.Parallel()
	if testing.Short() {
		t.Skip("kills processes for some seconds")
	}
	kills := 4 // one per sending mode
	if n := os.Getenv(killsEnv); n != "" {
		var err error
		if kills, err = strconv.Atoi(n); err != nil {
			t.Fatal(err)
		}
	}
	seed := seeded.Seed(t)
	rnd := rand.New(rand.NewPCG(seed, 0))
	dir := t.TempDir()
	hook := newConsumer(t)
	var j journal
	var checkouts checkoutLoad
	resumed := 0
	resume := func(c *client.Client) {
		j.settle(t, c)
		for _, o := range checkouts.orders[resumed:] {
			o.resume(t, c)
		}
		resumed = len(checkouts.orders)
	}
	for round := range kills {
		cmd, url := child(t, dir, hook.env("300ms")...)
		opts := []client.Option{client.WithMaxAttempts(1), client.WithAttemptTimeout(patience)}
		if round%2 == 0 {
			opts = append(opts, client.WithoutBatching())
		}
		c := client.New(url, opts...)
		prepare(t, c, round)
		if round == 0 {
			hook.attach(t, c)
			prepareCheckouts(t, url)
		}
		resume(c)
		waitForCheckouts := checkouts.untilKilled(t, c)
		send := drive
		if round%4 >= 2 {
			send = driveTogether
		}
		stop := j.fill(t, c, send, 50+rnd.IntN(300))
		if err := cmd.Process.Kill(); err != nil {
			t.Fatal(err)
		}
		_ = cmd.Wait()
		stop()
		waitForCheckouts()
		c.Close()
		checkAudit(t, must(t, "audit", "--store", dir))
		if t.Failed() {
			t.Fatalf("after %d kills", round+1)
		}
	}
	s := serveEnv(t, dir, hook.env("3s")) // a lease long enough for a slow machine
	c := client.New(s.url)
	defer c.Close()
	resume(c)
	j.checkAll(t, c)
	checkouts.verify(t, c)
	hook.complete(t, c)
	checkAudit(t, s.cli(t, "audit"))
	t.Logf("%d kills: %d orders sent, %d commands acknowledged, %d certainly not done", kills, len(j.orders), j.acknowledged, j.undone)
	if j.acknowledged < 100*kills {
		t.Errorf("only %d commands were acknowledged: the test tested little", j.acknowledged)
	}
}

// prepare creates the budget in the first round and checks that it exists in later ones.
func prepare(t *testing.T, c *client.Client, round int) {
	t.Helper()
	res, err := c.CreateBudget(t.Context(), &cofferv1.CreateBudgetRequest{Budget: "B", Currency: "BRL", Buckets: 3})
	if err != nil {
		t.Fatal(err)
	}
	fund, err := c.FundBudget(t.Context(), &cofferv1.FundBudgetRequest{Budget: "B", AmountMinor: 1e12, Currency: "BRL", IdempotencyKey: "k"})
	if err != nil {
		t.Fatal(err)
	}
	if res.Replayed != (round > 0) || fund.Replayed != (round > 0) {
		t.Errorf("round %d: create replayed %t, fund replayed %t", round, res.Replayed, fund.Replayed)
	}
}

// SIGTERM drains a real process, which then exits successfully.
func TestTerminate(t *testing.T) {
	t.Parallel()
	cmd, url := child(t, t.TempDir())
	c := client.New(url)
	defer c.Close()
	prepare(t, c, 0)
	if err := cmd.Process.Signal(syscall.SIGTERM); err != nil {
		t.Fatal(err)
	}
	if err := cmd.Wait(); err != nil {
		t.Errorf("%v:\n%s", err, cmd.Stderr)
	}
	contains(t, fmt.Sprint(cmd.Stderr), `"message":"draining"`, `"message":"stopped"`)
}

// A draining server responds to every command that it accepted, so a command without a response has not taken effect.
func TestDrain(t *testing.T) {
	t.Parallel()
	dir := t.TempDir()
	s := serve(t, dir)
	// An abandoned attempt could still take effect.
	c := client.New(s.url, client.WithMaxAttempts(1), client.WithAttemptTimeout(patience), client.WithoutBatching())
	defer c.Close()
	prepare(t, c, 0)
	var mu sync.Mutex
	acked, open := map[string]bool{}, map[string]error{}
	ready := make(chan struct{})
	var once sync.Once
	var wg sync.WaitGroup
	for g := range 32 {
		wg.Go(func() {
			for i := range 1 << 20 {
				id := fmt.Sprintf("g%d-%d", g, i)
				_, err := c.Reserve(context.Background(), &cofferv1.ReserveRequest{OrderId: id, BenefitKey: "b", Budget: "B", AmountMinor: 100, Currency: "BRL", Ttl: durationpb.New(time.Hour)})
				mu.Lock()
				if err == nil {
					acked[id] = true
				} else {
					open[id] = err
				}
				n := len(acked)
				mu.Unlock()
				if n == 500 {
					once.Do(func() { close(ready) })
				}
				if err != nil {
					return
				}
			}
		})
	}
	<-ready
	s.end(t)
	wg.Wait()
	contains(t, s.log.String(), `"message":"draining"`, `"message":"stopped"`)

	after := serve(t, dir)
	reader := client.New(after.url)
	defer reader.Close()
	for id := range acked {
		if _, err := reader.GetReservation(t.Context(), id, "b"); err != nil {
			t.Errorf("order %s was acknowledged and is gone: %v", id, err)
		}
	}
	for id, err := range open {
		if _, gerr := reader.GetReservation(t.Context(), id, "b"); gerr == nil {
			t.Errorf("order %s took effect and its caller got: %v (unknown: %t)", id, err, errors.Is(err, client.ErrOutcomeUnknown))
		}
	}
	t.Logf("%d acknowledged, %d turned away", len(acked), len(open))
}
