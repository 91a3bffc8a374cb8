package simulation

import (
	"context"
	"fmt"
	"maps"
	"time"

	"github.com/coffer-ledger/coffer/ledger"
	cofferv1 "github.com/coffer-ledger/coffer/proto/gen/coffer/v1"
)

// unpaySoldCards buys shoes and two gift cards. One card comes back, and then the payment is disputed.
func unpaySoldCards(s *solo) {
	const shoes, card, discount = 1000, 200, 100

	sale := s.ownBudget("sale", 1000, &cofferv1.CreateBudgetRequest{Buckets: pick[uint32](s.agent, 1, 3)})
	page := must(s.agent, (*api).HoldCart, &cofferv1.HoldCartRequest{
		OrderId: s.id, Currency: currency, Customer: s.id,
		Lines: []*cofferv1.CartLine{
			{LineId: "shoes", PriceMinor: new(int64(shoes))},
			{LineId: "gift", PriceMinor: new(int64(2 * card)), Quantity: 2, GiftCard: true},
		},
		Discounts: []*cofferv1.CartDiscount{{Campaign: sale, AmountMinor: discount}},
	})

	payment := paymentOf(page)
	must(s.agent, (*api).CommitOrder, payment)
	s.expectCardWarnings(nil)

	refund := &cofferv1.RefundOrderRequest{
		OrderId: s.id, RefundId: "return", Lines: []*cofferv1.RefundLine{{LineId: "gift", Quantity: 1}},
		PaymentId: payment.GetPaymentId(), PaymentAmountMinor: new(int64(card)),
	}
	approved(s.agent, (*api).RefundOrder, refund)
	s.expectCardWarnings(map[string]int64{"return": card})

	// A repeated webhook does not reopen what a person has closed.
	must(s.operator, closeCase, s.cardWarning("return"))
	approved(s.agent, (*api).RefundOrder, refund)
	s.expectCardWarnings(nil)

	// Only the card that the customer has kept is at stake.
	kept := s.sellBoughtCard(card)
	dispute := &cofferv1.ReversePaymentRequest{OrderId: s.id, ReversalId: "dispute", PaymentId: payment.GetPaymentId(), Wallets: returnWallets}
	approved(s.agent, (*api).ReversePayment, dispute)
	s.expectCardWarnings(map[string]int64{"dispute": card})
	mustFail(s.agent, (*api).Reserve, s.another("early").reserveFromWallet(kept.GetWallet().GetWallet(), 50), ledger.BudgetFrozenCode)

	approved(s.agent, (*api).ReversePayment, &cofferv1.ReversePaymentRequest{OrderId: s.id, ReversalId: "dispute", Undo: true})
	s.expectCardWarnings(nil)
	s.revokeHeldCard(kept)
	s.reportEnteredGoodwill()
	s.expectFunds(sale, 1000-discount, 0)
	s.received[sale] = discount
}

// sellBoughtCard sells a card that names the solo's order.
func (s *solo) sellBoughtCard(amount int64) *cofferv1.SellGiftCardResponse {
	wallet := s.topic + "-card"
	sold := approved(s.agent, (*api).SellGiftCard, &cofferv1.SellGiftCardRequest{
		Wallet: wallet, IdempotencyKey: s.key("sale"), AmountMinor: amount, Currency: currency, OrderId: s.id,
	})
	s.budgets[wallet] = &budget{}
	return sold
}

func (s *solo) reserveFromWallet(wallet string, amount int64) *cofferv1.ReserveRequest {
	request := s.reserveRequest("", amount)
	request.Wallet = wallet
	return request
}

// revokeHeldCard revokes a card of which a call without a code holds a part.
func (s *solo) revokeHeldCard(card *cofferv1.SellGiftCardResponse) {
	wallet, balance := card.GetWallet().GetWallet(), card.GetWallet().GetBalanceMinor()
	must(s.agent, (*api).Reserve, s.another("thief").reserveFromWallet(wallet, 50))
	s.expectFunds(wallet, balance-50, 50)

	must(s.operator, (*api).RevokeCode, &cofferv1.RevokeCodeRequest{CodeId: card.GetCodeId()})
	mustFail(s.agent, (*api).Reserve, s.another("late").reserveFromWallet(wallet, 50), ledger.CodeRefused)
	s.expectFunds(wallet, balance, 0)
}

// reportEnteredGoodwill has the shop report the goodwill that support has entered, and then undo it.
func (s *solo) reportEnteredGoodwill() {
	approved(s.agent, (*api).RefundOrder, &cofferv1.RefundOrderRequest{OrderId: s.id, RefundId: "entered", GoodwillMinor: 30, Provisional: true})
	order := approved(s.agent, (*api).RefundOrder, &cofferv1.RefundOrderRequest{OrderId: s.id, RefundId: "reported", GoodwillMinor: 30})
	if owed := order.GetOwedMinor(); owed != 30 {
		s.abort("goodwill of 30 was entered and reported, and the order owes %d", owed)
	}

	approved(s.agent, (*api).RefundOrder, &cofferv1.RefundOrderRequest{OrderId: s.id, RefundId: "reported", Undo: true})
	s.expectCardWarnings(nil)
}

// cardWarning returns the ID of the case that a refund or a reversal opens.
func (s *solo) cardWarning(refund string) string {
	return fmt.Sprint("SOLD_CARD_UNPAID/", s.id, "/", refund)
}

// expectCardWarnings waits until the order has exactly these open cases: an amount for each refund or reversal.
func (s *solo) expectCardWarnings(amounts map[string]int64) {
	want := map[string]int64{}
	for refund, amount := range amounts {
		want[s.cardWarning(refund)] = amount
	}

	s.pause(2*time.Second, 5*time.Second)
	s.until(fmt.Sprint("the cases ", want), func() bool {
		open := map[string]int64{}
		for _, c := range s.ownCases() {
			open[c.GetCaseId()] = c.GetAmountMinor()
		}
		return maps.Equal(open, want)
	})
}

func closeCase(c *api, ctx context.Context, id string) (*cofferv1.CloseCaseResponse, error) { //nolint:revive // the shape of a method expression
	return c.CloseCase(ctx, id, "", "voided")
}
