package blackbox

import (
	"fmt"
	"testing"
	"testing/synctest"
	"time"

	"github.com/cockroachdb/pebble/v2/vfs"

	"github.com/coffer-ledger/coffer/ledger"
	"github.com/coffer-ledger/coffer/ledger/coupon"
	"github.com/coffer-ledger/coffer/ledger/kv/testengine"
	"github.com/coffer-ledger/coffer/ledger/store"
	"github.com/coffer-ledger/coffer/ledger/store/storetest"
)

func TestCodeBatchesYieldToOrdersAndClaims(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		s := storetest.Open(t, testengine.Embedded(t, vfs.NewMem(), nil), store.Options{})
		id := storetest.Budget("B")
		s.Must(storetest.Create("B", 1, ledger.Policy{}), storetest.OnBudget(ledger.OpFund, "B", "fund", 1000))
		if _, _, err := s.Coupons.Submit(t.Context(), coupon.BatchSpec{Budget: id, ID: "b", Kind: coupon.Generate, Count: 2000}, 0, nil); err != nil {
			t.Fatal(err)
		}
		step := func() {
			if _, err := s.Coupons.Advance(t.Context(), id.Tenant, 1); err != nil {
				t.Fatal(err)
			}
		}
		end := time.Now().Add(100 * time.Millisecond)
		for order := 0; time.Now().Before(end) && order < 100; order++ {
			s.Must(storetest.Reserve("B", fmt.Sprint(order), 1))
			step()
		}
		if got := s.Coupons.Totals.Created.Swap(0); got != 200 {
			t.Errorf("%d codes in a tenth of a second beside orders, want 200", got)
		}
		time.Sleep(time.Second)
		step()
		if got := s.Coupons.Totals.Created.Swap(0); got != 500 {
			t.Errorf("%d codes in one step of an idle node, want 500", got)
		}
		if err := s.Coupons.Claim(t.Context(), coupon.ClaimRequest{Budget: id, Customer: "c", Claim: coupon.Claim{Key: "k"}})[0].Err; err != nil {
			t.Fatal(err)
		}
		step()
		if got := s.Coupons.Totals.Created.Load(); got != 20 {
			t.Errorf("%d codes in one step beside claims, want 20", got)
		}
	})
}
