package console_test

import (
	"fmt"
	"net/http"
	"os"
	"slices"
	"strconv"
	"testing"
	"time"

	"github.com/coffer-ledger/coffer/ledger"
	"github.com/coffer-ledger/coffer/ledger/store/storetest"
)

// TestPagesWithManyOrders logs the median time of the pages that depend on orders.
func TestPagesWithManyOrders(t *testing.T) {
	orders, _ := strconv.Atoi(os.Getenv("COFFER_TEST_ORDERS"))
	if orders <= 0 {
		t.Skip("set COFFER_TEST_ORDERS to the number of orders")
	}
	w := newWorld(t)
	b := newBrowser(t, serve(t, w.node(t)))
	b.fill(b.open(fmt.Sprintf("create-campaign?id=SALE&amount=%d&currency=BRL&uses=%d&each=100&code=SAVE20", orders, orders)))
	const batch = 200
	for first := 0; first < orders; first += batch {
		var cmds []ledger.Command
		for i := first; i < min(orders, first+batch); i++ {
			c := storetest.Reserve("SALE", fmt.Sprint("o-", i), 100)
			c.Attributes = []ledger.Attribute{{Name: "customer", Value: fmt.Sprint("c-", i/50)}}
			cmds = append(cmds, c, storetest.On(ledger.OpCommit, c.Key.Order, "", 0))
		}
		w.Batch(ledger.BucketID{Budget: storetest.Budget("SALE")}, cmds...)
		w.Clock.Advance(time.Second)
	}
	w.catchUp()
	b.open("budget?id=SALE").has(t, fmt.Sprintf("<dt>Redemptions</dt><dd>%d<", orders))
	for _, path := range []string{
		"", "budgets", "budget?id=SALE", "codes?id=SALE", "limits", "limit?id=SALE-total", "customer?id=c-0", "search?q=c-0", "search?q=SAVE20",
		"orders?budget=SALE", "order?id=o-0", "entries?id=SALE", "cases", "report", "report?from=2026-03&to=2026-03",
	} {
		times := make([]time.Duration, 9)
		for i := range times {
			start := time.Now()
			if p := b.open(path); p.status != http.StatusOK {
				t.Fatalf("/%s: status %d", path, p.status)
			}
			times[i] = time.Since(start)
		}
		slices.Sort(times)
		t.Logf("%8s /%s", times[len(times)/2].Round(100*time.Microsecond), path)
	}
}
