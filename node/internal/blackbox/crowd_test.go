package blackbox

import (
	"fmt"
	"sync"
	"testing"
	"time"

	"github.com/coffer-ledger/coffer/ledger"
	"github.com/coffer-ledger/coffer/ledger/kv/distant"
	"github.com/coffer-ledger/coffer/ledger/store"
	"github.com/coffer-ledger/coffer/ledger/store/storetest"
	cofferv1 "github.com/coffer-ledger/coffer/proto/gen/coffer/v1"
	"github.com/coffer-ledger/coffer/rpc/server"
)

const (
	nearTrip = time.Millisecond
	// shoppersPerSecond each make a hold and a payment.
	shoppersPerSecond = 100
)

// inNearShop is like inFarShop with a store that is a millisecond away, and a sale of 20 %.
func inNearShop(t *testing.T, test func(s *farShop)) {
	inFarShop(t, func(s *farShop) {
		s.far.SetRoundTrip(nearTrip)
		s.launch("SALE", ampleFunds, &cofferv1.Discount{Percent: 20, Automatic: true})
		s.must(s.budgets.FundBudget(s.Context(), &cofferv1.FundBudgetRequest{Budget: "TEN", Currency: "BRL", AmountMinor: ampleFunds, IdempotencyKey: "more"}))
		test(s)
	})
}

// buy holds a cart of the sale, and pays it after a pause.
func (s *farShop) buy(order string, pause time.Duration) {
	cart, err := s.carts.HoldCart(s.Context(), shoes(order, true))
	if err == nil {
		time.Sleep(pause)
		_, err = s.carts.CommitOrder(s.Context(), &cofferv1.CommitOrderRequest{
			OrderId: order, Revision: cart.GetRevision(), PaymentId: order, Paid: true, AmountMinor: new(int64(800)),
		})
	}
	if err != nil {
		s.Error(err)
	}
}

// inCrowd calls during while shoppers arrive, each of whom pays after a second.
func (s *farShop) inCrowd(during func()) {
	var shoppers sync.WaitGroup
	defer shoppers.Wait()

	leave := make(chan struct{})
	defer close(leave)

	shoppers.Go(func() {
		for n := 0; ; n++ {
			select {
			case <-leave:
				return
			case <-time.After(time.Second/shoppersPerSecond + 37*time.Microsecond): // so that payments fall between holds
				shoppers.Go(func() { s.buy(fmt.Sprint("shopper-", n), time.Second) })
			}
		}
	})

	time.Sleep(5 * time.Second)
	during()
}

func (s *farShop) crowd() int { return s.store.Crowd(server.DefaultConfig().DefaultTenant) }

func TestCrowdSharesItsCommits(t *testing.T) {
	inNearShop(t, func(s *farShop) {
		s.inCrowd(func() {
			if got := s.crowd(); got < 190 || got > 200 {
				s.Errorf("the crowd makes %d calls a second, want about 200", got)
			}
			if commits := s.far.Measure(func() { time.Sleep(time.Second) }).Commits; commits < 45 || commits > 51 {
				s.Errorf("200 commands take %d commits, want about 50", commits)
			}
		})

		time.Sleep(4 * time.Second)
		if got := s.crowd(); got != 0 {
			s.Errorf("the crowd makes %d calls a second after it has left", got)
		}
	})
}

// At a distance each command opens a lane, and none waits for the next.
func TestDistantCrowdDoesNotWait(t *testing.T) {
	inFarShop(t, func(s *farShop) {
		s.must(s.budgets.CreateBudget(s.Context(), &cofferv1.CreateBudgetRequest{
			Budget: "SALE", Currency: "BRL", Buckets: 16, Discount: &cofferv1.Discount{Percent: 20, Automatic: true},
		}))
		s.must(s.budgets.FundBudget(s.Context(), &cofferv1.FundBudgetRequest{Budget: "SALE", Currency: "BRL", AmountMinor: ampleFunds, IdempotencyKey: "SALE"}))

		s.inCrowd(func() {
			if commits := s.far.Measure(func() { time.Sleep(time.Second) }).Commits; commits < 100 {
				s.Errorf("200 commands take %d commits, want at least 100", commits)
			}
		})
	})
}

