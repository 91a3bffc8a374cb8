package blackbox

import (
	"bytes"
	"fmt"
	"regexp"
	"strings"
	"testing"
	"time"

	"github.com/parquet-go/parquet-go"

	"github.com/coffer-ledger/coffer/ledger"
	"github.com/coffer-ledger/coffer/ledger/event"
	"github.com/coffer-ledger/coffer/ledger/store/outbox"
	"github.com/coffer-ledger/coffer/ledger/store/schema"
	"github.com/coffer-ledger/coffer/ledger/store/storetest"
	cofferv1 "github.com/coffer-ledger/coffer/proto/gen/coffer/v1"
	"github.com/coffer-ledger/coffer/rpc/client"
)

// financeDesk is a node with the campaign spring, a card of 100.00 that sold for 80.00, and one of 50.00. All are of March.
type financeDesk struct {
	*mall
	api *client.Client
}

func newFinanceDesk(t *testing.T) financeDesk {
	t.Helper()
	m := newMall(t, storetest.New(t), 2)
	d := financeDesk{m, client.New(newWorld(t, m.Store).url, client.WithTenant("t1"))}
	t.Cleanup(func() { d.api.Close() })

	for _, sale := range []*cofferv1.SellGiftCardRequest{
		{Wallet: "large", IdempotencyKey: "sale-1", AmountMinor: 10000, Currency: "BRL", PriceMinor: new(int64(8000)), Code: "GIFT-3C5V-8W2Z-AAAA"},
		{Wallet: "small", IdempotencyKey: "sale-2", AmountMinor: 5000, Currency: "BRL", Code: "GIFT-3C5V-8W2Z-BBBB"},
	} {
		_, err := d.api.SellGiftCard(t.Context(), sale)
		d.check(err)
	}
	return d
}

// buy pays an order of 90.00 with a coupon of 9.00, 30.00 of the large card, and 51.00 in money.
func (d financeDesk) buy() {
	key := ledger.OrderKey{Tenant: "t1", Order: "o"}
	cart := &ledger.OrderCommand{Revision: 1, Total: new(int64(9000)), Lines: oneLine(9000), Currency: "BRL", Benefits: []ledger.CartBenefit{
		{Key: "coupon", Budget: storetest.Budget("spring"), Amount: 900, Currency: "BRL"},
		{Key: "gift", Budget: storetest.Budget("large"), Wallet: true, Amount: 3000, Currency: "BRL"},
	}}

	for _, c := range []ledger.Command{
		{Op: ledger.OpHoldOrder, Key: key, Order: cart, TTL: time.Hour},
		{Op: ledger.OpCommitOrder, Key: key, ID: "p", Order: &ledger.OrderCommand{Revision: 1, Paid: true, Amount: new(int64(5100))}},
	} {
		d.check(d.exec.DoAll(d.t.Context(), []ledger.Command{c})[0].Err)
	}
}

var exportedTime = regexp.MustCompile(`202\d-\d\d-\d\dT[^,]*,`)

// rowsOf returns a month's export without its heading and its times.
func (d financeDesk) rowsOf(month string, req *cofferv1.ExportRequest) (string, error) {
	var file strings.Builder
	req.Scope = &cofferv1.ReportScope{PeriodStart: month, PeriodEnd: month}
	_, err := d.api.Export(d.t.Context(), req, &file)

	_, rows, _ := strings.Cut(file.String(), "\n")
	return exportedTime.ReplaceAllString(rows, ""), err
}

func (d financeDesk) expectRows(month string, dataset cofferv1.ExportDataset, want string) {
	d.t.Helper()
	got, err := d.rowsOf(month, &cofferv1.ExportRequest{Dataset: dataset})
	d.check(err)
	d.expect(fmt.Sprint(dataset, " of ", month), got, want)
}

