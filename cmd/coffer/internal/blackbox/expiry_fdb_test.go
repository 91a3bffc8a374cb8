//go:build fdb

package blackbox

import (
	"fmt"
	"os"
	"testing"
	"time"

	"golang.org/x/sync/errgroup"
	"google.golang.org/protobuf/types/known/durationpb"

	cofferv1 "github.com/coffer-ledger/coffer/proto/gen/coffer/v1"
	"github.com/coffer-ledger/coffer/rpc/client"
)

// The holds of 200 wallets are due together on a cluster that is COFFER_TEST_DISTANCE away. The leader stays ready, and
// the test logs how late the last hold returns.
func TestExpiryOnAFarCluster(t *testing.T) {
	trip, err := time.ParseDuration(os.Getenv("COFFER_TEST_DISTANCE"))
	if err != nil {
		t.Skip("COFFER_TEST_DISTANCE sets the round-trip time")
	}
	const wallets = 200
	place, proxy := farCluster(t)
	ctx, s := t.Context(), serve(t, place)
	c := client.New(s.url)
	defer c.Close()
	each := func(call func(wallet string) (any, error)) {
		var g errgroup.Group
		g.SetLimit(16)
		for i := range wallets {
			g.Go(func() error {
				_, err := call(fmt.Sprint("w", i))
				return err
			})
		}
		if err := g.Wait(); err != nil {
			t.Fatal(err)
		}
	}
	each(func(w string) (any, error) {
		return c.CreateWallet(ctx, &cofferv1.CreateWalletRequest{Wallet: w, Currency: "BRL"})
	})
	each(func(w string) (any, error) {
		return c.Grant(ctx, &cofferv1.GrantRequest{Wallet: w, AmountMinor: 9, Currency: "BRL", IdempotencyKey: w})
	})
	due := time.Now().Add(30 * time.Second).Truncate(time.Second)
	each(func(w string) (any, error) {
		ttl := (time.Until(due) - 900*time.Millisecond).Truncate(time.Millisecond) // the index rounds up to due
		return c.Hold(ctx, &cofferv1.HoldRequest{JobId: w, Wallet: w, AmountMinor: 5, Currency: "BRL", Ttl: durationpb.New(ttl)})
	})
	proxy.SetDistance(trip)
	time.Sleep(time.Until(due))
	until(t, "the holds to return", func() bool {
		contains(t, get(t, s.url+"/readyz"), "ok")
		page, err := c.ListWallets(ctx, &cofferv1.ListWalletsRequest{PageSize: wallets})
		returned := 0
		for _, w := range page.GetWallets() {
			if w.GetHeldMinor() == 0 {
				returned++
			}
		}
		return err == nil && returned == wallets
	})
	t.Logf("%s away, a list shows all holds returned %s late", trip, time.Since(due).Round(10*time.Millisecond))
	proxy.SetDistance(0)
	checkAudit(t, s.cli(t, "audit"))
}
