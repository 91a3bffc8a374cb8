package blackbox

import (
	"fmt"
	"testing"
	"time"

	"github.com/coffer-ledger/coffer/ledger"
	cofferv1 "github.com/coffer-ledger/coffer/proto/gen/coffer/v1"
)

func (s *farShop) launch(name string, funds int64, d *cofferv1.Discount) {
	s.Helper()
	s.must(s.budgets.CreateBudget(s.Context(), &cofferv1.CreateBudgetRequest{Budget: name, Currency: "BRL", Discount: d}))
	s.must(s.budgets.FundBudget(s.Context(), &cofferv1.FundBudgetRequest{Budget: name, Currency: "BRL", AmountMinor: funds, IdempotencyKey: name}))
}

func shoes(order string, automatic bool) *cofferv1.HoldCartRequest {
	return &cofferv1.HoldCartRequest{
		OrderId: order, Customer: order, Currency: "BRL", Automatic: &automatic, Lines: []*cofferv1.CartLine{{LineId: "shoes", PriceMinor: new(int64(1000))}},
	}
}

func TestTenantWithoutAutomaticCampaignsPaysOneReadASecond(t *testing.T) {
	inFarShop(t, func(s *farShop) {
		plain := s.hold(1000, shoes("plain", false))

		time.Sleep(time.Second)
		if refresh := s.hold(1000, shoes("ann", true)); refresh.reads != plain.reads+1 || refresh.writes != plain.writes {
			s.Errorf("the first cart of a second costs %+v, want one read more than %+v", refresh, plain)
		}
		s.wantCost("the next cart", s.hold(1000, shoes("ben", true)), plain)
	})
}

func TestAutomaticDiscountCostsWhatAnOwnOneDoes(t *testing.T) {
	inFarShop(t, func(s *farShop) {
		s.launch("SALE", 10_000, &cofferv1.Discount{Percent: 20, Automatic: true})
		for i := range ledger.MaxAutomatic - 1 {
			s.launch(fmt.Sprint("C", i), 10_000, &cofferv1.Discount{Percent: 5, Automatic: true, Only: []string{"hats"}[:i%2]})
		}
		s.hold(800, shoes("refresh", true))

		own := shoes("ann", false)
		own.Discounts = []*cofferv1.CartDiscount{{Campaign: "SALE", AmountMinor: 200}}
		want := s.hold(800, own)

		s.wantCost("a cart", s.hold(800, shoes("ben", true)), want)
	})
}

func TestSoldOutCampaignCostsOneRejectedHoldASecond(t *testing.T) {
	inFarShop(t, func(s *farShop) {
		const carts = 1000
		s.launch("SALE", 207, &cofferv1.Discount{Percent: 20, Automatic: true})
		s.hold(800, shoes("holder", true))
		plain := s.hold(1000, shoes("plain", false))

		began, dearer := time.Now(), 0
		for i := range carts {
			if s.hold(1000, shoes(fmt.Sprint("c-", i), true)).writes > plain.writes {
				dearer++
			}
		}

		if seconds := int(time.Since(began) / time.Second); dearer > seconds+1 || dearer < seconds/2 {
			s.Errorf("%d of %d carts write more than without automatic, want about one in each of %d seconds", dearer, carts, seconds)
		}
		s.hold(800, shoes("holder", true))
	})
}
