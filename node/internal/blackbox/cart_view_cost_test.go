package blackbox

import (
	"fmt"
	"testing"
	"time"

	"google.golang.org/protobuf/types/known/durationpb"

	"github.com/coffer-ledger/coffer/internal/long"
	"github.com/coffer-ledger/coffer/ledger"
	cofferv1 "github.com/coffer-ledger/coffer/proto/gen/coffer/v1"
)

// ampleFunds pays for more than a thousand of these tests' carts.
const ampleFunds = 100_000_000

// view prices a cart, and checks what is due.
func (s *farShop) view(due int64, m *cofferv1.HoldCartRequest) cartCost {
	s.Helper()
	return s.measure(s.carts.PriceCart, due, m)
}

// shoesWithCode is a cart of 10.00 that uses its customer's store credit.
func shoesWithCode(customer, code string) *cofferv1.HoldCartRequest {
	m := shoes(customer, true)
	m.Address, m.UseWallet, m.Codes = "203.0.113.7", true, []string{code}
	return m
}

// launchOncePerCustomer creates a campaign with a shared code of its name, as coffer campaign create --per-customer does.
func (s *farShop) launchOncePerCustomer(name string, funds int64) {
	s.Helper()
	limit := &cofferv1.Limit{Limit: name, By: []string{"customer"}, Max: new(int64(1))}
	s.must(s.limits.CreateLimit(s.Context(), &cofferv1.CreateLimitRequest{Limit: limit}))

	campaign := &cofferv1.CreateBudgetRequest{Budget: name, Currency: "BRL", Buckets: 12, Discount: &cofferv1.Discount{Percent: 10}, Limits: []string{name}}
	s.must(s.budgets.CreateBudget(s.Context(), campaign))
	s.must(s.budgets.FundBudget(s.Context(), &cofferv1.FundBudgetRequest{Budget: name, Currency: "BRL", AmountMinor: funds, IdempotencyKey: name}))
	s.must(s.coupons.CreateCode(s.Context(), &cofferv1.CreateCodeRequest{Budget: name, Code: name}))
}

func TestCostOfView(t *testing.T) {
	// The limit for each customer is the code's, or the campaign's. That one has a row of its own.
	for code, exactReads := range map[string]int{"SAVE10": 17, "WELCOME": 18} {
		t.Run(code, func(t *testing.T) {
			inFarShop(t, func(s *farShop) {
				s.must(s.budgets.FundBudget(s.Context(), &cofferv1.FundBudgetRequest{Budget: "TEN", Currency: "BRL", AmountMinor: ampleFunds, IdempotencyKey: "more"}))
				s.launchOncePerCustomer("WELCOME", ampleFunds)
				s.giveCredit("ann")
				s.giveCredit("ben")
				s.view(900, shoesWithCode("passer-by", code))

				s.wantCost("a view with store credit", s.view(700, shoesWithCode("ann", code)), cartCost{trips: 2, reads: 5})
				s.wantCost("another shopper's view", s.view(700, shoesWithCode("ben", code)), cartCost{trips: 2, reads: 5})
				s.wantCost("a view without store credit", s.view(900, shoesWithCode("cy", code)), cartCost{trips: 2, reads: 5})

				withoutWallet := shoesWithCode("cy", code)
				withoutWallet.UseWallet = false
				s.wantCost("a view that uses no wallet", s.view(900, withoutWallet), cartCost{trips: 2, reads: 1})

				s.hold(700, shoesWithCode("ann", code))
				s.wantCost("a view after the hold", s.view(700, shoesWithCode("ann", code)), cartCost{trips: 4, reads: exactReads})
			})
		})
	}
}

func TestGuestsViewOfASaleReadsNothing(t *testing.T) {
	inFarShop(t, func(s *farShop) {
		s.launch("SALE", ampleFunds, &cofferv1.Discount{Percent: 20, Automatic: true})

		product := shoes("", true)
		s.wantCost("the first view of a second", s.view(800, product), cartCost{trips: 5, reads: 4})
		s.wantCost("a product page", s.view(800, product), cartCost{})

		cart := shoes("guest", true)
		cart.Customer = ""
		s.wantCost("a cart", s.view(800, cart), cartCost{})
	})
}

