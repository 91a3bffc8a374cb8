package shard

import (
	"slices"

	"github.com/coffer-ledger/coffer/ledger"
)

// located reports whether t is a command on a whole order whose buckets have been looked up.
func (t *task) located() bool { return t.cmd.Op.OnOrder() && len(t.cmd.Cart.Buckets) > 0 }

// placeCart sends a command on a whole order to its first benefit that is not in a wallet. That bucket may be hot, and
// its batch can take the wallets along. A choice that another node or an earlier transaction has made stays.
func (d *definitions) placeCart(t *task) {
	c := &t.cmd
	switch cart := c.Cart; {
	case t.placed:
	case t.located():
		i := d.firstHot(len(cart.Buckets), func(i int) ledger.BudgetID { return cart.Buckets[i].Budget })
		slices.Reverse(cart.Buckets[:i+1])
	case c.Op == ledger.OpHoldOrder && len(cart.Benefits) > 1: // Normalize has copied the cart
		i := d.firstHot(len(cart.Benefits), func(i int) ledger.BudgetID { return cart.Benefits[i].Budget })
		c.Budget, cart.Via = cart.Benefits[i].Budget, cart.Benefits[i].Key
	}
	if t.located() {
		t.bucket = c.Cart.Buckets[0]
	}

	for i := 0; c.Op == ledger.OpHoldOrder && i < len(c.Cart.Benefits); i++ {
		b := &c.Cart.Benefits[i]
		mayBeWallet := b.Wallet || b.CodeID != "" && !b.BudgetGuessed // a code that is not shared may be a gift card
		if !mayBeWallet {
			d.request(b.Budget)
		}
	}
}

// findOthers sets the further buckets of a routed task: the wallet of a redemption, or the campaigns of a cart that meet
// on its node.
func (d *definitions) findOthers(t *task) {
	c := &t.cmd
	if c.Grant != nil {
		t.others = []ledger.BucketID{{Budget: c.Grant.Budget}}
	}
	if !c.Op.OnOrder() || unrouted(t.bucket) {
		return
	}

	held := c.Cart.Buckets
	if len(held) == 0 {
		held = d.router.store.HeldBuckets(c.Key)
	}
	for _, id := range held {
		d.addOther(t, id)
	}

	for i := 0; c.Op == ledger.OpHoldOrder && i < len(c.Cart.Benefits); i++ {
		b, key := &c.Cart.Benefits[i], c.Key
		key.Benefit = b.Key
		if def := d.known(b.Budget); def != nil {
			d.addOther(t, def.Route(key))
		}
	}
}

func (d *definitions) addOther(t *task, id ledger.BucketID) {
	if id == t.bucket || slices.Contains(t.others, id) || !d.isCampaign(id.Budget) {
		return
	}
	if d.router.nodeOf(id) == d.router.nodeOf(t.bucket) {
		t.others = append(t.others, id)
	}
}

// firstHot returns the index of the first of n budgets that is known not to be a wallet. A hot budget is cached, so it
// requests definitions only if it finds none, and then returns 0.
func (d *definitions) firstHot(n int, budget func(int) ledger.BudgetID) int {
	for i := range n {
		if d.isCampaign(budget(i)) {
			return i
		}
	}
	for i := 0; i < n && n > 1; i++ {
		d.request(budget(i))
	}
	return 0
}