func TestLoopsAreNoCrowd(t *testing.T) {
	loops := map[string]func(s *farShop, order string){
		"holds and payments": func(s *farShop, order string) { s.buy(order, 0) },
		"only holds":         func(s *farShop, order string) { s.must(s.carts.HoldCart(s.Context(), shoes(order, true))) },
	}

	for name, call := range loops {
		t.Run(name, func(t *testing.T) {
			inNearShop(t, func(s *farShop) {
				for n, began := 0, time.Now(); time.Since(began) < 4500*time.Millisecond; n++ {
					call(s, fmt.Sprint("order-", n))
					if got := s.crowd(); got != 0 {
						s.Fatalf("after %d orders, one caller is a crowd of %d calls a second", n, got)
					}
				}
			})
		})
	}
}

// Each batch of a crowd is followed by a wait, so a loop that waited too would make 50 calls a second.
func TestLoopOfOtherCommandsPassesACrowd(t *testing.T) {
	inNearShop(t, func(s *farShop) {
		s.giveCredit("ann")

		s.inCrowd(func() {
			calls := 0
			for began := time.Now(); time.Since(began) < time.Second; calls++ {
				charge := &cofferv1.ChargeRequest{Wallet: "ann", JobId: fmt.Sprint(calls), Currency: "BRL", AmountMinor: new(int64(1))}
				_, _ = s.credits.Charge(s.Context(), charge) // once the credit is spent, the refusal takes as long
			}
			if calls < 150 {
				s.Errorf("the loop makes %d calls a second, want at least 150", calls)
			}
		})
	})
}

func TestCostOfViewInACrowd(t *testing.T) {
	inNearShop(t, func(s *farShop) {
		s.giveCredit("ann")
		s.inCrowd(func() {})

		// The crowd has just left, so the views are alone with the store.
		for customer, want := range map[string]struct {
			due           int64
			rounds, reads int
		}{
			"ann": {700, 1, 3},
			"cy":  {900, 2, 4},
		} {
			cart := shoesWithCode(customer, "SAVE10")
			cart.Automatic = new(false)
			s.view(want.due, cart)
			s.giveCredit("commit-for-" + customer)

			var cost cartCost
			trips := s.far.Measure(func() { cost = s.view(want.due, cart) })
			if trips != (distant.Counts{Transactions: 1, Rounds: want.rounds}) || cost.reads != want.reads {
				s.Errorf("the view of %s takes %+v and %d reads, want %d rounds and %d reads", customer, trips, cost.reads, want.rounds, want.reads)
			}
		}
	})
}

func TestQuietViewSeesATopUpOfAnotherNode(t *testing.T) {
	inNearShop(t, func(s *farShop) {
		other := s.store.OpenPeer(s.far.Store, store.Options{Writer: "other"})
		s.giveCredit("ann")

		cart := shoes("ann", false)
		cart.UseWallet = true
		for n := range int64(5) {
			s.buy(fmt.Sprint("order-", n), 0) // this node's last commit is never old

			topUp := storetest.OnBudget(ledger.OpFund, "ann", fmt.Sprint("top-up-", n), 100)
			topUp.Budget.Tenant = server.DefaultConfig().DefaultTenant
			other.Must(topUp)
			s.view(700-100*n, cart)
		}
	})
}

// A wallet's row says whether it has no code. Each way of giving it one must change that, or customer 17 would spend card 17.
func TestCardIsNobodysStoreCredit(t *testing.T) {
	inNearShop(t, func(s *farShop) {
		s.must(s.credits.SellGiftCard(s.Context(), &cofferv1.SellGiftCardRequest{Wallet: "sold", Currency: "BRL", AmountMinor: 200, IdempotencyKey: "sale"}))
		s.giveCredit("coded")
		s.must(s.coupons.CreateCode(s.Context(), &cofferv1.CreateCodeRequest{Budget: "coded", Code: secretCode}))
		s.giveCredit("credit")

		for customer, due := range map[string]int64{"sold": 1000, "coded": 1000, "credit": 800} {
			cart := shoes(customer, false)
			cart.UseWallet = true
			s.view(due, cart)
			s.hold(due, cart)
		}
	})
}
