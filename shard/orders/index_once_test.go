package orders

import (
	"slices"
	"testing"

	"github.com/coffer-ledger/coffer/ledger"
	"github.com/coffer-ledger/coffer/ledger/store/db"
	"github.com/coffer-ledger/coffer/ledger/store/schema"
	"github.com/coffer-ledger/coffer/ledger/store/storetest"
)

// holdThreeBenefits holds two campaigns and a wallet for the order o.
func (s *shop) holdThreeBenefits() {
	s.budget("A", 1, 100)
	s.budget("B", 1, 100)
	s.wallet("W", 100)
	s.must(withPrices(hold("o", 1, from("A", 5), from("B", 3), card("W", 7)), ledger.PricedLine{ID: "hat", Quantity: 1, Price: 50}))
}

func TestCartHasOneExpiryRow(t *testing.T) {
	t.Parallel()
	s := openSoleNode(t, storetest.New(t))
	s.holdThreeBenefits()

	s.wantRows(schema.TableExpiry, 1)
	s.Audit()
}

// Nodes of the last release find a payment's benefits only by their own rows, so those are written until the raise.
func TestPaymentFindsItsBenefitsByItsOrder(t *testing.T) {
	t.Parallel()
	for format, wantRows := range map[uint64]int{schema.Format11 - 1: 3, schema.Format11: 1} {
		s := openShop(t, storetest.NewAtFormat(t, format))
		s.holdThreeBenefits()
		s.must(paidFor("o", 1))
		s.follow()

		tenant := storetest.Budget("A").Tenant
		wantValue(t, "index rows of the payment", len(s.Rows(s.Keys.WithID(tenant, "pay-o").All())), wantRows)

		found, err := s.Lists.Find(t.Context(), tenant, "pay-o", db.Page{})
		s.check(err)

		var benefits []string
		for _, res := range found.Reservations {
			benefits = append(benefits, res.Key.Benefit)
		}
		slices.Sort(benefits)
		if !slices.Equal(benefits, []string{"A", "B", "W"}) || len(found.Orders) > 0 {
			t.Errorf("format %d: the payment finds the benefits %v and the orders %v, want A, B and W", format, benefits, found.Orders)
		}
	}
}
