//go:build long

package calls_test

import (
	"fmt"
	"testing"
	"time"

	"github.com/coffer-ledger/coffer/ledger"
	"github.com/coffer-ledger/coffer/ledger/store/calls"
	"github.com/coffer-ledger/coffer/ledger/store/schema"
	"github.com/coffer-ledger/coffer/ledger/store/storetest"
)

// refusal returns count refusals at the given second: of a customer's order or, without a customer, of a budget.
func refusal(budget, customer string, count uint64, second int) calls.Refusal {
	at := storetest.Start.Add(time.Duration(second) * time.Second)
	k := schema.RefusalKey{Budget: storetest.Budget(budget), Reason: ledger.LimitReachedCode, Cause: "once", Customer: customer}
	if customer != "" {
		k.Order, k.Benefit = fmt.Sprint("o-", second), "coupon"
	}
	return calls.Refusal{RefusalKey: k, Calls: schema.Calls{Count: count, First: at, Last: at}}
}

// Refusals are counted only for budgets that exist, and are listed newest first.
func TestRefusals(t *testing.T) {
	t.Parallel()
	s, ctx := storetest.New(t), t.Context()
	s.Must(storetest.Create("SPRING", 1, ledger.Policy{}))
	add := func(all ...calls.Refusal) {
		t.Helper()
		if err := s.Calls.AddRefusals(ctx, all); err != nil {
			t.Fatal(err)
		}
	}
	add(refusal("SPRING", "", 2, 1), refusal("SPRING", "", 3, 2), refusal("NONE", "", 7, 1))
	all := []calls.Refusal{refusal("SPRING", "", 4, 3), refusal("SPRING", "c-2", 1, 99)}
	for i := range calls.MaxRefusals + 5 {
		all = append(all, refusal("SPRING", "c-1", 1, i))
	}
	add(all...)

	if got, err := s.Calls.RefusalCounts(ctx, storetest.Budget("SPRING")); err != nil || len(got) != 1 || got[0].Calls.Count != 9 || got[0].Cause != "once" {
		t.Errorf("SPRING has the counts %+v, %v", got, err)
	}
	if got, err := s.Calls.RefusalCounts(ctx, storetest.Budget("NONE")); err != nil || len(got) != 0 {
		t.Errorf("a missing budget has the counts %+v, %v", got, err)
	}
	got, err := s.Calls.RefusalsOf(ctx, "t1", "c-1")
	if err != nil || len(got) != calls.MaxRefusals || got[0].RefusalKey != all[len(all)-1].RefusalKey || got[len(got)-1].Order != "o-5" {
		t.Errorf("c-1 has the refusals %+v, %v", got, err)
	}
	if got, err := s.Calls.RefusalsOf(ctx, "t2", "c-1"); err != nil || len(got) != 0 {
		t.Errorf("another tenant has the refusals %+v, %v", got, err)
	}
	s.Audit()
}

func TestDescribeLimits(t *testing.T) {
	t.Parallel()
	got := calls.DescribeLimits([]ledger.LimitReached{
		{Limit: "daily", Subject: []ledger.Attribute{{Name: "customer", Value: "c-1"}}, Left: 500, Max: 2000, Currency: "BRL", Renews: storetest.Start},
		{Limit: "first-500", Left: -3, Max: 500},
	})
	const want = "customer c-1 has used 15.00 of 20.00 BRL allowed by limit daily, which resets at 2026-03-01 12:00:00 UTC; " +
		"all orders together have used 503 of 500 allowed by limit first-500, which never resets"
	if got != want {
		t.Errorf("got  %s\nwant %s", got, want)
	}
}
