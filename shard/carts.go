package shard

import (
	"slices"

	"github.com/coffer-ledger/coffer/ledger"
)

// located reports whether t is a command on a whole order whose buckets have been looked up.
func (t *ticket) located() bool { return t.cmd.Op.OnOrder() && len(t.cmd.Order.Buckets) > 0 }

// placeCart sends a command on a whole order to its first benefit that is not in a wallet. That bucket may be hot, and
// its batch can take the wallets along. A choice that another node or an earlier transaction has made stays.
func (d *definitions) placeCart(t *ticket) {
	if !t.placed {
		d.chooseBenefit(t)
	}
	if t.located() {
		t.bucket = t.cmd.Order.Buckets[0]
	}

	// findOthers needs the definitions of the cart's campaigns.
	benefits := requestedBenefits(&t.cmd)
	for i := range benefits {
		b := &benefits[i]
		mayBeGiftCard := b.CodeID != "" && !b.BudgetGuessed // the code is not known to be shared
		if !b.Wallet && !mayBeGiftCard {
			d.request(b.Budget)
		}
	}
}

// chooseBenefit records in a command which of its benefits decides its route. Normalize has copied the cart, so the
// caller's stays as it is.
func (d *definitions) chooseBenefit(t *ticket) {
	cart := t.cmd.Order

	// A command such as a commit has the buckets that its order holds in. The chosen one moves to the front.
	if t.located() {
		i := d.firstCampaign(len(cart.Buckets), func(i int) ledger.BudgetID { return cart.Buckets[i].Budget })
		slices.Reverse(cart.Buckets[:i+1])
		return
	}

	// A hold names its benefits.
	benefits := requestedBenefits(&t.cmd)
	if len(benefits) > 1 {
		i := d.firstCampaign(len(benefits), func(i int) ledger.BudgetID { return benefits[i].Budget })
		t.cmd.Budget = benefits[i].Budget
		cart.Via = benefits[i].Key
	}
}

// requestedBenefits returns the benefits of a HoldOrder, and nil for any other command.
func requestedBenefits(c *ledger.Command) []ledger.CartBenefit {
	if c.Op != ledger.OpHoldOrder {
		return nil
	}
	return c.Order.Benefits
}

// findOthers sets the further buckets of a routed ticket: the wallet of a redemption, or the campaigns of a cart that meet
// on its node.
func (d *definitions) findOthers(t *ticket) {
	c := &t.cmd
	if c.Grant != nil {
		t.others = []ledger.BucketID{{Budget: c.Grant.Budget}}
	}
	if !c.Op.OnOrder() || unrouted(t.bucket) {
		return
	}

	held := c.Order.Buckets
	if len(held) == 0 {
		held = d.router.store.HeldBuckets(c.Key)
	}
	for _, id := range held {
		d.addOther(t, id)
	}

	benefits := requestedBenefits(c)
	for i := range benefits {
		def := d.known(benefits[i].Budget)
		if def == nil {
			continue
		}

		key := c.Key
		key.Benefit = benefits[i].Key
		d.addOther(t, def.Route(key))
	}
}

// addOther adds a bucket to those of t if it is a campaign's and has the same node. The store adds the wallets itself.
func (d *definitions) addOther(t *ticket, id ledger.BucketID) {
	isListed := id == t.bucket || slices.Contains(t.others, id)
	if isListed || !d.isCampaign(id.Budget) {
		return
	}

	if d.router.nodeOf(id) == d.router.nodeOf(t.bucket) {
		t.others = append(t.others, id)
	}
}

// firstCampaign returns the index of the first of n budgets that is known not to be a wallet, or 0 if there is none.
func (d *definitions) firstCampaign(n int, budget func(int) ledger.BudgetID) int {
	for i := range n {
		if d.isCampaign(budget(i)) {
			return i
		}
	}

	// A hot budget is cached, so definitions are worth a read only now, and only if there is a choice.
	if n > 1 {
		for i := range n {
			d.request(budget(i))
		}
	}
	return 0
}
