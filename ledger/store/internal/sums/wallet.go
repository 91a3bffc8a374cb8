package sums

import (
	"github.com/coffer-ledger/coffer/ledger"
	"github.com/coffer-ledger/coffer/ledger/report"
	"github.com/coffer-ledger/coffer/ledger/store/views"
)

// WalletStart is a wallet before the first month of a report.
type WalletStart struct {
	Wallet *ledger.Budget
	Kind   report.Kind
	ledger.Balances
	ledger.WalletTotals
}

// WalletRevenue returns one wallet's part of [Totals.Revenue], from the blocks of the months alone. positions holds the
// wallet's position at the start and at each cutoff.
func WalletRevenue(start *WalletStart, months []report.Period, positions []views.Position, scan views.BlockScanner) ([]report.Revenue, error) {
	wallet, t := start.Wallet, NewTotals(Scope{Wallets: true}, months)

	c := &cursor{class: giftCards, currency: wallet.Currency}
	if start.Kind != report.GiftCard {
		c = newCursor(wallet, false)
		c.card = t.placeCardStart(c.card, wallet.BecameCard, positions)
	}

	c.priceCurrency, c.deferred = start.PriceCurrency, start.Deferred
	c.totals = figures{
		funded: start.Available + start.Reserved, debt: start.Debt,
		freeOutstanding: start.Free + start.Held.Free, overdraftHeld: start.Held.Overdraft,
	}
	c.totals[transferred] = start.Deferred
	t.addToBooks(&change{group: c.group(wallet.ID), figures: c.totals}, 0)

	err := scan(func(b *ledger.Block) error {
		t.place(b, positions)
		c.advance(b, nil, t.add)
		return nil
	})
	if err != nil {
		return nil, err
	}

	c.startCardAfter(int64(positions[len(months)].Seq), wallet.ID, t.add) // a first code needs no block
	return t.Revenue(Expired{})
}
