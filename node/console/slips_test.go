package console_test

import (
	"context"
	"net/http"
	"net/url"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"google.golang.org/protobuf/types/known/durationpb"

	cofferv1 "github.com/coffer-ledger/coffer/proto/gen/coffer/v1"
)

func TestFormsAskBeforeANewUnit(t *testing.T) {
	t.Parallel()
	s, _ := openTill(t)
	b := s.as(t, "operator")
	s.must(s.api.CreateWallet(t.Context(), &cofferv1.CreateWalletRequest{Wallet: "team", Currency: "CREDIT"}))

	for path, values := range map[string][]string{
		"goodwill?id=c-9":                     {"amount", "5", "reason", "late"},
		"sell-card":                           {"amount", "5", "reason", "sold"},
		"create-campaign?offer=shop&via=none": {"id", "NEW", "amount", "100"},
		"create-limit":                        {"id", "cap", "max", "5"},
		"create-wallet":                       {"id", "new"},
	} {
		form := b.open(path)
		form.has(t, `<option value="BRL">`, `<option value="CREDIT">`)

		for _, unit := range []string{"USDD", "EURO", "EUR"} {
			asked := b.previewOf(form, append(values, "currency", strings.ToLower(unit))...)
			asked.has(t, unit+" is not among your units", "Add "+unit+" as a new unit")
			b.previewOf(asked, "new."+unit, "yes", "currency", "BRLL").has(t, "BRLL is not among your units")
		}

		unit := "NEW" + strings.ToUpper(strings.NewReplacer("-", "", "create", "").Replace(path)[:4])
		asked := b.previewOf(form, append(values, "currency", unit)...)
		done := b.fill(asked, "new."+unit, "yes")
		done.has(t, `class="flash"`)
		done.omits(t, `role="alert"`)
	}
}

func TestFirstUnitNeedsNoQuestionIfItIsACurrency(t *testing.T) {
	t.Parallel()
	b := newDesk(t).b

	b.open("create-campaign?offer=shop&id=A&amount=100&currency=EURO").has(t, "EURO is not a currency")
	b.open("create-campaign?offer=shop&id=A&amount=100&currency=EUR").has(t, "Launch campaign")
}

// buyPlain pays an order that has no benefit. customer is empty for a guest.
func (s *till) buyPlain(order, customer, address string) {
	attributes := map[string]string{"email": address}
	if customer != "" {
		attributes["customer"] = customer
	}

	s.must(s.api.HoldOrder(context.Background(), &cofferv1.HoldOrderRequest{
		OrderId: order, Revision: 1, Currency: "BRL", Ttl: durationpb.New(time.Hour), Attributes: attributes,
		Lines: []*cofferv1.PricedLine{{LineId: "hat", PriceMinor: new(int64(6000))}},
	}))
	s.payTotal(order, "pi_"+order, 6000)
	s.catchUp()
}

func TestGoodwillGoesToTheCustomerOfAnAddress(t *testing.T) {
	t.Parallel()
	s, b := openTill(t)
	s.buyPlain("o-1", "c-7", "Bo@example.com")
	b.send("search", "q", "bo@example.com").has(t, "customer?id=c-7", "order?id=o-1")

	form := b.open("goodwill?id=bo@example.com")
	form.has(t, "bo@example.com is the address of the customer c-7, who gets the credit.")
	b.fill(form, "amount", "5", "reason", "late").has(t, "The goodwill credit was given.")

	cart, err := s.api.PriceCart(t.Context(), &cofferv1.HoldCartRequest{
		OrderId: "o-2", Currency: "BRL", Customer: "c-7", UseWallet: true,
		Lines: []*cofferv1.CartLine{{LineId: "hat", PriceMinor: new(int64(6000))}},
	})
	if err != nil || cart.GetDueMinor() != 5500 {
		t.Errorf("the customer's cart has %d due (%v), want 5500", cart.GetDueMinor(), err)
	}
}

func TestGoodwillThatNoCartWouldSpendIsRefused(t *testing.T) {
	t.Parallel()
	s, b := openTill(t)
	s.buyPlain("o-1", "c-7", "shared@example.com")
	s.buyPlain("o-2", "c-8", "shared@example.com")
	s.buyPlain("o-3", "", "guest@example.com")
	s.buyPlain("o-4", "own@example.com", "own@example.com")

	for id, why := range map[string]string{"shared@example.com": "have used the address", "guest@example.com": "has ordered only as a guest"} {
		form := b.open("goodwill?id=" + id)
		form.has(t, why)
		form.omits(t, ">Preview<")

		b.send("goodwill", "form", form.field("form"), "id", id, "amount", "5", "currency", "BRL", "reason", "late").has(t, why)
		if _, err := s.api.GetWallet(t.Context(), &cofferv1.GetWalletRequest{Wallet: id}); err == nil {
			t.Errorf("%s has got a wallet", id)
		}
	}
	b.fill(b.open("goodwill?id=own@example.com"), "amount", "5", "reason", "late").has(t, "The goodwill credit was given.")
}

func TestMemberOfATeamIsKnown(t *testing.T) {
	t.Parallel()
	d := newDesk(t)
	d.chargeTeam(t, map[string]string{"member": "<ann>"})

	p := d.b.send("search", "q", "<ann>")
	p.has(t, "Team member", "Spends from", "wallet?id=w&where=member%3D%3Cann%3E")
	p.omits(t, "No recent order", "Give goodwill")
	if strings.Contains(p.body, "<ann>") {
		t.Error("the member's name has become markup")
	}
	d.b.open("goodwill?id="+url.QueryEscape("<ann>")).has(t, "is a team's member, and spends from w.")
}

