package console_test

import (
	"fmt"
	"net/url"
	"regexp"
	"strings"
	"testing"
	"time"

	"github.com/coffer-ledger/coffer/ledger"
	"github.com/coffer-ledger/coffer/ledger/approval"
	"github.com/coffer-ledger/coffer/ledger/casefile"
	"github.com/coffer-ledger/coffer/ledger/kv"
	cofferv1 "github.com/coffer-ledger/coffer/proto/gen/coffer/v1"
)

// launchWithUses creates a campaign of 1,000.00 that has a limit on all uses.
func (o *office) launchWithUses(id string, uses int) {
	o.Helper()
	o.do("operator", fmt.Sprintf(`LimitService/CreateLimit {"limit":{"limit":"%s-total","max":%d}}`, id, uses))
	o.launch(id, 100_000, "", fmt.Sprintf(`,"limits":["%s-total"]`, id))
}

func TestFundsOfCampaignsThatAreOver(t *testing.T) {
	t.Parallel()
	o := newTimedOffice(t)
	inHours := func(field string, n int) string {
		return fmt.Sprintf(`,%q:%q`, field, o.Clock.Now().Add(time.Duration(n)*time.Hour).Format(time.RFC3339))
	}
	o.launch("OPEN", 100_00, "", "")
	o.launch("ENDED", 20_00, "", inHours("end_time", 1))
	o.launch("LATER", 7_00, "", inHours("start_time", 100))
	o.launch("CLOSED", 3_00, "", "")
	o.launch("FROZEN", 1_00, "", "")
	o.do("operator", `BudgetService/CloseBudget {"budget":"CLOSED","idempotency_key":"c"}`, `BudgetService/FreezeBudget {"budget":"FROZEN","idempotency_key":"f"}`)

	b := o.pass(t, 2*time.Hour, "operator")
	b.open("").has(t, "<b>108.00 BRL</b> available", "23.00 unspent in campaigns that are over")
	b.open("budget?id=ENDED").has(t, figure("Unspent", "20.00"))
	b.open("budgets").has(t, "20.00 BRL unspent", "3.00 BRL unspent")
	b.open("download?list=budgets").has(t, "ENDED,,ended,BRL,20.00,0.00,0.00,0.00,", "OPEN,,open,BRL,100.00,0.00,0.00,100.00,")

	for id, words := range map[string]string{
		"OPEN": "can be spent immediately", "ENDED": "unless you give it a later end", "LATER": "from the campaign's start on",
		"CLOSED": "is closed, so no order", "FROZEN": "until you unfreeze it",
	} {
		b.open("fund?id="+id).has(t, words)
	}
}

func TestForecastCountsUses(t *testing.T) {
	t.Parallel()
	o := newTimedOffice(t)
	o.launchWithUses("FEW", 5)
	for i := range 2 {
		o.spend("FEW", fmt.Sprint("o-", i), 15_00)
	}

	// The funds would last 64 days at 15.00 a day.
	b := o.pass(t, 2*day+time.Minute, "operator")
	b.open("").has(t, "<b>FEW</b></a> runs out first, <b>in 3 days</b>. It has 3 uses left.")
	b.open("budget?id=FEW").has(t, "its uses run out in 3 days")

	for i := range 3 {
		o.spend("FEW", fmt.Sprint("last-", i), 15_00)
	}
	overview := b.open("")
	overview.has(t, `<b>FEW</b></a> is <b class="bad">sold out</b>.`)
	overview.lacks(t, "runs out first")
	b.open("budget?id=FEW").has(t, "No uses are left, so new orders")
	b.open("fund?id=FEW").has(t, "until you raise its limit")
}

func TestOverviewCountsAllOpenCases(t *testing.T) {
	t.Parallel()
	o := newTimedOffice(t)
	var cases []casefile.Case
	for kind, n := range map[casefile.Kind]int{casefile.HeldTwice: 68, casefile.OrphanHold: 1001} {
		for i := range n {
			cases = append(cases, casefile.Case{Tenant: tenant, Kind: kind, Subject: fmt.Sprint("o-", i, "/coupon"), Order: fmt.Sprint("o-", i)})
		}
	}
	o.Tamper(func(tx kv.Tx) { o.must(nil, o.Cases.Change(tx, o.Clock.Now(), nil, cases, "")) })

	o.browserOf(t, "finance").open("").has(t, "Benefit held twice ×68<", "Hold without an open order ×1000 and more<")
}

