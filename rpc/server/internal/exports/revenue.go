package exports

import (
	"cmp"
	"context"
	"crypto/sha256"
	"encoding/base32"
	"fmt"
	"maps"
	"slices"
	"strings"
	"time"

	"github.com/coffer-ledger/coffer/ledger"
	"github.com/coffer-ledger/coffer/ledger/report"
	"github.com/coffer-ledger/coffer/ledger/store/reports"
	cofferv1 "github.com/coffer-ledger/coffer/proto/gen/coffer/v1"
)

type revenueRow struct {
	Period           string `parquet:"period,dict" tabular:"plain"`
	Kind             string `parquet:"kind,dict"`
	Currency         string `parquet:"currency,dict"`
	Decimals         int32  `parquet:"decimals"`
	OpeningMinor     int64  `parquet:"opening_minor"`
	SoldMinor        int64  `parquet:"sold_minor"`
	ImportedMinor    int64  `parquet:"imported_minor"`
	IssuedMinor      int64  `parquet:"issued_minor"`
	TransferredMinor int64  `parquet:"transferred_minor"`
	TakenBackMinor   int64  `parquet:"taken_back_minor"`
	RevenueMinor     int64  `parquet:"revenue_minor"`
	RedeemedMinor    int64  `parquet:"redeemed_minor"`
	BreakageMinor    int64  `parquet:"breakage_minor"`
	ClosingMinor     int64  `parquet:"closing_minor"`
	DiscountMinor    int64  `parquet:"discount_minor"`
	UnrecordedMinor  int64  `parquet:"unrecorded_minor"`
}

// periodRevenueRow is a revenueRow of all wallets.
type periodRevenueRow struct {
	revenueRow
	// EndedMinor is nil until expiry has passed the period's end.
	EndedMinor *int64 `parquet:"ended_minor"`
}

// postingRow has the fields of QuickBooks Online's import of journal entries.
type postingRow struct {
	JournalNo    string `parquet:"journal_no" tabular:"plain"`
	JournalDate  string `parquet:"journal_date,dict" tabular:"plain"`
	AccountName  string `parquet:"account_name,dict" tabular:"plain"`
	Description  string `parquet:"description,dict"`
	Currency     string `parquet:"currency,dict"`
	Decimals     int32  `parquet:"decimals"`
	DebitsMinor  int64  `parquet:"debits_minor,optional"`
	CreditsMinor int64  `parquet:"credits_minor,optional"`
}

// xeroRow is a line of Xero's template for manual journals. A credit is negative.
type xeroRow struct {
	Narration   string `parquet:"*Narration" tabular:"plain"`
	Date        string `parquet:"*Date" tabular:"plain"`
	Description string `parquet:"Description"`
	AccountCode string `parquet:"*AccountCode" tabular:"plain"`
	TaxRate     string `parquet:"*TaxRate" tabular:"plain"`
	Decimals    int32  `parquet:"decimals"`
	AmountMinor int64  `parquet:"*Amount_minor"`
}

// taxRateKey is the key of ExportRequest.accounts that names the tax rate of a xeroRow.
const taxRateKey, defaultTaxRate = "tax_rate", "Tax Exempt"

// checkRevenueOptions rejects options that the dataset would ignore, or needs and lacks.
func checkRevenueOptions(m *cofferv1.ExportRequest) *ledger.Rejection {
	postings := m.GetDataset() == cofferv1.ExportDataset_EXPORT_DATASET_POSTINGS
	inMoney := postings || m.GetDataset() == cofferv1.ExportDataset_EXPORT_DATASET_REVENUE
	details := m.GetDataset() == cofferv1.ExportDataset_EXPORT_DATASET_REVENUE_DETAILS

	switch currency := m.GetCurrency(); {
	case m.GetFormat() == cofferv1.ExportFormat_EXPORT_FORMAT_XERO && !postings:
		return ledger.Invalid("format", "xero", "with postings", "does not apply to this dataset")
	case m.GetDaily() && !inMoney:
		return ledger.Invalid("daily", "true", "with revenue or postings", "does not apply to this dataset")
	case m.GetByWallet() && !details:
		return ledger.Invalid("by_wallet", "true", "with revenue-details", "does not apply to this dataset")
	case postings && m.GetScope().GetPeriodEnd() == "":
		return errOpenPostings()
	case currency == "":
		return nil
	case !inMoney && !details:
		return ledger.Invalid("currency", ledger.Excerpt(currency), "with revenue, its details or postings", "does not apply to this dataset")
	case !ledger.IsCurrency(currency):
		return ledger.Invalid("currency", ledger.Excerpt(currency), "the ISO 4217 code of the prices", "is not a currency")
	default:
		return ledger.CheckUnit("currency", currency)
	}
}

// errOpenPostings rejects postings that would end now. On 1 May, they would book the first hours of May under the number of
// May's journal entry, and May's own export would book those hours again.
func errOpenPostings() *ledger.Rejection {
	return &ledger.Rejection{
		Code: ledger.InvalidArgument, Field: "period_end",
		Message: "is required for postings, because the current month is unfinished, and would be posted again when it has ended",
		Instead: "name the last month or day to post, as with --month or --to",
	}
}

func (s *Exporter) selectRevenue(ctx context.Context, q reports.Query, m *cofferv1.ExportRequest) ([]report.Revenue, error) {
	earnings, err := s.reports.Earnings(ctx, q, m.GetDaily())
	unwanted := func(r report.Revenue) bool { return omitsCurrency(m, r.Currency) }
	return slices.DeleteFunc(earnings.Revenue, unwanted), err
}

func omitsCurrency(m *cofferv1.ExportRequest, currency string) bool {
	return m.GetCurrency() != "" && currency != m.GetCurrency()
}

