//go:build long

package bench

import (
	"io"
	"net/http"
	"net/http/httptest"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/coffer-ledger/coffer/ledger"
)

func TestHTTPServesShoppers(t *testing.T) {
	t.Parallel()
	b := openWorkload(t, "stacked", "http")

	for _, workload := range []string{"stacked", "meter"} {
		b.cfg.Workload = workload
		r, err := b.Drive(t.Context())
		if err != nil {
			t.Fatal(err)
		}
		wantEqual(t, "served tasks of "+workload, r.Demand.Served, 100)
	}

	a, err := b.Audit(t.Context())
	if err != nil {
		t.Fatal(err)
	}
	wantEqual(t, "audit", a.OK, true)

	checkCheckoutRules(t, b)
	checkMeterRules(t, b)
}

func TestHTTPCallsTheNodesInTurn(t *testing.T) {
	t.Parallel()
	target := &httpTarget{}
	var requests [3]atomic.Int64
	for i := range requests {
		node := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) {
			requests[i].Add(1)
			w.WriteHeader(http.StatusTooManyRequests)
			_, _ = io.WriteString(w, `{"reason":"OVERLOADED","retry_after_ms":700}`)
		}))
		t.Cleanup(node.Close)

		pool := newHTTPPool(node.Listener.Addr().String())
		t.Cleanup(pool.close)
		target.pools = append(target.pools, pool)
	}

	cfg := testConfig(t, "checkout", "http")
	cfg.Rate = 1 // at which the runner must not swap the target for the Go client
	w := checkoutOf(cfg, 0)
	r := newRunner(cfg, w, target)
	for _, s := range w.task(0)[:len(requests)] {
		reply := r.send(t.Context(), &s)[0][0]
		wantEqual(t, "code of "+s.op, reply.Code, ledger.Overloaded)
		wantEqual(t, "pause after "+s.op, reply.retryAfter, 700*time.Millisecond)
	}

	for i := range requests {
		wantEqual(t, "requests of a node", requests[i].Load(), 1)
	}
}

func TestClosedLoopOverHTTPWaitsAsAskedAndRetries(t *testing.T) {
	cfg := testConfig(t, "meter", "http")
	cfg.Tasks, cfg.Callers = 1, 1
	w, _ := newMeter(cfg, 0)

	synctest.Test(t, func(t *testing.T) {
		calls, recovers := 0, time.Now().Add(time.Second)
		b := &Bench{cfg: cfg, target: &fake{do: func([]ledger.Command) []Reply {
			calls++
			if time.Now().Before(recovers) {
				return []Reply{{Code: ledger.Overloaded, retryAfter: time.Second}}
			}
			return []Reply{{}}
		}}}

		r, err := b.measure(t.Context(), unchecked{w})
		if err != nil {
			t.Fatal(err)
		}

		wantEqual(t, "calls", calls, 3)
		wantEqual(t, "served", r.Demand.Served, 1)
		wantEqual(t, "refused holds", r.Demand.RefusedCalls["hold"], 1)
		wantEqual(t, "shows the refusal", len(r.demandRows()) > 0, true)
	})
}

func TestHTTPMayRetryAfterADisconnect(t *testing.T) {
	t.Parallel()
	node := httptest.NewServer(http.HandlerFunc(func(http.ResponseWriter, *http.Request) { panic(http.ErrAbortHandler) }))
	defer node.Close()
	target := &httpTarget{pools: []*connPool[*httpConn]{newHTTPPool(node.Listener.Addr().String())}}

	reply := target.Do(t.Context(), []ledger.Command{{Op: ledger.OpSettle}})[0]

	wantEqual(t, "code", reply.Code, ledger.OutcomeUnknown)
	wantEqual(t, "retryable", reply.retryable(), true)
}
