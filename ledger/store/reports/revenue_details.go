package reports

import (
	"cmp"
	"context"
	"slices"
	"strings"
	"time"

	"github.com/coffer-ledger/coffer/ledger"
	"github.com/coffer-ledger/coffer/ledger/internal/lots"
	"github.com/coffer-ledger/coffer/ledger/report"
	"github.com/coffer-ledger/coffer/ledger/store/internal/sums"
	"github.com/coffer-ledger/coffer/ledger/store/views"
)

// CreditSale is a transaction that has sold, imported, issued or taken back credits of a wallet. Its amounts are part of
// those in a [report.Revenue].
type CreditSale struct {
	Time   time.Time
	Wallet ledger.BudgetID
	Kind   report.Kind
	// Seq is the transaction's last entry. Keys has the keys of its grants, voids and defunds, each followed by
	// the caller's reference if it has one.
	Seq      uint64
	Keys     []string
	Currency string

	Sold, Imported, Issued, TakenBack int64
}

// tradingEntries are the types of entries whose cause may be the key of a [CreditSale].
var tradingEntries = []ledger.EntryType{
	ledger.EntryFund, ledger.EntryIssue, ledger.EntrySchedule, ledger.EntryDefund, ledger.EntryVoid, ledger.EntryUndoVoid,
}

// walletMonths restricts q to wallets and to the months of a report, which it returns.
func (q *Query) walletMonths() ([]report.Period, *ledger.Rejection) {
	if !q.matchesKind(ledger.KindWallet) {
		return nil, ledger.Invalid("kind", q.Kinds[0].String(), ledger.KindWallet.String(), "has no wallets")
	}

	months, r := q.Months()
	if r == nil {
		q.Kinds, q.From = []ledger.BudgetKind{ledger.KindWallet}, months[0].From
	}
	return months, r
}

// CreditSales calls visit for each sale of the period, by wallet and then by time.
func (s *Reports) CreditSales(ctx context.Context, q Query, visit func(*CreditSale) error) error {
	months, r := q.walletMonths()
	if r != nil {
		return r
	}

	s, copies := s.spooled(ctx, &q)
	defer copies.Clear()

	return s.eachPage(ctx, &q, func(wallets []views.Budget) error {
		kinds, err := s.kinds(ctx, wallets)
		if err != nil {
			return err
		}
		_, spans, err := s.monthSpans(ctx, wallets, months)
		if err != nil {
			return err
		}

		return s.views.ScanSpans(ctx, spans, func(i int, scan views.BlockScanner) error {
			return scanCreditSales(&wallets[i].Budget, kinds[i], scan, visit)
		})
	})
}

func scanCreditSales(wallet *ledger.Budget, first report.Kind, scan views.BlockScanner, visit func(*CreditSale) error) error {
	var keys []string
	return scan(func(b *ledger.Block) error {
		if b.Wallet.PriceCurrency == "" {
			return nil
		}

		for i := range b.Entries {
			if e := &b.Entries[i]; slices.Contains(tradingEntries, e.Type) {
				keys = appendKeys(keys, e)
			}
		}
		if endsTransaction := b.Wallet.Known; !endsTransaction {
			return nil
		}

		last, f := b.Entries[len(b.Entries)-1].Seq, &b.Flows
		sale := CreditSale{
			Time: b.Time, Wallet: wallet.ID, Kind: kindOfEntry(wallet, first, last), Seq: last, Keys: keys,
			Currency: b.Wallet.PriceCurrency, Sold: f[lots.Sold], Imported: f[lots.Imported], Issued: f[lots.Issued], TakenBack: f[lots.TakenBack],
		}
		keys = nil

		if cmp.Or(sale.Sold, sale.Imported, sale.Issued, sale.TakenBack) == 0 {
			return nil
		}
		return visit(&sale)
	})
}

// appendKeys adds an entry's key, and the reference of a void or its undo, unless keys has them.
func appendKeys(keys []string, e *ledger.Entry) []string {
	if !slices.Contains(keys, e.Cause) {
		keys = append(keys, e.Cause)
	}

	// A correlation such as "$free" is the ledger's own mark.
	isReversal := e.Type == ledger.EntryVoid || e.Type == ledger.EntryUndoVoid
	isReference := isReversal && e.Correlation != "" && !strings.HasPrefix(e.Correlation, "$")
	if isReference && !slices.Contains(keys, e.Correlation) {
		keys = append(keys, e.Correlation)
	}
	return keys
}

// RevenueByWallet calls visit with each wallet's part of [Earnings.Revenue], by wallet and then by month.
func (s *Reports) RevenueByWallet(ctx context.Context, q Query, visit func(ledger.BudgetID, *report.Revenue) error) error {
	months, r := q.walletMonths()
	if r != nil {
		return r
	}

	s, copies := s.spooled(ctx, &q)
	defer copies.Clear()

	return s.eachPage(ctx, &q, func(wallets []views.Budget) error {
		openings, err := s.balancesAt(ctx, wallets, boundariesOf(months)[0])
		if err != nil {
			return err
		}
		positions, spans, err := s.monthSpans(ctx, wallets, months)
		if err != nil {
			return err
		}

		starts := make([]sums.WalletStart, len(wallets))
		for i := range openings {
			b := &openings[i]
			starts[i] = sums.WalletStart{Wallet: b.Wallet, Kind: b.Kind, Balances: b.Balances, WalletTotals: b.WalletTotals, HasBooks: b.hasBooks}

			// A block from before store format 5 does not say that 4.00 of a balance of 14.00 are free. Only the history does.
			if !b.Known {
				starts[i], spans[i].From = sums.WalletStart{Wallet: b.Wallet, Kind: b.Kind}, views.Position{}
			}
		}

		return s.views.ScanSpans(ctx, spans, func(i int, scan views.BlockScanner) error {
			rows, err := s.sums.WalletRevenue(ctx, &starts[i], months, positions[i][0], scan)
			for j := 0; err == nil && j < len(rows); j++ {
				err = visit(wallets[i].Budget.ID, &rows[j])
			}
			return err
		})
	})
}

// monthSpans returns the positions of a page of wallets at the months' boundaries, and the spans from the first to the last.
func (s *Reports) monthSpans(ctx context.Context, wallets []views.Budget, months []report.Period) ([][][]views.Position, []views.Span, error) {
	positions, err := s.positions(ctx, wallets, boundariesOf(months))
	if err != nil {
		return nil, nil, err
	}

	spans := make([]views.Span, len(wallets))
	for i := range wallets {
		spans[i] = views.Span{Bucket: wallets[i].Buckets[0].ID, From: positions[i][0][0], To: positions[i][0][len(months)]}
	}
	return positions, spans, nil
}
