package simulation

import (
	"slices"
	"time"

	"google.golang.org/protobuf/types/known/durationpb"

	"github.com/coffer-ledger/coffer/ledger"
	cofferv1 "github.com/coffer-ledger/coffer/proto/gen/coffer/v1"
)

// cartFeature makes some shops commit a whole cart themselves.
const cartFeature = "whole carts"

const (
	// goodsLine is the only line of a shopper's order. Each of its cartUnits has an equal share of every benefit.
	goodsLine = "goods"
	cartUnits = 4
	// cartDue is what the customer pays in money for a cart, and again for each edit.
	cartDue = 9000
)

// cartRefusals are the rejections that a revision may get.
var cartRefusals = []ledger.Code{
	ledger.Gone, ledger.InsufficientBudget, ledger.LimitReachedCode, ledger.BudgetFrozenCode, ledger.PaymentInProgress,
}

// without returns a copy of the cart that lacks an offer.
func (o *order) without(f offer) []*item {
	return slices.DeleteFunc(slices.Clone(o.cart), func(it *item) bool { return it.offer == f })
}

// isPayable makes sure that the order has a revision, if only one without benefits. It fails if the order is archived.
func (o *order) isPayable() bool {
	if o.accepted == 0 {
		o.revise(nil)
	}
	return o.accepted != 0
}

// put adds an offer to the cart or changes its amount. Sometimes it takes the place of another benefit.
func (o *order) put(f offer) {
	cart := o.without(f)
	if len(cart) > 0 && o.chance(25) {
		o.note("swaps")
		cart = cart[1:]
	}
	o.revise(append(cart, &item{offer: f, amount: o.between(2, 12) * 100}))
}

func (o *order) holdRequest(cart []*item) *cofferv1.HoldOrderRequest {
	o.revision++
	request := &cofferv1.HoldOrderRequest{
		OrderId: o.id, Revision: o.revision, Currency: currency, Ttl: durationpb.New(o.ttl),
		Attributes: map[string]string{"customer": o.customer, "home": o.agent.site.name},
	}
	if o.deliveryFrom != 0 && o.revision >= o.deliveryFrom {
		request.Attributes["delivery"] = "courier"
	}
	if o.revision == o.deliveryFrom && len(o.cart) > 0 {
		o.note("attribute changes")
	}
	price := cartDue * (o.purchases + 1)
	for _, it := range cart {
		price += it.amount
		b := &cofferv1.CartBenefit{BenefitKey: it.key, Budget: it.budget, AmountMinor: it.amount}
		if it.key == cardKey {
			b.Budget, b.Wallet = "", it.budget
		}
		if o.has("quotes", 50) {
			b.Quote = &cofferv1.Quote{Lines: []*cofferv1.QuoteLine{{LineId: goodsLine, Quantity: cartUnits, AmountMinor: it.amount}}}
			b.Quote.Funders = []*cofferv1.QuoteFunder{{FunderId: "brand", Weight: 60}, {FunderId: "shop", Weight: 40}}
		}
		request.Benefits = append(request.Benefits, b)
	}
	request.Lines = []*cofferv1.PricedLine{{LineId: goodsLine, Quantity: cartUnits, PriceMinor: &price}}
	return request
}

// onlyShrinks reports whether cart asks for nothing that the order does not certainly hold.
func (o *order) onlyShrinks(cart []*item) bool {
	return o.ttl == longHold && o.serial == 0 && len(o.cart) > 0 && !slices.ContainsFunc(cart, func(it *item) bool {
		return !slices.ContainsFunc(o.cart, func(held *item) bool { return held.offer == it.offer && held.amount >= it.amount })
	})
}

