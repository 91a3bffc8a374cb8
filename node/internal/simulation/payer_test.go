package simulation

import (
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/coffer-ledger/coffer/ledger"
	cofferv1 "github.com/coffer-ledger/coffer/proto/gen/coffer/v1"
)

const (
	payers = 3
	// payerTurns is how many things happen to each order after its first payment.
	payerTurns = 6
	payerFunds = 10_000
)

// payer is a customer of a shop that sends totals. Payments have wrong amounts, come twice and go back. Nobody else uses
// the payer's campaign and gift card, so their balances show what the order has taken.
type payer struct {
	*solo
	campaign, card, code string

	// prices has what the goods of each revision cost, less refunds. Index 0 is unused.
	prices   []int64
	payments []*bankPayment
	// reversals holds those that are not undone.
	reversals []*cofferv1.ReversePaymentRequest
	// accepted has the shortfalls and the excesses that an operator has accepted, each added up. waived is what the order
	// says is left of them, since a later payment or dispute can take them back.
	accepted struct{ shortfall, excess int64 }
	waived   int64
	messages int

	// told is the order, and spent what the campaign and the card had paid, at the last check.
	told  *cofferv1.Order
	spent map[string]int64
}

// bankPayment is a payment, less its refunds of goods.
type bankPayment struct {
	id     string
	amount int64
}

// startPayers leaves out the regression seeds, which keeps their timing.
func startPayers(a *agent) {
	if slices.Contains(regressionSeeds, a.seed) || !a.has("totals", 100) {
		return
	}
	for i := range payers {
		a.spawn(fmt.Sprint("payer-", i), a.home, roleShop, func(a *agent) {
			a.pause(0, arrivalPeriod/2)
			p := &payer{solo: newSolo(a), prices: []int64{0}}
			p.shop()
		})
	}
}

func (p *payer) shop() {
	p.campaign = p.ownBudget("budget", payerFunds, &cofferv1.CreateBudgetRequest{Buckets: pick[uint32](p.agent, 1, 3)})
	p.card = p.ownWallet(nil)
	p.give(p.card, "value", &cofferv1.GrantRequest{AmountMinor: payerFunds})
	p.code = strings.ToUpper(p.id)
	must(p.operator, (*api).CreateCode, &cofferv1.CreateCodeRequest{Budget: p.campaign, Code: p.code})

	if p.chance(30) {
		p.misplaceCode()
	}
	p.buyMore()
	for range payerTurns {
		p.pause(0, 3*time.Second)
		pick(p.agent, p.choices()...)()
	}

	for range payerTurns + 1 { // an excess may be spread over all payments
		p.settle()
	}
	p.received = p.spent
}

// choices lists what can happen next.
func (p *payer) choices() []func() {
	var all []func()
	switch p.told.GetVerdict() {
	case verdictShip:
		all = append(all, p.buyMore, p.payAgain, p.returnGoods)
	case verdictUnderpaid, verdictOverpaid:
		all = append(all, p.settle, p.acceptDifference)
	default:
		all = append(all, p.buyMore)
	}

	if len(p.reversals) > 0 {
		all = append(all, p.winDispute)
	}
	return append(all, p.dispute)
}

func (p *payer) nextID(prefix string) string {
	p.messages++
	return fmt.Sprint(p.id, "-", prefix, p.messages)
}

func (p *payer) nextCart(total int64, benefits ...*cofferv1.CartBenefit) *cofferv1.HoldOrderRequest {
	request := p.cartRequest(uint64(len(p.prices)), longHold, benefits...)
	request.Lines, request.TotalMinor, request.Net = nil, &total, true
	p.prices = append(p.prices, total+p.waived)
	return request
}

func (p *payer) misplaceCode() {
	gift := &cofferv1.CartBenefit{BenefitKey: "gift", Code: p.code, CodeType: cofferv1.CodeType_CODE_TYPE_GIFT_CARD, AmountMinor: 900, UpTo: true}
	mustFail(p.agent, (*api).HoldOrder, p.nextCart(900, gift), ledger.CodeRefused)
	p.note("codes in the wrong field")
}

// buyMore adds goods to what is paid. The campaign pays 100 of them and the card 300.
func (p *payer) buyMore() {
	paid, due := p.told.GetVerdictRevision(), p.between(5, 20)*100
	if paid != 0 {
		p.note("edits with a total")
	}

	request := p.nextCart(p.price()+400+due,
		&cofferv1.CartBenefit{BenefitKey: "coupon", Code: p.code, CodeType: cofferv1.CodeType_CODE_TYPE_COUPON, AmountMinor: p.spent[p.campaign] + 100},
		&cofferv1.CartBenefit{BenefitKey: "gift", Wallet: p.card, AmountMinor: p.spent[p.card] + 300},
	)
	if o := must(p.agent, (*api).HoldOrder, request); o.GetDueMinor() != due {
		p.abort("the customer owes %d, but the order is %v", due, o)
	}

	if p.chance(35) {
		due += pick[int64](p.agent, -150, -1, 1, 150)
		p.note("wrong amounts")
	}
	p.pay(request.GetRevision(), due)
}

