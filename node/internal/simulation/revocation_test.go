package simulation

import (
	"slices"

	cofferv1 "github.com/coffer-ledger/coffer/proto/gen/coffer/v1"
)

// startRevocations revokes codes that orders hold: a unique one, and one that two regions share.
func startRevocations(a *agent) {
	if !a.features["redeemed codes"] || !a.has("revoked codes", 70) {
		return
	}
	stolen := a.offerCode(&voucher{text: "STOLEN-6T3W-8K4D", budget: codeBudget, uses: 1})
	a.spawn("stolen", a.home, roleShop, stolen.revokeWhileHeld)
	if len(a.sites) > 1 {
		leaked := a.offerCode(&voucher{text: "LEAKED", budget: sharedBudget})
		a.spawn("leaked", a.sites[1], roleShop, leaked.revokeWhileHeld)
	}
}

// revokeWhileHeld has the first region revoke a code that an order holds. That order is then paid or given up, and the
// next one must be refused.
func (v *voucher) revokeWhileHeld(a *agent) {
	newOrder := func(id string) *order {
		o := &order{agent: a, account: a.openAccount(id), ttl: longHold, attempts: map[string]uint32{}}
		o.customer = pick(a, customers...)
		a.topics[id] = a.topic
		return o
	}
	a.pause(0, arrivalPeriod/2)
	holder := newOrder(a.topic + "-1")
	held := holder.redeem(v)

	operator := a.at(a.home)
	operator.role = roleOperator
	v.revoking = true
	a.until("every region to confirm the revocation", func() bool {
		regions := must(operator, (*api).RevokeCode, &cofferv1.RevokeCodeRequest{Code: v.text}).GetRegions()
		return !slices.Contains(regions.GetUnconfirmed(), a.site.name)
	})
	v.revoked = true
	if a.site != a.home {
		a.note("revocations across regions")
	}
	if held {
		a.note("revoked held codes")
		if a.chance(50) {
			checkOutDirectly(holder)
		} else {
			holder.release(holder.cart[0])
			holder.end()
		}
	}
	a.pause(0, 2*scanInterval)
	newOrder(a.topic + "-2").redeem(v)
}