func TestRefundIDOfAnotherOrderGetsARemark(t *testing.T) {
	t.Parallel()
	s, b := openTill(t)
	s.sellSofa()
	s.sellLined()
	s.returnSock()
	s.must(s.api.RefundOrder(t.Context(), &cofferv1.RefundOrderRequest{
		OrderId: "sofa", RefundId: "re_1", GoodwillMinor: 100, PaymentId: "pi_sofa", PaymentAmountMinor: new(int64(100)),
	}))

	payout := func(id string) *page {
		return b.previewOf(b.open("payout?id=lined"), "payment", "pi_9", "refund", id, "reason", "paid")
	}
	payout("re_1").has(t, "Order sofa already has the refund re_1.", ">Record payout<")
	payout("re_2").omits(t, "already has")
	payout("pi_sofa").omits(t, "already has")
}

func TestPercentagesMayHaveTheirSign(t *testing.T) {
	t.Parallel()
	b := newDesk(t).b
	const campaign = "create-campaign?id=A&amount=100&currency=BRL&via=automatic&"

	b.open(campaign+"offer=percent&percent=12.5+%25").has(t, "12.5% off", "Launch campaign")
	b.fill(b.open(campaign+"offer=percent&percent=25%25")).has(t, "25% off", "The campaign was launched.")
	b.fill(b.open("update?id=A"), "spent", "80%", "reason", "watch").has(t, "The changes were saved.")
	b.open("update?id=A").has(t, `name="spent" value="80"`)
	b.open("create-limit?id=cap&max=5&by=customer&alerts=80+%25,100%25").has(t, "80%, 100%")
	b.open(campaign+"offer=percent&percent=%25").has(t, "allowed: a number above 0")
}

func TestOrderIsFoundByItsNumber(t *testing.T) {
	t.Parallel()
	s, b := openTill(t)
	for _, order := range []string{"2001", "#2002", "2003", "#2003"} {
		s.buyPlain(order, "c-7", "bo@example.com")
	}

	for query, want := range map[string]string{"#2001": "2001", "2001": "2001", "#2002": "#2002", "2002": "#2002"} {
		b.send("search", "q", query).isAt(t, "order?id="+url.QueryEscape(want))
	}
	b.send("search", "q", "#2003").has(t, `"order?id=2003"`, `"order?id=%232003"`)
	b.send("search", "q", "#pi_2001").has(t, "Nothing matches")
	b.send("search", "q", "#").has(t, "Nothing matches")
}

func TestMistakeInAFilterKeepsThePage(t *testing.T) {
	t.Parallel()
	w := newWorld(t)
	b := newBrowser(t, serve(t, w.node(t)))
	w.populate(b.at)
	long := strings.Repeat("x", 300)

	for path, want := range map[string][]string{
		"wallet?id=acme&from=yesterday&total_by=model": {"Spendable", "The day is yesterday", `name="total_by" value="model"`},
		"wallet?id=acme&from=2026-03-02&to=2026-03-01": {"Spendable", `name="from" value="2026-03-02"`},
		"wallet?id=acme&where=%3Cb%3EMember%3Dann":     {"Spendable", `value="<b>Member=ann"`},
		"orders?tab=benefits&with=ann":                 {"Enter an attribute with its value", `name="with" value="ann"`},
		"orders?tab=benefits&budget=NONE":              {`name="budget" value="NONE"`},
		"orders?tab=all&from=2026-03-02&to=2026-03-01": {`name="to" value="2026-03-01"`},
		"cards?suffix=" + long:                         {"Last four characters"},
		"cases?state=open&order=" + long:               {"<h1>Cases"},
		"limit?id=once&by.customer=" + long:            {"Show usage"},
		"customer?id=" + long:                          {"<h1>Customers"},
		"erasure?id=none":                              {"<h1>Customers"},
	} {
		p := b.open(path)
		p.has(t, append(want, `</form><p class="fault" role="alert"><b>The filter was not applied.`)...)
		if p.status == http.StatusOK || strings.Contains(p.body, "<b>Member") {
			t.Errorf("%s has status %d, or markup of the user", path, p.status)
		}
	}
	b.open("wallet?id=none&from=2026-03-02").has(t, "<h1>Campaign or wallet not found")
}

func TestEveryFilterHasAPlaceForItsError(t *testing.T) {
	t.Parallel()
	templates, _ := filepath.Glob("pages/*.html")

	for _, name := range templates {
		text, err := os.ReadFile(name)
		if err != nil {
			t.Fatal(err)
		}

		showsError := strings.Contains(string(text), `"filter-error"`) || strings.Contains(string(text), "</form>\n{{with .Error}}")
		if strings.Contains(string(text), `class="filter"`) && !showsError {
			t.Errorf("%s has a filter without the template filter-error", name)
		}
	}
}

func TestFirstCampaignHasTheSameButtons(t *testing.T) {
	t.Parallel()
	newDesk(t).b.open("budgets").has(t, "No campaigns yet", "New campaign…", "Try a cart")
}

func TestUnknownOrderIsCalledAnOrder(t *testing.T) {
	t.Parallel()
	p := newDesk(t).b.open("order?id=none")
	p.has(t, "<h1>Order or charge not found")
	p.omits(t, "Reservation")
}

func TestHistoryDoesNotCallAnEndedCampaignOpen(t *testing.T) {
	t.Parallel()
	s, _ := openTill(t)
	b := s.as(t, "operator")
	for _, action := range []string{"freeze", "end", "unfreeze"} {
		b.fill(b.open(action+"?id=AUTUMN"), "reason", "asked for")
	}

	p := b.open("budget?id=AUTUMN")
	p.has(t, `<td class="wide">unfreeze<`)
	p.omits(t, "→ open")
}
