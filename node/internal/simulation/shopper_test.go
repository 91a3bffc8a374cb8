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
	shoppersPerSite = 12
	// A short hold often ends before the shopper pays; a long one ends only after all shoppers have left.
	shortHold, longHold = 5 * time.Second, 30 * time.Minute
)

// customers place the orders. They are few, so that they reach their limit.
var customers = []string{"c-1", "c-2", "c-3"}

// latePayment is a payment for a hold that had ended, where the budget may refuse it. An approved reclaim stays open
// while the budget or a limit has no room for it.
var latePayment = incident{name: "late payment", kinds: []string{"UNDERPAID", "PAID_NOT_COMMITTED", "LATE_COMMIT", "FACT_EXCEPTION", "APPROVAL_ASKED"}, short: true}

// offer is a benefit that a shopper can put into the cart.
type offer struct{ key, budget string }

// item is a benefit in a cart.
type item struct {
	offer
	attempt uint32
	amount  int64
	// expires is when its hold ends, or ended.
	expires time.Time
}

// order is a shopper's cart, and what the shop has told the ledger about it.
type order struct {
	*agent
	*account
	offers []offer
	ttl    time.Duration
	cart   []*item
	// attempts holds the last attempt of each reservation.
	attempts map[string]uint32
	// whole is true if the shop sends an order with lines, and false if it only makes reservations. revision is the last
	// that it sent, and accepted the last that the ledger accepted.
	whole              bool
	revision, accepted uint64
	// deliveryFrom is the first revision that has an attribute for the delivery method, or 0.
	deliveryFrom uint64
	// purchases counts the revisions that the customer has paid for, and returned the units that have come back.
	purchases, returned int64
	// prepaid is true if the payment came before its revision.
	prepaid bool
	// serial numbers the order's payments, refunds and facts.
	serial int
}

// style is a way to check out. Only an order has payments and facts.
type style struct {
	whole    bool
	checkOut func(*order)
}

func startShoppers(a *agent) {
	withPayments, withFacts, directly := style{true, checkOutWithPayments}, style{true, checkOutWithFacts}, style{false, checkOutDirectly}

	var styles []style
	if a.has("registered payments", 85) {
		styles = append(styles, withPayments, withPayments)
	}
	if a.has("bare facts", 70) {
		styles = append(styles, withFacts)
	}
	if a.has(cartFeature, 60) {
		styles = append(styles, style{true, checkOutWhole})
	}
	if a.has("direct commits", 60) || len(styles) == 0 {
		styles = append(styles, directly)
	}
	a.remedies["UNDERPAID"], a.remedies["OVERPAID"] = sendMissedCalls, acceptExcess

	offers := []offer{{"shipping", shippingBudget}, {"coupon:A", couponBudget}, {"coupon:B", couponBudget}, {"welcome", scarceBudget}}
	if len(a.sites) > 1 {
		shared := offer{"global", sharedBudget}
		offers = append(offers, shared)
		a.spawnShoppers(a.sites[1], shoppersPerSite/2, []offer{shared}, withFacts, directly)
	}
	a.spawnShoppers(a.home, shoppersPerSite, offers, styles...)
}

func (w *world) spawnShoppers(s *site, n int, offers []offer, styles ...style) {
	for i := range n {
		w.spawn(fmt.Sprint("o-", s.name, "-", i), s, roleShop, func(a *agent) {
			a.pause(0, arrivalPeriod)
			a.counts["orders"]++
			o := &order{agent: a, account: a.openAccount(a.topic), offers: offers, ttl: longHold, attempts: map[string]uint32{}}
			o.customer = pick(a, customers...)
			if a.may("short holds", 35) {
				o.ttl = shortHold
			}
			style := pick(a, styles...)
			o.whole = style.whole
			if o.whole && a.has("attribute changes", 70) {
				o.deliveryFrom = a.random(o.id + " delivery").Uint64N(6)
			}
			for range pick(a, 0, 1, 1, 2, 2, 2, 3) {
				o.add()
			}
			for range pick(a, 0, 0, 1, 1, 2) {
				o.edit()
			}
			o.think()
			if o.chance(8) {
				o.note("abandoned orders")
				return
			}
			style.checkOut(o)
		})
	}
}

