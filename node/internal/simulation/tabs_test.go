package simulation

import (
	"fmt"
	"slices"
	"time"

	"google.golang.org/protobuf/proto"

	"github.com/coffer-ledger/coffer/ledger"
	cofferv1 "github.com/coffer-ledger/coffer/proto/gen/coffer/v1"
	"github.com/coffer-ledger/coffer/rpc/client"
)

// tabShopper is a customer of a shop that uses HoldCart. The customer opens the cart in several tabs at once, and pays
// any one of them. Nobody else uses the campaigns, the gift card and the store credit, so every price is certain.
type tabShopper struct {
	*solo
	// cart has no lines.
	cart *cofferv1.HoldCartRequest
	// payers names the budget or wallet of each kind of benefit. It is empty for a cart without benefits.
	payers map[cofferv1.BenefitKind]string
}

const (
	ofDiscount = cofferv1.BenefitKind_BENEFIT_KIND_DISCOUNT
	ofCoupon   = cofferv1.BenefitKind_BENEFIT_KIND_COUPON
	ofCard     = cofferv1.BenefitKind_BENEFIT_KIND_GIFT_CARD
	ofCredit   = cofferv1.BenefitKind_BENEFIT_KIND_WALLET

	tabDiscount, tabCard, tabCredit = 100, 300, 200
)

// paidDeletedCart is a payment that comes after the retention of a cart without benefits.
var paidDeletedCart = incident{name: "payment for a deleted cart", kinds: []string{"FACT_EXCEPTION"}, required: anyAmount}

// startTabShoppers leaves out the regression seeds, which keeps their timing.
func startTabShoppers(a *agent) {
	if slices.Contains(regressionSeeds, a.seed) || !a.has("carts in several tabs", 100) {
		return
	}

	for i := range 6 {
		hasBenefits, hasOnlyCoupon, pays := i < 2, i >= 4, i%2 == 0
		a.spawn(fmt.Sprint("o-tabs-", i), a.home, roleShop, func(a *agent) {
			a.pause(0, arrivalPeriod/2)

			s := newTabShopper(a)
			if hasBenefits {
				s.getBenefits()
			}
			if hasOnlyCoupon {
				s.getRememberedCoupon()
			}

			pages := s.openTabs(1000, pick[int64](a, 1000, 2000), pick[int64](a, 1000, 3000))
			if !pays {
				a.note("abandoned tabs")
				return
			}

			a.pause(0, 5*time.Second)
			s.payPage(pick(a, pages...))
			a.note("paid tabs")
		})
	}
}

func newTabShopper(a *agent) *tabShopper {
	cart := &cofferv1.HoldCartRequest{OrderId: a.topic, Currency: currency, Customer: a.topic + "-customer", UseWallet: true}
	return &tabShopper{solo: newSolo(a), cart: cart}
}

func (s *tabShopper) getBenefits() {
	s.payers = map[cofferv1.BenefitKind]string{
		ofDiscount: s.ownBudget("sale", 1000, &cofferv1.CreateBudgetRequest{}),
		ofCoupon:   s.ownBudget("coupons", 1000, &cofferv1.CreateBudgetRequest{Buckets: 2}),
		ofCard:     s.ownWalletNamed("card", nil),
		ofCredit:   s.ownWalletNamed("customer", nil),
	}
	s.give(s.payers[ofCard], "card", &cofferv1.GrantRequest{AmountMinor: tabCard})
	s.give(s.payers[ofCredit], "credit", &cofferv1.GrantRequest{AmountMinor: tabCredit})

	coupon := "TEN-" + s.topic
	terms := &cofferv1.CodeTerms{UsesPerCustomer: 1, Payload: `{"percent":10}`}
	must(s.operator, (*api).CreateCode, &cofferv1.CreateCodeRequest{Budget: s.payers[ofCoupon], Code: coupon, Terms: terms})
	card := s.withCode(source{wallet: s.payers[ofCard]}, nil)

	s.cart.Codes = []string{coupon, card.code, "MISTYPED"}
	s.cart.Discounts = []*cofferv1.CartDiscount{{Campaign: s.payers[ofDiscount], AmountMinor: tabDiscount}}
}

// getRememberedCoupon is like getBenefits without the gift card. Nodes remember the coupon, some with outdated terms.
func (s *tabShopper) getRememberedCoupon() {
	s.getBenefits()
	s.cart.Codes = s.cart.GetCodes()[:1]

	s.setPayload(`{"percent":20}`)
	for range 3 {
		must(s.agent, (*api).HoldCart, s.cartOf(1000))
	}

	s.setPayload(`{"percent":10}`)
	s.openTabs(1000)
}

