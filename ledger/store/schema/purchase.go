package schema

import (
	"github.com/coffer-ledger/coffer/ledger"
	"github.com/coffer-ledger/coffer/ledger/kv"
	"github.com/coffer-ledger/coffer/ledger/purchase"
)

// Purchases is the table of payments for credits (format 11).
//
//	j, 0, tenant, name
var Purchases = &Table[purchase.Purchase]{
	Name: "payment for credits",
	Layout: layout[purchase.Purchase](tableOpening, 0,
		func(p *purchase.Purchase) *string { return &p.Tenant }, func(p *purchase.Purchase) *string { return &p.Name }),
	Identify: func(p *purchase.Purchase) (string, string) { return p.Tenant, p.Name },
	Encode:   EncodePurchase,
	decode: func(_ *Keys, p *purchase.Purchase, row kv.KeyValue) (*purchase.Purchase, error) {
		return DecodePurchase(p.Tenant, p.Name, row.Value)
	},
}

// EncodePurchase encodes a payment for credits.
func EncodePurchase(p *purchase.Purchase) []byte {
	var e enc
	e.uvarint(CodecVersion)
	e.purchaseTerms(&p.Terms)

	e.uvarint(uint64(len(p.Reversals)))
	for _, r := range p.Reversals {
		e.str(r.ID)
		e.svarint(r.Amount)
		e.flag(r.Refund)
		e.flag(r.UndoDue)
	}

	e.uvarint(uint64(len(p.Taken)))
	for _, taken := range p.Taken {
		e.svarint(taken)
	}
	e.uvarint(p.Corrections)

	e.strs(p.ReplacedBy)
	e.svarint(p.Room)
	return e
}

// DecodePurchase decodes a payment for credits.
func DecodePurchase(tenant, name string, v []byte) (*purchase.Purchase, error) {
	d := newDec(v)
	p := &purchase.Purchase{Tenant: tenant, Name: name, Terms: d.purchaseTerms()}

	for range d.bounded(purchase.MaxReversals) {
		p.Reversals = append(p.Reversals, purchase.Reversal{ID: d.str(), Amount: d.svarint(), Refund: d.flag(), UndoDue: d.flag()})
	}

	for range d.bounded(purchase.MaxMonths) {
		p.Taken = append(p.Taken, d.svarint())
	}
	p.Corrections = d.uvarint()

	p.ReplacedBy, p.Room = d.strs(purchase.MaxRenewalsSince), d.svarint()
	return p, d.end()
}

func (e *enc) purchaseTerms(t *purchase.Terms) {
	e.str(t.Wallet)
	e.svarint(t.Credits)
	e.str(t.Unit)

	e.svarint(t.Price)
	e.svarint(t.Tax)
	e.str(t.Currency)

	e.time(t.Starts)
	e.duration(t.ValidFor)
	e.uvarint(uint64(t.Months))

	e.strs(t.Replaces)
	e.svarint(t.CarryUpTo)
}

func (d *dec) purchaseTerms() purchase.Terms {
	return purchase.Terms{
		Wallet: d.str(), Credits: d.svarint(), Unit: d.str(),
		Price: d.svarint(), Tax: d.svarint(), Currency: d.str(),
		Starts: d.time(), ValidFor: d.duration(), Months: int(d.bounded(purchase.MaxMonths)),
		Replaces: d.strs(ledger.MaxReplaced), CarryUpTo: d.svarint(),
	}
}
