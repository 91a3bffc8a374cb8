package blackbox

import (
	"cmp"
	"context"
	"fmt"
	"math"
	"math/rand/v2"
	"net/http"
	"net/http/httptest"
	"net/http/httputil"
	"net/url"
	"os"
	"os/exec"
	"path/filepath"
	"strconv"
	"sync"
	"sync/atomic"
	"syscall"
	"testing"
	"time"

	"github.com/coffer-ledger/coffer/internal/long"
	"github.com/coffer-ledger/coffer/ledger"
	"github.com/coffer-ledger/coffer/rpc/client"
)

// s3Env is the URL of an S3 server on loopback, with a bucket "ledger" for the key "id" and the secret "key".
const s3Env = "COFFER_TEST_S3"

// destination is where a node's continuous backup goes.
type destination struct {
	location string
	env      []string
	setDown  func(bool)
}

// newDestination returns a bucket if s3Env is set, and otherwise a directory.
func newDestination(t testing.TB) (d destination) {
	if server, _ := url.Parse(os.Getenv(s3Env)); server != nil && server.Host != "" {
		var down atomic.Bool
		proxy := httputil.NewSingleHostReverseProxy(server)
		front := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
			if down.Load() {
				panic(http.ErrAbortHandler)
			}
			proxy.ServeHTTP(w, r)
		}))
		t.Cleanup(front.Close)

		d.location, d.setDown = fmt.Sprint("s3://ledger/", time.Now().UnixNano()), down.Store
		d.env = []string{"AWS_ENDPOINT_URL=" + front.URL, "AWS_ACCESS_KEY_ID=id", "AWS_SECRET_ACCESS_KEY=key", "AWS_REGION=here"}
	} else {
		link, targets := filepath.Join(t.TempDir(), "backup"), map[bool]string{false: t.TempDir(), true: os.DevNull}
		d.location, d.setDown = link, func(down bool) {
			if err := cmp.Or(os.Symlink(targets[down], link+".new"), os.Rename(link+".new", link)); err != nil {
				t.Error(err)
			}
		}
		d.setDown(false)
	}

	d.env = append(d.env, "COFFER_BACKUP_FILES="+d.location)
	return d
}

// lostDisk is a node under checkouts, whose callers remember when each call was acknowledged.
type lostDisk struct {
	*testing.T
	destination
	checkoutLoad
	dir, url string
	node     *exec.Cmd

	answered sync.Map // from the address of a checkoutCall to the time of its first acknowledgment
	// safe is the time before which every acknowledged call is in the backup, according to the lag.
	safe time.Time
	// checked counts the orders of earlier restores; kept and lost count calls.
	checked, kept, lost int
}

func (d *lostDisk) start() {
	d.node, d.url = child(d, d.dir, d.env...)
}

func (d *lostDisk) stop(signal os.Signal) {
	_ = d.node.Process.Signal(signal)
	_ = d.node.Wait()
}

func (d *lostDisk) lag() float64 {
	asked := time.Now()
	lag := metricValue(d, d.url, "coffer_backup_lag_seconds")
	if !math.IsInf(lag, 1) {
		d.safe = asked.Add(-time.Duration(lag * float64(time.Second)))
	}
	return lag
}

// during runs an action under checkouts, once the given number of them has finished.
func (d *lostDisk) during(checkouts int64, action func()) {
	c := client.New(d.url, client.WithMaxAttempts(1), client.WithAttemptTimeout(patience))
	defer c.Close()

	var callers sync.WaitGroup
	var finished atomic.Int64
	var ended atomic.Bool
	defer callers.Wait()
	defer ended.Store(true)

	for range 2 {
		callers.Go(func() {
			for !ended.Load() && d.checkout(c) == nil {
				finished.Add(1)
			}
		})
	}
	until(d, "checkouts", func() bool { return finished.Load() >= checkouts })
	action()
}