func (s *tabShopper) setPayload(payload string) {
	update := &cofferv1.UpdateCodeRequest{Code: s.cart.GetCodes()[0], Payload: &payload}
	s.until("an update", func() bool {
		_, refused := sendOnce(s.operator, (*api).UpdateCode, update, ledger.ApprovalRequired)
		return refused == ""
	})
}

func (s *tabShopper) cartOf(price int64) *cofferv1.HoldCartRequest {
	cart := proto.CloneOf(s.cart)
	cart.Lines = []*cofferv1.CartLine{{LineId: "coat", PriceMinor: new(price)}}
	return cart
}

func (s *tabShopper) dueOf(price int64) int64 {
	if s.payers == nil {
		return price
	}

	due := (price-tabDiscount)*9/10 - tabCredit
	if hasCard := len(s.cart.GetCodes()) > 1; hasCard {
		due -= tabCard
	}
	return due
}

// openTabs shows and then holds a cart for each price, all at once.
func (s *tabShopper) openTabs(prices ...int64) (pages []*cofferv1.HoldCartResponse) {
	views, holds := s.sendTogether(prices)

	priceOf := map[uint64]int64{}
	for i, price := range prices {
		s.fork(func(a *agent) {
			a.pause(0, 60*time.Millisecond)
			view := views[i]
			if view == nil {
				view = must(a, (*api).PriceCart, s.cartOf(price))
			}
			if view.GetDueMinor() != s.dueOf(price) {
				a.fail(s.id, "goods of %d have the view %v, want %d due", price, view, s.dueOf(price))
			}

			page := holds[i]
			if page == nil {
				page = must(a, (*api).HoldCart, s.cartOf(price))
			}
			if page.GetDueMinor() != s.dueOf(price) {
				a.fail(s.id, "goods of %d have the page %v, want %d due", price, page, s.dueOf(price))
			}
			if other, shared := priceOf[page.GetRevision()]; shared && other != price {
				a.fail(s.id, "revision %d has goods of %d and of %d", page.GetRevision(), other, price)
			}

			priceOf[page.GetRevision()] = price
			pages = append(pages, page)
		})
	}

	s.until("all tabs", func() bool { return len(pages) == len(prices) })
	return pages
}

// sendTogether sends the views of some shoppers' tabs in one request, and then their holds, as a busy client would. It
// returns the responses by tab. A tab that has none sends its call alone.
func (s *tabShopper) sendTogether(prices []int64) (views, holds map[int]*cofferv1.HoldCartResponse) {
	if !s.may("combined carts", 60) {
		return nil, nil
	}

	var carts []*cofferv1.HoldCartRequest
	for _, price := range prices {
		carts = append(carts, s.cartOf(price))
	}
	return s.acceptedCarts(&cofferv1.ExecuteRequest{PriceCarts: carts}), s.acceptedCarts(&cofferv1.ExecuteRequest{HoldCarts: carts})
}

func (s *tabShopper) acceptedCarts(request *cofferv1.ExecuteRequest) map[int]*cofferv1.HoldCartResponse {
	accepted := map[int]*cofferv1.HoldCartResponse{}

	for i, result := range must(s.agent, executeCarts, request).GetCartResults() {
		if err := refusal(result.GetError().GetDetail()); err == nil {
			accepted[i] = result.GetCart()
			s.note("combined carts")
		} else if !transient(client.ReasonOf(err)) {
			s.abort("a combined cart was refused: %v", err)
		}
	}
	return accepted
}

func paymentOf(page *cofferv1.HoldCartResponse) *cofferv1.CommitOrderRequest {
	return &cofferv1.CommitOrderRequest{
		OrderId: page.GetOrderId(), Revision: page.GetRevision(), PaymentId: page.GetOrderId(), Paid: true, AmountMinor: new(page.GetDueMinor()),
	}
}

func (s *tabShopper) payPage(page *cofferv1.HoldCartResponse) {
	order := must(s.agent, (*api).CommitOrder, paymentOf(page))
	s.touch()

	mayBeDeleted := s.payers == nil && s.aged && s.features["archive"]
	if mayBeDeleted && order.GetRevision() == 0 && order.GetVerdict() == cofferv1.OrderVerdict_ORDER_VERDICT_REVIEW {
		s.suffer(paidDeletedCart)
		s.byHand = true
		return
	}

	if order.GetVerdict() != cofferv1.OrderVerdict_ORDER_VERDICT_SHIP || order.GetVerdictRevision() != page.GetRevision() {
		s.abort("the order is %v, want that revision %d ships", order, page.GetRevision())
	}

	for _, b := range page.GetApplied() {
		s.received[s.payers[b.GetKind()]] += b.GetAmountMinor()
	}
	mustFail(s.agent, (*api).HoldCart, s.cartOf(page.GetTotalMinor()), ledger.OrderPaid)
}
