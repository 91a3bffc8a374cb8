package simulation

import (
	"context"
	"fmt"
	"slices"
	"strings"
	"time"

	"google.golang.org/protobuf/types/known/timestamppb"

	cofferv1 "github.com/coffer-ledger/coffer/proto/gen/coffer/v1"
)

const (
	debtors = 3
	// debtorTurns is how many things happen to each order after it has shipped.
	debtorTurns = 7
	// nearDate passes during a seed, and farDate does not.
	nearDate, farDate = 10 * time.Second, 30 * 24 * time.Hour
)

// debtor is a customer who gets the goods first, and pays by a date. Nobody else uses the debtor's campaign.
type debtor struct {
	*solo
	campaign string
	revision uint64
	messages int
	// calls has what the shop would resend after a restore.
	calls []keptCall

	// goods is what the customer has kept.
	goods       []parcel
	collections []*collection
	// awaited is what the customer has yet to hand over. It is negative if goods that were paid have come back.
	awaited int64
	date    time.Time
}

// parcel is a line, of whose price the campaign pays the discount.
type parcel struct {
	id              string
	price, discount int64
}

// collection is a payment, less its payouts. dispute is the ID of a chargeback that has taken all of that.
type collection struct {
	id, dispute string
	amount      int64
	paidOut     bool
}

// startDebtors leaves out the regression seeds, which keeps their timing.
func startDebtors(a *agent) {
	if slices.Contains(regressionSeeds, a.seed) || !a.has("dates to collect by", 100) {
		return
	}

	var all []*debtor
	for i := range debtors {
		a.spawn(fmt.Sprint("debtor-", i), a.home, roleShop, func(a *agent) {
			a.pause(0, arrivalPeriod/2)

			d := newDebtor(newSolo(a))
			all = append(all, d)
			d.play(debtorTurns)
			d.finish()
		})
	}
	a.checks = append(a.checks, func(a *agent) { a.checkOrdersToCollect(all) })
}

// newDebtor holds a cart.
func newDebtor(s *solo) *debtor {
	d := &debtor{solo: s, revision: 1, awaited: 900, goods: []parcel{{"coat", 600, 60}, {"hat", 300, 30}, {"scarf", 100, 10}}}

	policy := &cofferv1.BudgetPolicy{LateCommit: latePolicy(s.agent)}
	d.campaign = d.ownBudget("budget", 1000, &cofferv1.CreateBudgetRequest{Buckets: pick[uint32](s.agent, 1, 3), Policy: policy})
	d.hold(benefit(d.benefit, d.campaign, 100))
	return d
}

// writeOffRest has a part of an order collected, and the rest written off. Few of the random debtors end that way.
func writeOffRest(s *solo) {
	d := newDebtor(s)
	d.collectWithin(nearDate)
	d.collectPart()
	d.check()

	d.collectPart()
	d.undoCollection(d.collections[0])
	d.check()

	d.writeOff()
	d.check()
	_, d.received[d.campaign] = d.price()
}

// sendKept sends a call, and keeps it for a restore.
func sendKept[Q, R any](d *debtor, method func(*api, context.Context, Q) (R, error), request Q) {
	approved(d.agent, method, request)
	d.calls = append(d.calls, keep(method, request))
}

func (d *debtor) nextID(prefix string) string {
	d.messages++
	return fmt.Sprint(d.id, "-", prefix, d.messages)
}

func (d *debtor) hold(benefits ...*cofferv1.CartBenefit) {
	request := d.cartRequest(d.revision, longHold, benefits...)
	request.Lines = nil
	for _, p := range d.goods {
		request.Lines = append(request.Lines, &cofferv1.PricedLine{LineId: p.id, PriceMinor: new(p.price)})
	}
	sendKept(d, (*api).HoldOrder, request)
}

// play lets things happen to the order, and checks it after each.
func (d *debtor) play(turns int) {
	for range turns {
		d.pause(0, 3*time.Second)
		pick(d.agent, d.choices()...)()
		d.check()
	}
}

// choices lists what can happen next.
func (d *debtor) choices() []func() {
	if d.date.IsZero() {
		return []func(){d.nameDate}
	}

	all := []func(){d.nameDate}
	if d.toCollect() > 0 {
		all = append(all, d.collectPart, d.collectPart, d.collectPart, d.addGoods)
	}
	if len(d.goods) > 0 {
		all = append(all, d.returnGoods)
	}
	if len(d.goods) > 0 && len(d.collections) == 0 {
		all = append(all, d.refuseParcel)
	}
	if d.owed() > 0 {
		all = append(all, d.payOut)
	}

	for _, c := range d.collections {
		if c.amount > 0 {
			all = append(all, func() { d.turnDispute(c) })
		}
		if c.dispute == "" && !c.paidOut {
			all = append(all, func() { d.undoCollection(c) })
		}
	}
	return all
}

func (d *debtor) nameDate() { d.collectWithin(pick(d.agent, nearDate, nearDate, farDate)) }

