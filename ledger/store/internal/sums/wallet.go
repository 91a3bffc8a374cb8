package sums

import (
	"context"
	"errors"

	"github.com/coffer-ledger/coffer/ledger"
	"github.com/coffer-ledger/coffer/ledger/report"
	"github.com/coffer-ledger/coffer/ledger/store/views"
)

// WalletStart is a wallet before the first block of a scan. Its totals must be known, unless it has no entries yet.
type WalletStart struct {
	Wallet *ledger.Budget
	Kind   report.Kind
	ledger.Balances
	ledger.WalletTotals
	// HasBooks is set if Deferred is that of the wallet's books, and not just the face value of its bought credits.
	HasBooks bool
}

// WalletRevenue returns one wallet's part of [Totals.Revenue], from the blocks that follow start. positions holds the
// wallet's position before the first month and at each cutoff.
func (s *Store) WalletRevenue(
	ctx context.Context, start *WalletStart, months []report.Period, positions []views.Position, scan views.BlockScanner,
) ([]report.Revenue, error) {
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
	opening := change{group: c.group(wallet.ID), figures: c.totals}

	err := s.scanWithFreeUse(ctx, start.Known, scan, func(b *ledger.Block, known effects) {
		if start.HasBooks {
			opening.figures[transferred] += c.restatedBy(b)
		}
		t.place(b, positions)
		c.advance(b, known, t.add)
	})
	if err != nil {
		return nil, err
	}
	t.addToBooks(&opening, 0)

	c.startCardAfter(int64(positions[len(months)].Seq), wallet.ID, t.add) // a first code needs no block
	return t.Revenue(Expired{})
}

// restatedBy returns by how much the cursor's next block changes the opening of the books; see [ledger.RestateBooks].
//
// A wallet's last block of March defers 10.00, while reports have 7.00. April takes back 3.00 of revenue, and lowers the
// opening by as much. So April begins with 7.00, as it does in the totals.
func (c *cursor) restatedBy(b *ledger.Block) int64 {
	if !b.Wallet.Known {
		return 0
	}
	return b.Wallet.Deferred - c.deferred - b.Flows.Net()
}

// errBooksReached ends the scan of DeferredBeforeBooks.
var errBooksReached = errors.New("the wallet's books begin")

// DeferredBeforeBooks returns what reports defer for a wallet when its books begin, or after its last block if it has none.
// scan must begin with its first block. visit sees each block until then.
func (s *Store) DeferredBeforeBooks(ctx context.Context, wallet *ledger.Budget, scan views.BlockScanner, visit func(*ledger.Block)) (int64, error) {
	untilBooks := func(next func(*ledger.Block) error) error {
		err := scan(func(b *ledger.Block) error {
			if b.Wallet.PriceCurrency != "" {
				return errBooksReached
			}
			visit(b)
			return next(b)
		})
		if errors.Is(err, errBooksReached) {
			return nil
		}
		return err
	}

	var deferred int64
	c := newCursor(wallet, false)
	err := s.scanWithFreeUse(ctx, false, untilBooks, func(b *ledger.Block, known effects) {
		c.advance(b, known, func(moved *change) { deferred += moved.closing() })
	})
	return deferred, err
}

// ReplayTotals returns the totals that reports use for a wallet whose blocks record none. scan must begin with its first
// block.
func (s *Store) ReplayTotals(ctx context.Context, wallet *ledger.Budget, scan views.BlockScanner) (ledger.WalletTotals, error) {
	c := newCursor(wallet, false)
	err := s.scanWithFreeUse(ctx, false, scan, func(b *ledger.Block, known effects) {
		c.advance(b, known, func(*change) {})
	})
	return ledger.WalletTotals{Known: true, Debt: c.totals[debt], Free: c.totals[freeOutstanding]}, err
}

// scanWithFreeUse visits a wallet's blocks in order, with the effects that tell its free credits until a block records them.
// recorded says whether a block before the scan has.
func (s *Store) scanWithFreeUse(ctx context.Context, recorded bool, scan views.BlockScanner, visit func(*ledger.Block, effects)) error {
	pending, onlyBought := pipeline{s: s}, true

	err := scan(func(b *ledger.Block) error {
		recorded = recorded || b.Wallet.Known
		onlyBought = onlyBought && !hasOtherOrigins(b)

		// A wallet has 10.00 bought and 4.00 free. Only the receipt of a charge of 3.00 says that 10.00 stay deferred, not 7.00.
		if !recorded && !onlyBought {
			return pending.push(ctx, b, func(known effects) { visit(b, known) })
		}

		if err := pending.flush(ctx); err != nil {
			return err
		}
		visit(b, nil)
		return nil
	})
	if err != nil {
		return err
	}
	return pending.flush(ctx)
}
