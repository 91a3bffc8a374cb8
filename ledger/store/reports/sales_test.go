package reports_test

import (
	"fmt"
	"testing"
	"time"

	"github.com/coffer-ledger/coffer/ledger"
	"github.com/coffer-ledger/coffer/ledger/kv/memkv"
	"github.com/coffer-ledger/coffer/ledger/report"
	"github.com/coffer-ledger/coffer/ledger/store"
	"github.com/coffer-ledger/coffer/ledger/store/reports"
)

// pay stores a paid order without a benefit. Its total may be nil.
func pay(t *testing.T, st *store.Store, tenant, id string, total *int64) {
	t.Helper()
	key := ledger.OrderKey{Tenant: tenant, Order: id}
	hold := &ledger.Command{Op: ledger.OpHoldOrder, Key: key, TTL: time.Minute, Order: &ledger.OrderCommand{Revision: 1, Total: total}}
	if total != nil {
		hold.Order.Currency = "USD"
	}
	commit := &ledger.Command{Op: ledger.OpCommitOrder, Key: key, ID: "p", Order: &ledger.OrderCommand{Revision: 1, Paid: true, Amount: total}}

	applied, err := st.Apply(t.Context(), nil, []*ledger.Command{hold, commit})
	if err != nil {
		t.Fatal(err)
	}
	for _, a := range applied {
		if a.Err != nil {
			t.Fatalf("order %s: %v", id, a.Err)
		}
	}
}

// A page has up to 256 orders, so these fill three. The one in the middle has no row, because its orders have no total.
func TestSalesWithoutBenefitReadsEveryPage(t *testing.T) {
	const page, orders = 256, 2*256 + 3
	now := time.Date(2030, 1, 1, 0, 0, 0, 0, time.UTC)
	st, err := store.Open(t.Context(), &memkv.Store{}, store.Options{Now: func() time.Time { return now }})
	if err != nil {
		t.Fatal(err)
	}

	// All are paid in one millisecond, so the list has them by descending ID.
	unlisted := map[string]int64{}
	for i := range orders {
		id, total := fmt.Sprintf("o-%03d", orders-i), new(int64(100+i))
		if i/page == 1 {
			total = nil
		} else {
			unlisted[id] = *total
		}
		pay(t, st, "shop", id, total)
	}
	pay(t, st, "other", "o-001", new(int64(7)))

	q := reports.Query{Tenant: "shop", Period: report.Period{From: now, Cutoff: now, Zone: time.UTC}}
	err = st.Reports().SalesWithoutBenefit(t.Context(), q, func(s *reports.Sale) error {
		if want, expected := unlisted[s.Order]; !expected {
			t.Errorf("order %s is listed twice, or has no total", s.Order)
		} else if s.Total != want {
			t.Errorf("order %s has the total %d, want %d", s.Order, s.Total, want)
		}

		delete(unlisted, s.Order)
		return nil
	})
	if err != nil {
		t.Fatal(err)
	}
	if len(unlisted) > 0 {
		t.Errorf("these orders are missing: %v", unlisted)
	}
}
