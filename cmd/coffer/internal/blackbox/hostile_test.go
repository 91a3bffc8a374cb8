package blackbox

import (
	"bytes"
	"context"
	"encoding/json"
	"fmt"
	"io"
	"net/http"
	"os"
	"os/exec"
	"path/filepath"
	"runtime"
	"slices"
	"strconv"
	"strings"
	"sync"
	"testing"
	"time"

	"golang.org/x/sys/unix"
	"google.golang.org/protobuf/types/known/durationpb"

	"github.com/coffer-ledger/coffer/internal/long"
	"github.com/coffer-ledger/coffer/internal/pause"
	cofferv1 "github.com/coffer-ledger/coffer/proto/gen/coffer/v1"
	"github.com/coffer-ledger/coffer/rpc/client"
)

// hostileEnv enables the long form of TestHostileCallers, which also checks latency limits and requires an idle
// machine. Its value is the duration of each load:
//
//	COFFER_TEST_HOSTILE=10s go test ./cmd/coffer/internal/blackbox -run TestHostileCallers -count 1 -v
//
// The node runs in a 1 GiB memory cgroup if this process may create one (root on Linux). The callers are pinned to
// the last CPU, which the node may also use; the baseline is measured with a busy loop on that CPU.
const hostileEnv = "COFFER_TEST_HOSTILE"

// nodeMemory is the memory per node that docs/operate/node.md recommends.
const nodeMemory = 1 << 30

// Neither unauthenticated callers nor a greedy tenant can exhaust a node's memory or starve other tenants.
func TestHostileCallers(t *testing.T) {
	long.Test(t)
	if testing.Short() {
		t.Skip("loads a process for some seconds")
	}
	span, long := time.Second/2, false
	if s := os.Getenv(hostileEnv); s != "" {
		var err error
		if span, err = time.ParseDuration(s); err != nil {
			t.Fatalf("%s: %v", hostileEnv, err)
		}
		long = true
	}
	n := newVictim(t, long)
	quiet := n.measureUnder(t, hostile{Load: "busy loop", For: span})
	t.Logf("quiet: %s", quiet)
	for _, h := range []hostile{
		{Load: "unfinished headers", Count: 400},
		{Load: "idle connections", Count: 4200},
		{Load: "calls without token", Count: 16},
		{Load: "packed commands", Count: 8},
		{Load: "large messages", Count: 16},
		{Load: "unread streams", Count: 1500},
	} {
		if !long {
			h.Count = max(h.Count/4, 8)
		}
		h.For = span
		t.Run(strings.ReplaceAll(h.Load, " ", "-"), func(t *testing.T) {
			f := n.measureUnder(t, h)
			t.Log(f)
			if f.memory > nodeMemory && !raceDetector {
				t.Errorf("the node took %d MiB", f.memory>>20)
			}
			if f.silent != nil {
				t.Errorf("/healthz did not answer: %v", f.silent)
			}
			if long && f.health > time.Second {
				t.Errorf("/healthz answered after %s", f.health)
			}
			if long && f.p99 > 10*quiet.p99 {
				t.Errorf("p99 of another tenant is %s, and %s when it is quiet", f.p99, quiet.p99)
			}
		})
	}
	if n.group != "" {
		t.Logf("the node's cgroup of %d bytes has used at most %s", nodeMemory, n.peak())
	}
}

// victim is a node with one well-behaved tenant and one greedy tenant.
type victim struct {
	cmd         *exec.Cmd
	url, health string
	greedy      string // token
	client      *client.Client
	group       string // memory cgroup; empty if none
	next        int
}

// figures holds a node's measurements as seen by well-behaved callers.
type figures struct {
	health   time.Duration // slowest health check
	silent   error         // error of a health check that got no response
	p50, p99 time.Duration // reserve latency
	reserves int
	failed   int
	memory   int64 // peak process memory, in bytes
}

func (f figures) String() string {
	return fmt.Sprintf("healthz at most %8s, reserve p50 %8s p99 %8s of %d (%d failed), memory at most %d MiB",
		f.health.Round(10*time.Microsecond), f.p50.Round(10*time.Microsecond), f.p99.Round(10*time.Microsecond), f.reserves, f.failed, f.memory>>20)
}

