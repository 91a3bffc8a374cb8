package schema

import (
	"github.com/coffer-ledger/coffer/ledger/internal/revision"
	"github.com/coffer-ledger/coffer/ledger/order"
)

// This file holds the tagged fields that format 9 adds for money that is collected by a date.

const (
	revisionDeferral   tag = revisionFromCart + 1
	bindingsCollecting tag = bindingsResent + 1
)

func (e *enc) deferral(d *revision.Deferral) {
	e.tagged(revisionDeferral, *d != revision.Deferral{}, func() {
		e.time(d.CollectBy)
		e.flag(d.BoughtOnCredit)
		e.svarint(d.PaidBefore)
		e.svarint(d.WrittenOff)
	})
}

func (d *dec) deferral(into *revision.Deferral) {
	d.tagged(revisionDeferral, func() {
		*into = revision.Deferral{CollectBy: d.time(), BoughtOnCredit: d.flag(), PaidBefore: d.svarint(), WrittenOff: d.svarint()}
	})
}

func (e *enc) collecting(c *revision.Collecting) {
	e.tagged(bindingsCollecting, c.Reports > 0, func() {
		e.svarint(c.Amount)
		e.time(c.By)
		e.uvarint(uint64(c.Reports))
	})
}

func (d *dec) collecting(c *revision.Collecting) {
	d.tagged(bindingsCollecting, func() { *c = revision.Collecting{Amount: d.svarint(), By: d.time(), Reports: d.u32()} })
}

// changeDate appends the date of a pending commit. p may be nil.
func (e *enc) changeDate(p *order.Change) {
	e.tagged(orderCollectBy, p != nil && !p.Command.Order.CollectBy.IsZero(), func() { e.time(p.Command.Order.CollectBy) })
}

func (d *dec) changeDate(p *order.Change) {
	if p != nil {
		d.tagged(orderCollectBy, func() { p.Command.Order.CollectBy = d.time() })
	}
}
