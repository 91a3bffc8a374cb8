package schema

import (
	"slices"

	"github.com/coffer-ledger/coffer/ledger"
)

// All fields in this file require store format 10, and receiptUnstarted format 11.

// overages writes which scheduled grants bill overage.
func (e *enc) overages(t tag, plans []ledger.Plan) {
	present := slices.ContainsFunc(plans, func(p ledger.Plan) bool { return p.Overage })
	e.tagged(t, present, func() {
		for i := range plans {
			e.flag(plans[i].Overage)
		}
	})
}

func (d *dec) overages(t tag, plans []ledger.Plan) {
	d.tagged(t, func() {
		for i := range plans {
			plans[i].Overage = d.flag()
		}
	})
}

func (e *enc) moreAlerted(a *ledger.Alerted) {
	e.tagged(bucketMoreAlerted, a.Refusal || slices.Contains(a.More[:], true), func() {
		e.flag(a.Refusal)
		for _, alerted := range a.More {
			e.flag(alerted)
		}
	})
}

func (d *dec) moreAlerted(a *ledger.Alerted) {
	d.tagged(bucketMoreAlerted, func() {
		a.Refusal = d.flag()
		for i := range a.More {
			a.More[i] = d.flag()
		}
	})
}

// receiptBilling writes a receipt's overage grants and its effects.
func (e *enc) receiptBilling(r *ledger.BudgetReceipt) {
	e.overages(receiptOverages, r.Plans)
	e.mark(receiptScheduledOverage, r.Voids.Scheduled != nil && r.Voids.Scheduled.Overage)

	x := r.Effects
	e.tagged(receiptEffects, x != nil, func() {
		for _, amount := range [...]int64{x.Forgiven, x.Carried, x.Ended, x.Billed, x.BilledPrice} {
			e.svarint(amount)
		}
		e.strs(x.Skipped)
	})
	e.tagged(receiptUnstarted, x != nil && x.Unstarted != 0, func() { e.svarint(x.Unstarted) })
}

func (d *dec) receiptBilling(r *ledger.BudgetReceipt) {
	d.overages(receiptOverages, r.Plans)
	if p := r.Voids.Scheduled; p != nil {
		p.Overage = d.mark(receiptScheduledOverage)
	}

	d.tagged(receiptEffects, func() {
		r.Effects = &ledger.GrantEffects{
			Forgiven: d.svarint(), Carried: d.svarint(), Ended: d.svarint(), Billed: d.svarint(), BilledPrice: d.svarint(),
			Skipped: d.strs(ledger.MaxReplaced),
		}
	})
	if x := r.Effects; x != nil {
		d.tagged(receiptUnstarted, func() { x.Unstarted = d.svarint() })
	}
}

// proposedBilling writes what a proposed command says of renewals, overage, forgiveness and a wallet's policy.
func (e *enc) proposedBilling(c *ledger.Command) {
	e.billing(approvalBilling, &c.Policy)

	if t := c.Terms; t != nil {
		e.tagged(approvalRenewal, t.Renewal != nil, func() {
			e.strs(t.Renewal.Replaces)
			e.svarint(t.Renewal.CarryUpTo)
		})
		e.mark(approvalOverage, t.Overage)
		e.mark(approvalForgive, t.Spent&ledger.ForgiveSpent != 0)
		e.tagged(approvalTotal, t.Total != 0, func() { e.svarint(t.Total) })
	}
}

func (d *dec) proposedBilling(c *ledger.Command) {
	d.billing(approvalBilling, &c.Policy)

	if t := c.Terms; t != nil {
		d.tagged(approvalRenewal, func() {
			t.Renewal = &ledger.Renewal{Replaces: d.strs(ledger.MaxReplaced), CarryUpTo: d.svarint()}
		})
		t.Overage = d.mark(approvalOverage)
		t.Spent |= bitIf(d.mark(approvalForgive), ledger.ForgiveSpent)
		d.tagged(approvalTotal, func() { t.Total = d.svarint() })
		t.Size |= bitIf(t.Total != 0, ledger.InTotal)
	}
}

// bitIf returns the value that a stored flag stands for, or 0 if the flag is not set.
func bitIf[Bits ~uint8](isSet bool, bit Bits) Bits {
	if isSet {
		return bit
	}
	return 0
}