func newVictim(t *testing.T, grouped bool) *victim {
	t.Helper()
	file := filepath.Join(t.TempDir(), "tokens.yaml")
	ops := newToken(t, file, "ops", "*", "operator")
	n := &victim{greedy: newToken(t, file, "greedy", "greedy", "service")}
	quiet := newToken(t, file, "quiet", "quiet", "service")
	if grouped {
		n.group = memoryGroup(t)
	}
	n.cmd, n.url = childIn(t, n.group, t.TempDir(), "COFFER_TOKENS="+file, "COFFER_OPERATOR_LISTEN=127.0.0.1:0")
	n.health = n.operators()
	t.Cleanup(func() {
		_ = n.cmd.Process.Kill()
		_ = n.cmd.Wait()
	})
	n.client = client.New(n.url, client.WithToken(quiet), client.WithoutBatching())
	t.Cleanup(n.client.Close)
	for _, tenant := range []string{"quiet", "greedy"} {
		c := client.New(n.url, client.WithToken(ops), client.WithTenant(tenant))
		defer c.Close()
		prepare(t, c, 0)
	}
	orders := 25
	if grouped {
		orders = 100
	}
	n.prefill(t, orders)
	return n
}

// operators returns the node's operator URL, taken from its log.
func (n *victim) operators() string {
	log, _ := n.cmd.Stderr.(*announced)
	for line := range strings.Lines(log.String()) {
		var ev struct{ Message, URL string }
		if json.Unmarshal([]byte(line), &ev) == nil && ev.Message == "serving operators" {
			return ev.URL
		}
	}
	return n.url
}

// prefill writes 64 × orders events for a tenant's subscribers to read.
func (n *victim) prefill(t *testing.T, orders int) {
	t.Helper()
	c := client.New(n.url, client.WithToken(n.greedy))
	defer c.Close()
	var wg sync.WaitGroup
	for i := range 64 {
		wg.Go(func() {
			for j := range orders {
				if err := reserveOnce(t.Context(), c, fmt.Sprintf("early-%d-%d", i, j)); err != nil {
					t.Error(err)
					return
				}
			}
		})
	}
	wg.Wait()
}

func reserveOnce(ctx context.Context, c *client.Client, order string) error {
	_, err := c.Reserve(ctx, &cofferv1.ReserveRequest{
		OrderId: order, BenefitKey: "b", Budget: "B", AmountMinor: 100, Currency: "BRL", Ttl: durationpb.New(time.Hour),
	})
	return err
}

// measureUnder measures the node while a hostile caller runs.
func (n *victim) measureUnder(t *testing.T, h hostile) (f figures) {
	t.Helper()
	h.Address, h.Token = strings.TrimPrefix(n.url, "http://"), n.greedy
	spec, err := json.Marshal(h)
	if err != nil {
		t.Fatal(err)
	}
	var said bytes.Buffer
	caller := exec.Command(os.Args[0])
	caller.Env = append(os.Environ(), loadEnv+"="+string(spec), "GOMAXPROCS=1")
	caller.Stderr = &said
	if err := startOnLastProcessor(caller); err != nil {
		t.Fatal(err)
	}
	ctx, cancel := context.WithCancel(t.Context())
	defer cancel()
	var mu sync.Mutex
	var took []time.Duration
	var watch sync.WaitGroup
	every := func(d time.Duration, look func()) {
		watch.Go(func() {
			for ctx.Err() == nil {
				look()
				pause.For(ctx, d)
			}
		})
	}
	every(50*time.Millisecond, func() {
		d, err := n.healthLatency(ctx)
		mu.Lock()
		defer mu.Unlock()
		if err != nil && ctx.Err() == nil {
			f.silent = err
		}
		f.health, f.memory = max(f.health, d), max(f.memory, n.memory())
	})
	for range 4 {
		every(5*time.Millisecond, func() {
			mu.Lock()
			n.next++
			order := fmt.Sprintf("o-%d", n.next)
			mu.Unlock()
			start := time.Now()
			err := reserveOnce(ctx, n.client, order)
			mu.Lock()
			defer mu.Unlock()
			switch {
			case ctx.Err() != nil && err != nil:
			case err != nil:
				f.failed++
			default:
				took = append(took, time.Since(start))
			}
		})
	}
	if err := caller.Wait(); err != nil {
		t.Errorf("%s: %v\n%s", h.Load, err, &said)
	}
	cancel()
	watch.Wait()
	slices.Sort(took)
	if f.reserves = len(took); f.reserves > 0 {
		f.p50, f.p99 = took[f.reserves/2], took[f.reserves*99/100]
	}
	return f
}

