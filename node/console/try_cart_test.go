package console_test

import (
	"fmt"
	"html"
	"net/http"
	"regexp"
	"strings"
	"testing"
	"time"

	"github.com/coffer-ledger/coffer/ledger"
	"github.com/coffer-ledger/coffer/ledger/coupon"
	cofferv1 "github.com/coffer-ledger/coffer/proto/gen/coffer/v1"
)

// launchSale creates an automatic campaign. fields has its further fields, each with a comma before it.
func (o *office) launchSale(id, discount, fields string) {
	o.Helper()
	o.do("operator",
		fmt.Sprintf(`BudgetService/CreateBudget {"budget":%q,"currency":"BRL","discount":{"automatic":true,%s}%s}`, id, discount, fields),
		fmt.Sprintf(`BudgetService/FundBudget {"budget":%q,"currency":"BRL","amount_minor":100000,"idempotency_key":%q}`, id, id))
}

func (o *office) startsIn(d time.Duration) string {
	return fmt.Sprintf(`,"start_time":%q`, o.Now().Add(d).Format(time.RFC3339))
}

const shoesOf120 = `"currency":"BRL","lines":[{"line_id":"shoes","price_minor":12000}]`

func TestOnlyStaffSendWhatIf(t *testing.T) {
	t.Parallel()
	o := newOffice(t)
	o.launchSale("SALE", `"percent":10`, "")
	for name, roles := range map[string][]string{
		"checkout": {"checkout"}, "service": {"service"}, "both": {"checkout", "marketing"}, "desk": {"service", "support"}, "asker": {"proposer", "marketing"},
	} {
		o.key(o.at, &cofferv1.CreateKeyRequest{Name: name, Roles: roles})
	}
	o.key(o.at, &cofferv1.CreateKeyRequest{Name: "brand", Roles: []string{"marketing"}, Budgets: []string{"SALE"}})

	for who, may := range map[string]struct{ plain, whatIf, execute bool }{
		"operator": {true, true, true}, "both": {true, true, true},
		"checkout": {true, false, true}, "service": {true, false, true}, "desk": {true, false, true},
		"marketing": {false, true, false}, "approver": {false, true, false}, "asker": {false, true, true},
		"support": {false, false, true}, "brand": {},
	} {
		for cart, permitted := range map[string]bool{`{` + shoesOf120 + `}`: may.plain, `{"what_if":{},` + shoesOf120 + `}`: may.whatIf} {
			for call, want := range map[string]bool{
				"ReservationService/PriceCart " + cart:                      permitted,
				`ReservationService/Execute {"price_carts":[` + cart + `]}`: permitted && may.execute,
			} {
				response := o.try(who, call)
				if strings.Contains(response, `"10800"`) != want || strings.Contains(response, string(ledger.PermissionDenied)) == want {
					t.Errorf("%s: %s: %s, want it permitted: %v", who, call, response, want)
				}
			}
		}
	}

	held := `{"order_id":"o","what_if":{},` + shoesOf120 + `}`
	o.refused(ledger.InvalidArgument, "operator", "ReservationService/HoldCart "+held)
	o.refused(ledger.InvalidArgument, "checkout", `ReservationService/Execute {"hold_carts":[`+held+`]}`)
}

func TestShopLearnsOfNoSaleThatHasNotStarted(t *testing.T) {
	t.Parallel()
	o := newOffice(t)
	o.launchSale("SECRET1", `"percent":50`, o.startsIn(time.Hour))
	o.launchSale("SECRET2", `"amount_minor":5000,"minimum_minor":13000`, o.startsIn(time.Hour))

	for _, role := range []string{"checkout", "service"} {
		o.key(o.at, &cofferv1.CreateKeyRequest{Name: role, Roles: []string{role}})
		for _, call := range []string{`PriceCart {`, `PriceCart {"each_line":true,`, `PriceCart {"order_id":"o",`, `HoldCart {"order_id":"o",`} {
			response := o.do(role, "ReservationService/"+call+shoesOf120+"}")
			o.wantHidden(role+": "+call, response, "SECRET", "Add ")
			if due := o.valueOf("due_minor", response); due != "12000" {
				t.Errorf("%s: %s has %s due, want 12000", role, call, due)
			}
		}
	}
}

func TestWhatIfShowsNoGiftCardAndCountsGuesses(t *testing.T) {
	t.Parallel()
	o := newOffice(t)
	o.do("operator",
		`CreditService/CreateWallet {"wallet":"`+cardWallet+`","currency":"BRL"}`,
		`CreditService/Grant {"wallet":"`+cardWallet+`","idempotency_key":"k","amount_minor":1000,"currency":"BRL"}`,
		`CouponService/CreateCode {"budget":"`+cardWallet+`","code":"`+cardCode+`","kind":"CODE_KIND_GIFT_CARD"}`,
		`BudgetService/CreateBudget {"budget":"TEN","currency":"BRL","discount":{"percent":10}}`,
		`BudgetService/FundBudget {"budget":"TEN","currency":"BRL","amount_minor":100000,"idempotency_key":"TEN"}`,
		`CouponService/CreateCode {"budget":"TEN","code":"`+uniqueCode+`","kind":"CODE_KIND_UNIQUE"}`)
	try := func(who, code string) string {
		return o.do(who, `ReservationService/PriceCart {"what_if":{},"codes":["`+code+`"],`+shoesOf120+`}`)
	}

	for _, who := range []string{"marketing", "approver", "operator"} {
		card, unknown := try(who, cardCode), try(who, strings.Replace(cardCode, "3C5V", "3C5W", 1))
		if card != unknown || !strings.Contains(card, "REFUSAL_REASON_INVALID") {
			t.Errorf("%s gets %s for a gift card, and %s for an unknown code", who, card, unknown)
		}
	}

	draftOf := func(campaign string) string {
		request := `ReservationService/PriceCart {"what_if":{"draft":{"percent":5},"campaign":"` + campaign + `"},` + shoesOf120 + `}`
		return o.valueOf("message", strings.ReplaceAll(o.refused(ledger.BudgetNotFound, "marketing", request), campaign, "X"))
	}
	if wallet, unknown := draftOf(cardWallet), draftOf("nothing"); wallet != unknown {
		t.Errorf("a wallet gets %q, and an unknown campaign %q", wallet, unknown)
	}

	// The card and the unknown code were the approver's first two guesses.
	guesses := 2
	for guesses < 100 && strings.Contains(try("approver", fmt.Sprint("WRONG-", guesses)), "REFUSAL_REASON_INVALID") {
		guesses++
	}
	if want := coupon.DefaultGuessPolicy().Limit; guesses != want {
		t.Errorf("the approver has %d guesses, want %d", guesses, want)
	}
	if response := try("approver", uniqueCode); !strings.Contains(response, "TOO_MANY_GUESSES") || strings.Contains(response, "TEN") {
		t.Errorf("beyond the limit, a right code gets %s", response)
	}

	shopper := o.do("operator", `ReservationService/PriceCart {"codes":["`+uniqueCode+`"],`+shoesOf120+`}`)
	if due := o.valueOf("due_minor", shopper); due != "10800" {
		t.Errorf("a guest has %s due, want 10800", due)
	}
}

