package blackbox

import (
	"fmt"
	"testing"

	"github.com/coffer-ledger/coffer/ledger"
	"github.com/coffer-ledger/coffer/ledger/store/db"
	"github.com/coffer-ledger/coffer/ledger/store/lists"
	"github.com/coffer-ledger/coffer/ledger/store/storetest"
)

func TestFilteredOrdersAreOnTheFirstPage(t *testing.T) {
	t.Parallel()
	s := storetest.New(t)
	s.Must(create("spring", 1, ledger.Policy{}), onBudget(ledger.OpFund, "spring", "f", 100))
	web := ledger.Attribute{Name: "channel", Value: "web"}
	for i := 10; i < 30; i++ {
		c := reserve("spring", fmt.Sprint("o-", i), 1)
		c.Attributes = []ledger.Attribute{web, {Name: "customer", Value: fmt.Sprint("c-", i)}}
		s.Must(c)
	}
	s.Must(on(ledger.OpCommit, "o-20", "p", 0))
	indexAll(s)

	for name, q := range map[string]lists.Query{
		"a rare state":     {Attributes: []ledger.Attribute{web}, State: ledger.StateCommitted},
		"a rare attribute": {Attributes: []ledger.Attribute{web, {Name: "customer", Value: "c-20"}}},
	} {
		for _, q.NewestFirst = range []bool{false, true} {
			q.Budget = budgetID("spring")
			page, err := s.Lists.List(t.Context(), q, db.Page{Size: 2})
			if err != nil || len(page.Found) != 1 {
				t.Errorf("%s: the first page has %d orders, want 1: %v", name, len(page.Found), err)
			}
			wantOrders(t, name, listOrders(s, q, 2), "o-20")
		}
	}
}