func TestCardEndsWithItsLastDay(t *testing.T) {
	t.Parallel()
	o := newTimedOffice(t)
	for i, test := range []struct{ end, want string }{
		{"2031-07-01T00:00:00Z", "30 Jun 2031 "},
		{"2031-06-30T23:59:59.999Z", "30 Jun 2031 "},
		{"2031-07-01T02:00:00Z", "1 Jul 2031, 02:00 "},
	} {
		wallet := fmt.Sprint("card-", i)
		o.do("operator", fmt.Sprintf(
			`CreditService/SellGiftCard {"wallet":%q,"idempotency_key":%[1]q,"amount_minor":500,"currency":"BRL","code":"PRINTED-CARD-K7P%d","expire_time":%q}`, wallet, i+2, test.end))

		res, err := o.client(o.at, "operator").GetWallet(t.Context(), &cofferv1.GetWalletRequest{Wallet: wallet})
		o.must(nil, err)
		b := o.browserOf(t, "support")
		for _, path := range []string{"wallet?id=" + wallet, "code?id=" + res.GetWallet().GetCard().GetCodeId(), fmt.Sprint("cards?suffix=K7P", i+2)} {
			b.open(path).text().has(t, test.want)
		}
	}
}

func TestNamesBesideAStateStayText(t *testing.T) {
	t.Parallel()
	o := newTimedOffice(t)
	const hostile = "=1+<i>x"
	o.launch(hostile, 100_00, "", fmt.Sprintf(`,"display_name":%q`, hostile))
	o.do("operator",
		fmt.Sprintf(`CouponService/CreateCode {"budget":%q,"code":"PERSONAL-CODE-1","customer":%[1]q}`, hostile),
		fmt.Sprintf(`CreditService/SellGiftCard {"wallet":"=2+<i>x","idempotency_key":"k","amount_minor":500,"currency":"BRL","customer":%q}`, hostile))

	b, id := o.pass(t, time.Second, "operator"), url.QueryEscape(hostile)
	for _, path := range []string{"", "budgets", "budget?id=" + id, "codes?id=" + id, "fund?id=" + id, "wallets", "cards", "customer?id=" + id, "wallet?id=%3D2%2B%3Ci%3Ex"} {
		p := b.open(path)
		p.has(t, hostile)
		if strings.Contains(p.body, "<i>x") {
			t.Errorf("/%s has a name as HTML:\n%s", path, p.body)
		}
	}

	formula := regexp.MustCompile(`(?m)(^|,)"?=`)
	for _, query := range []string{"list=budgets", "list=wallets", "dataset=codes", "dataset=wallets"} {
		file := b.open("download?" + query)
		file.has(t, "+<i>x")
		if formula.MatchString(file.body) {
			t.Errorf("the download %s has a formula:\n%s", query, file.body)
		}
	}
}

// holdCart holds a cart of one line with the automatic discounts.
func (o *office) holdCart(order string, price int) {
	o.Helper()
	o.do("operator", fmt.Sprintf(`ReservationService/HoldCart {"order_id":%q,"currency":"BRL","automatic":true,"lines":[{"line_id":"l","price_minor":%d}]}`, order, price))
}

// launchAutomatic creates the automatic campaign SALE. The argument terms has the JSON fields of its discount.
func (o *office) launchAutomatic(funds int, terms string) {
	o.Helper()
	o.do("operator",
		fmt.Sprintf(`BudgetService/CreateBudget {"budget":"SALE","currency":"BRL","discount":{"automatic":true,%s}}`, terms),
		fmt.Sprintf(`BudgetService/FundBudget {"budget":"SALE","currency":"BRL","amount_minor":%d,"idempotency_key":"first"}`, funds))
}

func TestCampaignIsSoldOutIfItRefusesAUsualCart(t *testing.T) {
	t.Parallel()
	const tiers = `"amount_minor":1000,"minimum_minor":10000,"tiers":[{"minimum_minor":20000,"amount_minor":3000}]`
	for name, test := range map[string]struct {
		funds        int
		terms        string
		carts        []int
		state, words string
	}{
		"the same cart again": {12_00, `"percent":10`, []int{100_00, 100_00}, "sold out", "Only 2.00 BRL are left, so the campaign cannot pay its full"},
		"one huge cart":       {50_00, `"percent":10`, []int{100_00, 100_00, 100_00, 9000_00}, "open", ""},
		"a huge first cart":   {50_00, `"percent":10`, []int{9000_00}, "open", ""},
		"a small cart since":  {12_00, `"percent":10`, []int{100_00, 100_00, 5_00}, "sold out", "Only 1.50 BRL are left"},
		"a smaller second":    {5_00, `"percent":10`, []int{100_00, 10_00}, "open", ""},
		"a fixed amount":      {26_25, `"amount_minor":1500`, []int{100_00}, "sold out", "is no more than that still gets it"},
		"a tier out of reach": {45_00, tiers, []int{200_00}, "open", "reaches the tier of 30.00 BRL off gets no discount"},
		"a refused tier":      {45_00, tiers, []int{200_00, 200_00}, "sold out", "Only 15.00 BRL are left"},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			o := newTimedOffice(t)
			o.launchAutomatic(test.funds, test.terms)
			o.Clock.Advance(time.Second)
			for i, price := range test.carts {
				o.holdCart(fmt.Sprint("o-", i), price)
				o.pass(t, 2*time.Second, "marketing")
			}

			b := o.browserOf(t, "marketing")
			p := b.open("budget?id=SALE")
			p.has(t, ">"+test.state+"<", test.words)
			p.lacks(t, "new orders do not get")

			o.do("operator", `BudgetService/FundBudget {"budget":"SALE","currency":"BRL","amount_minor":1500,"idempotency_key":"more"}`)
			funded := b.open("budget?id=SALE")
			funded.has(t, ">open<")
			funded.lacks(t, "was refused")
		})
	}
}

