package schema

import "github.com/coffer-ledger/coffer/ledger"

// Tags of a budget receipt alone (format 6).
const (
	receiptNextEnds tag = iota + 20
	receiptVoids
	receiptRefunds
	receiptPlanPrices     // format 7
	receiptScheduledPrice // format 7
	receiptScheduledSold  // format 8
	receiptPlansSold      // format 8
	receiptForfeited      // format 8
	receiptReturns        // format 10, like those below
	receiptOverages
	receiptScheduledOverage
	receiptEffects
	receiptUnstarted // format 11
)

// Encoding versions of a budget receipt. Each version adds fields to the previous one.
const (
	receiptWithEpoch   = 2 // the epoch that a RESHARD started
	receiptWithPolicy  = 3 // the budget's policy, limits and version
	receiptWithGrants  = 4 // a wallet's grants
	receiptWithArchive = 5 // the budget's retention, encoded before the grants
	receiptWithRegion  = 6 // a shared budget's region
	receiptWithPlans   = 7 // a wallet's plans, the amount removed and the voided flag
	receiptWithActor   = 8 // the user who sent the command
)

// EncodeBudgetReceipt encodes the receipt of a budget command.
func EncodeBudgetReceipt(r *ledger.BudgetReceipt) []byte {
	var e enc
	version := uint64(receiptWithPolicy)
	switch {
	case r.Actor != "":
		version = receiptWithActor
	case len(r.Plans) > 0 || r.Removed != 0 || r.Voided:
		version = receiptWithPlans
	case r.Policy.Region != "":
		version = receiptWithRegion
	case r.Policy.Retention != 0:
		version = receiptWithArchive
	case r.Grants != nil:
		version = receiptWithGrants
	}
	e.uvarint(version)
	e.uvarint(uint64(r.Op))
	e.str(r.Budget.Funder)
	e.str(r.Budget.Key)
	e.raw(r.Request)
	e.uvarint(uint64(r.State))
	e.balances(&r.Totals)
	e.time(r.At)
	e.uvarint(uint64(r.Epoch.Number))
	e.uvarint(uint64(r.Epoch.Buckets))
	e.uvarint(uint64(r.Epoch.Retired))
	e.policy(&r.Policy)
	e.svarint(r.Policy.Overdraft)
	e.svarint(r.Policy.DebtCap)
	e.duration(r.Policy.RefundGrace)
	e.extendedPolicy(&r.Policy)
	e.strs(r.Limits)
	e.uvarint(r.Version)
	e.str(r.Previous)
	if version >= receiptWithArchive {
		e.duration(r.Policy.Retention)
		e.flag(r.Grants != nil)
	}
	if r.Grants != nil {
		e.grants(r.Grants)
	}
	if version >= receiptWithRegion {
		e.str(r.Policy.Region)
	}
	if version >= receiptWithPlans {
		e.plans(r.Plans)
		e.svarint(r.Removed)
		e.flag(r.Voided)
	}
	if version >= receiptWithActor {
		e.str(r.Actor)
	}
	e.alert(budgetAlert, &r.Policy)
	e.mark(budgetSettleIntoDebt, r.Policy.SettleIntoDebt)
	e.mark(budgetByOrder, r.Epoch.ByOrder)
	e.discount(budgetDiscount, &r.Policy)
	e.billing(budgetBilling, &r.Policy)
	e.nextEnds(receiptNextEnds, r.Plans)
	e.voids(r)
	e.grantRefunds(&r.Refunds)
	e.receiptPrices(r)
	e.tagged(receiptForfeited, r.Forfeited != 0, func() { e.svarint(r.Forfeited) })
	e.tagged(receiptReturns, r.Returns != ledger.CardReturns{}, func() {
		e.svarint(r.Returns.Value)
		e.svarint(r.Returns.Price)
	})
	e.receiptBilling(r)
	return e
}

// DecodeBudgetReceipt decodes the receipt of a budget command.
func DecodeBudgetReceipt(tenant string, v []byte) (*ledger.BudgetReceipt, error) {
	d, version := newVersionedDec(v, receiptWithActor)
	r := &ledger.BudgetReceipt{Op: d.op()}
	r.Budget = ledger.BudgetID{Tenant: tenant, Funder: d.str(), Key: d.str()}
	r.Request = d.raw()
	r.State = ledger.BudgetState(d.bounded(uint64(ledger.BudgetClosed)))
	r.Totals = d.balances()
	r.At = d.time()
	if version >= receiptWithEpoch {
		r.Epoch.Number = uint32(d.bounded(1<<32 - 1))
		r.Epoch.Buckets = uint16(d.bounded(ledger.MaxBuckets))
		r.Epoch.Retired = uint16(d.bounded(ledger.MaxBuckets))
	}
	if version >= receiptWithPolicy {
		d.policy(tenant, &r.Policy)
		r.Policy.Overdraft, r.Policy.DebtCap, r.Policy.RefundGrace = d.svarint(), d.svarint(), d.duration()
		d.extendedPolicy(&r.Policy)
		r.Limits = d.strs(ledger.MaxLimits)
		r.Version, r.Previous = d.uvarint(), d.str()
	}
	hasGrants := version == receiptWithGrants
	if version >= receiptWithArchive {
		r.Policy.Retention, hasGrants = d.duration(), d.flag()
	}
	if hasGrants {
		r.Grants = d.grants()
	}
	if version >= receiptWithRegion {
		r.Policy.Region = d.str()
	}
	if version >= receiptWithPlans {
		r.Plans, r.Removed, r.Voided = d.plans(), d.svarint(), d.flag()
	}
	if version >= receiptWithActor {
		r.Actor = d.str()
	}
	d.alert(budgetAlert, &r.Policy)
	r.Policy.SettleIntoDebt = d.mark(budgetSettleIntoDebt)
	r.Epoch.ByOrder = d.mark(budgetByOrder)
	d.discount(budgetDiscount, &r.Policy)
	d.billing(budgetBilling, &r.Policy)
	d.nextEnds(receiptNextEnds, r.Plans)
	d.voids(r)
	d.grantRefunds(&r.Refunds)
	d.receiptPrices(r)
	d.tagged(receiptForfeited, func() { r.Forfeited = d.svarint() })
	d.tagged(receiptReturns, func() { r.Returns.Value, r.Returns.Price = d.svarint(), d.svarint() })
	d.receiptBilling(r)
	return r, d.end()
}

func (d *dec) op() ledger.Op {
	op := ledger.Op(d.bounded(255))
	if !op.Valid() {
		d.fail(ErrValue)
	}
	return op
}
