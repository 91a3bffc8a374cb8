package sums

import (
	"context"
	"slices"
	"time"

	"github.com/coffer-ledger/coffer/ledger"
	"github.com/coffer-ledger/coffer/ledger/report"
	"github.com/coffer-ledger/coffer/ledger/store/views"
)

// ReplayOrigins adds a page of wallets to totals from their ledgers, for [Totals.Origins]. It reads and writes no sums.
// positions holds each wallet's position before the first month and at each cutoff.
func (s *Store) ReplayOrigins(
	ctx context.Context, totals *Totals, page []views.Budget, kinds []report.Kind, positions [][][]views.Position, expired Expired,
) error {
	spans := make([]views.Span, len(page))
	for i := range page {
		spans[i] = views.Span{Bucket: page[i].Buckets[0].ID, To: positions[i][0][len(totals.months)]}

		if slices.ContainsFunc(totals.months, expired.Covers) { // later blocks say what has ended
			head := &page[i].Buckets[0]
			spans[i].To = views.Position{Seq: head.Seq, Balances: head.Balances}
		}
	}

	add := func(c *change) {
		if c.class != walletShares {
			total := *c
			total.funder = "" // there may be one for each wallet
			totals.add(&total)
		}
	}

	pending := pipeline{s: s}
	err := s.views.ScanSpans(ctx, spans, func(i int, scan views.BlockScanner) error {
		c, onlyBought := newCursor(&page[i].Budget, kinds[i] == report.GiftCard), true
		c.card = totals.placeCardStart(c.card, page[i].BecameCard, positions[i][0])

		return scan(func(b *ledger.Block) error {
			if inPeriod := totals.place(b, positions[i][0]); !inPeriod {
				emitEnded(groupOf(&page[i].Budget, kinds[i], b), b, add)
				return nil
			}

			onlyBought = onlyBought && !hasOtherOrigins(b)
			if onlyBought { // no receipt can matter yet
				c.advance(b, nil, add)
				return nil
			}
			return pending.push(ctx, b, func(known effects) { c.advance(b, known, add) })
		})
	})
	if err != nil {
		return err
	}
	return pending.flush(ctx)
}

// place gives a block the last time of its period, and reports whether it has one. After a backward step of the clock, a
// block's position decides its period, not its time.
func (t *Totals) place(b *ledger.Block, positions []views.Position) bool {
	period := slices.IndexFunc(positions, func(p views.Position) bool { return b.First <= p.Seq })
	if period >= 0 {
		b.Time = time.UnixMilli(t.ends[period] - 1)
	}
	return period >= 0
}

// groupOf returns the group of a wallet's block. first is the kind with which the wallet began.
func groupOf(wallet *ledger.Budget, first report.Kind, b *ledger.Block) group {
	g := group{class: wallets, currency: wallet.Currency, payer: b.Wallet.PriceCurrency}

	becameCard := wallet.BecameCard != nil && b.First > wallet.BecameCard.Seq
	if first == report.GiftCard || becameCard {
		g.class = giftCards
	}
	return g
}

// placeCardStart gives a wallet's start as a gift card a time in its period. It returns nil if the start is in none.
func (t *Totals) placeCardStart(card *cardStart, start *ledger.CardStart, positions []views.Position) *cardStart {
	if card == nil {
		return nil
	}

	for period, p := range positions {
		if last := t.ends[period] - 1; IsCardAt(start, p.Seq, time.UnixMilli(last)) {
			card.at = last
			return card
		}
	}
	return nil
}

// hasOtherOrigins reports whether a block may involve anything but bought credits. A merged wallet overdraws through its peer.
func hasOtherOrigins(b *ledger.Block) bool {
	other := func(e ledger.Entry) bool { return e.OfFreeCredits() || e.After.Available < 0 || e.Peer != nil }
	return b.Wallet.Debt > 0 || b.Wallet.Free > 0 || slices.ContainsFunc(b.Entries, other)
}