func TestViewOfAScarceSaleReadsItsFunds(t *testing.T) {
	inFarShop(t, func(s *farShop) {
		s.launch("SALE", 400, &cofferv1.Discount{Percent: 20, Automatic: true})
		s.view(800, shoes("passer-by", true))
		s.wantCost("a view", s.view(800, shoes("ann", true)), cartCost{trips: 2, reads: 7})

		s.hold(800, shoes("ben", true))
		s.hold(800, shoes("cy", true))
		s.wantCost("a view once it is sold out", s.view(1000, shoes("ann", true)), cartCost{trips: 2, reads: 7})
		s.view(800, shoes("ben", true))
	})
}

func TestViewWithASecretCodeWritesNothing(t *testing.T) {
	inFarShop(t, func(s *farShop) {
		s.giveCredit("card")
		s.must(s.coupons.CreateCode(s.Context(), &cofferv1.CreateCodeRequest{Budget: "card", Code: secretCode}))
		s.view(800, shoesWithCode("passer-by", secretCode))

		// The commit is that of the check, which keeps a right guess from overtaking the wrong ones.
		s.wantCost("a view", s.view(800, shoesWithCode("ann", secretCode)), cartCost{trips: 6, reads: 20, commits: 1})
	})
}

// A sale has 5,000.00 for fifty discounts. 600 shoppers look, and every twentieth buys.
func TestLookersLeaveADoorbusterToItsBuyers(t *testing.T) {
	inFarShop(t, func(s *farShop) {
		s.launch("DOOR", 500_000, &cofferv1.Discount{AmountMinor: 10_000, Automatic: true})

		for i := range 600 {
			cart := shoes(fmt.Sprint("shopper-", i), true)
			cart.Lines[0].PriceMinor = new(int64(50_000))

			if cost := s.view(40_000, cart); cost.writes != 0 || cost.commits != 0 {
				t.Fatalf("view %d costs %+v, want no write", i, cost)
			}
			if buys := i%20 == 19; buys {
				s.hold(40_000, cart)
				s.must(s.carts.CommitOrder(s.Context(), &cofferv1.CommitOrderRequest{
					OrderId: cart.GetOrderId(), Revision: 1, PaymentId: cart.GetOrderId(), AmountMinor: new(int64(40_000)), Paid: true,
				}))
			}
			time.Sleep(100 * time.Millisecond)
		}

		door, err := s.budgets.GetBudget(s.Context(), &cofferv1.GetBudgetRequest{Budget: "DOOR"})
		s.must(nil, err)
		if got := door.GetBudget().GetBalances(); got.GetCommittedMinor() != 300_000 || got.GetReservedMinor() != 0 {
			t.Errorf("the campaign has %v, want 300000 spent and nothing held", got)
		}
	})
}

// A wallet has 0.01 from each of more grants than one hold may draw on.
func TestViewOfAWalletWithTooManyGrants(t *testing.T) {
	long.Test(t)
	inFarShop(t, func(s *farShop) {
		s.must(s.credits.CreateWallet(s.Context(), &cofferv1.CreateWalletRequest{Wallet: "ann", Currency: "BRL"}))
		for i := range ledger.MaxGrantsPerCharge + 1 {
			s.must(s.credits.Grant(s.Context(), &cofferv1.GrantRequest{
				Wallet: "ann", Currency: "BRL", AmountMinor: 1, IdempotencyKey: fmt.Sprint("grant-", i), ExpiresIn: durationpb.New(time.Hour),
			}))
		}

		cart := shoes("ann", true)
		cart.UseWallet, cart.Lines[0].PriceMinor = true, new(int64(100_000))

		view, viewErr := s.carts.PriceCart(s.Context(), cart)
		held, holdErr := s.carts.HoldCart(s.Context(), cart)
		if len(held.GetApplied()) > 0 {
			t.Fatalf("the hold gets %v, want no store credit", held.GetApplied())
		}
		if view.GetDueMinor() != held.GetDueMinor() || fmt.Sprint(viewErr) != fmt.Sprint(holdErr) {
			t.Errorf("the view has %d due, %v; the hold has %d due, %v", view.GetDueMinor(), viewErr, held.GetDueMinor(), holdErr)
		}
	})
}