func (o *order) think() { o.pause(0, pick(o.agent, time.Second, time.Second, 10*time.Second)) }

func (o *order) nextID(kind string) string {
	o.serial++
	return fmt.Sprint(o.id, "-", kind, o.serial)
}

// add puts a benefit into the cart that is not there yet.
func (o *order) add() {
	free := slices.DeleteFunc(slices.Clone(o.offers), func(f offer) bool {
		return slices.ContainsFunc(o.cart, func(it *item) bool { return it.offer == f })
	})
	if len(free) > 0 {
		o.reserve(pick(o.agent, free...))
	}
}

// reserve holds a benefit as its next attempt. If that is rejected, the shopper continues without the benefit.
func (o *order) reserve(f offer) {
	if o.whole {
		o.put(f)
		return
	}
	o.attempts[f.key]++
	it := &item{offer: f, attempt: o.attempts[f.key], amount: o.between(2, 12) * 100}
	expected := []ledger.Code{ledger.Gone}
	if f.budget == scarceBudget || f.budget == sharedBudget {
		expected = append(expected, ledger.InsufficientBudget, ledger.LimitReachedCode, ledger.BudgetFrozenCode)
	}
	outcome, refused := send(o.agent, (*api).Reserve, &cofferv1.ReserveRequest{
		OrderId: o.id, BenefitKey: f.key, Attempt: it.attempt, Budget: f.budget, AmountMinor: it.amount, Currency: currency,
		Ttl: durationpb.New(o.ttl), Attributes: map[string]string{"customer": o.customer, "home": o.agent.site.name},
	}, expected...)
	if refused != "" {
		o.counts["refused benefits"]++
		return
	}
	it.expires = outcome.GetExpireTime().AsTime()
	o.cart = append(o.cart, it)
}

// remove takes a benefit out of the cart.
func (o *order) remove(it *item) {
	if o.whole {
		o.revise(o.without(it.offer))
		return
	}
	o.release(it)
	o.cart = slices.DeleteFunc(o.cart, func(other *item) bool { return other == it })
}

func (o *order) release(it *item) {
	send(o.agent, (*api).Release, &cofferv1.ReleaseRequest{OrderId: o.id, BenefitKey: it.key, Attempt: it.attempt}, ledger.IllegalState, ledger.Gone)
	it.expires = o.now()
	o.touch()
}

// edit changes the amount of a benefit, removes one, swaps one for another, or adds one.
func (o *order) edit() {
	o.think()
	if len(o.cart) == 0 {
		o.add()
		return
	}
	it := pick(o.agent, o.cart...)
	o.counts["cart changes"]++
	if o.whole && o.chance(50) {
		o.put(it.offer)
		return
	}
	o.remove(it)
	if o.chance(50) {
		o.reserve(it.offer)
		return
	}
	o.counts["removed coupons"]++
	if o.chance(60) {
		o.add()
	}
}

// recoverFromFailure runs after a failed payment has released the cart. The shopper gives up, pays the same cart
// again, or reserves it again. It reports whether the shopper pays again.
func (o *order) recoverFromFailure() bool {
	o.note("failed payments")
	for _, it := range o.cart {
		it.expires = o.now()
	}
	o.think()
	if o.chance(25) {
		o.end()
		return false
	}
	if o.chance(70) {
		for _, it := range slices.Clone(o.cart) {
			o.remove(it)
			o.reserve(it.offer)
		}
	}
	if o.chance(40) {
		o.edit()
	}
	return true
}

// end records that the ledger knows the outcome of the order.
func (o *order) end() { o.ended = o.ttl == longHold }