func (p *payer) payAgain() {
	p.note("duplicate payments")
	p.pay(p.told.GetVerdictRevision(), p.payments[len(p.payments)-1].amount)
}

func (p *payer) pay(revision uint64, amount int64) {
	id := p.nextID("p")
	switch {
	case len(p.payments) == 0 && p.chance(30):
		must(p.agent, (*api).StartPayment, &cofferv1.StartPaymentRequest{
			PaymentId: id, OrderId: p.id, Revision: revision, AmountMinor: amount, Currency: currency, Channel: "bank",
		})
		must(p.agent, (*api).ReportPayment, &cofferv1.ReportPaymentRequest{PaymentId: id, Result: succeeded})
	case p.chance(40):
		p.submit(&cofferv1.NewFact{Kind: cofferv1.FactKind_FACT_KIND_PAYMENT_SUCCEEDED, ReferenceId: id, Revision: revision, AmountMinor: &amount})
	default:
		must(p.agent, (*api).CommitOrder, &cofferv1.CommitOrderRequest{
			OrderId: p.id, Revision: revision, PaymentId: id, AmountMinor: &amount, Paid: true,
		})
	}

	p.payments = append(p.payments, &bankPayment{id, amount})
	p.check(nil)
}

func (p *payer) submit(f *cofferv1.NewFact) {
	f.Source, f.EventId, f.OrderId = "payer", p.nextID("e"), p.id
	must(p.agent, submitFact, f)
}

// returnGoods gives 20 back to the card, and another 20 as goodwill to the first payment.
func (p *payer) returnGoods() {
	const share = 20
	first := p.payments[0]
	if p.standing(first) <= share || p.spent[p.card] <= share {
		return
	}

	p.note("refunds with a payment's amount")
	must(p.agent, (*api).RefundOrder, &cofferv1.RefundOrderRequest{
		OrderId: p.id, RefundId: p.nextID("r"), PaymentId: first.id, AmountsMinor: map[string]int64{"gift": share},
	})
	must(p.agent, (*api).RefundOrder, &cofferv1.RefundOrderRequest{
		OrderId: p.id, RefundId: p.nextID("r"), PaymentId: first.id, PaymentAmountMinor: new(int64(share)), GoodwillMinor: share,
	})

	first.amount -= share
	for n := 1; n < len(p.prices); n++ {
		p.prices[n] -= 2 * share
	}
	p.check(map[string]int64{p.card: share})
}

// dispute takes back a payment or a part of it, even if that is already back.
func (p *payer) dispute() {
	payment := pick(p.agent, p.payments...)
	if p.chance(60) {
		p.note("whole reversals")
		p.reverse(payment, nil)
		return
	}

	p.note("partial reversals")
	p.reverse(payment, new(payment.amount/2+1))
}

func (p *payer) reverse(payment *bankPayment, amount *int64) {
	r := &cofferv1.ReversePaymentRequest{
		OrderId: p.id, ReversalId: p.nextID("v"), PaymentId: payment.id, AmountMinor: amount, Wallets: pick(p.agent, returnWallets, keepWallets),
	}
	if p.chance(40) {
		p.submit(&cofferv1.NewFact{
			Kind: cofferv1.FactKind_FACT_KIND_PAYMENT_REVERSED, ReferenceId: r.GetReversalId(), PaymentId: payment.id, AmountMinor: amount,
			Wallets: r.GetWallets(),
		})
	} else {
		must(p.agent, (*api).ReversePayment, r)
	}

	p.reversals = append(p.reversals, r)
	p.check(p.returnable(payment, r.GetWallets()))
}

func (p *payer) winDispute() {
	i := p.rng.IntN(len(p.reversals))
	p.note("undone reversals")
	must(p.agent, (*api).ReversePayment, &cofferv1.ReversePaymentRequest{OrderId: p.id, ReversalId: p.reversals[i].GetReversalId(), Undo: true})

	p.reversals = slices.Delete(p.reversals, i, i+1)
	p.check(nil)
}

// settle does what the verdict advises.
func (p *payer) settle() {
	difference := p.told.GetDifferenceMinor()
	switch p.told.GetVerdict() {
	case verdictUnderpaid:
		p.pay(p.told.GetVerdictRevision(), difference)
	case verdictOverpaid:
		largest := slices.MaxFunc(p.payments, func(x, y *bankPayment) int { return int(p.standing(x) - p.standing(y)) })
		p.reverse(largest, new(min(difference, p.standing(largest))))
	}
}

func (p *payer) acceptDifference() {
	source, event, _ := strings.Cut(p.ownCases()[0].GetSubject(), "/")
	p.note("accepted differences")
	approved(p.operator, resolveFact, &cofferv1.ResolveFactRequest{Source: source, EventId: event, Reason: "agreed"})

	p.accepted.shortfall += max(0, -p.excess())
	p.accepted.excess += max(0, p.excess())
	p.check(nil)
	if p.told.GetVerdict() != verdictShip {
		p.abort("the difference is accepted, but the order is %v", p.told)
	}
}
