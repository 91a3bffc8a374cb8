package exports

import (
	"context"

	"github.com/coffer-ledger/coffer/ledger"
	"github.com/coffer-ledger/coffer/ledger/report"
	"github.com/coffer-ledger/coffer/ledger/store/reports"
)

type shareRow struct {
	Time          int64  `parquet:"time,timestamp(millisecond)"`
	Funder        string `parquet:"funder,dict,optional"`
	Budget        string `parquet:"budget,dict"`
	OrderID       string `parquet:"order_id"`
	BenefitKey    string `parquet:"benefit_key,dict"`
	Cause         string `parquet:"cause,optional"`
	Currency      string `parquet:"currency,dict"`
	Decimals      int32  `parquet:"decimals"`
	SpentMinor    int64  `parquet:"spent_minor"`
	RefundedMinor int64  `parquet:"refunded_minor"`
	NetMinor      int64  `parquet:"net_minor"`
}

func (s *Exporter) shareRows(ctx context.Context, q reports.Query, write func(*shareRow) error) error {
	return s.reports.Shares(ctx, q, func(p *reports.Part) error {
		b := p.Order.Budget
		row := shareRow{
			Time: p.Receipt.Outcome.At.UnixMilli(), Funder: p.Name, Budget: b.ID.String(),
			OrderID: p.Order.Key.Order, BenefitKey: p.Order.Key.Benefit, Cause: p.Receipt.ID,
			Currency: b.Currency, Decimals: decimals(b.Currency),
			SpentMinor: p.Spent, RefundedMinor: p.Refunded, NetMinor: p.Spent - p.Refunded,
		}
		if key := s.caller.Key; key.Restricted() && !key.Covers(b.ID) { // only the share is the funder's own
			row.Budget, row.OrderID, row.BenefitKey, row.Cause = "", "", "", ""
		}
		return write(&row)
	})
}

type spendingRow struct {
	Time          int64  `parquet:"time,timestamp(millisecond)"`
	Wallet        string `parquet:"wallet"`
	Grant         string `parquet:"grant,optional"`
	Origin        string `parquet:"origin,dict"`
	OrderID       string `parquet:"order_id"`
	BenefitKey    string `parquet:"benefit_key,dict"`
	Cause         string `parquet:"cause,optional"`
	Currency      string `parquet:"currency,dict"`
	Decimals      int32  `parquet:"decimals"`
	SpentMinor    int64  `parquet:"spent_minor"`
	RefundedMinor int64  `parquet:"refunded_minor"`
	NetMinor      int64  `parquet:"net_minor"`
	walletName
}

func (s *Exporter) spendingRows(ctx context.Context, q reports.Query, write func(*spendingRow) error) error {
	return s.reports.Spending(ctx, q, func(p *reports.Part) error {
		b := p.Order.Budget
		return write(&spendingRow{
			Time: p.Receipt.Outcome.At.UnixMilli(), Wallet: b.ID.String(), Grant: p.Name, Origin: p.Origin,
			OrderID: p.Order.Key.Order, BenefitKey: p.Order.Key.Benefit, Cause: p.Receipt.ID,
			Currency: b.Currency, Decimals: decimals(b.Currency),
			SpentMinor: p.Spent, RefundedMinor: p.Refunded, NetMinor: p.Spent - p.Refunded,
		})
	})
}

type journalRow struct {
	Date        string `parquet:"date,dict" tabular:"plain"`
	Budget      string `parquet:"budget"`
	Kind        string `parquet:"kind,dict"`
	Movement    string `parquet:"movement,dict"`
	Account     string `parquet:"account,dict"`
	Currency    string `parquet:"currency,dict"`
	Decimals    int32  `parquet:"decimals"`
	DebitMinor  int64  `parquet:"debit_minor"`
	CreditMinor int64  `parquet:"credit_minor"`
}

func (s *Exporter) exportJournal(ctx context.Context, f *exportFile, accounts report.Accounts) error {
	if r := accounts.Check(); r != nil {
		return r
	}
	return export(ctx, f, "journal", func(ctx context.Context, q reports.Query, write func(*journalRow) error) error {
		return s.reports.Journal(ctx, q, func(d *reports.JournalDay) error {
			for _, l := range d.Lines(d.Kind, accounts) {
				err := write(&journalRow{
					Date: d.Date, Budget: d.Budget.ID.String(), Kind: string(d.Kind), Movement: l.Movement, Account: l.Account,
					Currency: d.Budget.Currency, Decimals: decimals(d.Budget.Currency), DebitMinor: l.Debit, CreditMinor: l.Credit,
				})
				if err != nil {
					return err
				}
			}
			return nil
		})
	})
}