var tryLink = regexp.MustCompile(`href="(try-cart\?[^"]*)"`)

// tryCart sends the form of the page "Try a cart" once.
func (b *browser) tryCart(p *page, values ...string) *page {
	b.Helper()
	p.body = strings.Replace(p.body, " novalidate>", ">", 1)
	_, action, form := b.formOf(p, values...)
	return b.answer(b.PostForm(b.at+"/"+action, form))
}

func TestMarketingTriesTheDraftOfALaunch(t *testing.T) {
	t.Parallel()
	o := newOffice(t)
	o.launchSale("SALE", `"percent":10`, "")
	o.launchSale("HATS", `"percent":50,"only":["hats"]`, "")
	o.launchSale("FRIDAY", `"amount_minor":100,"combines":true`, o.startsIn(time.Hour))
	b := newBrowser(t, o.at)
	b.login(o.tokens["marketing"], "")

	start := o.Now().Add(48 * time.Hour).UTC().Format("2006-01-02T15:04")
	preview := b.open("create-campaign?id=BIG&amount=500&currency=BRL&offer=percent&via=automatic&percent=30&except=new&minimum=80&from=" + start)
	link := tryLink.FindStringSubmatch(preview.body)
	if link == nil {
		t.Fatalf("the preview has no link: %s", preview.body)
	}
	form := b.open(html.UnescapeString(link[1]))

	// The draft takes 30.00 off two shoes, SALE 2.00 off the new socks, and FRIDAY 1.00 off both.
	cart := []string{"offer", "percent", "item1", "shoes", "each1", "50", "count1", "2", "each3", "20", "tags3", "new", "postage", "5"}
	tried := b.tryCart(form, cart...)
	tried.has(t, "<dd>92.00 ", `<td>Draft<td class="num">-30.00`, `<td>SALE<td class="num">-2.00`, `name="item4"`,
		"HATS did not apply, because the cart has no goods that it is for, which need the tag hats.")

	tried = b.tryCart(tried, "offer", "percent", "count1", "", "time", "", "codes", uniqueCode)
	tried.has(t, "<dd>68.00 ", "FRIDAY did not apply, because it has not started", "This code is not valid.",
		"The draft did not apply, because the goods that it is for cost less than 80.00 BRL; only 50.00 BRL counted; "+
			"it excludes the line item-3, with the tag new.")
	if tried.url.RawQuery != "" {
		t.Errorf("the URL has the query %s", tried.url.RawQuery)
	}

	tried = b.tryCart(tried, "offer", "amount")
	tried.has(t, "Amount off", "See what a shopper would pay")
	b.tryCart(tried, "offer", "amount", "off", "12,5").has(t, "has a comma", `name="item1" value="shoes"`)

	b.open("budgets").has(t, `href="try-cart"`)
	b.open("budget?id=FRIDAY").has(t, "try-cart?currency=BRL&time=")

	support := newBrowser(t, o.at)
	if list := support.login(o.tokens["support"], "budgets"); strings.Contains(list.body, "try-cart") {
		t.Error("support has a link to the page")
	}
	if p := support.open("try-cart"); p.status != http.StatusForbidden {
		t.Errorf("support opens the page with the status %d", p.status)
	}
}

func TestOrderPageShowsMissedCampaignsQuietly(t *testing.T) {
	t.Parallel()
	o := newOffice(t)
	o.launchSale("BIG", `"percent":10,"minimum_minor":20000`, "")
	o.do("operator",
		`BudgetService/CreateBudget {"budget":"TEN","currency":"BRL","discount":{"percent":10,"minimum_minor":15000}}`,
		`BudgetService/FundBudget {"budget":"TEN","currency":"BRL","amount_minor":100000,"idempotency_key":"TEN"}`,
		`CouponService/CreateCode {"budget":"TEN","code":"TEN"}`,
		`ReservationService/HoldCart {"order_id":"o","codes":["TEN"],`+shoesOf120+`}`)

	b := newBrowser(t, o.at)
	order := b.login(o.tokens["support"], "order?id=o")
	order.has(t, "BIG did not apply, because the goods that it is for cost less than 200.00 BRL; only", "budget?id=BIG", "Code TEN of campaign TEN was refused")
	o.wantHidden("the order's page", order.body, "dot refused", `class="bad"`)
}
