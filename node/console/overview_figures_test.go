package console_test

import (
	"cmp"
	"fmt"
	"net/url"
	"os"
	"strconv"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/coffer-ledger/coffer/internal/long"
	"github.com/coffer-ledger/coffer/ledger"
	"github.com/coffer-ledger/coffer/ledger/kv/kvtest"
	"github.com/coffer-ledger/coffer/ledger/money"
	"github.com/coffer-ledger/coffer/ledger/store"
	"github.com/coffer-ledger/coffer/ledger/store/storetest"
	"github.com/coffer-ledger/coffer/rpc/server/access"
)

const day = 24 * time.Hour

// officeOn returns an office whose console has the time of the store.
func officeOn(t *testing.T, w *world) *office {
	o := &office{world: w}
	o.mux = o.node(t)
	o.at = serve(t, o.mux)
	return o
}

func newTimedOffice(t *testing.T) *office {
	return officeOn(t, newWorld(t, access.Operator, access.Marketing, access.Support, access.Finance))
}

// launch creates a campaign of 10 % off. The arguments terms and settings are further JSON fields.
func (o *office) launch(id string, funds int, terms, settings string) {
	o.Helper()
	o.do("operator",
		fmt.Sprintf(`BudgetService/CreateBudget {"budget":%q,"currency":"BRL","discount":{"percent":10%s}%s}`, id, terms, settings),
		fmt.Sprintf(`BudgetService/FundBudget {"budget":%q,"currency":"BRL","amount_minor":%d,"idempotency_key":%[1]q}`, id, funds))
}

func (o *office) spend(campaign, order string, amount int64) {
	o.Helper()
	o.Must(storetest.Reserve(campaign, order, amount), storetest.On(ledger.OpCommit, order, "", 0))
}

// pass lets time pass, and logs in again.
func (o *office) pass(t *testing.T, d time.Duration, who string) *browser {
	o.Clock.Advance(d)
	o.catchUp()
	return o.browserOf(t, who)
}

func TestCampaignThatRefusesOrdersIsSoldOut(t *testing.T) {
	t.Parallel()
	for name, automatic := range map[string]bool{"code": false, "automatic": true} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			o := newTimedOffice(t)
			o.launch("SALE", 10_000, fmt.Sprintf(`,"automatic":%t`, automatic), "")
			ask := `"automatic":true`
			if !automatic {
				o.do("operator", `CouponService/CreateCode {"budget":"SALE","code":"SAVE"}`)
				ask = `"codes":["SAVE"]`
			}

			after := func(order string, discount int, want string) {
				t.Helper()
				o.do("operator", fmt.Sprintf(`ReservationService/HoldCart {"order_id":%q,"currency":"BRL",%s,"lines":[{"line_id":"l","price_minor":%d}]}`, order, ask, 10*discount))
				b := o.pass(t, 2*time.Second, "marketing")
				for _, path := range []string{"", "budgets", "budget?id=SALE"} {
					b.open(path).has(t, ">"+want+"<")
				}
				o.browserOf(t, "finance").open("download?list=budgets").has(t, "SALE,,"+want+",")
			}
			after("first", 9900, "open")
			after("refused-at-one-percent", 2000, "sold out")
			after("fits", 26, "sold out")
			after("refused", 1000, "sold out")
			o.browserOf(t, "marketing").open("budget?id=SALE").has(t, "Only 0.74 BRL are left")
			o.browserOf(t, "marketing").open("").has(t, `<b>SALE</b></a> is <b class="bad">sold out</b>.`)
			o.browserOf(t, "operator").open("fund?id=SALE&amount=100&reason=more").has(t, ">sold out<", "<b>open</b>")
			after("small", 4, "sold out")
		})
	}
}

