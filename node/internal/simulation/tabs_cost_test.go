package simulation

import (
	"fmt"
	"testing"

	cofferv1 "github.com/coffer-ledger/coffer/proto/gen/coffer/v1"
)

// Both checkouts have a shared code and store credit. They run alone, so they share no reads with other orders.
func TestKeysOfHoldCart(t *testing.T) {
	withBackup(t, 0, nil, func(a *agent) {
		a.site.current().crash()
		a.meter = &meter{costs: map[string]cost{}}
		a.site.boot()

		s := newSolo(a)
		campaign := s.ownBudget("campaign", plenty, &cofferv1.CreateBudgetRequest{})
		must(a, (*api).CreateCode, &cofferv1.CreateCodeRequest{Budget: campaign, Code: "TENTH", Terms: &cofferv1.CodeTerms{Payload: `{"percent":10}`}})

		byCart := func(buyer *solo, wallet string) {
			must(a, (*api).HoldCart, &cofferv1.HoldCartRequest{
				OrderId: buyer.id, Currency: currency, Customer: wallet, UseWallet: true, Codes: []string{"TENTH"},
				Automatic: new(false), // the other checkout has no automatic campaigns either
				Lines:     []*cofferv1.CartLine{{LineId: "coat", PriceMinor: new(int64(1000))}},
			})
		}
		byShop := func(buyer *solo, wallet string) {
			hold := buyer.cartRequest(1, longHold,
				&cofferv1.CartBenefit{BenefitKey: "coupon", Code: "TENTH", CodeType: cofferv1.CodeType_CODE_TYPE_COUPON, AmountMinor: 100},
				&cofferv1.CartBenefit{BenefitKey: "wallet", Wallet: wallet, AmountMinor: 900, UpTo: true})
			hold.Lines, hold.Attributes = []*cofferv1.PricedLine{{LineId: "coat", PriceMinor: new(int64(1000))}}, map[string]string{"customer": wallet}

			must(a, (*api).CheckCode, &cofferv1.CheckCodeRequest{Code: "TENTH", OrderId: buyer.id, Attributes: hold.GetAttributes()})
			must(a, (*api).HoldOrder, hold)
		}

		costOf := func(hold func(*solo, string)) cost {
			name := fmt.Sprint(len(a.accounts))
			buyer, wallet := s.another(name), s.ownWalletNamed("credit-"+name, nil)
			s.give(wallet, name, &cofferv1.GrantRequest{AmountMinor: 200})
			defer a.expectVerdict(buyer.id, cofferv1.OrderVerdict_ORDER_VERDICT_SHIP)

			return a.meter.during(func() {
				hold(buyer, wallet)
				must(a, (*api).CommitOrder, paymentOf(&cofferv1.HoldCartResponse{OrderId: buyer.id, Revision: 1, DueMinor: 700}))
			})[""]
		}

		costOf(byShop) // fills the node's caches
		cart, shop := costOf(byCart), costOf(byShop)
		t.Logf("HoldCart: %+v; CheckCode and HoldOrder: %+v", cart, shop)

		if shop.writes == 0 {
			t.Error("the meter has counted no writes")
		}
		if cart.writes != shop.writes {
			t.Errorf("HoldCart writes %d keys, want %d", cart.writes, shop.writes)
		}

		// Only HoldCart must find out whether the customer's wallet is a gift card.
		const cardCheck = 1
		if most := shop.reads*11/10 + cardCheck; cart.reads > most {
			t.Errorf("HoldCart reads %d keys, want at most %d", cart.reads, most)
		}
	})
}