func periodName(p report.Period, daily bool) string {
	if daily {
		return p.From.In(p.Zone).Format(time.DateOnly)
	}
	return p.Month()
}

func (s *Exporter) exportRevenue(ctx context.Context, f *exportFile, m *cofferv1.ExportRequest) error {
	revenue, err := s.selectRevenue(ctx, f.query, m)
	if err != nil {
		return err
	}

	return exportList(ctx, f, "revenue", revenue, func(r report.Revenue) *periodRevenueRow {
		row := &periodRevenueRow{revenueRow: *revenueRowOf(&r, m.GetDaily())}
		if r.EndedKnown {
			row.EndedMinor = &r.Ended
		}
		return row
	})
}

func revenueRowOf(r *report.Revenue, daily bool) *revenueRow {
	return &revenueRow{
		Period: periodName(r.Period, daily), Kind: string(r.Kind), Currency: r.Currency, Decimals: decimals(r.Currency),
		OpeningMinor: r.Opening, SoldMinor: r.Sold, ImportedMinor: r.Imported, IssuedMinor: r.Issued, TransferredMinor: r.Transferred,
		TakenBackMinor: r.TakenBack, RevenueMinor: r.Revenue, RedeemedMinor: r.Redeemed, BreakageMinor: r.Breakage,
		ClosingMinor: r.Closing, DiscountMinor: r.Discount, UnrecordedMinor: r.Unrecorded,
	}
}

// posting is a line with the journal entry that it belongs to.
type posting struct {
	report.Line
	number, description, currency string
	date                          time.Time
}

// journalNumber names the journal entry of a period, in the 21 characters that QuickBooks allows.
//
// An entry for all wallets from the start of April is COFFER-202604-USD. An entry for one funder, or from 16 April on, has
// other lines. Under that number an import would skip it as a duplicate, so it is COFFER-2604K7PA-USD. An earlier end keeps the
// number, because the whole month would post those days again.
func journalNumber(q *reports.Query, r *report.Revenue, daily bool) string {
	period := strings.ReplaceAll(periodName(r.Period, daily), "-", "")

	justBefore := r.Period
	justBefore.From = r.Period.From.Add(-time.Millisecond)
	startsLate := periodName(justBefore, daily) == periodName(r.Period, daily)

	if q.Filtered() || startsLate {
		part := sha256.Sum256(fmt.Appendf(nil, "%q %q %v %d", q.Budget.String(), q.Funder, q.Kinds, r.Period.From.UnixMilli()))
		period = period[2:] + base32.StdEncoding.EncodeToString(part[:])[:4]
	}
	return "COFFER-" + period + "-" + r.Currency
}

func postingsOf(q *reports.Query, revenue []report.Revenue, accounts report.Accounts, daily bool) (all []posting) {
	subjects := map[report.Kind]string{report.Wallet: "Credits ", report.GiftCard: "Gift cards "}
	for _, r := range revenue {
		number := journalNumber(q, &r, daily)
		for _, l := range r.Postings(accounts) {
			all = append(all, posting{l, number, subjects[r.Kind] + l.Movement, r.Currency, r.Period.Cutoff.In(r.Period.Zone)})
		}
	}
	return all
}

func (s *Exporter) exportPostings(ctx context.Context, f *exportFile, m *cofferv1.ExportRequest) error {
	accounts := report.Accounts(maps.Clone(m.GetAccounts()))
	taxRate := cmp.Or(accounts[taxRateKey], defaultTaxRate)
	delete(accounts, taxRateKey)
	if r := cmp.Or(accounts.CheckPostings(), ledger.CheckID("accounts."+taxRateKey, taxRate)); r != nil {
		return r
	}

	revenue, err := s.selectRevenue(ctx, f.query, m)
	if err != nil {
		return err
	}

	postings := postingsOf(&f.query, revenue, accounts, m.GetDaily())
	if m.GetFormat() == cofferv1.ExportFormat_EXPORT_FORMAT_XERO {
		return exportForXero(ctx, f, postings, slices.Collect(maps.Values(accounts)), taxRate)
	}
	return exportList(ctx, f, "postings", postings, func(p posting) *postingRow {
		return &postingRow{
			JournalNo: p.number, JournalDate: p.date.Format(time.DateOnly), AccountName: p.Account, Description: p.description,
			Currency: p.currency, Decimals: decimals(p.currency), DebitsMinor: p.Debit, CreditsMinor: p.Credit,
		}
	})
}

func exportForXero(ctx context.Context, f *exportFile, postings []posting, codes []string, taxRate string) error {
	for _, p := range postings {
		if !slices.Contains(codes, p.Account) {
			return ledger.Invalid("accounts", p.Account, "a code for each account", "has no code, which Xero requires")
		}

		// The template has no currency, so 1,000 JPY would be posted as 1,000.00 USD.
		if first := postings[0].currency; p.currency != first {
			return ledger.Invalid("currency", "", "one currency, such as "+first+" or "+p.currency, "must be set for Xero, because the period has several")
		}
	}

	return exportList(ctx, f, "postings", postings, func(p posting) *xeroRow {
		return &xeroRow{
			Narration: p.number, Date: p.date.Format("02 Jan 2006"), Description: p.description, AccountCode: p.Account, TaxRate: taxRate,
			Decimals: decimals(p.currency), AmountMinor: p.Debit - p.Credit,
		}
	})
}

// exportList is like export for items that are in memory.
func exportList[Item, Row any](ctx context.Context, f *exportFile, dataset string, items []Item, rowOf func(Item) *Row) error {
	return export(ctx, f, dataset, func(_ context.Context, _ reports.Query, write func(*Row) error) error {
		for _, item := range items {
			if err := write(rowOf(item)); err != nil {
				return err
			}
		}
		return nil
	})
}
