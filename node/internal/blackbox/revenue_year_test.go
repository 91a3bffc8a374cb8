package blackbox

import (
	"bytes"
	"cmp"
	"encoding/csv"
	"errors"
	"fmt"
	"maps"
	"math/rand/v2"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/coffer-ledger/coffer/internal/long"
	"github.com/coffer-ledger/coffer/ledger"
	"github.com/coffer-ledger/coffer/ledger/report"
	"github.com/coffer-ledger/coffer/ledger/store"
	"github.com/coffer-ledger/coffer/ledger/store/reports"
	"github.com/coffer-ledger/coffer/ledger/store/schema"
	"github.com/coffer-ledger/coffer/ledger/store/storetest"
	cofferv1 "github.com/coffer-ledger/coffer/proto/gen/coffer/v1"
	"github.com/coffer-ledger/coffer/rpc/client"
)

// hledgerRules books each line against a suspense account, which a balanced journal leaves empty.
const hledgerRules = `skip 1
fields code, date, account1, description, unit, amount-in, amount-out
currency %unit
account2 suspense
`

// tradingYear sends a seeded mix of packs, plans, cards, months paid ahead, refunds, voids and forfeits. Some are rejected.
type tradingYear struct {
	*mall
	random *rand.Rand
	zone   *time.Location
	// grants and spends are the accepted commands.
	grants, spends []ledger.Command
}

func (y *tradingYear) trade(key string) {
	amount, team := 1+y.random.Int64N(900), storetest.Budget(fmt.Sprint("team-", y.random.IntN(4)))
	sale := ledger.Command{
		Op: ledger.OpFund, Budget: team, ID: key, Amount: 2 * amount, Currency: "CREDIT",
		Price: ledger.Price{Amount: 1 + y.random.Int64N(2*amount), Currency: "USD"},
		TTL:   time.Duration(y.random.IntN(3)) * 20 * 24 * time.Hour,
	}

	switch n := y.random.IntN(22); {
	case n < 3 || len(y.grants) == 0:
		y.Must(sale)
		y.grants = append(y.grants, sale)
	case n < 4:
		sale.Op, sale.TTL, sale.Terms = ledger.OpSetPlan, 0, &ledger.Terms{Name: "pro", Per: ledger.PerMonth, Rollover: 200}
		y.Must(sale)
	case n < 7:
		sale.Budget, sale.Currency, sale.Price.Currency = storetest.Budget(key), "BRL", "BRL"
		_, err := y.SellCard(y.t.Context(), store.CardRequest{Wallet: sale.Budget, Key: key}, sale, "")
		y.check(err)
		y.grants = append(y.grants, sale)
	case n < 9:
		g := y.recent(y.grants)
		y.Do(ledger.Command{Op: ledger.OpVoidGrant, Budget: g.Budget, ID: key, Amount: amount, Terms: &ledger.Terms{Name: g.ID, Spent: ledger.OweSpent}})
	case n < 12 && len(y.spends) > 0:
		refund := ledger.Command{Op: ledger.OpReverse, Key: y.recent(y.spends).Key, ID: key, Amount: 1 + amount/8}
		if refund.Key.IsCharge() {
			refund.Op = ledger.OpRefund
		}
		y.Do(refund)
	case n == 20:
		now := y.Now().In(y.zone)
		next := time.Date(now.Year(), now.Month()+1, 1, 0, 0, 0, 0, y.zone)
		sale.TTL, sale.Terms = 0, &ledger.Terms{Starts: next.UTC(), Ends: next.AddDate(0, 1, 0).UTC()}
		y.Must(sale)
		y.grants = append(y.grants, sale)
	case n == 21:
		y.Do(ledger.Command{Op: ledger.OpDefund, Budget: team, ID: key, Amount: amount, Currency: "CREDIT", Terms: &ledger.Terms{Forfeit: true}})
	default:
		y.spend(y.recent(y.grants), key, 1+amount/2)
	}
}

// expire does the work of the expiry scanner for wallets. The year leaves no hold open.
func (y *tradingYear) expire() {
	for slot := range uint64(schema.ExpirySlots) {
		due, err := y.DueBlocks(y.t.Context(), slot, schema.DueBlock{}, 1000)
		y.check(err)

		for _, row := range due {
			y.Do(ledger.Command{Op: ledger.OpBreakage, Budget: row.Bucket.Budget})
		}
		y.check(y.DropDue(y.t.Context(), due))
	}
}

func (y *tradingYear) recent(from []ledger.Command) ledger.Command {
	return from[len(from)-1-y.random.IntN(min(len(from), 12))]
}