type balanceRow struct {
	Wallet        string `parquet:"wallet"`
	Kind          string `parquet:"kind,dict"`
	Currency      string `parquet:"currency,dict"`
	Decimals      int32  `parquet:"decimals"`
	BalanceMinor  int64  `parquet:"balance_minor"`
	ReservedMinor int64  `parquet:"reserved_minor"`
	FreeMinor     int64  `parquet:"free_minor"`
	DebtMinor     int64  `parquet:"debt_minor"`
	LastEntryTime int64  `parquet:"last_entry_time,timestamp(millisecond)"`
	PriceCurrency string `parquet:"price_currency,dict,optional"`
	PriceDecimals int32  `parquet:"price_decimals"`
	DeferredMinor int64  `parquet:"deferred_minor"`
	walletName
}

func (s *Exporter) balanceRows(ctx context.Context, q reports.Query, write func(*balanceRow) error) error {
	return s.reports.Balances(ctx, q, func(b *reports.Balance) error {
		w := b.Wallet
		return write(&balanceRow{
			Wallet: w.ID.String(), Kind: string(b.Kind), Currency: w.Currency, Decimals: decimals(w.Currency),
			BalanceMinor: b.Available + b.Reserved + b.Debt, ReservedMinor: b.Reserved, FreeMinor: b.Free + b.Held.Free, DebtMinor: b.Debt,
			LastEntryTime: b.LastEntry.UnixMilli(),
			PriceCurrency: b.PriceCurrency, PriceDecimals: decimals(b.PriceCurrency), DeferredMinor: b.Deferred,
		})
	})
}

type saleRow struct {
	PayTime          int64  `parquet:"pay_time,timestamp(millisecond)"`
	OrderID          string `parquet:"order_id"`
	Verdict          string `parquet:"verdict,dict"`
	Currency         string `parquet:"currency,dict"`
	Decimals         int32  `parquet:"decimals"`
	SalesMinor       int64  `parquet:"sales_minor"`
	ReturnsMinor     int64  `parquet:"returns_minor"`
	TotalMinor       int64  `parquet:"total_minor"`
	DiscountsMinor   int64  `parquet:"discounts_minor"`
	WalletsMinor     int64  `parquet:"wallets_minor"`
	PaymentsMinor    int64  `parquet:"payments_minor"`
	StoreCreditMinor int64  `parquet:"store_credit_minor"`
	OwedMinor        int64  `parquet:"owed_minor"`
	DifferenceMinor  int64  `parquet:"difference_minor"`
}

var verdictNames = map[ledger.Verdict]string{
	ledger.VerdictUnpaid: "UNPAID", ledger.VerdictShip: "SHIP", ledger.VerdictUnderpaid: "UNDERPAID",
	ledger.VerdictOverpaid: "OVERPAID", ledger.VerdictRefunded: "REFUNDED", ledger.VerdictReview: "REVIEW",
}

func (s *Exporter) exportSales(ctx context.Context, f *exportFile, allOrders bool) error {
	return export(ctx, f, "sales", func(ctx context.Context, q reports.Query, write func(*saleRow) error) error {
		visit := func(o *reports.Sale) error { return write(saleRowOf(o)) }

		if allOrders {
			if err := s.reports.SalesWithoutBenefit(ctx, q, visit); err != nil {
				return err
			}
		}
		if err := s.reports.Sales(ctx, q, allOrders, visit); err != nil {
			return err
		}
		return s.reports.Corrections(ctx, q, allOrders, visit)
	})
}

func saleRowOf(o *reports.Sale) *saleRow {
	return &saleRow{
		PayTime: o.Paid.UnixMilli(), OrderID: o.Order, Verdict: verdictNames[o.Verdict], Currency: o.Currency, Decimals: decimals(o.Currency),
		SalesMinor: o.Gross, ReturnsMinor: o.Gross - o.Total, TotalMinor: o.Total,
		DiscountsMinor: o.Discounts, WalletsMinor: o.Wallets, PaymentsMinor: o.Payments,
		StoreCreditMinor: o.StoreCredit, OwedMinor: o.Owed, DifferenceMinor: o.Difference,
	}
}
