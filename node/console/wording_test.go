package console_test

import (
	"html"
	"net/http"
	"strings"
	"testing"
	"time"

	"google.golang.org/protobuf/types/known/durationpb"

	"github.com/coffer-ledger/coffer/ledger"
	"github.com/coffer-ledger/coffer/ledger/store/storetest"
	cofferv1 "github.com/coffer-ledger/coffer/proto/gen/coffer/v1"
	"github.com/coffer-ledger/coffer/rpc/server/access"
)

// lacks checks that the page contains none of the given strings.
func (p *page) lacks(t *testing.T, words ...string) {
	t.Helper()
	text := html.UnescapeString(p.body)
	for _, w := range words {
		if strings.Contains(text, w) {
			t.Errorf("%s (status %d) says %q:\n%s", p.url, p.status, w, text)
		}
	}
}

// must fails the test if a call failed.
func (w *world) must(_ any, err error) {
	w.Helper()
	if err != nil {
		w.Fatal(err)
	}
}

// A mistake is reported before the confirmation, in the words of the form and without advice for API callers.
func TestMistakesAreExplained(t *testing.T) {
	t.Parallel()
	w := newWorld(t, access.Operator, access.Approver)
	b := newBrowser(t, serve(t, w.node(t)))
	w.populate(b.at)
	b.login(w.tokens["operator"], "")
	for path, want := range map[string]string{
		"create-campaign?offer=shop&id=A&amount=10,000.00&currency=BRL": "without thousands separators",
		"create-campaign?offer=shop&id=A&amount=10.00&currency=":        "Enter a currency",
		"create-campaign?offer=shop&id=a/b/c&amount=1&currency=BRL":     "<b>Invalid value.</b>",
		"create-limit?id=once&max=5":                                    "The limit once already exists",
		"create-limit?id=&max=5":                                        "must not be empty",
		"defund?id=SPRING&amount=5000&reason=r":                         "<b>Not enough funds.</b>",
		"grant?id=acme&amount=5&priority=5000&reason=r":                 "allowed: 0 to 1000",
		"update?id=WELCOME&spent=150&reason=r":                          "</b> Spent percent 150",
		"attach-limit?id=WELCOME&limit=once&reason=r":                   "is already attached",
		"attach-limit?id=WELCOME&limit=none&reason=r":                   "<b>Limit not found.</b>",
	} {
		p := b.open(path)
		p.has(t, want, ">Preview<")
		p.lacks(t, "Correct the named field", "next attempt", "(coffer ")
	}
	for _, id := range []string{"acme", "SPRING"} {
		b.fill(b.open("create-wallet"), "id", id, "currency", "CREDIT").has(t, "with the ID "+id+" already exists")
	}
	b.open("create-limit?id=daily&max=5&by=Customer").has(t, "5 uses for each customer")
	b.fill(b.open("zone"), "zone", "america/new_york").has(t, "Times in America/New_York")

	p := b.open("report?from=2026-03&to=2026-01")
	if p.has(t, "is after the end", `name="from" value="2026-03"`); p.status != http.StatusBadRequest {
		t.Errorf("an invalid period has status %d", p.status)
	}
	approver := newBrowser(t, b.at)
	approver.login(w.tokens["approver"], "")
	approver.open("events").lacks(t, "/coffer.v1.")
}