func (d *lostDisk) checkout(c *client.Client) error {
	o := d.begin()
	for i := range o.calls {
		if _, err := o.calls[i].send(d.Context(), c); err != nil {
			return err
		}
		d.answered.Store(&o.calls[i], time.Now())
	}
	return nil
}

// restore replaces the store by the newest snapshot and its commits, and starts a node on it.
func (d *lostDisk) restore() {
	_, out, _ := cofferEnv(d.T, d.env, "store", "snapshots", d.location, "--json")
	newest := decode[struct{ Snapshots []struct{ Path string } }](d.T, out).Snapshots[0].Path

	os.RemoveAll(d.dir)
	if code, out, errs := cofferEnv(d.T, d.env, "store", "restore", newest, d.dir, "--audit"); code != exitOK {
		d.Fatal(out, errs)
	}
	d.start()
}

// resend sends the calls since the previous restore again. The store must know those that the lag has called safe.
func (d *lostDisk) resend() {
	c := client.New(d.url, client.WithResent(), client.WithAttemptTimeout(patience))
	defer c.Close()

	for _, o := range d.orders[d.checked:] {
		for i := range o.calls {
			replayed, err := o.calls[i].send(d.Context(), c)
			known := replayed || client.ReasonOf(err) == ledger.StaleRevision
			answered, acknowledged := d.answered.Load(&o.calls[i])

			switch {
			case known:
				d.kept++
			case err != nil:
				d.Fatalf("order %s, call %d: %v", o.id, i+1, err)
			case acknowledged && answered.(time.Time).Before(d.safe):
				d.Fatalf("order %s, call %d is lost, although the lag said that the backup had it", o.id, i+1)
			case acknowledged:
				d.lost++
			}
		}
		o.acknowledged = len(o.calls)
	}
	d.checked = len(d.orders)
}

// A node is killed under checkouts and loses its directory, again and again, with one location for all its backups.
// killsEnv sets the number of losses.
// COFFER_TEST_S3=URL uses the bucket "ledger" of a local server, with the key "id" and the secret "key".
func TestLostDisk(t *testing.T) {
	long.Test(t)
	t.Parallel()

	d := &lostDisk{T: t, destination: newDestination(t), dir: filepath.Join(t.TempDir(), "store")}
	d.start()
	defer d.stop(os.Kill)
	prepareCheckouts(t, d.url)

	restartAfter := func(signal os.Signal) func() {
		return func() {
			d.during(10, func() { d.stop(signal) })
			d.start()
		}
	}
	outage := func() {
		d.setDown(true)
		d.during(30, func() {})
		until(t, "a missed upload", func() bool { return d.lag() > 2 })
		d.setDown(false)
	}
	preludes := []func(){func() { d.during(10, func() {}) }, outage, restartAfter(syscall.SIGTERM), restartAfter(os.Kill)}

	losses, _ := strconv.Atoi(os.Getenv(killsEnv))
	losses = cmp.Or(losses, len(preludes))
	random := rand.New(rand.NewPCG(1, 0))
	for loss := range losses {
		until(t, "the first snapshot", func() bool { return !math.IsInf(d.lag(), 1) })
		preludes[loss%len(preludes)]()
		until(t, "a lag of zero", func() bool { return d.lag() == 0 })

		d.during(10+random.Int64N(200), func() {
			d.lag()
			d.stop(os.Kill)
		})
		d.restore()
		d.resend()
		must(t, "cluster", "live", "--server", d.url)
	}

	c := client.New(d.url)
	defer c.Close()
	d.verify(t, c)
	checkAudit(t, must(t, "audit", "--server", d.url))
	t.Logf("%d losses: the backup had %d calls, and %d acknowledged ones had to be resent", losses, d.kept, d.lost)
}

