package simulation

import (
	"slices"

	"github.com/coffer-ledger/coffer/ledger"
	cofferv1 "github.com/coffer-ledger/coffer/proto/gen/coffer/v1"
)

// editPaid edits an order that first has paid for. While an edit is held, that payment is reported once more, which
// must spend nothing. The shopper then pays for the edit, takes it back, or leaves.
func (o *order) editPaid(first *cofferv1.CommitOrderRequest) {
	withFacts := o.chance(30)
	for range pick(o.agent, 1, 2, 3) {
		more, ok := o.holdEdit(o.chance(40))
		if !ok {
			return
		}
		o.note("edits of paid orders")
		if withFacts {
			o.submit(o.success(first.GetPaymentId(), first.GetRevision()))
		} else {
			must(o.agent, (*api).CommitOrder, first)
		}
		switch o.think(); {
		case o.chance(15):
			o.note("abandoned edits")
			o.ended = false
			return
		case o.chance(25):
			o.note("released edits")
			send(o.agent, (*api).ReleaseOrder, &cofferv1.ReleaseOrderRequest{OrderId: o.id, Revision: o.revision}, ledger.Gone)
		case withFacts && o.chance(50):
			o.note("edits paid by a fact")
			o.submit(o.success(o.nextID("p"), o.revision))
			o.receive(more)
			return
		default: // a held edit keeps the order from the archive, so only the retry of a successful commit can be too old
			send(o.agent, (*api).CommitOrder, o.commitOf(o.nextID("p"), o.revision), ledger.Gone)
			o.receive(more)
		}
	}
}

// holdEdit raises a benefit of the paid cart or, with add, may add another. It returns the difference, and false if
// the ledger refused it.
func (o *order) holdEdit(add bool) (more item, ok bool) {
	o.think()
	more = item{offer: pick(o.agent, o.cart...).offer, amount: o.between(1, 5) * 100}
	if add {
		more.offer = pick(o.agent, o.offers...)
	}
	_, refused := send(o.agent, (*api).HoldOrder, o.holdRequest(o.with(more)), cartRefusals...)
	o.touch()
	return more, refused == ""
}

// with returns a copy of the cart to which an amount is added.
func (o *order) with(more item) []*item {
	if i := slices.IndexFunc(o.cart, func(it *item) bool { return it.offer == more.offer }); i >= 0 {
		more.amount += o.cart[i].amount
	}
	return append(o.without(more.offer), &more)
}

// receive gives the customer what an edit added.
func (o *order) receive(more item) {
	o.cart = o.with(more)
	o.purchases++
	o.received[more.budget] += more.amount
}
