package simulation

import (
	"fmt"
	"slices"
	"time"

	"google.golang.org/protobuf/types/known/durationpb"

	"github.com/coffer-ledger/coffer/ledger"
	cofferv1 "github.com/coffer-ledger/coffer/proto/gen/coffer/v1"
)

// goods returns the lines of a cart with one item.
func goods(price int64) []*cofferv1.PricedLine {
	return []*cofferv1.PricedLine{{LineId: goodsLine, PriceMinor: &price}}
}

// cartRequest returns a revision with goods of 5,000.
func (s *solo) cartRequest(revision uint64, ttl time.Duration, benefits ...*cofferv1.CartBenefit) *cofferv1.HoldOrderRequest {
	return &cofferv1.HoldOrderRequest{
		OrderId: s.id, Revision: revision, Currency: currency, Ttl: durationpb.New(ttl), Lines: goods(5000), Benefits: benefits,
		Attributes: map[string]string{"customer": s.id},
	}
}

// holdCart sends a revision that must be accepted, and notes what it has due.
func (s *solo) holdCart(request *cofferv1.HoldOrderRequest) {
	s.due[request.GetRevision()] = must(s.agent, (*api).HoldOrder, request).DueMinor
}

// commitOf returns the plain commit of the payment for what a revision has due.
func (s *solo) commitOf(revision uint64) *cofferv1.CommitOrderRequest {
	return &cofferv1.CommitOrderRequest{OrderId: s.id, Revision: revision, PaymentId: s.paymentOf(revision), AmountMinor: s.due[revision]}
}

func benefit(key, budget string, amount int64) *cofferv1.CartBenefit {
	return &cofferv1.CartBenefit{BenefitKey: key, Budget: budget, AmountMinor: amount}
}

// askForTooMuch sends revisions of which one part is affordable and another is not. They must change nothing.
func askForTooMuch(s *solo) {
	const funds = 1000
	large := s.ownBudget("large", funds, &cofferv1.CreateBudgetRequest{Buckets: pick[uint32](s.agent, 1, 3)})
	small := s.ownBudget("small", 100, &cofferv1.CreateBudgetRequest{})
	coupon := s.between(2, 6) * 100
	s.holdCart(s.cartRequest(1, longHold, benefit("coupon", large, coupon)))

	// A shorter time to live leaves the expiry alone, so the amount is all that shows the increase.
	raised := s.cartRequest(2, longHold/2, benefit("coupon", large, coupon+100), benefit("gift", large, 100), benefit("bonus", small, 101))
	mustFail(s.agent, (*api).HoldOrder, raised, ledger.InsufficientBudget)
	s.expectFunds(large, funds-coupon, coupon)

	// The gift needs the money that the coupon gives up, and a unit more.
	swapped := s.cartRequest(3, longHold, benefit("coupon", large, 100), benefit("gift", large, funds-99))
	mustFail(s.agent, (*api).HoldOrder, swapped, ledger.InsufficientBudget)
	s.expectFunds(large, funds-coupon, coupon)

	paid, revision := coupon, uint64(1)
	if s.chance(50) {
		s.holdCart(s.cartRequest(4, longHold, benefit("coupon", large, 100), benefit("gift", large, funds-100)))
		paid, revision = funds, 4
	}
	must(s.agent, (*api).CommitOrder, s.commitOf(revision))
	s.received[large], s.ended = paid, true
	s.expectFunds(large, funds-paid, 0)
}

// reviseWithinLimit moves a cart's amounts between two budgets that share a limit, which is nearly used up.
func reviseWithinLimit(s *solo) {
	first, second := s.budgetsWithinLimit()
	revision := uint64(0)
	revise := func(coupon *cofferv1.CartBenefit, shipping, wantCoupon int64) {
		revision++
		s.holdCart(s.cartRequest(revision, longHold, coupon, benefit("shipping", second, shipping)))
		s.expectFunds(first, plenty-wantCoupon, wantCoupon)
		s.received[first], s.received[second] = wantCoupon, shipping
	}
	asMuchAsPossible := benefit("coupon", first, soloAllowance)
	asMuchAsPossible.UpTo = true
	revise(benefit("coupon", first, 600), 300, 600)
	revise(benefit("coupon", first, 200), soloAllowance-200, 200)
	revise(asMuchAsPossible, soloAllowance-200, 200)
	revise(asMuchAsPossible, 500, soloAllowance-500)
	must(s.agent, (*api).CommitOrder, s.commitOf(revision))
	s.expectAllowance(0)
}

// reviseCodeAndCredit raises and lowers store credit that comes from two grants, and replaces a code.
func reviseCodeAndCredit(s *solo) {
	const dropped, kept = "CART-2F7K-9M3P", "CART-5R8W-4D6X"
	vouchers, wallet := s.ownBudget("vouchers", 1000, &cofferv1.CreateBudgetRequest{}), s.ownWallet(nil)
	droppedID, keptID := s.singleUseCode(vouchers, dropped), s.singleUseCode(vouchers, kept)
	s.give(wallet, "first", &cofferv1.GrantRequest{AmountMinor: 300, Priority: 1})
	s.give(wallet, "second", &cofferv1.GrantRequest{AmountMinor: 300, Priority: 2})
	for i, step := range []struct {
		code   string
		credit int64
	}{{dropped, 200}, {dropped, 500}, {kept, 400}, {kept, 100}} {
		s.holdCart(s.cartRequest(uint64(i+1), longHold,
			&cofferv1.CartBenefit{BenefitKey: s.benefit, Code: step.code, CodeType: cofferv1.CodeType_CODE_TYPE_COUPON, AmountMinor: 300},
			&cofferv1.CartBenefit{BenefitKey: "credit", Wallet: wallet, AmountMinor: step.credit}))
		s.expectCredits(wallet, 600-step.credit, map[string]int64{"first": max(0, 300-step.credit), "second": min(300, 600-step.credit)})
	}
	must(s.agent, (*api).CommitOrder, s.commitOf(4))
	s.expectUses(droppedID, 0)
	s.expectUses(keptID, 1)
	must(s.agent, (*api).RefundOrder, &cofferv1.RefundOrderRequest{OrderId: s.id, RefundId: "r", AmountsMinor: map[string]int64{s.benefit: 50}})
	s.received[vouchers], s.received[wallet] = 250, 100
}

