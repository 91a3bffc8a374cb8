package console_test

import (
	"fmt"
	"net/http"
	"os"
	"slices"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/coffer-ledger/coffer/ledger"
	"github.com/coffer-ledger/coffer/ledger/store/storetest"
)

// TestPagesWithManyOrders follows the console's links, except downloads, and logs the median time of each page.
// For a measurement, set COFFER_TEST_ORDERS=1000000.
func TestPagesWithManyOrders(t *testing.T) {
	orders, _ := strconv.Atoi(os.Getenv("COFFER_TEST_ORDERS"))
	if orders <= 0 {
		t.Skip("set COFFER_TEST_ORDERS to the number of orders")
	}
	w := newWorld(t)
	at := serve(t, w.node(t))
	w.populate(at)
	b := newBrowser(t, at)
	b.fill(b.open(fmt.Sprintf("create-campaign?id=SALE&amount=%d&currency=BRL&uses=%d&each=100&offer=shop&code=SAVE20", orders, orders)))
	const batch, linksPerRoute = 200, 3
	for first := 0; first < orders; first += batch {
		var cmds []ledger.Command
		for i := first; i < min(orders, first+batch); i++ {
			c := storetest.Reserve("SALE", fmt.Sprint("sale-", i), 100)
			c.Attributes = []ledger.Attribute{{Name: "customer", Value: fmt.Sprint("c-", i/50)}}
			cmds = append(cmds, c, storetest.On(ledger.OpCommit, c.Key.Order, "", 0))
		}
		w.Batch(ledger.BucketID{Budget: storetest.Budget("SALE")}, cmds...)
		w.Clock.Advance(time.Second)
	}
	w.catchUp()
	b.open("budget?id=SALE").has(t, fmt.Sprintf("<dt>Redemptions</dt><dd>%d<", orders))
	next := []string{b.at + "/"}
	for _, path := range []string{"customer?id=c-0", "search?q=c-0", "search?q=SAVE20", "report?from=2026-03&to=2026-03", "order?id=sale-0", "budget?id=SALE"} {
		next = append(next, b.at+"/"+path)
	}
	seen, visits := map[string]bool{}, map[string]int{}
	for ; len(next) > 0; next = next[1:] {
		link := strings.TrimPrefix(next[0], b.at+"/")
		route, _, _ := strings.Cut(link, "?")
		if seen[link] || visits[route] == linksPerRoute || route == "download" || route == "logout" {
			continue
		}
		seen[link] = true
		visits[route]++
		times := make([]time.Duration, 5)
		for i := range times {
			start := time.Now()
			p := b.open(link)
			if times[i] = time.Since(start); p.status != http.StatusOK {
				t.Fatalf("/%s: status %d", link, p.status)
			}
			if i == 0 && strings.Contains(p.header.Get("Content-Type"), "html") {
				next = append(next, p.links(t)...)
			}
		}
		slices.Sort(times)
		t.Logf("%8s /%.100s", times[len(times)/2].Round(100*time.Microsecond), link)
	}
}

func TestLongReplayAsksFirst(t *testing.T) {
	t.Parallel()
	w := newWorld(t)
	b := newBrowser(t, serve(t, w.node(t)))
	w.Must(storetest.Create("LONG", 1, ledger.Policy{}), storetest.OnBudget(ledger.OpFund, "LONG", "fund", 10_000))
	b.open("proof?id=LONG").has(t, "The stored balances equal")
	for first := 0; first < 10_000; first += 500 {
		cmds := make([]ledger.Command, 500)
		for i := range cmds {
			cmds[i] = storetest.Reserve("LONG", fmt.Sprint("o-", first+i), 1)
		}
		w.Batch(ledger.BucketID{Budget: storetest.Budget("LONG")}, cmds...)
	}
	asks := b.open("proof?id=LONG")
	asks.has(t, "This ledger has 1000", "start=1")
	asks.lacks(t, "The stored balances")
	b.open("proof?id=LONG&start=1").has(t, "The stored balances equal")
}
