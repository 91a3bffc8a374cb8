package simulation

import (
	"encoding/json"
	"fmt"
	"maps"
	"net/http"
	"time"

	"github.com/coffer-ledger/coffer/ledger"
	cofferv1 "github.com/coffer-ledger/coffer/proto/gen/coffer/v1"
)

// holdShirts holds three shirts of 3,300, each with a discount of 100 from a budget of 1000, and 200 from a gift card of 600.
func (s *solo) holdShirts() (budget, card string) {
	budget = s.ownBudget("budget", 1000, &cofferv1.CreateBudgetRequest{Buckets: pick[uint32](s.agent, 1, 3)})
	card = s.ownWallet(nil)
	s.give(card, "value", &cofferv1.GrantRequest{AmountMinor: 600})
	benefits := []*cofferv1.CartBenefit{benefit("coupon", budget, 300), {BenefitKey: "gift", Wallet: card, AmountMinor: 600}}
	for _, b := range benefits {
		b.Quote = &cofferv1.Quote{Lines: []*cofferv1.QuoteLine{{LineId: "shirt", Quantity: 3, AmountMinor: b.GetAmountMinor()}}}
	}
	cart := s.cartRequest(1, longHold, benefits...)
	cart.Lines = []*cofferv1.PricedLine{{LineId: "shirt", Quantity: 3, PriceMinor: new(int64(9900))}}
	s.holdCart(cart)
	return budget, card
}

func (s *solo) returnShirts(refund string, units int64) *cofferv1.RefundOrderRequest {
	return &cofferv1.RefundOrderRequest{OrderId: s.id, RefundId: refund, Lines: []*cofferv1.RefundLine{{LineId: "shirt", Quantity: units}}}
}

func (s *solo) undoRequest(refund string) *cofferv1.RefundOrderRequest {
	return &cofferv1.RefundOrderRequest{OrderId: s.id, RefundId: refund, Undo: true}
}

// refundWholeOrder returns a shirt. The refund fails after the customer has put the gift card's share in another cart.
func refundWholeOrder(s *solo) {
	budget, card := s.holdShirts()
	s.payRevision(1)
	approved(s.agent, (*api).RefundOrder, s.returnShirts("one", 1))
	mustFail(s.agent, (*api).RefundOrder, s.returnShirts("too many", 4), ledger.RefundExceedsCommit)
	s.expectFunds(budget, 800, 0)

	next := s.another("next")
	must(s.agent, (*api).HoldOrder, next.cartRequest(1, longHold, &cofferv1.CartBenefit{BenefitKey: "gift", Wallet: card, AmountMinor: 200}))
	must(s.agent, (*api).RefundOrder, s.undoRequest("one"))
	s.expectFunds(budget, 700, 0)
	s.awaitDebt(200)
	must(s.agent, (*api).ReleaseOrder, &cofferv1.ReleaseOrderRequest{OrderId: next.id, Revision: 1})
	must(s.agent, (*api).RefundOrder, s.undoRequest("one"))
	s.expectFunds(card, 0, 0)
	s.awaitDebt(0)

	approved(s.agent, (*api).RefundOrder, &cofferv1.RefundOrderRequest{OrderId: s.id, RefundId: "all", Everything: true})
	s.expectFunds(card, 600, 0)
	o := read(s.agent, (*api).GetOrder, &cofferv1.GetOrderRequest{OrderId: s.id})
	if o.GetStatus() != cofferv1.OrderStatus_ORDER_STATUS_REFUNDED || len(o.GetRefunds()) != 2 {
		s.abort("everything was returned, but the order is %v", o)
	}
}

