package blackbox

import (
	"context"
	"fmt"
	"os"
	"strconv"
	"testing"
	"time"

	"github.com/coffer-ledger/coffer/ledger"
	"github.com/coffer-ledger/coffer/ledger/kv/embedded"
	"github.com/coffer-ledger/coffer/ledger/store"
	"github.com/coffer-ledger/coffer/ledger/store/db"
	"github.com/coffer-ledger/coffer/ledger/store/lists"
	"github.com/coffer-ledger/coffer/ledger/store/storetest"
)

// BenchmarkListFollow measures the cost of indexing per reserve.
func BenchmarkListFollow(b *testing.B) {
	s := storetest.New(b)
	s.Must(storetest.Create("spring", 1, ledger.Policy{}), storetest.OnBudget(ledger.OpFund, "spring", "f", 1<<40))
	indexAll(s)
	for n := 0; n < b.N; {
		b.StopTimer()
		n = reserveMany(s, n, min(b.N-n, 128*128)) // about half a second of traffic for a busy bucket
		b.StartTimer()
		indexAll(s)
	}
}

// reserveMany adds more orders after the first n and commits a tenth of them. Each customer has a hundred orders.
func reserveMany(s *storetest.Store, n, more int) int {
	at := ledger.BucketID{Budget: storetest.Budget("spring")}
	for end := n + more; n < end; {
		batch := make([]ledger.Command, 0, 256)
		for range 128 {
			order := fmt.Sprint("order-", n)
			c := storetest.Reserve("spring", order, 1)
			c.Attributes = []ledger.Attribute{{Name: "customer", Value: fmt.Sprint("c-", n/1000*10+n%10)}}
			if batch = append(batch, c); n%10 == 0 {
				batch = append(batch, storetest.On(ledger.OpCommit, order, "pay-"+order, 1))
			}
			n++
		}
		s.Batch(at, batch...)
	}
	return n
}

// BenchmarkListPage reads a page of fifty orders from disk. COFFER_TEST_ORDERS sets the total number.
func BenchmarkListPage(b *testing.B) {
	orders := 100_000
	if n, err := strconv.Atoi(os.Getenv("COFFER_TEST_ORDERS")); err == nil && n > 0 {
		orders = n
	}
	engine, err := embedded.Open(embedded.Options{Dir: b.TempDir()})
	if err != nil {
		b.Fatal(err)
	}
	defer func() {
		if err := engine.Close(); err != nil {
			b.Error(err)
		}
	}()
	now := storetest.Start
	s := storetest.Open(b, engine, store.Options{Now: func() time.Time { return now }})
	s.Must(storetest.Create("spring", 1, ledger.Policy{}), storetest.OnBudget(ledger.OpFund, "spring", "f", 1<<40))
	indexAll(s)
	for n := 0; n < orders; {
		n = reserveMany(s, n, min(orders-n, 128*128))
		indexAll(s)
		now = now.Add(time.Minute)
	}
	age, spring := now.Sub(storetest.Start), storetest.Budget("spring")
	for _, q := range []struct {
		name string
		lists.Query
	}{
		{"oldest", lists.Query{Budget: spring}},
		{"newest", lists.Query{Budget: spring, NewestFirst: true}},
		{"committed-in-the-middle", lists.Query{Budget: spring, State: ledger.StateCommitted, OlderThan: age / 2}},
		{"of-a-customer", lists.Query{Budget: ledger.BudgetID{Tenant: spring.Tenant}, Attributes: []ledger.Attribute{{Name: "customer", Value: "c-7"}}}},
	} {
		b.Run(q.name, func(b *testing.B) {
			for b.Loop() {
				page, err := s.Lists.List(context.Background(), q.Query, db.Page{Size: 50})
				if err != nil || len(page.Found) != 50 {
					b.Fatal(len(page.Found), storetest.Causes(err))
				}
			}
		})
	}
}
