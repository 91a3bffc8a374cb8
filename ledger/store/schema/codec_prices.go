package schema

import (
	"slices"

	"github.com/coffer-ledger/coffer/ledger"
	"github.com/coffer-ledger/coffer/ledger/internal/lots"
)

// All fields in this file require store format 7 or, where their tags say so, 8.

func (e *enc) salePrice(p ledger.Price) {
	e.svarint(p.Amount)
	e.str(p.Currency)
}

func (d *dec) salePrice() ledger.Price { return ledger.Price{Amount: d.svarint(), Currency: d.str()} }

// planPrices writes the prices of plans and scheduled grants.
func (e *enc) planPrices(t tag, plans []ledger.Plan) {
	present := slices.ContainsFunc(plans, func(p ledger.Plan) bool { return p.Price.Stated() })
	e.tagged(t, present, func() {
		for i := range plans {
			e.salePrice(plans[i].Price)
		}
	})
}

func (d *dec) planPrices(t tag, plans []ledger.Plan) {
	d.tagged(t, func() {
		for i := range plans {
			plans[i].Price = d.salePrice()
		}
	})
}

func (e *enc) plansSold(t tag, plans []ledger.Plan) {
	present := slices.ContainsFunc(plans, func(p ledger.Plan) bool { return p.Sold })
	e.tagged(t, present, func() {
		for i := range plans {
			e.flag(plans[i].Sold)
		}
	})
}

func (d *dec) plansSold(t tag, plans []ledger.Plan) {
	d.tagged(t, func() {
		for i := range plans {
			plans[i].Sold = d.flag()
		}
	})
}

// receiptPrices writes the prices of a receipt's plans, and of its grant if that was voided before its start.
func (e *enc) receiptPrices(r *ledger.BudgetReceipt) {
	e.planPrices(receiptPlanPrices, r.Plans)
	if p := r.Voids.Scheduled; p != nil {
		e.tagged(receiptScheduledPrice, p.Price.Stated(), func() { e.salePrice(p.Price) })
		e.mark(receiptScheduledSold, p.Sold)
	}
	e.plansSold(receiptPlansSold, r.Plans)
}

func (d *dec) receiptPrices(r *ledger.BudgetReceipt) {
	d.planPrices(receiptPlanPrices, r.Plans)
	if p := r.Voids.Scheduled; p != nil {
		d.tagged(receiptScheduledPrice, func() { p.Price = d.salePrice() })
		p.Sold = d.mark(receiptScheduledSold)
	}
	d.plansSold(receiptPlansSold, r.Plans)
}

// sparse writes a bit for each amount that is not 0, and then those amounts.
func (e *enc) sparse(amounts []int64) {
	var present uint64
	for i, n := range amounts {
		if n != 0 {
			present |= 1 << i
		}
	}
	e.uvarint(present)

	for _, n := range amounts {
		if n != 0 {
			e.svarint(n)
		}
	}
}

func (d *dec) sparse(amounts []int64) {
	present := d.bounded(1<<len(amounts) - 1)
	for i := range amounts {
		if present&(1<<i) != 0 {
			amounts[i] = d.svarint()
		}
	}
}

func (e *enc) books(b *lots.Books) {
	e.tagged(bucketBooks, b.Currency != "", func() {
		e.str(b.Currency)
		for _, n := range [...]int64{b.Opening, b.Earlier, b.Granted, b.Priced, b.OrderDebt} {
			e.svarint(n)
		}
		e.sparse(b.Totals[:])
	})
}

func (d *dec) books(w *lots.Wallet) {
	if w == nil {
		return
	}

	d.tagged(bucketBooks, func() {
		w.Books = lots.Books{
			Currency: d.str(), Opening: d.svarint(), Earlier: d.svarint(), Granted: d.svarint(), Priced: d.svarint(), OrderDebt: d.svarint(),
		}
		d.sparse(w.Books.Totals[:])
	})
}

// lotValue writes a lot's purpose and price.
func (e *enc) lotValue(l *lots.Lot) {
	e.svarint(l.Held)
	e.svarint(l.Orders)
	e.svarint(l.HeldOrders)

	e.flag(l.Price != nil)
	if p := l.Price; p != nil {
		e.svarint(p.Amount)
		e.svarint(p.Credits)
		e.sparse(p.Booked[:])
	}
}

func (d *dec) lotValue(l *lots.Lot) {
	l.Purpose = lots.Purpose{Held: d.svarint(), Orders: d.svarint(), HeldOrders: d.svarint()}

	if priced := d.flag(); priced {
		l.Price = &lots.Price{Amount: d.svarint(), Credits: d.svarint()}
		d.sparse(l.Price.Booked[:])
	}
}