func TestRestoreToAMoment(t *testing.T) {
	long.Test(t)
	t.Parallel()
	dir, uploads := filepath.Join(t.TempDir(), "store"), t.TempDir()
	env := []string{"COFFER_BACKUP_FILES=" + uploads}

	// Each run uploads its commits as it stops.
	var ends []string
	for _, amount := range []string{"11.00", "22.00", "44.00"} {
		s := serveEnv(t, dir, env)
		until(t, "the chain", func() bool { return !math.IsInf(metricValue(t, s.url, "coffer_backup_lag_seconds"), 1) })
		s.cli(t, "wallet", "create", "card", "--currency", "USD")
		s.cli(t, "wallet", "grant", "card", "--amount", amount, "--key", amount)
		s.end(t)
		ends = append(ends, time.Now().Format(time.RFC3339Nano))
	}
	snapshots, _ := filepath.Glob(filepath.Join(uploads, "2*"))
	if len(snapshots) != 1 {
		t.Fatalf("the restarts took snapshots: %v", snapshots)
	}

	for i, balance := range []string{"11.00", "33.00", "77.00"} {
		to := t.TempDir()
		must(t, "store", "restore", snapshots[0], to, "--until", ends[i])
		contains(t, serve(t, to).cli(t, "wallet", "get", "card"), balance)
	}

	_, _, warning := coffer(t, "store", "restore", snapshots[0], t.TempDir(), "--until", "2999-01-01T00:00:00Z")
	contains(t, warning, "backup ends before --until")

	to := t.TempDir()
	fails(t, exitUsage, "restore an older snapshot", "store", "restore", snapshots[0], to, "--until", "2020-01-01T00:00:00Z")

	pieces, _ := filepath.Glob(filepath.Join(uploads, "commits", "*", "0*"))
	last := pieces[len(pieces)-1]
	with(t, last, "damaged")
	fails(t, exitFailed, filepath.Base(last)+" is damaged", "store", "restore", snapshots[0], to)
	if left, _ := os.ReadDir(to); len(left) > 0 {
		t.Errorf("the failed restores have left %v", left)
	}
}

// BenchmarkContinuousBackup runs the same checkouts without and with a continuous backup, in turns. It reports the ratio
// of the node's CPU times, and the greatest lag.
func BenchmarkContinuousBackup(b *testing.B) {
	var without, with time.Duration
	var gap float64
	for b.Loop() {
		cpu, _ := measureCheckouts(b, nil)
		without += cpu

		cpu, lag := measureCheckouts(b, newDestination(b).env)
		with, gap = with+cpu, max(gap, lag)
	}

	b.ReportMetric(with.Seconds()/without.Seconds(), "cpu-ratio")
	b.ReportMetric(gap, "max-lag-s")
}

func measureCheckouts(b *testing.B, env []string) (cpu time.Duration, maxLag float64) {
	const callers, checkoutsEach = 32, 250

	dir := filepath.Join(b.TempDir(), "store")
	node, address := child(b, dir, env...)
	defer node.Process.Kill()
	lag := func() float64 { return metricValue(b, address, "coffer_backup_lag_seconds") }
	prepareCheckouts(b, address)
	until(b, "the first snapshot", func() bool { return !math.IsInf(lag(), 1) })

	c := client.New(address)
	defer c.Close()
	var load checkoutLoad
	var ended atomic.Int64
	for range callers {
		go func() {
			defer ended.Add(1)
			for range checkoutsEach {
				if err := load.begin().run(b.Context(), c); err != nil {
					b.Error(err)
				}
			}
		}()
	}
	for samples := time.Tick(130 * time.Millisecond); ended.Load() < callers; <-samples {
		maxLag = max(maxLag, lag())
	}

	_ = node.Process.Signal(syscall.SIGTERM)
	_ = node.Wait()
	if log := newAnnounced(); run(context.Background(), []string{"coffer", "audit", "--store", dir}, log, log, nil) != exitOK {
		b.Fatal(log)
	}
	return node.ProcessState.UserTime() + node.ProcessState.SystemTime(), maxLag
}