// failReturnAtChannel returns a shirt, and the bank sends the registered refund back. The money is then owed again.
func failReturnAtChannel(s *solo) {
	budget, card := s.holdShirts()
	payment := s.id + "-p"
	must(s.agent, (*api).StartPayment, &cofferv1.StartPaymentRequest{
		PaymentId: payment, OrderId: s.id, Revision: 1, AmountMinor: 9000, Currency: currency, Channel: "bank",
	})
	must(s.agent, (*api).ReportPayment, &cofferv1.ReportPaymentRequest{PaymentId: payment, Result: succeeded})
	s.awaitFunds(budget, 700, 0)
	approved(s.agent, (*api).RefundOrder, s.returnShirts("shirt", 1))
	s.received[budget], s.received[card] = 200, 400
	s.awaitOwed(3000)

	must(s.agent, (*api).RefundPayment, &cofferv1.RefundPaymentRequest{PaymentId: payment, RefundId: "r", AmountMinor: new(int64(3000))})
	// A duplicate of the success could arrive after the failure, and contradict it.
	sendOnce(s.agent, (*api).ReportPayment, &cofferv1.ReportPaymentRequest{PaymentId: payment, RefundId: "r", Result: succeeded})
	s.awaitOwed(0)

	must(s.agent, (*api).ReportPayment, &cofferv1.ReportPaymentRequest{PaymentId: payment, RefundId: "r", Result: failed})
	s.awaitOwed(3000)
	s.expectFunds(card, 200, 0)
}

func (s *solo) awaitOwed(amount int64) {
	s.until(fmt.Sprint("the order to owe ", amount), func() bool {
		return read(s.agent, (*api).GetOrder, &cofferv1.GetOrderRequest{OrderId: s.id}).GetOrder().GetOwedMinor() == amount
	})
}

// awaitDebt waits until the order's open case says that the given amount is missing, or none is open.
func (s *solo) awaitDebt(amount int64) {
	s.until("the case of the undo", func() bool {
		sum := int64(0)
		for _, c := range s.operator.openCases() {
			if c.GetKind() == "UNDERPAID" && c.GetOrderId() == s.id {
				sum += c.GetAmountMinor()
			}
		}
		return sum == amount
	})
}

// reportRefundsInAnyOrder shuffles the webhooks of a payment, a failed refund, its replacement and a won dispute. The
// balances and the order's events must both end at one shirt.
func reportRefundsInAnyOrder(s *solo) {
	budget, card := s.holdShirts()
	spent := s.followOrders(budget, card)
	refund := func(request *cofferv1.RefundOrderRequest) func() {
		request.PaymentId = s.paymentOf(1)
		return func() { must(s.agent, (*api).RefundOrder, request) }
	}
	webhooks := []func(){
		func() { s.payRevision(1) },
		refund(s.returnShirts("failed", 2)), refund(s.undoRequest("failed")), refund(s.returnShirts("again", 2)),
		func() { s.returnPayment("dispute", 1, s.chance(50)) }, refund(s.undoRequest("dispute")),
	}
	for _, i := range s.rng.Perm(len(webhooks)) {
		webhooks[i]()
		s.pause(0, time.Second)
	}
	s.received[budget], s.received[card] = 100, 200
	s.awaitFunds(budget, 900, 0)
	s.awaitFunds(card, 400, 0)
	s.until("the order's events to add up", func() bool { return maps.Equal(spent, s.received) })
}

// followOrders returns what each budget has spent according to the events of the orders of the given budgets.
func (s *solo) followOrders(budgets ...string) map[string]int64 {
	signs := map[string]int64{"coffer.order.paid.v1": 1, "coffer.order.refunded.v1": -1, "coffer.order.refund_undone.v1": 1}
	spent, seen := map[string]int64{}, map[string]bool{}
	url := s.handle("/order-events", func(_ http.ResponseWriter, r *http.Request) {
		var e struct {
			ID, Type string
			Data     struct {
				Benefits []struct {
					Budget string
					Amount int64 `json:"amount_minor,string"`
				}
			}
		}
		if err := json.NewDecoder(r.Body).Decode(&e); err != nil || seen[e.ID] {
			return
		}
		seen[e.ID] = true
		for _, b := range e.Data.Benefits {
			spent[b.Budget] += signs[e.Type] * b.Amount
		}
	})
	webhook := &cofferv1.WebhookSink{Url: url, Insecure: true, Keys: []*cofferv1.WebhookKey{{Id: "1", Secret: signingSecret}}}
	must(s.operator, (*api).CreateSink, &cofferv1.CreateSinkRequest{
		Name: "orders", Config: &cofferv1.SinkConfig{Receiver: &cofferv1.SinkConfig_Webhook{Webhook: webhook}},
		Filter: &cofferv1.EventFilter{Types: []string{"coffer.order.*"}, Budgets: budgets},
	})
	return spent
}