// spend pays an order with a card, or charges a team.
func (y *tradingYear) spend(grant ledger.Command, key string, amount int64) {
	c := ledger.Command{Op: ledger.OpCharge, Key: ledger.ChargeKey("t1", key), Budget: grant.Budget, Amount: amount, Currency: grant.Currency}
	if grant.Currency == "BRL" {
		hold := storetest.Reserve(grant.Budget.Key, key, amount)
		hold.Wallet = true
		y.Do(hold)
		c = storetest.On(ledger.OpCommit, key, "", 0)
	}

	if y.Do(c).Err == nil {
		y.spends = append(y.spends, c)
	}
}

func TestAnAccountingProgramAgreesWithTheReport(t *testing.T) {
	long.Test(t)
	t.Parallel()
	if _, err := exec.LookPath("hledger"); err != nil {
		t.Skip("hledger is not installed")
	}

	zone, err := time.LoadLocation("Asia/Kathmandu")
	y := tradingYear{mall: newMall(t, storetest.New(t), 2), random: rand.New(rand.NewPCG(1, 1)), zone: zone}
	y.check(err)
	for i := range 4 {
		y.Must(ledger.Command{Op: ledger.OpCreate, Budget: storetest.Budget(fmt.Sprint("team-", i)), Kind: ledger.KindWallet, Currency: "CREDIT"})
	}

	scope := &cofferv1.ReportScope{PeriodStart: y.Now().Format("2006-01"), TimeZone: zone.String()}
	const steps, step = 1460, 6 * time.Hour
	for i := range steps {
		y.trade(fmt.Sprint("k-", i))
		y.Clock.Advance(step)
		y.expire()
	}
	scope.PeriodEnd = y.Now().Format(time.DateOnly)

	y.Clock.Advance(48 * time.Hour)
	y.expire()
	y.follow()
	y.Audit()

	c := client.New(newWorld(t, y.Store).url, client.WithTenant("t1"), client.WithAttemptTimeout(time.Minute))
	defer c.Close()
	y.compareDetails(c, scope)

	for _, g := range y.grants[:40] {
		y.ArchiveBudget(g.Budget.Key, steps*step/2)
	}
	if len(y.Rows(y.Keys.BeginsOf(storetest.Budget("team-0")))) == 0 {
		t.Fatal("nothing is archived")
	}
	y.Audit()
	y.compareDetails(c, scope)

	want := reportedChanges(t, c, scope)
	for _, daily := range []bool{false, true} {
		got := postedChanges(t, c, scope, daily)
		for _, name := range slices.Concat(slices.Collect(maps.Keys(got)), slices.Collect(maps.Keys(want))) {
			y.expect(fmt.Sprint(name, ", daily ", daily), got[name], want[name])
		}
	}

	period, _ := report.ParsePeriod(scope.PeriodStart, scope.PeriodEnd, scope.TimeZone, y.Now())
	summary, err := storetest.CompareSums(t.Context(), y.Store.Store, reports.Query{Tenant: "t1", Period: period})
	y.check(err)
	y.expect("whether the sums have answered", summary != nil, true)
}

// compareDetails requires that both kinds of details add up to the revenue of each month.
func (y *tradingYear) compareDetails(c *client.Client, scope *cofferv1.ReportScope) {
	const details = cofferv1.ExportDataset_EXPORT_DATASET_REVENUE_DETAILS
	want := y.sumColumns(c, &cofferv1.ExportRequest{Dataset: cofferv1.ExportDataset_EXPORT_DATASET_REVENUE, Scope: scope})
	wallets := y.sumColumns(c, &cofferv1.ExportRequest{Dataset: details, Scope: scope, ByWallet: true})
	sales := y.sumColumns(c, &cofferv1.ExportRequest{Dataset: details, Scope: scope})

	exportedEnded := takeColumn(want, "ended_minor")
	y.expect("the number of the wallets' totals", len(wallets), len(want))
	for name, amount := range want {
		y.expect("by wallet, "+name, wallets[name], amount)
		if strings.HasSuffix(name, "sold_minor") || strings.HasSuffix(name, "taken_back_minor") {
			y.expect("by sale, "+name, sales[name], amount)
		}
	}

	res, err := c.GetReport(y.t.Context(), &cofferv1.GetReportRequest{Scope: scope, Revenue: true})
	y.check(err)

	var ended int64
	for _, r := range res.GetRevenue() {
		y.expect("whether the ended credits of "+r.GetMonth()+" are known", r.EndedMinor != nil, true)
		ended += r.GetEndedMinor()
		y.expect("the exported ended credits of "+r.GetMonth(), exportedEnded[r.GetMonth()+" "+r.GetKind()+" "+r.GetCurrency()], r.GetEndedMinor())

		// A month by itself starts from the wallets' balances, and not from their first blocks.
		month := &cofferv1.ReportScope{PeriodStart: r.GetMonth(), PeriodEnd: r.GetMonth(), TimeZone: scope.TimeZone}
		if isLast := strings.HasPrefix(scope.PeriodEnd, r.GetMonth()); isLast {
			month.PeriodEnd = scope.PeriodEnd
		}
		for name, amount := range y.sumColumns(c, &cofferv1.ExportRequest{Dataset: details, Scope: month, ByWallet: true}) {
			y.expect("by wallet in one month, "+name, amount, want[name])
		}
	}
	y.expect("whether credits have ended with a month", ended > 0, true)
}

