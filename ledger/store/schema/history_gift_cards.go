package schema

import (
	"github.com/coffer-ledger/coffer/ledger/internal/basket"
	"github.com/coffer-ledger/coffer/ledger/internal/revision"
	"github.com/coffer-ledger/coffer/ledger/order"
)

// This file holds the tagged fields that format 9 adds for the lines that are gift cards. Each has one flag for every line.

const (
	revisionGiftCards tag = revisionDeferral + 1
	refundGiftCards   tag = refundMade + 1
)

func (e *enc) revisionGiftCards(r *revision.Revision) {
	if r.Basket != nil {
		e.giftCards(revisionGiftCards, &r.Basket.Table)
	}
}

func (d *dec) revisionGiftCards(r *revision.Revision) {
	if r.Basket != nil {
		d.giftCards(revisionGiftCards, &r.Basket.Table)
	}
}

func (e *enc) refundGiftCards(r *revision.Refund) {
	if r.Return != nil {
		e.giftCards(refundGiftCards, r.Return.Table)
	}
}

func (d *dec) refundGiftCards(r *revision.Refund) {
	if r.Return == nil {
		return
	}

	d.giftCards(refundGiftCards, r.Return.Table)
	for i, l := range r.Return.Lines {
		r.Return.Listed.Lines[i].GiftCard = l.GiftCard
	}
}

func (e *enc) giftCards(t tag, table *basket.Table) {
	e.tagged(t, table.HasGiftCard(), func() {
		for _, l := range table.Lines {
			e.flag(l.GiftCard)
		}
	})
}

func (d *dec) giftCards(t tag, table *basket.Table) {
	d.tagged(t, func() {
		for i := range table.Lines {
			table.Lines[i].GiftCard = d.flag()
		}
	})
}

// changeGiftCards appends the marks of a pending hold. p may be nil.
func (e *enc) changeGiftCards(p *order.Change) {
	e.tagged(orderGiftCards, p != nil && p.Command.Order.SellsGiftCard(), func() {
		for _, l := range p.Command.Order.Lines {
			e.flag(l.GiftCard)
		}
	})
}

func (d *dec) changeGiftCards(p *order.Change) {
	if p == nil {
		return
	}

	d.tagged(orderGiftCards, func() {
		lines := p.Command.Order.Lines
		for i := range lines {
			lines[i].GiftCard = d.flag()
		}
	})
}
