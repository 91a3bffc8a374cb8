package schema

import (
	"github.com/coffer-ledger/coffer/ledger"
	"github.com/coffer-ledger/coffer/ledger/internal/basket"
	"github.com/coffer-ledger/coffer/ledger/internal/revision"
	"github.com/coffer-ledger/coffer/ledger/order"
)

// This file holds the tagged fields for the lines that are gift cards. Those of format 9 have one flag for every line.

const (
	revisionGiftCards tag = revisionDeferral + 1
	refundGiftCards   tag = refundMade + 1
)

// Tags of what a return says about the gift cards that its lines have bought, and of what it has taken back (format 10).
const refundNamedCards, refundTakenCards tag = refundGiftCards + 1, refundGiftCards + 2

func (e *enc) namedCards(t tag, c *ledger.ReturnedCards) {
	e.tagged(t, c.IsStated(), func() {
		e.strs(c.Wallets)
		e.flag(c.NotIssued)
		e.flag(c.Override)
	})
}

func (d *dec) namedCards(t tag, c *ledger.ReturnedCards) {
	d.tagged(t, func() { c.Wallets, c.NotIssued, c.Override = d.strs(ledger.MaxReturnedCards), d.flag(), d.flag() })
}

// takenCards appends the cards of a return, which may be nil.
func (e *enc) takenCards(goods *revision.Return) {
	e.tagged(refundTakenCards, goods != nil && len(goods.Cards) > 0, func() {
		e.uvarint(uint64(len(goods.Cards)))
		for _, c := range goods.Cards {
			e.str(c.Wallet)
			e.str(c.Grant)
			e.svarint(c.Value)
			e.svarint(c.Voided)
			e.svarint(c.Price)
		}
	})
}

func (d *dec) takenCards(goods *revision.Return) {
	if goods == nil {
		return
	}

	d.tagged(refundTakenCards, func() {
		for range d.bounded(ledger.MaxReturnedCards) {
			card := revision.TakenCard{Wallet: d.str(), Grant: d.str(), Value: d.svarint(), Voided: d.svarint(), Price: d.svarint()}
			goods.Cards = append(goods.Cards, card)
		}
	})
}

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

// bindingsCards is the tag of the gift cards whose sales have named an order (format 11).
const bindingsCards tag = bindingsLogged + 1

func (e *enc) boughtCards(cards []revision.BoughtCard) {
	e.tagged(bindingsCards, len(cards) > 0, func() {
		e.uvarint(uint64(len(cards)))
		for _, c := range cards {
			e.str(c.Wallet)
			e.svarint(c.Price)
			e.uvarint(c.Revision)
			e.flag(c.Stopped)
		}
	})
}

func (d *dec) boughtCards() (cards []revision.BoughtCard) {
	d.tagged(bindingsCards, func() {
		for range d.bounded(revision.MaxBoughtCards) {
			cards = append(cards, revision.BoughtCard{Wallet: d.str(), Price: d.svarint(), Revision: d.uvarint(), Stopped: d.flag()})
		}
	})
	return cards
}
