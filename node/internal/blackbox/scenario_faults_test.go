package blackbox

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"sync"
	"testing"
	"time"

	"github.com/cockroachdb/pebble/v2/vfs"

	"github.com/coffer-ledger/coffer/internal/long"
	"github.com/coffer-ledger/coffer/ledger/kv/embedded"
	"github.com/coffer-ledger/coffer/ledger/kv/testengine"
	"github.com/coffer-ledger/coffer/ledger/store"
	"github.com/coffer-ledger/coffer/ledger/store/storetest"
	cofferv1 "github.com/coffer-ledger/coffer/proto/gen/coffer/v1"
	"github.com/coffer-ledger/coffer/rpc/client"
)

// These scenarios need an engine with fault injection.

// S8: the process died between writing the row and the balance. Power is cut at many points under load. Each time,
// balances match the replay and acknowledged writes survive.
func TestPowerCutAtAnyPoint(t *testing.T) {
	long.Test(t)
	t.Parallel()
	const cuts = 8
	fs := vfs.NewCrashableMem()
	acked := map[string]bool{}
	for cut := range cuts {
		w := newWorld(t, storetest.Open(t, testengine.Embedded(t, fs, nil), store.Options{}))
		if cut == 0 {
			w.budget("hot", 4, 1_000_000, nil)
		}
		var mu sync.Mutex
		var wg sync.WaitGroup
		enough := make(chan struct{})
		ctx, stop := context.WithCancel(context.Background())
		n := 0
		for c := range 8 {
			wg.Go(func() {
				for i := 0; ctx.Err() == nil; i++ {
					order := fmt.Sprintf("o-%d-%d-%d", cut, c, i)
					_, err := w.client.Reserve(ctx, reserve("hot", order, 10))
					mu.Lock()
					if err == nil {
						acked[order] = true
						if n++; n == 40+30*cut {
							close(enough)
						}
					}
					mu.Unlock()
				}
			})
		}
		<-enough
		mu.Lock()
		after := fs.CrashClone(vfs.CrashCloneCfg{})
		must := make([]string, 0, len(acked))
		for o := range acked {
			must = append(must, o)
		}
		mu.Unlock()
		stop()
		wg.Wait()
		fs = after
		mu.Lock()
		acked = map[string]bool{}
		for _, o := range must {
			acked[o] = true
		}
		mu.Unlock()
		engine := testengine.Embedded(t, after.CrashClone(vfs.CrashCloneCfg{}), nil)
		restarted := newWorld(t, storetest.Open(t, engine, store.Options{}))
		restarted.checkAcked(must)
		restarted.audit()
	}
}

func (w *world) checkAcked(orders []string) {
	w.Helper()
	slices.Sort(orders)
	for _, o := range orders {
		got, err := w.client.GetReservation(context.Background(), o, "coupon:A")
		if err != nil || got[0].GetState() != cofferv1.ReservationState_RESERVATION_STATE_RESERVED {
			w.Fatalf("acknowledged order %s is lost: %v %v", o, got, err)
		}
	}
}

// S11: a key stayed "in progress" forever after a crash. Coffer has no such state: if the first attempt is lost, the
// retry simply runs.
func TestLostTryLeavesNoClaim(t *testing.T) {
	t.Parallel()
	w := newWorld(t, storetest.New(t))
	once := client.New(w.url, client.WithMaxAttempts(1), client.WithAttemptTimeout(time.Minute))
	defer once.Close()
	ctx := context.Background()
	b := w.budget("spring", 4, 1000, nil)
	never := make(chan struct{})
	w.store.OnCommit(func() embedded.Fault {
		w.store.OnCommit(nil)
		return embedded.Fault{Kind: embedded.FaultTimeoutLate, Release: never}
	})
	if err := lastError(once.Reserve(ctx, reserve(b, "o1", 100))); !errors.Is(err, client.ErrOutcomeUnknown) {
		t.Fatalf("got %v, want an unknown outcome", err)
	}
	if o := w.ok(w.client.Reserve(ctx, reserve(b, "o1", 100))); o.GetReplayed() {
		t.Error("the retry found a first effect, which never happened")
	}
	close(never) // the lost attempt resumes, and must not commit
	w.expect(b, 1000, 900, 100, 0, 0)
	w.audit()
}