// judgeLateness records an incident if the ledger learns of a payment within margin of a hold's end, or after it.
func (o *order) judgeLateness(margin time.Duration) {
	o.touch()
	late, refusable := false, false
	for _, it := range o.cart {
		if !o.now().Add(margin).Before(it.expires) {
			late, refusable = true, refusable || !o.budgets[it.budget].forgiving
		}
	}
	if late {
		o.counts["late payments"]++
	}
	if refusable {
		o.suffer(latePayment)
	}
}

// deliver gives the customer the benefits of the cart.
func (o *order) deliver() {
	o.end()
	o.purchases++
	for _, it := range o.cart {
		o.received[it.budget] += it.amount
	}
}

// wasCommitted looks up a benefit, as a shop must when its command is rejected as too old.
func (o *order) wasCommitted(it *item) bool {
	return slices.ContainsFunc(read(o.agent, explainOrder, o.id).GetReservations(), func(r *cofferv1.Reservation) bool {
		return r.GetBenefitKey() == it.key && r.GetAttempt() == it.attempt && r.GetCommittedMinor() > 0
	})
}

func (o *order) wasReturned(l *cofferv1.ReverseRequest) bool {
	return slices.ContainsFunc(read(o.agent, explainOrder, o.id).GetReservations(), func(r *cofferv1.Reservation) bool {
		return r.GetBenefitKey() == l.GetBenefitKey() && r.GetAttempt() == l.GetAttempt() && r.GetReversedMinor() == l.GetAmountMinor()
	})
}

// checkOutDirectly simulates a shop that commits and refunds each reservation itself, and follows the ledger's responses.
func checkOutDirectly(o *order) {
	var spent []*item
	for _, it := range o.cart {
		_, refused := send(o.agent, (*api).Commit, &cofferv1.CommitRequest{OrderId: o.id, BenefitKey: it.key, Attempt: it.attempt},
			ledger.LateCommitRejected, ledger.LateCommitCase, ledger.InsufficientBudget, ledger.LimitReachedCode, ledger.BudgetFrozenCode, ledger.Gone, ledger.ApprovalRequired)
		if refused == ledger.Gone && o.wasCommitted(it) { // the response was lost, and the retry came after the retention period
			o.received[it.budget] += it.amount
			continue
		}
		if refused != "" && o.now().Before(it.expires) {
			o.abort("the commit of %s was refused with %s while it was held", it.key, refused)
		}
		switch refused {
		case "":
			spent = append(spent, it)
		case ledger.LateCommitCase, ledger.ApprovalRequired: // the customer keeps the benefit, and an operator decides
			o.note("late payments")
			o.suffer(latePayment)
		default: // the customer pays the full price, unless a duplicate of the commit got through
			o.note("late payments")
			res, _ := send(o.agent, (*api).Resolve, &cofferv1.ResolveRequest{OrderId: o.id, BenefitKey: it.key, Attempt: it.attempt, Operation: cofferv1.Operation_OPERATION_COMMIT}, ledger.Gone)
			if res.GetResolution() != cofferv1.Resolution_RESOLUTION_APPLIED {
				continue
			}
		}
		o.received[it.budget] += it.amount
	}
	if o.cart = spent; len(spent) == 0 || !o.may("returns", 40) {
		return
	}
	o.think()
	if o.chance(50) {
		o.reverse(spent[0], o.between(1, spent[0].amount))
		return
	}
	for _, it := range spent {
		o.reverse(it, it.amount)
	}
}

// reverse refunds an amount of a reservation.
func (o *order) reverse(it *item, amount int64) {
	request := &cofferv1.ReverseRequest{OrderId: o.id, BenefitKey: it.key, Attempt: it.attempt, RefundId: o.nextID("r"), AmountMinor: amount}
	_, refused := send(o.agent, (*api).Reverse, request, ledger.ApprovalRequired, ledger.Gone)
	if refused != ledger.Gone || o.wasReturned(request) { // a retry may come after the retention period
		o.counts["returns"]++
		o.received[it.budget] -= amount
	}
}