// An order's history shows each amount in its own currency, and each refusal once, without error codes.
func TestOrderHistory(t *testing.T) {
	t.Parallel()
	w := newWorld(t)
	b := newBrowser(t, serve(t, w.node(t)))
	shop, ctx, hour := w.client(b.at, ""), t.Context(), durationpb.New(time.Hour)
	b.fill(b.open(sale))
	w.must(shop.CreateWallet(ctx, &cofferv1.CreateWalletRequest{Wallet: "points", Currency: "CREDIT"}))
	w.must(shop.Grant(ctx, &cofferv1.GrantRequest{Wallet: "points", AmountMinor: 900, Currency: "CREDIT", IdempotencyKey: "g"}))
	wantReason(t, "", redeem(ctx, shop, "o-1", "c-1", "SAVE20"))
	w.must(shop.Reserve(ctx, &cofferv1.ReserveRequest{OrderId: "o-1", BenefitKey: "points", Wallet: "points", AmountMinor: 750, Currency: "CREDIT", Ttl: hour}))
	b.open("order?id=o-1").has(t, ">20.00 held<", ">750 held<")

	_, err := shop.HoldOrder(ctx, &cofferv1.HoldOrderRequest{
		OrderId: "o-2", Revision: 1, TotalMinor: new(int64(2500)), Currency: "BRL", Ttl: hour, Attributes: map[string]string{"customer": "c-1"},
		Benefits: []*cofferv1.CartBenefit{{BenefitKey: "coupon", Code: "SAVE20", CodeType: cofferv1.CodeType_CODE_TYPE_COUPON, AmountMinor: 500}},
	})
	wantReason(t, ledger.LimitReachedCode, err)
	w.catchUp()
	p := b.open("order?id=o-2")
	if p.has(t, "has used 1 of 1"); strings.Count(p.body, `class="dot `) != 1 || !strings.Contains(p.body, `class="dot refused"`) {
		t.Errorf("the history is not one refusal:\n%s", p.body)
	}
	p.lacks(t, "LIMIT_REACHED", "old_order")
}

// Support can return the use of a free benefit, see what is left on a gift card, and freeze it.
func TestFreeBenefitsAndGiftCards(t *testing.T) {
	t.Parallel()
	w := newWorld(t)
	b := newBrowser(t, serve(t, w.node(t)))
	shop, ctx := w.client(b.at, ""), t.Context()
	b.fill(b.open(sale))
	w.must(shop.Reserve(ctx, &cofferv1.ReserveRequest{
		OrderId: "o-1", BenefitKey: "shipping", Budget: "SALE", ZeroCost: true, Currency: "BRL", Ttl: durationpb.New(time.Hour), Attributes: map[string]string{"customer": "c-1"},
	}))
	w.must(shop.Commit(ctx, &cofferv1.CommitRequest{OrderId: "o-1", BenefitKey: "shipping"}))
	b.open("order?id=o-1").has(t, "Refund…")
	b.fill(b.open("refund?id=o-1&benefit=shipping&attempt=1"), "reason", "cancelled").has(t, "Refunded the zero-cost use")

	b.fill(b.open("create-wallet"), "id", "card", "currency", "BRL")
	b.fill(b.open("grant?id=card"), "amount", "50", "reason", "sold")
	w.must(shop.CreateCode(ctx, &cofferv1.CreateCodeRequest{Budget: "card", Code: "GIFT-3C5V-8W2Z-K7PA"}))
	b.open("search?q=GIFT-3C5V-8W2Z-K7PA").has(t, "<dt>Balance</dt><dd>50.00")
	b.open("wallet?id=card").has(t, "GIFT-3C5V-8W2Z-K7PA", "Freeze…", "sold (console)")
	b.fill(b.open("freeze-wallet?id=card"), "reason", "stolen").has(t, "The wallet is frozen.", ">frozen<")
	b.fill(b.open("unfreeze-wallet?id=card"), "reason", "found").has(t, "The wallet is no longer frozen.", ">active<")
	w.Audit()
}

// Pages lead to what the user is looking for.
func TestNoDeadEnds(t *testing.T) {
	t.Parallel()
	w := newWorld(t)
	b := newBrowser(t, serve(t, w.node(t)))
	w.populate(b.at)
	w.Must(storetest.Create("APRIL", 1, ledger.Policy{}))
	b.open("orders").has(t, ">o-1<")
	b.open("payment?id=p-1").has(t, `href="order?id=o-p-1"`)
	b.open("wallet?id=SPRING").has(t, "Add funds…")
	b.open("search?q=ana@example.com").has(t, `name="with" value="email=ana@example.com"`)
	b.open("search?q="+strings.Repeat("x", 200)).has(t, "Nothing matches")
	b.open("budget?id=WELCOME").lacks(t, w.codeID) // an unused personal code is not a top code
	b.fill(b.open("refund?id=o-6&benefit=gift&attempt=1"), "amount", "1.25", "reason", "r")
	b.open("entries?id=WELCOME").has(t, ">+1.25<", ">-1.25<") // a refund moves money from spent to available
	b.open("report?from=2026-03&kind=wallets").has(t, "Owed by customers")
	b.open("cases?kind=APPROVAL_ASKED").lacks(t, "requested CLOSE")
	b.open("close-case?id=HELD_TWICE/o-3/coupon").has(t, "<h1>Close case: Benefit held twice (o-3/coupon)<")
	b.open("settle-payment?id=p-1").has(t, "99.90 BRL", "<option selected></option>") // no outcome is preselected
}

