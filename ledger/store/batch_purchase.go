package store

import (
	"slices"

	"github.com/coffer-ledger/coffer/ledger"
	"github.com/coffer-ledger/coffer/ledger/purchase"
)

// renewals holds the payments that the grant of another one concerns. The batch keeps them up to date, and not
// [Store.SyncPayment], because an approved grant runs without that call.
type renewals struct {
	payment *purchase.Purchase
	// replaced holds the payments that the grant ends, and since those that have replaced its payment before it arrived.
	replaced, since []*purchase.Purchase
}

// loadRenewals returns the renewals of a budget command, and tells its view of them. They are empty unless c is the new grant of
// a payment.
func (b *batch) loadRenewals(c *ledger.Command, v *ledger.BudgetView) (r renewals, err error) {
	if c.Payment() == "" || v.Receipt != nil {
		return r, nil
	}

	tenant := c.Budget.Tenant
	own, err := b.rows.Purchases(tenant, c.Payment())
	if err != nil {
		return r, err
	}
	r.payment = own[0]

	if c.Renewal() != nil {
		if r.replaced, err = b.rows.Purchases(tenant, r.payment.Replaces...); err != nil {
			return r, err
		}
	}
	if c.ID != r.payment.LastGrant() {
		return r, nil
	}

	if r.since, err = b.renewalsSince(r.payment); err != nil {
		return r, err
	}

	var rejection *ledger.Rejection
	if v.Late, rejection = r.payment.Lateness(r.since); rejection != nil {
		return r, rejection
	}
	return r, nil
}

// renewalsSince returns the renewals that have replaced a payment and each other, oldest first. A payment that has come in time
// has none, and one that is late by a renewal takes one round trip.
func (b *batch) renewalsSince(p *purchase.Purchase) (since []*purchase.Purchase, _ error) {
	for last := p; len(last.ReplacedBy) > 0 && len(since) < purchase.MaxRenewalsSince; last = since[len(since)-1] {
		further, err := b.rows.Purchases(p.Tenant, last.ReplacedBy...)
		if err != nil {
			return nil, err
		}
		since = slices.Concat(since, further)
	}
	return since[:min(len(since), purchase.MaxRenewalsSince)], nil
}

// record notes what the accepted decision on the grant has carried over.
func (r *renewals) record(d *ledger.BudgetDecision) {
	if len(r.replaced) > 0 {
		r.payment.Renew(r.replaced, d.Result.Effects.Carried)
	}
	if len(r.since) > 0 {
		r.payment.CarryThrough(r.since, d.CarriedLate)
	}
}
