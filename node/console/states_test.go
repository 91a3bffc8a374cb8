package console_test

import (
	"fmt"
	"net/url"
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"testing"
	"time"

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
	inHours := func(field string, n time.Duration) string {
		return fmt.Sprintf(`,%q:%q`, field, o.Clock.Now().Add(n*time.Hour).Format(time.RFC3339))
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

func TestPagesThatRefreshTheirFiguresRefreshTheirState(t *testing.T) {
	t.Parallel()
	files, err := filepath.Glob("pages/*.html")
	if err != nil || len(files) == 0 {
		t.Fatalf("%d pages, %v", len(files), err)
	}

	titleWithState := regexp.MustCompile(`<div class="title".*\{\{state .*`)
	for _, name := range files {
		text, err := os.ReadFile(name)
		if err != nil {
			t.Fatal(err)
		}
		title := titleWithState.FindString(string(text))
		if title != "" && strings.Contains(string(text), "data-live") && !strings.Contains(title, `id="title" data-live`) {
			t.Errorf("%s keeps its old state: %s", name, title)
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