func TestBalancesAndSalesOfAClosedMonth(t *testing.T) {
	t.Parallel()
	const month = 32 * 24 * time.Hour
	const balances, sales = cofferv1.ExportDataset_EXPORT_DATASET_BALANCES, cofferv1.ExportDataset_EXPORT_DATASET_SALES
	const details = cofferv1.ExportDataset_EXPORT_DATASET_REVENUE_DETAILS
	const small = "small,GIFT_CARD,BRL,2,5000,0,0,0,BRL,2,5000,Gift card …BBBB,\n"

	d := newFinanceDesk(t)
	d.age(month)
	d.buy()
	d.age(month)

	for _, archived := range []string{"", "spring", "large"} {
		if archived != "" {
			d.ArchiveBudget(archived, time.Hour)
		}

		d.expectRows("2026-03", balances, "large,GIFT_CARD,BRL,2,10000,0,0,0,BRL,2,8000,Gift card …AAAA,\n"+small)
		d.expectRows("2026-04", balances, "large,GIFT_CARD,BRL,2,7000,0,0,0,BRL,2,5600,Gift card …AAAA,\n"+small)
		d.expectRows("2026-03", details, "large,GIFT_CARD,sale-1,2,BRL,2,8000,0,0,0,Gift card …AAAA,\nsmall,GIFT_CARD,sale-2,2,BRL,2,5000,0,0,0,Gift card …BBBB,\n")
		d.expectRows("2026-04", details, "")
		d.expectRows("2026-03", sales, "")
		d.expectRows("2026-04", sales, "o,SHIP,BRL,2,9000,0,9000,900,3000,5100,0,0,0\n")
	}
}

func TestRevenueByWalletInEachFormat(t *testing.T) {
	t.Parallel()
	d := newFinanceDesk(t)
	d.buy()
	d.age(32 * 24 * time.Hour)

	req := &cofferv1.ExportRequest{
		Dataset: cofferv1.ExportDataset_EXPORT_DATASET_REVENUE_DETAILS, Format: cofferv1.ExportFormat_EXPORT_FORMAT_SPREADSHEET, ByWallet: true,
	}
	rows, err := d.rowsOf("2026-03", req)
	d.check(err)
	first, _, _ := strings.Cut(rows, "\n")
	d.expect("the first row", first, "large,2026-03,GIFT_CARD,BRL,0.00,80.00,0.00,0.00,0.00,0.00,0.00,24.00,0.00,56.00,6.00,0.00,Gift card …AAAA,")

	var file bytes.Buffer
	req.Format = cofferv1.ExportFormat_EXPORT_FORMAT_PARQUET
	_, err = d.api.Export(t.Context(), req, &file)
	d.check(err)

	type closing struct {
		Wallet string `parquet:"wallet"`
		Minor  int64  `parquet:"closing_minor"`
	}
	closings, err := parquet.Read[closing](bytes.NewReader(file.Bytes()), int64(file.Len()))
	d.check(err)
	d.expect("the closing figures", fmt.Sprint(closings), "[{large 5600} {small 5000}]")
}

func TestPaidEventHasTheTotalAndThePayment(t *testing.T) {
	t.Parallel()
	d := newFinanceDesk(t)
	d.buy()

	var got []string
	for partition := range uint64(schema.Partitions) {
		filter := &event.Filter{Tenant: "t1", Types: []string{"coffer.order.paid.v1"}}
		page, err := d.Outbox.ReadEvents(t.Context(), outbox.StartOfEvents(partition), filter, outbox.MaxEventBlocks)
		d.check(err)

		for _, e := range page.Events {
			got = append(got, fmt.Sprint(*e.Milestone.Total, e.Milestone.Amount, " ", e.Currency))
		}
	}
	d.expect("the events", got, "[9000 5100 BRL]")
}

func TestPostingsForXeroHaveOneCurrency(t *testing.T) {
	t.Parallel()
	d := newFinanceDesk(t)
	_, err := d.api.SellGiftCard(t.Context(), &cofferv1.SellGiftCardRequest{IdempotencyKey: "yen", AmountMinor: 1000, Currency: "JPY"})
	d.check(err)
	d.age(32 * 24 * time.Hour)

	req := &cofferv1.ExportRequest{
		Dataset: cofferv1.ExportDataset_EXPORT_DATASET_POSTINGS, Format: cofferv1.ExportFormat_EXPORT_FORMAT_XERO,
		Accounts: map[string]string{"clearing": "090", "deferred": "835", "tax_rate": "No VAT"},
	}
	_, err = d.rowsOf("2026-03", req)
	d.expect("the error with two currencies", client.ReasonOf(err), ledger.InvalidArgument)

	req.Currency = "BRL"
	got, err := d.rowsOf("2026-03", req)
	d.check(err)
	const entry = "COFFER-202603-BRL,31 Mar 2026,Gift cards sold,"
	d.expect("the lines", got, entry+"090,No VAT,130.00\n"+entry+"835,No VAT,-130.00\n")
}
