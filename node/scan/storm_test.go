package scan

import (
	"fmt"
	"os"
	"slices"
	"strconv"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"github.com/rs/zerolog"

	"github.com/coffer-ledger/coffer/ledger"
	"github.com/coffer-ledger/coffer/ledger/kv/testengine"
	"github.com/coffer-ledger/coffer/ledger/store"
)

// stormHolds returns the number of holds that expire at once. COFFER_TEST_HOLDS overrides it.
func stormHolds() int {
	if n, err := strconv.Atoi(os.Getenv("COFFER_TEST_HOLDS")); err == nil && n > 0 {
		return n
	}
	return 3000
}

// Two unfenced leaders expire every hold of a burst exactly once.
func TestStormWithTwoLeaders(t *testing.T) {
	testengine.OnlyEmbedded(t, "it runs in fake time")
	synctest.Test(t, stormWithTwoLeaders)
}

func stormWithTwoLeaders(t *testing.T) {
	a := openTestLedger(t)
	b := newTestLedger(t, a.store.OpenPeer(a.store.Engine, store.Options{Writer: "n2"}))
	n := stormHolds()
	id := a.funded("B", 16, int64(n)*2, ledger.Policy{})
	var cmds []ledger.Command
	for i := range n {
		cmds = append(cmds, ledger.Command{
			Op: ledger.OpReserve, Key: ledger.OrderKey{Tenant: "t", Order: fmt.Sprint("o", i), Benefit: "b"},
			Budget: id, Amount: 2, Currency: "BRL", TTL: time.Hour,
		})
	}
	for chunk := range slices.Chunk(cmds, 1000) {
		for _, r := range a.DoAll(t.Context(), chunk) {
			if r.Err != nil {
				t.Fatal(r.Err)
			}
		}
	}
	time.Sleep(2 * time.Hour)

	cfg := DefaultConfig()
	cfg.Rate, cfg.CatchUpRate = 1<<20, 1<<20
	var wg sync.WaitGroup
	leaders := []*Expiry{}
	for _, n := range []*testLedger{a, b} {
		e, err := New(cfg, n.store, n, zerolog.Nop())
		if err != nil {
			t.Fatal(err)
		}
		leaders = append(leaders, e)
		wg.Go(func() {
			for {
				if err := e.Pass(t.Context()); err != nil {
					t.Error(err)
					return
				}
				if _, remaining, err := n.store.OldestDue(t.Context()); err != nil || !remaining {
					if err != nil {
						t.Error(err)
					}
					return
				}
			}
		})
	}
	wg.Wait()
	sa, sb := leaders[0].Status(t.Context()), leaders[1].Status(t.Context())
	t.Logf("%d holds: %d by one, %d by the other; %d and %d batches in conflict",
		n, sa.Expired, sb.Expired, a.Stats().Conflicts, b.Stats().Conflicts)
	if sa.Expired+sb.Expired != uint64(n) {
		t.Errorf("%d and %d expired, want %d together", sa.Expired, sb.Expired, n)
	}
	expired := map[string]int{}
	for _, e := range a.store.AllEntries(id) {
		if e.Type == ledger.EntryExpire {
			expired[e.Order]++
		}
	}
	for order, times := range expired {
		if times != 1 {
			t.Errorf("%s expired %d times", order, times)
		}
	}
	remaining := int64(0)
	for _, available := range a.available(id) {
		remaining += available
	}
	if len(expired) != n || remaining != int64(n)*2 {
		t.Errorf("%d of %d holds have an EXPIRE entry, %d of %d are available", len(expired), n, remaining, 2*n)
	}
	a.store.Audit()
}