func TestBatchHasTheStateOfItsCodes(t *testing.T) {
	t.Parallel()
	o := newTimedOffice(t)
	soon := o.Clock.Now().Add(time.Hour).Format(time.RFC3339)
	later := o.Clock.Now().Add(100 * time.Hour).Format(time.RFC3339)

	o.launch("ENDED", 100_00, "", fmt.Sprintf(`,"end_time":%q`, soon))
	o.launch("OPEN", 100_00, "", "")
	o.do("operator", `BudgetService/CreateBudget {"budget":"EMPTY","currency":"BRL"}`)

	batches := []struct{ campaign, terms, want string }{
		{"ENDED", ``, "ended"},
		{"EMPTY", ``, "not funded"},
		{"OPEN", ``, "active"},
		{"OPEN", `"end_time":"` + soon + `"`, "expired"},
		{"OPEN", `"start_time":"` + later + `"`, "scheduled"},
		{"OPEN", `"payload":"{\"amount_minor\":20000}"`, "sold out"},
	}
	for i, batch := range batches {
		o.do("operator", fmt.Sprintf(`CouponService/GenerateCodes {"budget":%q,"batch_id":"batch-%d","count":2,"terms":{%s}}`, batch.campaign, i, batch.terms))
	}
	(&planter{world: o.world}).runBatches()

	b := o.pass(t, 2*time.Hour, "marketing")
	for i, batch := range batches {
		row := regexp.MustCompile(fmt.Sprintf(`"wide">batch-%d<.*class="state[^>]*>([a-z ]+)<`, i)).FindStringSubmatch(b.open("budget?id=" + batch.campaign).body)
		if row == nil || row[1] != batch.want {
			t.Errorf("batch %d has the row %q, want %s", i, row, batch.want)
		}
	}
}

func TestPreviewsOfFirstFundsApplyTheApprovalPolicy(t *testing.T) {
	t.Parallel()
	o := newTimedOffice(t)
	rule := approval.Rule{Op: ledger.OpFund, Currency: "BRL", Above: 1000_00, DailyCap: 1200_00, Ceiling: 9000_00}
	o.must(o.Approvals.SetPolicy(t.Context(), approval.Policy{Tenant: tenant, Rules: []approval.Rule{rule}}, ledger.Caller{Person: "ana"}))

	const waits = "This will wait for 1 approval."
	forms := []string{"create-campaign?id=NEW&offer=percent&via=none&percent=10", "goodwill?id=c-1&reason=late", "sell-card?reason=till"}
	b := o.browserOf(t, "operator")
	for _, form := range forms {
		b.open(form+"&currency=BRL&amount=1500").has(t, waits)
		b.open(form+"&currency=BRL&amount=9001").has(t, "above the ceiling")

		small := b.open(form + "&currency=BRL&amount=1000")
		small.has(t, "nothing has changed yet")
		small.lacks(t, waits)
	}

	// With these 900.00, another 1,000.00 pass the daily cap.
	o.launch("EARLIER", 900_00, "", "")
	for _, form := range forms {
		b.open(form+"&currency=BRL&amount=1000").has(t, waits)
	}

	b.fill(b.open(forms[1] + "&currency=BRL&amount=1000"))
	request := regexp.MustCompile(`approval\?id=\w+`).FindString(b.open("approvals").body)
	o.pass(t, time.Minute, "operator").open(request).has(t, "in 3 days")
}

func TestSearchIgnoresPunctuationInNames(t *testing.T) {
	t.Parallel()
	o := newTimedOffice(t)
	o.launch("MUG", 100_00, "", `,"display_name":"@Free mug, today"`)
	o.launch("NAMELESS", 100_00, "", "")

	b := o.browserOf(t, "marketing")
	b.open("search?q=free+mug").has(t, "@Free mug, today")
	b.open("search?q=%40").lacks(t, "MUG", "NAMELESS")
}

func TestExportOfCodesSaysThatItIsOfToday(t *testing.T) {
	t.Parallel()
	o := newTimedOffice(t)
	o.sellCredits("acme")
	o.pass(t, 32*day, "finance").open("report").has(t, "Other exports of this period", "s states and uses")
}
