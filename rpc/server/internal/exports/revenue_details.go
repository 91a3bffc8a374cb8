package exports

import (
	"context"
	"strings"

	"github.com/coffer-ledger/coffer/ledger"
	"github.com/coffer-ledger/coffer/ledger/report"
	"github.com/coffer-ledger/coffer/ledger/store/reports"
	cofferv1 "github.com/coffer-ledger/coffer/proto/gen/coffer/v1"
)

type creditSaleRow struct {
	Time           int64  `parquet:"time,timestamp(millisecond)"`
	Wallet         string `parquet:"wallet"`
	Kind           string `parquet:"kind,dict"`
	Keys           string `parquet:"keys"`
	Seq            int64  `parquet:"seq"`
	Currency       string `parquet:"currency,dict"`
	Decimals       int32  `parquet:"decimals"`
	SoldMinor      int64  `parquet:"sold_minor"`
	ImportedMinor  int64  `parquet:"imported_minor"`
	IssuedMinor    int64  `parquet:"issued_minor"`
	TakenBackMinor int64  `parquet:"taken_back_minor"`
	walletName
}

type walletRevenueRow struct {
	Wallet string `parquet:"wallet"`
	revenueRow
	walletName
}

func (s *Exporter) exportCreditSales(ctx context.Context, f *exportFile, m *cofferv1.ExportRequest) error {
	return exportNamed(ctx, s, f, "revenue-details", func(ctx context.Context, q reports.Query, write func(*creditSaleRow) error) error {
		return s.reports.CreditSales(ctx, q, func(c *reports.CreditSale) error {
			if omitsCurrency(m, c.Currency) {
				return nil
			}

			return write(&creditSaleRow{
				Time: c.Time.UnixMilli(), Wallet: c.Wallet.String(), Kind: string(c.Kind), Keys: strings.Join(c.Keys, ", "), Seq: int64(c.Seq),
				Currency: c.Currency, Decimals: decimals(c.Currency),
				SoldMinor: c.Sold, ImportedMinor: c.Imported, IssuedMinor: c.Issued, TakenBackMinor: c.TakenBack,
			})
		})
	})
}

func (s *Exporter) exportRevenueByWallet(ctx context.Context, f *exportFile, m *cofferv1.ExportRequest) error {
	return exportNamed(ctx, s, f, "revenue-by-wallet", func(ctx context.Context, q reports.Query, write func(*walletRevenueRow) error) error {
		return s.reports.RevenueByWallet(ctx, q, func(wallet ledger.BudgetID, r *report.Revenue) error {
			if omitsCurrency(m, r.Currency) {
				return nil
			}
			return write(&walletRevenueRow{Wallet: wallet.String(), revenueRow: *revenueRowOf(r, false)})
		})
	})
}
