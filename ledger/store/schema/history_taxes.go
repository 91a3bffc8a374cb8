package schema

import (
	"github.com/coffer-ledger/coffer/ledger/internal/revision"
	"github.com/coffer-ledger/coffer/ledger/order"
)

// This file holds the tagged fields that format 9 adds for the taxes of lines. Each has one amount for every line.

const revisionTaxes tag = revisionGiftCards + 1

func (e *enc) revisionTaxes(b *revision.Basket) {
	e.tagged(revisionTaxes, b != nil && b.Taxes != nil, func() {
		for _, tax := range b.Taxes {
			e.svarint(tax)
		}
	})
}

func (d *dec) revisionTaxes(b *revision.Basket) {
	if b == nil {
		return
	}

	d.tagged(revisionTaxes, func() {
		for range b.Lines {
			b.Taxes = append(b.Taxes, d.svarint())
		}
	})
}

// changeTaxes appends the taxes of a pending hold. p may be nil.
func (e *enc) changeTaxes(p *order.Change) {
	e.tagged(orderTaxes, p != nil && p.Command.Order.StatesTax(), func() {
		for _, l := range p.Command.Order.Lines {
			e.svarint(l.Tax)
		}
	})
}

func (d *dec) changeTaxes(p *order.Change) {
	if p == nil {
		return
	}

	d.tagged(orderTaxes, func() {
		lines := p.Command.Order.Lines
		for i := range lines {
			lines[i].Tax = d.svarint()
		}
	})
}