func TestLimitOfCodeIsNotTheCampaigns(t *testing.T) {
	t.Parallel()
	w := newWorld(t)
	b := newBrowser(t, serve(t, w.node(t)))
	shop, ctx := w.client(b.at, ""), t.Context()

	b.fill(b.open("create-campaign?offer=shop&id=B&amount=100&currency=BRL"))
	w.must(shop.CreateCode(ctx, &cofferv1.CreateCodeRequest{Budget: "B", Code: "HI", Terms: &cofferv1.CodeTerms{UsesPerCustomer: 1}}))
	wantReason(t, "", redeem(ctx, shop, "o-1", "c", "HI"))
	wantReason(t, ledger.CodeRefused, redeem(ctx, shop, "o-2", "c", "HI"))
	w.catchUp()

	p := b.open("budget?id=B")
	p.has(t, "Code used up by the customer", "None on the whole campaign", "can also limit its own uses")
	p.lacks(t, "Limit reached")
}

func TestWalletsAreNotCalledBudgets(t *testing.T) {
	t.Parallel()
	w := newWorld(t)
	b := newBrowser(t, serve(t, w.node(t)))
	shop, ctx := w.client(b.at, ""), t.Context()

	const code = "GIFT-3C5V-8W2Z-K7PA"
	for _, wallet := range []string{"card", "credit"} {
		b.fill(b.open("create-wallet"), "id", wallet, "currency", "BRL")
		b.fill(b.open("grant?id="+wallet), "amount", "50", "reason", "sold")
	}
	w.must(shop.CreateCode(ctx, &cofferv1.CreateCodeRequest{Budget: "card", Code: code}))

	hold := func(order string, revision uint64, benefits ...*cofferv1.CartBenefit) (any, error) {
		return shop.HoldOrder(ctx, &cofferv1.HoldOrderRequest{
			OrderId: order, Revision: revision, Currency: "BRL", Ttl: durationpb.New(time.Hour),
			Attributes: map[string]string{"customer": "c"}, Benefits: benefits,
			Lines: []*cofferv1.PricedLine{{LineId: "hat", PriceMinor: new(int64(900))}},
		})
	}
	quote := &cofferv1.Quote{Lines: []*cofferv1.QuoteLine{{LineId: "hat", Quantity: 1, AmountMinor: 500}}}
	card := &cofferv1.CartBenefit{BenefitKey: "gift", Code: code, CodeType: cofferv1.CodeType_CODE_TYPE_GIFT_CARD, AmountMinor: 500}
	credit := &cofferv1.CartBenefit{BenefitKey: "credit", Wallet: "credit", AmountMinor: 100}

	w.must(hold("o-1", 1, card, credit))
	w.must(hold("o-1", 2, card))
	w.must(shop.CommitOrder(ctx, &cofferv1.CommitOrderRequest{OrderId: "o-1", Revision: 2, PaymentId: "p", AmountMinor: new(int64(400))}))
	w.must(shop.RefundOrder(ctx, &cofferv1.RefundOrderRequest{OrderId: "o-1", RefundId: "r", Everything: true}))

	w.must(shop.Reserve(ctx, &cofferv1.ReserveRequest{
		OrderId: "o-3", BenefitKey: "gift", Wallet: "card", AmountMinor: 500, Currency: "BRL", Ttl: durationpb.New(time.Hour), Quote: quote,
	}))
	b.open("order?id=o-3").has(t, `<td class="optional dim">card`)

	p := b.open("order?id=o-1")
	p.has(t, "returned to the wallet", "to the gift card")
	p.has(t, "of gift card card", "of wallet credit")
	p.lacks(t, "the budget", "of budget")

	b.fill(b.open("freeze-wallet?id=credit"), "reason", "fraud")
	_, err := hold("o-2", 1, credit)
	if err == nil {
		t.Fatal("a frozen wallet has paid")
	}
	w.catchUp()
	b.open("customer?id=c").has(t, "Campaign or wallet frozen")
}
