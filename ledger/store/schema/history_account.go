package schema

import (
	"cmp"
	"slices"

	"github.com/coffer-ledger/coffer/ledger"
	"github.com/coffer-ledger/coffer/ledger/internal/account"
	"github.com/coffer-ledger/coffer/ledger/internal/revision"
)

// This file holds the tagged fields that format 7 adds for the reconciliation of whole orders.

// Tags of the bindings, after bindingsCase.
const (
	bindingsSources tag = iota + 5
	bindingsRows
	bindingsRepairs
	bindingsChanged
)

func (e *enc) bindingsAccount(b *revision.Bindings) {
	hasSource := func(p revision.Payment) bool {
		return p.Channel != "" || p.Indexed || p.Absent || p.Provisional || p.Reclaims
	}
	e.tagged(bindingsSources, slices.ContainsFunc(b.Payments, hasSource), func() {
		for i := range b.Payments {
			p := &b.Payments[i]
			e.str(p.Channel)
			e.flag(p.Indexed)
			e.flag(p.Absent)
			e.flag(p.Provisional)
			e.flag(p.Reclaims)
		}
	})

	e.tagged(bindingsRows, len(b.Rows) > 0, func() {
		e.uvarint(uint64(len(b.Rows)))
		for _, r := range b.Rows {
			e.str(r.Payment)
			e.str(r.Refund)
			e.str(r.Reference)
			e.svarint(r.Amount)
			e.flag(r.Reversal)
			e.time(r.Day)
			e.uvarint(uint64(r.Occurrence))
		}
	})

	e.tagged(bindingsRepairs, len(b.Repairs) > 0, func() {
		e.uvarint(uint64(len(b.Repairs)))
		for _, fingerprint := range b.Repairs {
			e.uvarint(fingerprint)
		}
	})

	e.tagged(bindingsChanged, !b.Changed.IsZero(), func() { e.time(b.Changed) })
}

func (d *dec) bindingsAccount(b *revision.Bindings) {
	d.tagged(bindingsSources, func() {
		for i := range b.Payments {
			p := &b.Payments[i]
			p.Channel, p.Indexed, p.Absent, p.Provisional, p.Reclaims = d.str(), d.flag(), d.flag(), d.flag(), d.flag()
		}
	})

	d.tagged(bindingsRows, func() {
		for range d.bounded(revision.MaxRows) {
			b.Rows = append(b.Rows, account.Row{
				Payment: d.str(), Refund: d.str(), Reference: d.str(), Amount: d.svarint(), Reversal: d.flag(), Day: d.time(), Occurrence: d.u32(),
			})
		}
	})

	d.tagged(bindingsRepairs, func() {
		for range d.bounded(revision.MaxRepairs) {
			b.Repairs = append(b.Repairs, d.uvarint())
		}
	})

	d.tagged(bindingsChanged, func() { b.Changed = d.time() })
}

// Tags of a refund after refundRequotes.
const (
	refundOfRepair tag = iota + 7
	refundOnlyWallets
)

func (e *enc) refundAccount(r *revision.Refund) {
	e.tagged(refundOfRepair, r.Repair != nil, func() {
		e.svarint(r.Repair.Amount)
		e.str(r.Repair.For)
	})
	e.tagged(refundOnlyWallets, r.OnlyWallets, func() { e.flag(true) })
}

func (d *dec) refundAccount(r *revision.Refund) {
	d.tagged(refundOfRepair, func() { r.Repair = &revision.Repair{Amount: d.svarint(), For: d.str()} })
	d.tagged(refundOnlyWallets, func() { r.OnlyWallets = d.flag() })
}

// proposedRepair writes what an approval request needs of a repair, apart from its refund.
func (e *enc) proposedRepair(c *ledger.Command) {
	e.tagged(approvalRepair, c.RepairsOrder(), func() {
		e.uvarint(c.Order.Repair.Version)
		e.uvarint(c.Order.Revision)
		e.flag(c.Order.Paid)
		e.optionalAmount(c.Order.Amount)
	})
}

func (d *dec) proposedRepair(c *ledger.Command) {
	d.tagged(approvalRepair, func() {
		c.Order = cmp.Or(c.Order, &ledger.OrderCommand{})
		c.Order.Repair = &ledger.Repair{Version: d.uvarint()}
		c.Order.Revision, c.Order.Paid, c.Order.Amount = d.uvarint(), d.flag(), d.optionalAmount()
	})
}
