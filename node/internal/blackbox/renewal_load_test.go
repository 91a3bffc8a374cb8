package blackbox

import (
	"fmt"
	"math/rand/v2"
	"os"
	"runtime"
	"slices"
	"strconv"
	"sync/atomic"
	"testing"
	"time"

	"github.com/coffer-ledger/coffer/ledger"
	"github.com/coffer-ledger/coffer/ledger/kv/embedded"
	"github.com/coffer-ledger/coffer/ledger/store"
	"github.com/coffer-ledger/coffer/ledger/store/storetest"
	cofferv1 "github.com/coffer-ledger/coffer/proto/gen/coffer/v1"
)

const (
	// allowance is each wallet's monthly grant.
	allowance = 1_000_000
	// fullSize is the number of wallets whose renewals take ledger.RenewalSpread in real time. Smaller runs speed up
	// the clock, so that they renew as many wallets per second.
	fullSize = 1_000_000
)

// midnightRun is a tenant whose wallets all renew at the same instant.
type midnightRun struct {
	*world
	wallets int
	jobs    int
	pace    time.Duration // between two charges
}

// All wallets renew at one midnight while customers are charged. Nothing rolls over, so a charge that saw a stale
// balance would be rejected. With COFFER_TEST_WALLETS, the store is on disk, and latency and memory are checked too.
func TestWalletsRenewAtOneMidnight(t *testing.T) {
	size, _ := strconv.Atoi(os.Getenv("COFFER_TEST_WALLETS"))
	if size == 0 {
		t.Parallel()
		r := &midnightRun{world: newWorld(t, storetest.New(t)), wallets: 40}
		r.subscribe()
		r.goTo("2031-02-01T00:00:00Z")
		for range 10 {
			r.charge()
		}
		r.renew(4, 0)
		r.checkRenewed()
		r.audit()
		return
	}
	defer runtime.GOMAXPROCS(runtime.GOMAXPROCS(runtime.GOMAXPROCS(0) + 3)) // the binary's setting
	engine, err := embedded.Open(embedded.Options{Dir: t.TempDir()})
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { engine.Close() })
	clock := &storetest.Clock{}
	st := storetest.Open(t, engine, store.Options{Now: clock.Now})
	st.Clock = clock
	r := &midnightRun{world: newWorld(t, st), wallets: size, pace: 5 * time.Millisecond}
	r.subscribe()
	length := ledger.RenewalSpread * time.Duration(size) / fullSize
	quiet := r.p99During(func() { time.Sleep(min(length, time.Minute)) })
	before := liveHeap()
	r.goTo("2031-02-01T00:00:00Z")
	var peak uint64
	start := time.Now()
	busy := r.p99During(func() { peak = r.renew(max(1, int(length/time.Second)), time.Second) })
	t.Logf("%d wallets, %d charges: p99 %s quiet, %s during renewals; live heap %d MiB before, at most %d MiB during", size, r.jobs, quiet, busy, before>>20, peak>>20)
	t.Logf("the renewals took %s, and were due within %s", time.Since(start).Round(time.Second), length)
	if busy > 2*quiet || peak > before+64<<20 {
		t.Error("renewals doubled the p99, or kept more than 64 MiB")
	}
	r.checkRenewed()
}

func liveHeap() uint64 {
	var m runtime.MemStats
	runtime.GC()
	runtime.ReadMemStats(&m)
	return m.HeapAlloc
}

// subscribe creates the wallets and their plans.
func (r *midnightRun) subscribe() {
	r.goTo("2031-01-15T00:00:00Z")
	terms := &ledger.Terms{Name: "pro", Per: ledger.PerMonth, Starts: instant("2031-01-01T00:00:00Z")}
	for from := 0; from < r.wallets; from += 256 {
		var creates, plans []ledger.Command
		for i := from; i < min(from+256, r.wallets); i++ {
			id := ledger.ParseBudget("default", fmt.Sprint("w", i))
			creates = append(creates, ledger.Command{Op: ledger.OpCreate, Kind: ledger.KindWallet, Budget: id, Currency: "CREDIT"})
			plans = append(plans, ledger.Command{Op: ledger.OpSetPlan, Budget: id, ID: id.Key, Amount: allowance, Currency: "CREDIT", Terms: terms})
		}
		for _, reply := range append(r.exec.DoAll(r.Context(), creates), r.exec.DoAll(r.Context(), plans)...) {
			r.succeeds(nil, reply.Err)
		}
	}
}

// charge charges a random wallet through the API, and returns how long that took.
func (r *midnightRun) charge() time.Duration {
	r.jobs++
	start := time.Now()
	_, err := r.client.Charge(r.Context(), &cofferv1.ChargeRequest{JobId: fmt.Sprint("j", r.jobs), Wallet: fmt.Sprint("w", rand.IntN(r.wallets)), AmountMinor: new(int64(1)), Currency: "CREDIT"})
	if err != nil {
		r.Error(err)
	}
	return time.Since(start)
}

// p99During returns the 99th percentile of the charges that it sends while work runs.
func (r *midnightRun) p99During(work func()) time.Duration {
	var stop atomic.Bool
	result := make(chan time.Duration, 1)
	go func() {
		took := []time.Duration{r.charge()}
		for !stop.Load() {
			time.Sleep(r.pace)
			took = append(took, r.charge())
		}
		slices.Sort(took)
		result <- took[len(took)*99/100]
	}()
	defer stop.Store(true)
	work()
	stop.Store(true)
	return <-result
}

// renew moves the clock over the renewal spread in steps that each take at least tick, and runs the scanner until
// nothing is due. It returns the largest live heap of about ten samples.
func (r *midnightRun) renew(steps int, tick time.Duration) (peak uint64) {
	for i := range steps {
		next := time.After(tick)
		r.expire(ledger.RenewalSpread/time.Duration(steps) + time.Millisecond)
		if tick > 0 && i%(steps/10+1) == 0 {
			peak = max(peak, liveHeap())
		}
		<-next
	}
	for r.expiry.Status(r.Context()).OldestOverdue > 0 && r.expiry.Status(r.Context()).Deferred == 0 {
		r.expire(0)
	}
	return peak
}

// checkRenewed requires that the scanner visited each wallet once, and that a sample was granted twice in all.
func (r *midnightRun) checkRenewed() {
	if s := r.expiry.Status(r.Context()); s.Expired+s.Skipped != uint64(r.wallets) || s.Deferred != 0 {
		r.Errorf("the scanner's counts for %d wallets are %+v", r.wallets, s.Counters)
	}
	for i := 0; i < r.wallets; i += r.wallets/100 + 1 {
		if got := r.entries(fmt.Sprint("w", i)); got[cofferv1.EntryType_ENTRY_TYPE_ISSUE] != 2 || got[cofferv1.EntryType_ENTRY_TYPE_BREAKAGE] != 1 {
			r.Errorf("wallet %d has entries %v", i, got)
		}
	}
}