func TestForecastNeedsManyOrdersOrADay(t *testing.T) {
	t.Parallel()
	o := newTimedOffice(t)
	o.launch("SLOW", 498_000, "", "")
	for i := range 9 {
		o.spend("SLOW", fmt.Sprint("daily-", i), 2000)
		o.Clock.Advance(day)
	}

	// The last seven days have six daily orders and this cart.
	o.Must(storetest.Reserve("SLOW", "cart", 2000))
	o.launch("NEW", 100_000, "", "")
	o.spend("NEW", "only", 2000)
	b := o.pass(t, 2*time.Minute, "marketing")
	b.open("").has(t, "<b>SLOW</b></a> runs out first, <b>in 239 days</b>. It has 4,780.00 BRL left.")
	b.open("budget?id=SLOW").has(t, "runs out in 239 days")
	b.open("budget?id=NEW").lacks(t, "runs out")

	// 19 orders in ten minutes are no rush, and 20 are: 4,400.00 last 110 minutes at 400.00 in ten.
	for i := range 18 {
		o.spend("SLOW", fmt.Sprint("rush-", i), 2000)
	}
	o.pass(t, time.Second, "marketing").open("budget?id=SLOW").has(t, "runs out in 61 days")
	o.spend("SLOW", "twentieth", 2000)
	o.pass(t, time.Second, "marketing").open("").has(t, `runs out first, <b class="bad">in 1 h</b>`)
}

func TestOverviewNamesTheFirstToRunOut(t *testing.T) {
	t.Parallel()
	o := newTimedOffice(t)
	const hostile = "<i>B"
	o.launch("A", 100_000, "", "")
	o.launch(hostile, 11_000, "", "")
	o.launch("ENDING", 4000, "", fmt.Sprintf(`,"end_time":%q`, o.Clock.Now().Add(3*day).Format(time.RFC3339)))
	for i, id := range []string{"A", hostile, "ENDING"} {
		o.spend(id, fmt.Sprint("o-", i), 1000)
	}

	b := o.pass(t, 2*day+time.Minute, "marketing")
	p := b.open("")
	p.has(t, "<b>"+hostile+"</b></a> runs out first, <b>in 20 days</b>", "in 198 days", "lasts to its end")
	for _, body := range []string{p.body, b.open("budget?id=" + url.QueryEscape(hostile)).body} {
		if strings.Contains(body, hostile) {
			t.Errorf("a campaign's name is not escaped:\n%s", body)
		}
	}
}

// sellCredits sells 1,000 credits for 10.00 USD, of which the customer uses 100.
func (o *office) sellCredits(wallet string) {
	o.Helper()
	o.do("operator",
		fmt.Sprintf(`CreditService/CreateWallet {"wallet":%q,"currency":"CREDIT"}`, wallet),
		fmt.Sprintf(`CreditService/Grant {"wallet":%q,"currency":"CREDIT","amount_minor":1000,"idempotency_key":%[1]q,"price_minor":1000,"price_currency":"USD"}`, wallet),
		fmt.Sprintf(`CreditService/Charge {"wallet":%q,"job_id":%[1]q,"currency":"CREDIT","amount_minor":100}`, wallet))
}

func TestOverviewOfASellerOfCredits(t *testing.T) {
	t.Parallel()
	o := newTimedOffice(t)
	o.pass(t, 0, "finance").open("").has(t, "No campaigns yet")

	o.sellCredits("old")
	o.Clock.Advance(40 * day)
	o.sellCredits("acme")
	o.Clock.Advance(day)
	o.sellCredits("brand/globex")

	b := o.pass(t, time.Minute, "finance")
	p := b.open("")
	p.has(t, figure("Sold in 30 days", "20.00 <"), figure("Used in 30 days", "200 <"), "bought for 2.00 USD",
		figure("Outstanding", "2,700 <"), "bought for 27.00 USD", "10 Apr: 100 CREDIT</title>", "11 Apr: 100 CREDIT</title>")
	p.has(t, "before anything was taken back", figure("Added in 30 days", "2,000 <"), "less what was taken back")
	p.lacks(t, "No campaigns yet", "Gift cards</h2>")
	b.open("?chart=sold").has(t, "10 Apr: 10.00 USD</title>")

	o.do("operator", `CreditService/SellGiftCard {"wallet":"card","idempotency_key":"card","amount_minor":5000,"currency":"BRL"}`)
	o.pass(t, time.Minute, "support").open("").has(t, "Gift cards</h2>", figure("Sold in 30 days", "50.00 <"), figure("Used in 30 days", "0.00 <"),
		figure("Outstanding", "2,700 <"))

	o.browserOf(t, "marketing").open("").lacks(t, "Outstanding", "unavailable")
	o.refused(ledger.PermissionDenied, "marketing", `ReportService/GetSales {"credits":true}`)
	o.refused(ledger.InvalidArgument, "finance", `ReportService/GetSales {"credits":true,"budget":"acme"}`)

	// Without the sums, the page does not replay the ledger.
	o.must(nil, o.Lists.Drop(t.Context()))
	p = o.browserOf(t, "finance").open("")
	p.has(t, "are unavailable")
	p.lacks(t, "Outstanding", "No campaigns yet")
}