// healthLatency times /healthz on a new connection. It fails after 20 s, which is generous for any machine.
func (n *victim) healthLatency(ctx context.Context) (time.Duration, error) {
	start := time.Now()
	ctx, cancel := context.WithTimeout(ctx, 20*time.Second)
	defer cancel()
	req, err := http.NewRequestWithContext(ctx, http.MethodGet, n.health+"/healthz", nil)
	if err != nil {
		return 0, err
	}
	req.Close = true
	res, err := http.DefaultClient.Do(req)
	if err != nil {
		return 0, err
	}
	defer res.Body.Close()
	_, err = io.Copy(io.Discard, res.Body)
	return time.Since(start), err
}

// memory returns the resident memory of the node's process.
func (n *victim) memory() (bytes int64) {
	raw, err := os.ReadFile(fmt.Sprintf("/proc/%d/status", n.cmd.Process.Pid))
	if err != nil {
		return 0
	}
	_, after, _ := strings.Cut(string(raw), "VmRSS:")
	fields := strings.Fields(after)
	if len(fields) == 0 {
		return 0
	}
	kib, _ := strconv.ParseInt(fields[0], 10, 64)
	return kib << 10
}

// peak returns the peak usage of the node's cgroup, including kernel memory for files and sockets, or "" if there is
// no cgroup.
func (n *victim) peak() string {
	for _, name := range []string{"memory.max_usage_in_bytes", "memory.peak"} {
		if raw, err := os.ReadFile(filepath.Join(n.group, name)); err == nil {
			return strings.TrimSpace(string(raw))
		}
	}
	return ""
}

// startOnLastProcessor starts cmd pinned to the last CPU. A process inherits the affinity of the thread that starts
// it.
func startOnLastProcessor(cmd *exec.Cmd) error {
	runtime.LockOSThread()
	defer runtime.UnlockOSThread()
	var before, last unix.CPUSet
	if err := unix.SchedGetaffinity(0, &before); err != nil {
		return err
	}
	for cpu := range len(before) * 64 {
		if before.IsSet(cpu) {
			last.Zero()
			last.Set(cpu)
		}
	}
	if err := unix.SchedSetaffinity(0, &last); err != nil {
		return err
	}
	defer unix.SchedSetaffinity(0, &before)
	return cmd.Start()
}

// memoryGroup creates a child cgroup limited to nodeMemory. It returns "" if that is not permitted.
func memoryGroup(t *testing.T) string {
	t.Helper()
	raw, err := os.ReadFile("/proc/self/cgroup")
	if err != nil {
		return ""
	}
	for line := range strings.Lines(string(raw)) {
		parts := strings.SplitN(strings.TrimSpace(line), ":", 3)
		if len(parts) != 3 {
			continue
		}
		dir, limit := "", ""
		switch parts[1] {
		case "memory":
			dir, limit = filepath.Join("/sys/fs/cgroup/memory", parts[2]), "memory.limit_in_bytes"
		case "":
			dir, limit = filepath.Join("/sys/fs/cgroup", parts[2]), "memory.max"
		}
		if dir == "" {
			continue
		}
		if dir, err = os.MkdirTemp(dir, "coffer-test-"); err != nil {
			continue
		}
		t.Cleanup(func() { _ = os.Remove(dir) })
		if os.WriteFile(filepath.Join(dir, limit), []byte(strconv.Itoa(nodeMemory)), 0) == nil {
			return dir
		}
	}
	t.Log("no memory cgroup can be made: the node's memory is watched from outside")
	return ""
}
