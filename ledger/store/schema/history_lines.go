package schema

import (
	"github.com/coffer-ledger/coffer/ledger"
	"github.com/coffer-ledger/coffer/ledger/internal/account"
	"github.com/coffer-ledger/coffer/ledger/internal/basket"
	"github.com/coffer-ledger/coffer/ledger/internal/revision"
	"github.com/coffer-ledger/coffer/ledger/order"
)

// This file holds the tagged fields that formats 7 and 8 add for priced lines and their returns.

// Tags of a revision, after revisionOrderLines.
const (
	revisionBasket tag = iota + 4
	revisionExpires
)

// Tags of a refund, after refundOnlyWallets.
const (
	refundFee tag = iota + 9
	refundGoods
)

// bindingsDebt is the tag of the bindings after bindingsChanged.
const bindingsDebt tag = 9

// maxTableLines allows for the lines that undone returns add to an edit.
const maxTableLines = ledger.MaxQuoteLines * revision.MaxRefunds

func (e *enc) revisionLines(r *revision.Revision) {
	e.tagged(revisionBasket, r.Basket != nil, func() {
		e.lineTable(&r.Basket.Table)
		e.shares(r.Basket.Refunded)
		e.svarint(r.Basket.Exchanged)

		e.uvarint(uint64(len(r.Basket.Returned)))
		for _, index := range r.Basket.Returned {
			e.uvarint(uint64(index))
		}
	})
	e.tagged(revisionExpires, !r.Expires.IsZero(), func() { e.time(r.Expires) })
}

func (d *dec) revisionLines(r *revision.Revision) {
	d.tagged(revisionBasket, func() {
		t := d.lineTable()
		r.Basket = &revision.Basket{Table: *t, Refunded: d.shares(t), Exchanged: d.svarint()}

		for range d.bounded(revision.MaxRecords) {
			r.Basket.Returned = append(r.Basket.Returned, int(d.bounded(revision.MaxRecords)))
		}
		if r.Price == nil {
			d.fail(ErrValue)
		}
	})
	d.tagged(revisionExpires, func() { r.Expires = d.time() })
}

// lineTable omits the first payer, which is always the money.
func (e *enc) lineTable(t *basket.Table) {
	benefits := t.Payers[1:]
	e.uvarint(uint64(len(benefits)))
	for _, p := range benefits {
		e.str(p.Benefit)
		e.uvarint(uint64(p.Kind))
	}

	e.uvarint(uint64(len(t.Lines)))
	for _, l := range t.Lines {
		e.str(l.ID)
		e.svarint(l.Quantity)
		e.flag(l.Shipping)
		e.shares(l.Shares)
	}
}

func (d *dec) lineTable() *basket.Table {
	t := &basket.Table{Payers: []basket.Payer{{Kind: basket.Money}}}
	for range d.bounded(2 * order.MaxBenefits) {
		t.Payers = append(t.Payers, basket.Payer{Benefit: d.str(), Kind: basket.Kind(d.bounded(uint64(basket.Points)))})
	}

	for n := d.bounded(maxTableLines); n > 0 && d.err == nil; n-- {
		t.Lines = append(t.Lines, basket.Line{ID: d.str(), Quantity: d.svarint(), Shipping: d.flag(), Shares: d.shares(t)})
	}
	return t
}

// shares writes one amount for each payer of a table.
func (e *enc) shares(amounts []int64) {
	for _, amount := range amounts {
		e.svarint(amount)
	}
}

func (d *dec) shares(t *basket.Table) []int64 {
	amounts := make([]int64, len(t.Payers))
	for i := range amounts {
		amounts[i] = d.svarint()
	}
	return amounts
}

func (e *enc) refundLines(r *revision.Refund) {
	e.feeAndGoodwill(refundFee, &r.Request)

	e.tagged(refundGoods, r.Return != nil, func() {
		goods := r.Return
		e.lineTable(goods.Table)
		e.uvarint(goods.Revision)
		e.shares(goods.Fees)
		e.svarint(goods.Owed)
		e.svarint(goods.Unrelated)

		for _, l := range goods.Listed.Lines {
			e.shares(l.Shares)
		}
	})
}

