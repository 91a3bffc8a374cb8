package sums

import (
	"cmp"
	"context"

	"github.com/coffer-ledger/coffer/ledger"
	"github.com/coffer-ledger/coffer/ledger/store/views"
)

// Add adds the figures of other to those of s.
func (s *Sold) Add(other *Sold) {
	s.Orders += other.Orders
	s.Sales += other.Sales
	s.Cost += other.Cost
	s.SharedOrders += other.SharedOrders
	s.SharedSales += other.SharedSales
}

// ReplaySales calls visit for each sale and each cost in some spans of a campaign, with the ID of the order's code or "".
// They are what the sums add up, which have no codes because every report would have to scan their rows. visit gets no day
// and no campaign.
func (s *Store) ReplaySales(ctx context.Context, campaign *ledger.Budget, spans []views.Span, visit func(code string, sold *Sold) error) error {
	var visitErr error
	visitBlock := func(b *ledger.Block, known effects) {
		for i := range b.Entries {
			e := known.of(b, &b.Entries[i])
			for _, sold := range e.sold(campaign.Currency) {
				if visitErr == nil {
					visitErr = visit(e.code, &sold)
				}
			}
		}
	}

	pending := pipeline{s: s}
	err := s.views.ScanSpans(ctx, spans, func(_ int, scan views.BlockScanner) error {
		return scan(func(b *ledger.Block) error {
			err := pending.push(ctx, b, func(known effects) { visitBlock(b, known) })
			return cmp.Or(err, visitErr)
		})
	})
	if err == nil {
		err = pending.flush(ctx)
	}
	return cmp.Or(err, visitErr)
}

// sold returns an entry's costs in the campaign's currency, one for each funder, and its sale in that of the order.
func (e *effect) sold(currency string) (all []Sold) {
	for _, share := range e.shares {
		all = append(all, Sold{Currency: currency, Cost: share.Spent - share.Refunded})
	}

	if e.sale != nil {
		sale := Sold{Currency: e.sale.Currency, Orders: 1, Sales: e.sale.Amount}
		if e.sale.Shared {
			sale.SharedOrders, sale.SharedSales = 1, e.sale.Amount
		}
		all = append(all, sale)
	}
	return all
}
