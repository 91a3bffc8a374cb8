package simulation

import (
	"fmt"
	"slices"
	"time"

	"google.golang.org/protobuf/types/known/durationpb"

	"github.com/coffer-ledger/coffer/ledger"
	cofferv1 "github.com/coffer-ledger/coffer/proto/gen/coffer/v1"
)

const (
	buyers = 5
	// cardValue is the balance of each buyer's gift card. It covers one cart, but not every edit.
	cardValue = 1500
	// cardKey is the benefit that a wallet pays.
	cardKey = "card"
)

// buyer is a customer who keeps changing the cart, also during a payment and after it. The customer receives the cart
// that was on the screen when the payment was sent, and nothing else.
//
// Every cart has more shipping than is paid for. An unpaid cart therefore always holds something and is never archived.
type buyer struct {
	*order
	card offer
	// paid is what the customer has received and kept.
	paid []*item
	// refunded is true once something has gone back to the gift card.
	refunded bool
	// unpaid is true if a revision that nobody has paid for may be held.
	unpaid bool
	// stray is true if a revision was refused as less than was paid. After a refund, a duplicate of it may be accepted.
	stray bool
	// news holds the messages that have reported a success. Each may arrive again at any time.
	news []func()
}

// startBuyers leaves out the regression seeds, which keeps their timing.
func startBuyers(a *agent) {
	if slices.Contains(regressionSeeds, a.seed) || !a.has("carts that change during payments", 100) {
		return
	}
	for i := range buyers {
		card := offer{cardKey, fmt.Sprint("buyer-card-", i)}
		must(a, (*api).CreateWallet, &cofferv1.CreateWalletRequest{Wallet: card.budget, Currency: currency})
		a.budgets[card.budget] = &budget{}
		grant := func(a *agent, amount int64) {
			key := fmt.Sprint(card.budget, " ", amount)
			must(a, (*api).Grant, &cofferv1.GrantRequest{Wallet: card.budget, AmountMinor: amount, Currency: currency, IdempotencyKey: key})
		}
		grant(a, cardValue)
		a.preparations = append(a.preparations, func(a *agent) { grant(a, plenty) })
		scarce := offer{"welcome", scarceBudget}
		if len(a.sites) > 1 && i%2 == 0 {
			scarce = offer{"global", sharedBudget}
		}
		a.spawn(fmt.Sprint("o-buyer-", i), a.home, roleShop, func(a *agent) {
			a.pause(0, arrivalPeriod)
			b := &buyer{card: card, order: &order{
				agent: a, account: a.openAccount(a.topic), ttl: longHold, whole: true,
				offers: []offer{{"shipping", shippingBudget}, {"coupon:A", couponBudget}, scarce, card},
			}}
			b.customer, b.deliveryFrom = pick(a, customers...), a.rng.Uint64N(6)
			b.shop()
		})
	}
}

// shop pays for a cart and then for up to two edits.
func (b *buyer) shop() {
	for range pick(b.agent, 1, 2, 3) {
		changed := b.change()
		if !changed {
			changed = b.change() // a buyer whose cart is refused tries one other
		}
		if !changed {
			break
		}
		if len(b.news) > 0 {
			b.note("successes repeated during an edit")
			pick(b.agent, b.news...)()
		}
		b.think()
		if !pick(b.agent, payRegistered, payRegistered, payByWebhook, payByWebhook, payAtOnce)(b) {
			continue
		}
		if !b.catchUp() {
			return
		}
		if b.unpaid && b.chance(30) {
			b.note("abandoned edits")
			return
		}
		b.releaseUnpaid()
		if b.chance(80) && !b.refundToCard() {
			break
		}
	}
	b.ended = !b.unpaid && (!b.stray || !b.refunded)
}

func amountOf(cart []*item, f offer) int64 {
	i := slices.IndexFunc(cart, func(it *item) bool { return it.offer == f })
	if i < 0 {
		return 0
	}
	return cart[i].amount
}

// nextCart returns what is paid plus a random addition. Compared with an unpaid cart, any benefit may rise, fall, come
// or go.
func (b *buyer) nextCart() (cart []*item) {
	percent := map[string]int{shippingBudget: 100, couponBudget: 60, b.card.budget: 70, scarceBudget: 15, sharedBudget: 30}
	for _, f := range b.offers {
		it := &item{offer: f, amount: amountOf(b.paid, f)}
		if held := amountOf(b.cart, f); held > it.amount && b.chance(50) {
			it.amount = held + b.between(0, 1)*100
		} else if b.chance(percent[f.budget]) {
			it.amount += b.between(1, 9) * 100
		}
		if it.amount > 0 {
			cart = append(cart, it)
		}
	}
	return cart
}