func (d *dec) refundLines(r *revision.Refund) {
	d.feeAndGoodwill(refundFee, &r.Request)

	d.tagged(refundGoods, func() {
		t := d.lineTable()
		r.Return = &revision.Return{Table: t, Listed: t.Clone(), Revision: d.uvarint(), Fees: d.shares(t), Owed: d.svarint(), Unrelated: d.svarint()}

		for i := range t.Lines {
			r.Return.Listed.Lines[i].Shares = d.shares(t)
		}
	})
}

func (e *enc) feeAndGoodwill(t tag, r *ledger.RefundRequest) {
	e.tagged(t, r.Fee != 0 || r.Goodwill != 0, func() {
		e.svarint(r.Fee)
		e.svarint(r.Goodwill)
	})
}

func (d *dec) feeAndGoodwill(t tag, r *ledger.RefundRequest) {
	d.tagged(t, func() { r.Fee, r.Goodwill = d.svarint(), d.svarint() })
}

func (e *enc) goodwillLine(t tag, r *ledger.RefundRequest) {
	e.tagged(t, r.GoodwillLine != "", func() { e.str(r.GoodwillLine) })
}

func (d *dec) goodwillLine(t tag, r *ledger.RefundRequest) {
	d.tagged(t, func() { r.GoodwillLine = d.str() })
}

func (e *enc) debt(owing *revision.Owing) {
	e.tagged(bindingsDebt, owing.Reports > 0 || owing.Concessions != account.Concessions{} || len(owing.Credits) > 0, func() {
		e.svarint(owing.PaidElsewhere)
		e.svarint(owing.Waived)
		e.svarint(owing.Revocable)
		e.svarint(owing.PricedIn)
		e.svarint(owing.Reported)
		e.uvarint(uint64(owing.Reports))

		e.uvarint(uint64(len(owing.Credits)))
		for _, c := range owing.Credits {
			e.str(c.Wallet)
			e.str(c.Grant)
			e.svarint(c.Amount)
		}
	})
}

func (d *dec) debt(owing *revision.Owing) {
	d.tagged(bindingsDebt, func() {
		owing.PaidElsewhere = d.svarint()
		owing.Concessions = account.Concessions{Waived: d.svarint(), Revocable: d.svarint(), PricedIn: d.svarint()}
		owing.Reported, owing.Reports = d.svarint(), d.u32()

		for range d.bounded(revision.MaxCredits) {
			owing.Credits = append(owing.Credits, revision.Credit{Wallet: d.str(), Grant: d.str(), Amount: d.svarint()})
		}
	})
}

// changeLines writes the priced lines of a pending change, which may be nil.
func (e *enc) changeLines(p *order.Change) {
	e.tagged(orderLines, p != nil && len(p.Command.Order.Lines) > 0, func() {
		cart := p.Command.Order
		e.uvarint(uint64(len(cart.Lines)))
		for _, l := range cart.Lines {
			e.str(l.ID)
			e.svarint(l.Quantity)
			e.svarint(l.Price)
			e.flag(l.Shipping)
		}

		for i := range cart.Benefits {
			e.strs(cart.Benefits[i].Scope.IDs())
			e.quoteLines(p.Quoted[i])
		}
	})
}

func (d *dec) changeLines(p *order.Change) {
	if p == nil {
		return
	}

	d.tagged(orderLines, func() {
		cart := p.Command.Order
		for range d.bounded(ledger.MaxQuoteLines) {
			cart.Lines = append(cart.Lines, ledger.PricedLine{ID: d.str(), Quantity: d.svarint(), Price: d.svarint(), Shipping: d.flag()})
		}

		for i := range cart.Benefits {
			cart.Benefits[i].Scope = ledger.ScopeOf(d.strs(ledger.MaxQuoteLines))
			p.Quoted = append(p.Quoted, d.quoteLines())
		}
	})
}

// proposedReturn writes what an approval request needs of a return, or of store credit.
func (e *enc) proposedReturn(c *ledger.Command) {
	if c.Order != nil && c.Order.Refund != nil {
		e.feeAndGoodwill(approvalFee, c.Order.Refund)
	}
	if c.Terms != nil {
		e.tagged(approvalOrder, c.Terms.Order != "", func() { e.str(c.Terms.Order) })
	}
}

func (d *dec) proposedReturn(c *ledger.Command) {
	if c.Order != nil && c.Order.Refund != nil {
		d.feeAndGoodwill(approvalFee, c.Order.Refund)
	}
	if c.Terms != nil {
		d.tagged(approvalOrder, func() { c.Terms.Order = d.str() })
	}
}
