package blackbox

import (
	"fmt"
	"testing"

	"github.com/coffer-ledger/coffer/ledger"
	"github.com/coffer-ledger/coffer/ledger/store/storetest"
	cofferv1 "github.com/coffer-ledger/coffer/proto/gen/coffer/v1"
)

func TestEveryCartOfABurstSaysWhyItLostASale(t *testing.T) {
	t.Parallel()
	w := newHelpDesk(t, storetest.New(t))
	w.launch("SALE", 100, &cofferv1.Discount{Percent: 20, Automatic: true})

	for i := range 5 {
		w.check(w.client.PriceCart(w.Context(), shoesAndSocks(fmt.Sprint("looker-", i), "")))
		w.hold(shoesAndSocks(fmt.Sprint("o-", i), fmt.Sprint("c-", i)), 10500, notAvailable)
	}

	for i := range 5 {
		w.wantRows(w.client, fmt.Sprint("o-", i), "1 the discount of campaign SALE was refused: not enough funds are left for it")
	}
	w.wantCounts("SALE", "5 INSUFFICIENT_BUDGET/")
}

func TestCartSaysWhichSaleItHadNoRoomFor(t *testing.T) {
	t.Parallel()
	w := newHelpDesk(t, storetest.New(t))
	for i := range int64(ledger.MaxCartBenefits + 1) {
		w.launch(fmt.Sprint("S", i), 1000, &cofferv1.Discount{AmountMinor: 1 + i, Automatic: true, Combines: true})
	}

	// 2 + 3 + … + 17 = 152
	w.hold(shoesAndSocks("o", "ann"), 10500-152, cofferv1.RefusalReason_REFUSAL_REASON_TOO_MANY_DISCOUNTS)
	w.wantRows(w.client, "o", "1 the discount of campaign S0 was refused: the cart has too many discounts, and this is its smallest")
}

func TestNearMissesOfAGuestReadNothing(t *testing.T) {
	inFarShop(t, func(s *farShop) {
		s.launch("SALE", ampleFunds, &cofferv1.Discount{Percent: 20, Automatic: true})
		s.launch("POST", 500, &cofferv1.Discount{FreeShipping: true, MinimumMinor: 5000, Automatic: true})

		product := shoes("", true)
		s.view(800, product)
		s.wantCost("a second view", s.view(800, product), cartCost{})

		res, err := s.carts.PriceCart(s.Context(), product)
		if misses := res.GetNearMisses(); err != nil || len(misses) != 1 || misses[0].GetMissingMinor() != 4000 {
			t.Errorf("the near misses are %v (%v), want one of 4000", misses, err)
		}
	})
}

func TestHeldCartSaysWhichTermsItHasNotMet(t *testing.T) {
	t.Parallel()
	w := newHelpDesk(t, storetest.New(t))
	w.launch("SALE", 100_000, &cofferv1.Discount{Percent: 20, Automatic: true})
	w.launch("SMALL", 100_000, &cofferv1.Discount{Percent: 10, Automatic: true})
	w.launch("POST", 100_000, &cofferv1.Discount{FreeShipping: true, MinimumMinor: 20_000, Automatic: true})
	w.launch("HATS", 100_000, &cofferv1.Discount{Percent: 50, Only: []string{"hats"}, Automatic: true})

	w.check(w.client.PriceCart(w.Context(), shoesAndSocks("o", "ann")))
	w.hold(shoesAndSocks("o", "ann"), 8500)

	w.wantRows(w.client, "o",
		"0 SMALL did not apply, because it does not combine with the discount of campaign SALE",
		"0 POST did not apply, because the goods that it is for cost less than 200.00 BRL; only 100.00 BRL counted",
		"0 HATS did not apply, because the cart has no goods that it is for, which need the tag hats")
	w.wantCounts("POST", "")
}
