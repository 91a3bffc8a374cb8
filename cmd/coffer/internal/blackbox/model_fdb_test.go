//go:build fdb

package blackbox

import (
	"math"
	"net"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strconv"
	"testing"
	"time"

	"github.com/coffer-ledger/coffer/bench"
	"github.com/coffer-ledger/coffer/bench/fdbserver"
)

// farCluster starts a single-process cluster behind a latency proxy. With places, it starts one process per place,
// and all connections to the first process go through the proxy, including those from the other processes.
func farCluster(t *testing.T, places ...string) (place string, d *fdbserver.Proxy) {
	t.Helper()
	dir := clusterFolder(t)
	file, listen, list := filepath.Join(dir, "fdb.cluster"), filepath.Join(dir, "listen"), ""
	for i := range max(1, len(places)) {
		at := freePort(t)
		_, port, _ := net.SplitHostPort(at)
		if len(places) > 0 {
			list += port + " " + places[i] + "\n"
			with(t, filepath.Join(dir, "places"), list)
		}
		if i == 0 { // the first is the coordinator, so that the others connect to it rather than the reverse
			with(t, file, "test:coffer@"+at+"\n")
			with(t, listen, "127.0.0.2")
			var err error
			if d, err = fdbserver.NewProxy(at, "127.0.0.2:"+port); err != nil {
				t.Fatal(err)
			}
			t.Cleanup(d.Close)
		}
		fdbScript(t, "again", dir, port)
		if err := os.RemoveAll(listen); err != nil {
			t.Fatal(err)
		}
	}
	if out, err := exec.Command("fdbcli", "-C", file, "--timeout", "60", "--exec", "configure new single ssd").CombinedOutput(); err != nil {
		t.Fatalf("%v\n%s", err, out)
	}
	if len(places) > 0 {
		fdbScript(t, "regions", "both", dir)
	}
	return "fdb:" + file, d
}

// modelError is the allowed relative error of the model's median. Medians of three rounds stay within 0.15 on a busy
// machine; the rest is margin.
const modelError = 0.3

// The multi-region model must predict a cluster's latency on a slow network from the round-trip time and a
// measurement without delay. COFFER_TEST_MODEL sets the number of rounds; three take four minutes.
func TestModelAgainstCluster(t *testing.T) {
	rounds, err := strconv.Atoi(os.Getenv("COFFER_TEST_MODEL"))
	if err != nil {
		t.Skip("COFFER_TEST_MODEL says how many rounds are measured")
	}
	t.Run("far cluster", func(t *testing.T) {
		place, d := farCluster(t)
		far := func(f *bench.Figures, trip time.Duration) { f.Local = trip }
		trips := []time.Duration{10 * time.Millisecond, 30 * time.Millisecond}
		compareModel(t, rounds, place, d, far, trips, "--callers", "1")
		compareModel(t, rounds, place, d, far, trips, "--rate", "100")
	})
	t.Run("far satellite", func(t *testing.T) {
		place, d := farCluster(t, "w2", "w1", "e1", "e2")
		far := func(f *bench.Figures, trip time.Duration) { f.Satellite = trip }
		compareModel(t, rounds, place+"?datacenter=w1", d, far, []time.Duration{100 * time.Millisecond}, "--callers", "1")
	})
}

// compareModel measures one hot bucket without delay and with each round-trip time, and compares the medians with the
// model.
func compareModel(t *testing.T, rounds int, place string, d *fdbserver.Proxy, far func(*bench.Figures, time.Duration), trips []time.Duration, load ...string) {
	t.Helper()
	trips = append([]time.Duration{0}, trips...)
	measured := make([][]float64, len(trips))
	var run bench.Result
	for range rounds {
		for i, trip := range trips {
			d.SetDistance(trip)
			args := []string{"bench", "--store", place, "--target", "executor", "--warmup", "500ms", "--duration", "2s", "--json"}
			run = decode[bench.Result](t, must(t, append(args, load...)...))
			measured[i] = append(measured[i], run.Latency.P50)
		}
	}
	for i := range measured {
		slices.Sort(measured[i])
	}
	f := bench.Figures{Rate: run.Config.Rate, Buckets: 1}
	run.Latency.P50 = measured[0][rounds/2]
	if err := f.Fit(&run); err != nil {
		t.Fatal(err)
	}
	for i, trip := range trips[1:] {
		far(&f, trip)
		says, _ := f.Forecast(2)
		median := measured[i+1][rounds/2]
		off := says.Home/median - 1
		t.Logf("%s, %s away: the model says %.0f ms, measured %.0f ms (%+.0f %%)", load, trip, says.Home*1000, median*1000, off*100)
		if math.Abs(off) > modelError {
			t.Errorf("the model is off by more than %.0f %%", modelError*100)
		}
	}
}