// sendCart sends a revision, which may be refused for the usual reasons or the given ones.
func (b *buyer) sendCart(cart []*item, expected ...ledger.Code) (*cofferv1.Order, ledger.Code) {
	request := b.holdRequest(cart)
	request.Net = b.refunded
	b.lightFuse()
	defer b.touch()
	return send(b.agent, (*api).HoldOrder, request, slices.Concat(cartRefusals, expected)...)
}

// change sends another cart, and reports whether it was accepted. The response must show exactly that cart.
func (b *buyer) change() bool {
	cart := b.nextCart()
	order, refused := b.sendCart(cart)
	if refused != "" {
		b.counts["refused revisions"]++
		return false
	}
	raised := 0
	for _, it := range cart {
		paid := amountOf(b.paid, it.offer)
		if paid > 0 && it.amount > paid {
			raised++
		}
		shown := slices.ContainsFunc(order.GetBenefits(), func(s *cofferv1.BenefitState) bool {
			return s.GetBenefitKey() == it.key && s.GetHeldMinor() == it.amount-paid
		})
		if !shown && it.amount > paid {
			b.abort("revision %d adds %d to %s, but the order is %v", b.revision, it.amount-paid, it.key, order)
		}
	}
	if raised > 1 {
		b.note("edits of several benefits")
	}
	b.cart, b.accepted, b.unpaid = cart, b.revision, true
	return true
}

// receive gives the customer the cart of a purchase.
func (b *buyer) receive(p purchase) {
	for _, it := range p.cart {
		b.received[it.budget] += it.amount - amountOf(b.paid, it.offer)
	}
	b.paid, b.cart = p.cart, p.cart
	b.purchases++
	b.unpaid = b.revision != p.revision
}

// catchUp waits until the ledger has spent what the customer received, and reports whether it has. If not, the buyer
// leaves, and the oracle decides whether an incident explains the difference.
func (b *buyer) catchUp() bool {
	for range 10 {
		if len(b.incidents) == 0 && len(differing(b.received, b.booksOf(b.account).spent)) == 0 {
			b.touch()
			return true
		}
		b.pause(time.Second, 4*time.Second)
	}
	b.touch()
	return false
}

// releaseUnpaid gives up whatever was sent after the paid revision.
func (b *buyer) releaseUnpaid() {
	if b.unpaid {
		request := &cofferv1.ReleaseOrderRequest{OrderId: b.id, Revision: b.revision}
		send(b.agent, (*api).ReleaseOrder, request, ledger.Gone, ledger.IllegalState) // the payment may have voided it all
		b.unpaid = false
	}
}

// refundToCard returns goods to the gift card and leaves the payment as it is. It reports whether the order can still
// be edited.
func (b *buyer) refundToCard() bool {
	paid := amountOf(b.paid, b.card)
	if paid == 0 {
		return true
	}
	b.note("refunds to a gift card")
	amount := min(paid, b.between(1, 3)*100)
	request := &cofferv1.RefundOrderRequest{OrderId: b.id, RefundId: b.nextID("r"), AmountsMinor: map[string]int64{b.card.key: amount}}
	_, refused := send(b.agent, (*api).RefundOrder, request, ledger.ApprovalRequired, ledger.Gone)
	b.touch()
	if refused == ledger.Gone && b.booksOf(b.account).spent[b.card.budget] == paid { // otherwise a response was lost
		return false
	}
	b.received[b.card.budget] -= amount
	b.cart = b.with(item{offer: b.card, amount: -amount})
	b.paid, b.refunded = b.cart, true
	return refused == ""
}

// rival places another order with all that is left on the buyer's gift card, and pays or cancels it.
func (b *buyer) rival() {
	a := *b.agent
	a.topic = b.nextID("rival")
	acc := a.openAccount(a.topic)
	order, refused := send(&a, (*api).HoldOrder, &cofferv1.HoldOrderRequest{
		OrderId: acc.id, Revision: 1, Currency: currency, Ttl: durationpb.New(longHold), Lines: goods(cartDue),
		Benefits: []*cofferv1.CartBenefit{{BenefitKey: b.card.key, Wallet: b.card.budget, AmountMinor: cardValue, UpTo: true}},
	}, ledger.InsufficientBudget, ledger.Gone)
	if refused != "" {
		return
	}
	b.note("rivals for a gift card")
	if a.chance(40) {
		send(&a, (*api).ReleaseOrder, &cofferv1.ReleaseOrderRequest{OrderId: acc.id, Revision: 1}, ledger.Gone)
		return
	}
	// What is held is not archived, so only the retry of a successful commit can be too old.
	send(&a, (*api).CommitOrder, &cofferv1.CommitOrderRequest{OrderId: acc.id, Revision: 1, PaymentId: acc.id, AmountMinor: order.DueMinor}, ledger.Gone)
	acc.received[b.card.budget] = order.GetBenefits()[0].GetAmountMinor()
}
