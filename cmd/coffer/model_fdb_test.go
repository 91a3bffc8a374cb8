//go:build fdb

package main

import (
	"math"
	"net"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strconv"
	"sync/atomic"
	"testing"
	"time"

	"github.com/coffer-ledger/coffer/bench"
)

// distance is a network between clients and a server that takes its time, the same in each direction.
type distance struct{ oneWay atomic.Int64 }

// between takes connections at one address to another, until the test ends.
func (d *distance) between(t *testing.T, clients, server string) {
	t.Helper()
	ln, err := net.Listen("tcp", clients)
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = ln.Close() })
	go func() {
		for {
			client, err := ln.Accept()
			if err != nil {
				return
			}
			there, err := net.Dial("tcp", server)
			if err != nil { // it does not listen yet
				_ = client.Close()
				continue
			}
			go d.carry(there, client)
			go d.carry(client, there)
		}
	}()
}

// carry brings what comes from one end to the other, each piece after the same time.
func (d *distance) carry(to, from net.Conn) {
	type piece struct {
		due  time.Time
		data []byte
	}
	way := make(chan piece, 1024)
	go func() {
		defer close(way)
		for {
			data := make([]byte, 64<<10)
			n, err := from.Read(data)
			if err != nil {
				return
			}
			way <- piece{time.Now().Add(time.Duration(d.oneWay.Load())), data[:n]}
		}
	}()
	for p := range way {
		time.Sleep(time.Until(p.due)) // this is the distance itself
		_, _ = to.Write(p.data)       // the reader hears of an end
	}
	_ = to.Close()
}

// farCluster is a cluster of one process, and the network that leads there. With places it has one process in each: the
// network leads to the first of them alone, also for the others.
func farCluster(t *testing.T, places ...string) (place string, d *distance) {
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
		if i == 0 { // the coordinator, so that the others open their connections to it, and not it to them
			with(t, file, "test:coffer@"+at+"\n")
			with(t, listen, "127.0.0.2")
			d = &distance{}
			d.between(t, at, "127.0.0.2:"+port)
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

// modelError is how far the model's median may be from the measured one, as a part of it. Medians of three rounds were
// within 0.15 on a busy machine; the rest is for a busier one.
const modelError = 0.3

// The model of several regions, against clusters with a network that takes its time: what was measured without it and the
// round trip say what is measured with it. COFFER_TEST_MODEL says of how many rounds the medians are; three take four minutes.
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

// compareModel measures one hot bucket without the distance and with each round trip in turn, and compares medians.
func compareModel(t *testing.T, rounds int, place string, d *distance, far func(*bench.Figures, time.Duration), trips []time.Duration, load ...string) {
	t.Helper()
	trips = append([]time.Duration{0}, trips...)
	measured := make([][]float64, len(trips))
	var run bench.Result
	for range rounds {
		for i, trip := range trips {
			d.oneWay.Store(int64(trip / 2))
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