// revise makes cart the order's cart, unless the ledger refuses it. Sometimes a second browser tab sends an older
// revision at the same time.
func (o *order) revise(cart []*item) {
	o.counts["revisions"]++
	raced := o.chance(20) && !o.prepaid
	if raced {
		o.note("concurrent revisions")
		older := o.holdRequest([]*item{{offer: pick(o.agent, o.offers...), amount: 100}})
		o.fork(func(a *agent) { send(a, (*api).HoldOrder, older, append(cartRefusals, ledger.StaleRevision)...) })
	}
	o.lightFuse()
	held, refused := send(o.agent, (*api).HoldOrder, o.holdRequest(cart), cartRefusals...)
	gone := refused == ledger.Gone
	if refused != "" && !raced && o.onlyShrinks(cart) && (!gone || len(cart) > 0) {
		o.abort("revision %d takes nothing new, but was refused with %s", o.revision, refused)
	}
	// The shop starts over if it cannot know whether the order has the older revision, or whether an attempt whose
	// response was lost took effect before the order was archived.
	if refused != "" && raced || gone {
		cart = nil
		if held, refused = send(o.agent, (*api).HoldOrder, o.holdRequest(nil), ledger.Gone); refused != "" {
			o.forgetArchivedCart()
		}
	}
	if o.touch(); refused != "" {
		o.counts["refused revisions"]++
		return
	}
	if len(held.GetBenefits()) != len(cart) && !o.aged {
		o.abort("the order holds %v after revision %d", held, o.revision)
	}
	for _, b := range held.GetBenefits() {
		i := slices.IndexFunc(cart, func(it *item) bool { return it.key == b.GetBenefitKey() })
		if i < 0 || cart[i].amount != b.GetAmountMinor() {
			o.abort("the order holds %v after revision %d", held, o.revision)
		}
		cart[i].attempt, cart[i].expires = b.GetAttempt(), b.GetExpireTime().AsTime()
	}
	o.cart, o.accepted = cart, o.revision
}

// forgetArchivedCart follows an empty revision that was rejected as too old, which requires that the whole order has
// been archived. The shopper leaves.
func (o *order) forgetArchivedCart() {
	if o.touch(); !o.aged || o.booksOf(o.account).held {
		o.abort("revision %d was refused as too old, but the order is recent or holds a benefit", o.revision)
	}
	o.cart, o.accepted = nil, 0
}

// checkOutWhole simulates a shop that commits or releases the whole order itself. It leaves late payments to the shops
// that report them as facts.
func checkOutWhole(o *order) {
	switch {
	case o.ttl != longHold || len(o.cart) == 0:
		checkOutWithFacts(o)
	case o.chance(25):
		o.note("whole orders released")
		must(o.agent, (*api).ReleaseOrder, &cofferv1.ReleaseOrderRequest{OrderId: o.id, Revision: o.revision})
		o.end()
	default:
		o.note("whole orders committed")
		commit := o.commitOf(o.nextID("p"), o.accepted)
		_, refused := send(o.agent, (*api).CommitOrder, commit, ledger.Gone)
		if refused != "" && !o.wasCommitted(o.cart[0]) {
			o.abort("the commit was refused with %s while the order was held", refused)
		}
		if o.deliver(); o.has("edits of paid orders", 80) {
			o.editPaid(commit)
		}
	}
}

func (o *order) commitOf(payment string, revision uint64) *cofferv1.CommitOrderRequest {
	return &cofferv1.CommitOrderRequest{OrderId: o.id, Revision: revision, PaymentId: payment, AmountMinor: new(int64(cartDue))}
}

func (s *site) current() *process { return s.processes[len(s.processes)-1] }

// lightFuse makes the node crash after a few transactions, if crashInRevision has armed it.
func (o *order) lightFuse() {
	if p := o.agent.site.current(); p.armed.CompareAndSwap(true, false) {
		p.fuse.Store(o.between(2, 8))
	}
}

// crashInRevision lets the next revision crash the node after a few transactions, and starts another node.
func crashInRevision(a *agent) {
	p := a.site.current()
	p.armed.Store(true)
	for i := 0; i < 20 && !p.crashed.Load(); i++ {
		a.sleep(time.Second)
	}
	p.armed.Store(false)
	if p.fuse.Store(0); !p.crashed.Load() {
		return
	}
	a.counts["crashes in a revision"]++
	a.tell("", "a node of %s has crashed during a revision", a.site.name)
	a.pause(0, 8*time.Second)
	a.site.boot()
}