// takeColumn removes a column from the result of sumColumns, and returns it by month, kind and currency.
func takeColumn(totals map[string]int64, column string) map[string]int64 {
	taken := map[string]int64{}
	for name, amount := range totals {
		if row, ok := strings.CutSuffix(name, " "+column); ok {
			taken[row] = amount
			delete(totals, name)
		}
	}
	return taken
}

// sumColumns returns the total of each amount of an export, by month, kind and currency.
func (y *tradingYear) sumColumns(c *client.Client, req *cofferv1.ExportRequest) map[string]int64 {
	var file bytes.Buffer
	_, err := c.Export(y.t.Context(), req, &file)
	y.check(err)
	table, err := csv.NewReader(&file).ReadAll()
	y.check(err)

	totals := map[string]int64{}
	for _, cells := range table[1:] {
		row := map[string]string{}
		for i, column := range table[0] {
			row[column] = cells[i]
		}

		month := cmp.Or(row["period"], row["time"])[:len("2006-01")]
		for column, cell := range row {
			isUnknown := column == "ended_minor" && cell == ""
			if strings.HasSuffix(column, "_minor") && !isUnknown {
				amount, err := strconv.ParseInt(cell, 10, 64)
				y.check(err)
				totals[month+" "+row["kind"]+" "+row["currency"]+" "+column] += amount
			}
		}
	}
	return totals
}

// reportedChanges returns the debit of each month, currency and account, by the report.
func reportedChanges(t *testing.T, c *client.Client, scope *cofferv1.ReportScope) map[string]int64 {
	t.Helper()
	res, err := c.GetReport(t.Context(), &cofferv1.GetReportRequest{Scope: scope, Revenue: true})
	if err != nil || len(res.GetRevenue()) < 24 {
		t.Fatalf("the report has %d rows: %v", len(res.GetRevenue()), err)
	}

	debits, closing := map[string]int64{}, map[string]int64{}
	for _, r := range res.GetRevenue() {
		for account, debit := range map[string]int64{
			"liabilities:" + r.GetKind(): closing[r.GetKind()] - r.GetClosingMinor(),
			"Revenue":                    -r.GetRevenueMinor(),
			"Breakage":                   -r.GetBreakageMinor(),
			"Discounts":                  r.GetDiscountMinor(),
			"Clearing":                   r.GetSoldMinor() - r.GetTakenBackMinor() - r.GetRedeemedMinor() - r.GetDiscountMinor(),
		} {
			debits[r.GetMonth()+" "+r.GetCurrency()+" "+account] = debit
		}
		closing[r.GetKind()] = r.GetClosingMinor()
	}
	return debits
}

// postedChanges returns the same as hledger reads it from the postings.
func postedChanges(t *testing.T, c *client.Client, scope *cofferv1.ReportScope, daily bool) map[string]int64 {
	t.Helper()
	var journal bytes.Buffer
	_, err := c.Export(t.Context(), &cofferv1.ExportRequest{
		Dataset: cofferv1.ExportDataset_EXPORT_DATASET_POSTINGS, Format: cofferv1.ExportFormat_EXPORT_FORMAT_SPREADSHEET, Scope: scope, Daily: daily,
		Accounts: map[string]string{"deferred": "liabilities:WALLET", "gift_card.deferred": "liabilities:GIFT_CARD"},
	}, &journal)

	file := filepath.Join(t.TempDir(), "postings.csv")
	if err := errors.Join(err, os.WriteFile(file, journal.Bytes(), 0o600), os.WriteFile(file+".rules", []byte(hledgerRules), 0o600)); err != nil {
		t.Fatal(err)
	}

	out, err := exec.CommandContext(t.Context(), "hledger", "-f", file, "balance", "--monthly", "--layout=bare", "--no-total", "-O", "csv").CombinedOutput()
	table, malformed := csv.NewReader(bytes.NewReader(out)).ReadAll()
	if err := errors.Join(err, malformed); err != nil {
		t.Fatalf("%v: %s", err, out)
	}

	debits := map[string]int64{}
	for _, row := range table[1:] {
		for i, month := range table[0][2:] {
			cents, err := strconv.ParseInt(strings.ReplaceAll(row[2+i], ".", ""), 10, 64)
			if err != nil {
				t.Fatal(err)
			}
			debits[month+" "+row[1]+" "+row[0]] = cents
		}
	}
	return debits
}