// payWithManyCards changes so many wallets at once that their events are bundled, between events that are not.
func payWithManyCards(s *solo) {
	var cards []*cofferv1.CartBenefit
	for i := range 9 {
		name := fmt.Sprint("card", i)
		wallet := s.ownWalletNamed(name, nil)
		s.give(wallet, name, &cofferv1.GrantRequest{AmountMinor: 100})
		cards = append(cards, &cofferv1.CartBenefit{BenefitKey: name, Wallet: wallet, AmountMinor: 60})
	}

	s.holdCart(s.cartRequest(1, longHold, cards...))
	s.holdCart(s.cartRequest(2, longHold, cards[1:]...))
	s.payRevision(2)
	for _, card := range cards[1:] {
		s.received[card.GetWallet()] = 60
	}
}

// overfillCart makes so many reservations under one ID that its payment opens a case, and then commits them one by one.
func overfillCart(s *solo) {
	const coupon, extras = 500, 150
	budget := s.ownBudget("budget", coupon+extras, &cofferv1.CreateBudgetRequest{})
	must(s.agent, (*api).Reserve, s.reserveRequest(budget, coupon))

	forEachExtra := func(template *cofferv1.Command) {
		request := &cofferv1.ExecuteBulkRequest{Template: template}
		for i := range extras {
			request.OrderIds = append(request.OrderIds, s.id)
			request.BenefitKeys = append(request.BenefitKeys, fmt.Sprint("bonus", i))
		}
		sendRows(s.agent, request, nil, "")
	}
	reserve := &cofferv1.ReserveRequest{Budget: budget, AmountMinor: 1, Currency: currency, Ttl: durationpb.New(longHold)}
	forEachExtra(&cofferv1.Command{Command: &cofferv1.Command_Reserve{Reserve: reserve}})

	payment := s.paymentOf(1)
	mustFail(s.agent, (*api).CommitOrder, &cofferv1.CommitOrderRequest{OrderId: s.id, PaymentId: payment, Paid: true}, ledger.OperationLimit)
	s.until("the case of the payment", func() bool {
		return slices.ContainsFunc(s.operator.openCases(), func(c *cofferv1.Case) bool { return c.GetOrderId() == s.id })
	})
	s.suffer(incident{name: "too many benefits", kinds: []string{"FACT_EXCEPTION"}, required: anyAmount})
	s.byHand = true
	s.expectFunds(budget, 0, coupon+extras)

	must(s.agent, (*api).Commit, s.commitRequest(payment, 0))
	forEachExtra(&cofferv1.Command{Command: &cofferv1.Command_Commit{Commit: &cofferv1.CommitRequest{PaymentId: payment}}})
	s.received[budget], s.ended = coupon+extras, true
}

// payBesideTopUps sends carts over two campaigns and charges on their wallets at once, while an operator funds and reshards
// through any node.
func payBesideTopUps(s *solo) {
	const customers = 4
	sale := s.ownBudget("sale", 50*customers, &cofferv1.CreateBudgetRequest{Buckets: 6})
	shipping := s.ownBudget("shipping", 5*customers, &cofferv1.CreateBudgetRequest{Buckets: 3})

	var wallets []string
	for i := range customers {
		wallet := s.ownWalletNamed(fmt.Sprint("w", i), nil)
		s.give(wallet, wallet, &cofferv1.GrantRequest{AmountMinor: 100})
		wallets = append(wallets, wallet)
	}

	beside := func(name string, play func(*solo)) {
		other := s.another(name)
		s.spawn(other.id, s.home, roleShop, func(a *agent) {
			other.agent = a
			play(other)
		})
	}
	for i, wallet := range wallets {
		beside(fmt.Sprint("cart", i), func(s *solo) {
			credit := &cofferv1.CartBenefit{BenefitKey: "credit", Wallet: wallet, AmountMinor: 60}
			s.holdCart(s.cartRequest(1, longHold, benefit(s.benefit, sale, 50), benefit("ship", shipping, 5), credit))
			must(s.agent, (*api).CommitOrder, s.commitOf(1))
			s.received[sale], s.received[shipping], s.received[wallet] = 50, 5, 60
		})
		beside(fmt.Sprint("charge", i), func(s *solo) {
			must(s.agent, (*api).Charge, s.chargeRequest(wallet, "cpu", 40))
			s.received[wallet] = 40
		})
	}

	s.give(wallets[0], "top-up", &cofferv1.GrantRequest{AmountMinor: 7})
	must(s.operator, (*api).ReshardBudget, &cofferv1.ReshardBudgetRequest{Budget: shipping, Buckets: 2, IdempotencyKey: s.key("reshard")})

	s.awaitFunds(sale, 0, 0)
	s.awaitFunds(shipping, 0, 0)
	s.awaitFunds(wallets[0], 7, 0)
}