// COFFER_TEST_WALLETS sets the larger number of wallets.
func TestOverviewReadsTheSameWithManyWallets(t *testing.T) {
	long.Test(t)
	t.Parallel()
	many, err := strconv.Atoi(cmp.Or(os.Getenv("COFFER_TEST_WALLETS"), "3000"))
	if err != nil {
		t.Fatal(err)
	}

	reads := func(wallets int) int64 {
		w := newWorld(t, access.Operator, access.Finance)
		counter := kvtest.Counting(w.Engine)
		w.Store = w.OpenPeer(counter, store.Options{})
		o := officeOn(t, w)
		o.catchUp()

		const workers = 50
		var sellers sync.WaitGroup
		for first := range workers {
			sellers.Go(func() {
				for i := first; i < wallets; i += workers {
					o.sellCredits(fmt.Sprint("w-", i))
				}
			})
		}
		sellers.Wait()

		b := o.pass(t, time.Minute, "finance")
		b.open("").has(t, figure("Outstanding", money.Major(int64(900*wallets), "CREDIT")+" <"))

		before := counter.Counts()
		b.open("")
		cost := counter.Counts().Sub(before)
		return cost.Reads() + cost.RowsRead
	}

	few, more := reads(1000), reads(many)
	t.Logf("the overview takes %d reads with 1000 wallets, and %d with %d", few, more, many)
	if more != few {
		t.Error("the reads depend on the number of wallets")
	}
}

func TestLaunchWithoutDiscount(t *testing.T) {
	t.Parallel()
	o := newOffice(t)
	b := o.browserOf(t, "marketing")

	const fields = "create-campaign?offer=shop&id=OLD&name=&currency=BRL&uses=&each=&code=SAVE&codes=&percent=&off=&shipping=no&minimum=&cap=&from=&until=&amount="
	b.open(fields+"5,000.00").has(t, "without thousands separators", "such as 5000")

	preview := b.open(fields + "100")
	preview.has(t, "Neither the code nor its campaign has a discount")
	b.send(fields+"100", "form", preview.field("form")).has(t, ">SAVE<", "Priced by the shop", figure("Available", "100.00"))
}

func TestCampaignPageFoldsWhatIsRare(t *testing.T) {
	t.Parallel()
	o := newOffice(t)
	o.populate(o.at)

	for _, who := range []string{"marketing", "finance", "operator"} {
		for _, path := range []string{"", "budgets", "budget?id=SPRING", "codes?id=SPRING", "code?id=" + o.codeID, "report", "export"} {
			shown, _, _ := strings.Cut(o.browserOf(t, who).open(path).body, "Technical details")
			o.wantHidden(who+" on /"+path, strings.ToLower(shown), "bucket", "revision", "command line", "idempotency")
			if n := strings.Count(shown, `main"`) - 2; n > 1 { // two belong to the frame
				t.Errorf("%s has %d main actions on /%s", who, n, path)
			}
		}
	}
}
