package reports

import (
	"context"
	"time"

	"github.com/coffer-ledger/coffer/ledger"
	"github.com/coffer-ledger/coffer/ledger/report"
	"github.com/coffer-ledger/coffer/ledger/store/internal/sums"
	"github.com/coffer-ledger/coffer/ledger/store/views"
)

// Balance is a wallet at a cutoff.
type Balance struct {
	Wallet *ledger.Budget
	Kind   report.Kind
	ledger.Balances
	// WalletTotals has only the Debt if they are not Known.
	ledger.WalletTotals
	LastEntry time.Time

	// history has all of the wallet's entries up to the cutoff.
	history views.Span
	// hasBooks is set if the wallet had opened its books by then.
	hasBooks bool
}

// Balances calls visit for each wallet that had credits, holds or a debt at the cutoff.
func (s *Reports) Balances(ctx context.Context, q Query, visit func(*Balance) error) error {
	if !q.matchesKind(ledger.KindWallet) {
		return ledger.Invalid("kind", q.Kinds[0].String(), ledger.KindWallet.String(), "has no wallets")
	}
	q.Kinds = []ledger.BudgetKind{ledger.KindWallet}

	s, copies := s.spooled(ctx, &q)
	defer copies.Clear()

	return s.eachPage(ctx, &q, func(wallets []views.Budget) error {
		balances, err := s.balancesAt(ctx, wallets, q.Cutoff)
		if err == nil {
			err = s.replayUnknownTotals(ctx, balances)
		}

		for i := 0; err == nil && i < len(balances); i++ {
			if b := &balances[i]; b.Available != 0 || b.Reserved != 0 || b.Debt != 0 || b.Deferred != 0 {
				err = visit(b)
			}
		}
		return err
	})
}

func (s *Reports) balancesAt(ctx context.Context, wallets []views.Budget, cutoff time.Time) (balances []Balance, _ error) {
	positions, err := s.positions(ctx, wallets, []time.Time{cutoff})
	if err != nil {
		return nil, err
	}
	kinds, err := s.kinds(ctx, wallets)
	if err != nil {
		return nil, err
	}

	// The row of a wallet that has not changed since saves the read of a block, which may be in the archive.
	var changed []int
	var spans []views.Span
	for i := range wallets {
		w, bucket, end := &wallets[i].Budget, &wallets[i].Buckets[0], positions[i][0][0]
		b := Balance{Wallet: w, Kind: kinds[i], Balances: end.Balances, history: views.Span{Bucket: bucket.ID, To: end}}
		if w.BecameCard != nil && sums.IsCardAt(w.BecameCard, end.Seq, cutoff) {
			b.Kind = report.GiftCard
		}

		if end.Seq == bucket.Seq {
			b.complete(bucket.WalletTotals(), bucket.Time)
		} else if end.Seq > 0 {
			changed, spans = append(changed, i), append(spans, b.history)
		}
		balances = append(balances, b)
	}

	blocks, err := s.views.LastBlocks(ctx, spans)
	if err != nil {
		return nil, err
	}
	for i, block := range blocks {
		balances[changed[i]].complete(block.Wallet, block.Time)
	}
	return balances, nil
}

// replayUnknownTotals completes the balances whose last block, from before store format 5, does not say how much is free.
func (s *Reports) replayUnknownTotals(ctx context.Context, balances []Balance) error {
	var unknown []*Balance
	var spans []views.Span
	for i := range balances {
		b := &balances[i]
		if hasCredits := b.Available+b.Reserved > 0; hasCredits && !b.Known {
			unknown, spans = append(unknown, b), append(spans, b.history)
		}
	}

	return s.views.ScanSpans(ctx, spans, func(i int, scan views.BlockScanner) error {
		b := unknown[i]
		totals, err := s.sums.ReplayTotals(ctx, b.Wallet, scan)
		b.complete(totals, b.LastEntry)
		return err
	})
}

func (b *Balance) complete(totals ledger.WalletTotals, last time.Time) {
	b.WalletTotals, b.LastEntry = totals, last
	b.hasBooks = totals.PriceCurrency != ""

	switch atFaceValue := b.PriceCurrency == "" && ledger.IsCurrency(b.Wallet.Currency); {
	case !b.Known:
		b.Debt = max(0, -b.Available-b.Reserved)
	case atFaceValue:
		b.PriceCurrency, b.Deferred = b.Wallet.Currency, b.Bought(b.Balances)
	}
}