func (d *debtor) collectWithin(period time.Duration) {
	d.note("dates to collect by")

	date := d.now().Add(period).Truncate(time.Second)
	sendKept(d, (*api).CommitOrder, &cofferv1.CommitOrderRequest{
		OrderId: d.id, Revision: d.revision, AmountMinor: new(int64), CollectByTime: timestamppb.New(date),
	})
	if date.After(d.date) {
		d.date = date
	}
}

func (d *debtor) collectPart() { d.collect(min(d.toCollect(), d.between(1, 6)*100)) }

// collect reports a payment, for which the courier may know only the first revision.
func (d *debtor) collect(amount int64) {
	d.note("collections")

	c := &collection{id: d.nextID("p"), amount: amount}
	sendKept(d, (*api).CommitOrder, &cofferv1.CommitOrderRequest{
		OrderId: d.id, Revision: pick(d.agent, 1, d.revision), PaymentId: c.id, Paid: true, AmountMinor: &amount,
	})
	d.collections = append(d.collections, c)
	d.awaited -= amount
}

// addGoods edits the order, and gives the edit its own date.
func (d *debtor) addGoods() {
	d.note("edits with a date")

	d.revision++
	d.goods = append(d.goods, parcel{id: fmt.Sprint("sock", d.revision), price: 200})
	d.hold()

	d.awaited += 200
	d.date = time.Time{}
	d.nameDate()
}

func (d *debtor) returnGoods() {
	i := d.rng.IntN(len(d.goods))
	p := d.goods[i]
	sendKept(d, (*api).RefundOrder, &cofferv1.RefundOrderRequest{
		OrderId: d.id, RefundId: d.nextID("r"), Lines: []*cofferv1.RefundLine{{LineId: p.id, Quantity: 1}},
	})

	d.goods = slices.Delete(d.goods, i, i+1)
	d.awaited -= p.price - p.discount
}

func (d *debtor) refuseParcel() {
	d.note("refused parcels")
	sendKept(d, (*api).RefundOrder, &cofferv1.RefundOrderRequest{OrderId: d.id, RefundId: d.nextID("r"), Everything: true})
	d.goods, d.awaited = nil, 0
}

// payOut pays what is owed back to the payments that stand.
func (d *debtor) payOut() {
	for _, c := range d.collections {
		amount := min(d.owed(), c.amount)
		if amount == 0 || c.dispute != "" {
			continue
		}

		sendKept(d, (*api).RefundOrder, &cofferv1.RefundOrderRequest{
			OrderId: d.id, RefundId: d.nextID("r"), PaymentId: c.id, PaymentAmountMinor: &amount,
		})
		c.amount -= amount
		c.paidOut = true
	}
}

// undoCollection says that a collection was recorded by mistake.
func (d *debtor) undoCollection(c *collection) {
	d.note("undone collections")
	sendKept(d, (*api).ReversePayment, &cofferv1.ReversePaymentRequest{
		OrderId: d.id, ReversalId: d.nextID("u"), PaymentId: c.id, NeverReceived: true,
	})

	d.collections = slices.DeleteFunc(d.collections, func(other *collection) bool { return other == c })

	// All that the order lacks now is to collect, even what was paid out for a return. Only a chargeback is not.
	d.awaited = -d.surplus()
	for _, other := range d.collections {
		if other.dispute != "" {
			d.awaited -= other.amount
		}
	}
}

// turnDispute charges a collection back, or lets the shop win its dispute.
func (d *debtor) turnDispute(c *collection) {
	if c.dispute != "" {
		sendKept(d, (*api).ReversePayment, &cofferv1.ReversePaymentRequest{OrderId: d.id, ReversalId: c.dispute, Undo: true})
		c.dispute = ""
		return
	}

	d.note("disputed collections")
	c.dispute = d.nextID("v")
	sendKept(d, (*api).ReversePayment, &cofferv1.ReversePaymentRequest{
		OrderId: d.id, ReversalId: c.dispute, PaymentId: c.id, AmountMinor: new(c.amount), Wallets: pick(d.agent, returnWallets, keepWallets),
	})
}

// finish leaves the order without a case. What is still to collect then has a far date, or is collected or written off.
func (d *debtor) finish() {
	for _, c := range d.collections {
		if c.dispute != "" {
			d.turnDispute(c)
		}
	}
	d.payOut()
	d.check()

	switch {
	case d.toCollect() == 0:
	case d.date.Before(d.now().Add(nearDate)) && d.chance(60):
		d.writeOff()
	case d.chance(50):
		d.collect(d.toCollect())
	default:
		d.collectWithin(farDate)
	}

	d.check()
	_, d.received[d.campaign] = d.price()
}

// writeOff waits for the date, and resolves its case.
func (d *debtor) writeOff() {
	d.until("the case of the date", func() bool { return len(d.ownCases()) > 0 })

	closed := d.closePeriod()

	d.note("collections written off")
	source, event, _ := strings.Cut(d.ownCases()[0].GetSubject(), "/")
	approved(d.operator, resolveFact, &cofferv1.ResolveFactRequest{Source: source, EventId: event, Reason: "agreed"})
	d.checkWriteOff(closed, d.toCollect())

	d.goods[0].price -= d.toCollect()
	d.awaited = 0
}
