package node

import (
	"context"
	"net/http/httptest"
	"strings"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/prometheus/client_golang/prometheus"
	"github.com/rs/zerolog"

	"github.com/coffer-ledger/coffer/ledger/store/db"
)

// A clock jump shows in metrics, the log and /readyz. The node stays ready, because ledger time is still right and
// all nodes may share the bad time source.
func TestClockJumpIsSaid(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		start := time.Now()
		var off atomic.Int64
		clock := db.NewClockOf(func() (time.Time, time.Duration) { return time.Now().Add(time.Duration(off.Load())), time.Since(start) })
		reg := prometheus.NewRegistry()
		reg.MustRegister(clockCollector{clock})
		figures := func() (out []float64) {
			families, err := reg.Gather()
			if err != nil {
				t.Fatal(err)
			}
			for _, f := range families { // sorted by name: followed, jumps, off
				out = append(out, f.GetMetric()[0].GetCounter().GetValue()+f.GetMetric()[0].GetGauge().GetValue())
			}
			return out
		}
		ready := func() string {
			w := httptest.NewRecorder()
			writeHealth(w, nil, clock.Status().Err())
			if w.Code != 200 {
				t.Errorf("status %d", w.Code)
			}
			return w.Body.String()
		}
		if got := ready(); got != "ok\n" {
			t.Errorf("ready: %q", got)
		}
		var log strings.Builder
		ctx, stop := context.WithCancel(t.Context())
		done := make(chan struct{})
		go func() { defer close(done); watchClock(ctx, zerolog.New(&log), clock) }()
		time.Sleep(time.Second / 2)
		off.Store(int64(2 * time.Hour))
		time.Sleep(2 * time.Second)
		if got := figures(); got[0] != 0 || got[1] != 1 || got[2] != 7200 {
			t.Errorf("followed, jumps and off are %v", got)
		}
		if got := ready(); !strings.HasPrefix(got, "ok\nwarning: the clock of this machine jumped ahead by 2h0m0s") {
			t.Errorf("ready: %q", got)
		}
		time.Sleep(db.ClockSettleTime)
		if got := figures(); got[0] != 1 || got[1] != 1 || got[2] != 0 || ready() != "ok\n" {
			t.Errorf("followed, jumps and off are %v, ready: %q", got, ready())
		}
		stop()
		<-done
		if n := strings.Count(log.String(), "\n"); n != 2 || !strings.Contains(log.String(), "jumped ahead by 2h0m0s") {
			t.Errorf("%d lines:\n%s", n, log.String())
		}
	})
}
