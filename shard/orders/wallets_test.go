package orders

import (
	"fmt"
	"sync"
	"sync/atomic"
	"testing"

	"github.com/coffer-ledger/coffer/internal/long"
	"github.com/coffer-ledger/coffer/ledger"
	"github.com/coffer-ledger/coffer/ledger/kv/embedded"
	"github.com/coffer-ledger/coffer/ledger/kv/testengine"
	"github.com/coffer-ledger/coffer/ledger/store"
	"github.com/coffer-ledger/coffer/ledger/store/storetest"
)

func TestCartWithWalletsIsOneTransaction(t *testing.T) {
	t.Parallel()
	admin := newShop(t)
	admin.budget("sale", 4, 1000)
	admin.wallet("credit", 100)
	admin.wallet("gift", 100)
	for _, tc := range []struct {
		command ledger.Command
		want    string
	}{
		{hold("a", 1, card("credit", 10), from("sale", 5), card("gift", 20)), "credit 10, gift 20, sale 5"},
		{hold("a", 2, card("credit", 101), from("sale", 9), card("gift", 30)), "credit 10, gift 20, sale 5"},
		{hold("a", 3, card("credit", 30), from("sale", 4)), "credit 30, sale 4"},
		{whole(ledger.OpCommitOrder, "a", 3), "credit 0+30, sale 0+4"},
		{hold("b", 1, card("credit", 1), card("gift", 2)), "credit 1, gift 2"},
		{hold("b", 2, card("gift", 3), from("sale", 4)), "gift 3, sale 4"},
		{whole(ledger.OpReleaseOrder, "b", 2), ""},
	} {
		s := openShop(t, admin.OpenPeer(admin.Engine, store.Options{})) // a node that has cached nothing
		if s.crashAfter(1, tc.command) {
			t.Fatalf("%q took more than one transaction", tc.want)
		}
		s.want(tc.command.Key.Order, tc.want)
	}
}

// A rival takes from one wallet just before every commit of the hot bucket.
func TestBusyWalletCostsOnlyItsOrder(t *testing.T) {
	t.Parallel()
	rival := newShop(t)
	rival.budget("sale", 1, 1000)
	rival.wallet("busy", 100)
	rival.wallet("quiet", 100)
	racing, taken := false, int64(0)
	engine := testengine.Faulty(t, rival.Engine, func() embedded.Fault {
		if racing {
			taken++
			rival.must(hold(fmt.Sprint("rival", taken), 1, card("busy", 1)))
		}
		return embedded.Fault{}
	})
	s := openShop(t, rival.OpenPeer(engine, store.Options{Writer: "n2"}))
	busy, quiet := hold("a", 1, from("sale", 5), card("busy", 10)), hold("b", 1, from("sale", 5), card("quiet", 10))
	racing = true
	out := s.Batch(ledger.BucketID{Budget: storetest.Budget("sale")}, busy, quiet)
	racing = false
	if out[0].Attempts != 2 || stateOf(&out[0].Reply) != hasSteps || stateOf(&out[1].Reply) == hasSteps {
		t.Fatalf("the batch returned %+v", out)
	}
	s.want("b", "quiet 10, sale 5")
	s.must(busy)
	s.want("a", "busy 10, sale 5")
	s.wantAvailable("busy", 90-taken)
}

// Each wallet covers one order and a part of the other, and the budget covers all of them exactly.
func TestThousandCartsShareWalletsInPairs(t *testing.T) {
	long.Test(t)
	t.Parallel()
	const carts = 1000
	nodes := twoNodes(t)
	nodes[0].budget("sale", 4, 7*carts)
	var wg sync.WaitGroup
	for i := range carts / 2 {
		wg.Go(func() { nodes[i%2].wallet(fmt.Sprint("w", i), 15) })
	}
	wg.Wait()
	var fromWallets atomic.Int64
	for i := range carts {
		wg.Go(func() {
			s, id, wallet := nodes[i%2], fmt.Sprint("o", i), fmt.Sprint("w", i/2)
			r := s.do(hold(id, 1, upTo(card(wallet, 10)), from("sale", 7)))
			if r.Err == nil {
				r = s.do(whole(ledger.OpCommitOrder, id, 1))
			}
			if r.Err != nil {
				t.Errorf("order %s: %s", id, storetest.Causes(r.Err))
				return
			}
			share := r.Result.Order.Benefits[1].Leg.Committed
			fromWallets.Add(share)
			if got := s.holdings(id); got != fmt.Sprintf("sale 0+7, %s 0+%d", wallet, share) || share != 5 && share != 10 {
				t.Errorf("order %s has %s", id, got)
			}
		})
	}
	wg.Wait()
	if got := nodes[0].Totals(storetest.Budget("sale")); got.Committed != 7*carts || fromWallets.Load() != 15*carts/2 {
		t.Errorf("the budget has %+v, and the wallets paid %d", got, fromWallets.Load())
	}
}
