package console_test

import (
	"context"
	"fmt"
	"html"
	"net/url"
	"strings"
	"testing"
	"time"

	"google.golang.org/protobuf/types/known/durationpb"

	"github.com/coffer-ledger/coffer/ledger"
	"github.com/coffer-ledger/coffer/ledger/approval"
	"github.com/coffer-ledger/coffer/ledger/store"
	"github.com/coffer-ledger/coffer/ledger/store/storetest"
	cofferv1 "github.com/coffer-ledger/coffer/proto/gen/coffer/v1"
	"github.com/coffer-ledger/coffer/rpc/client"
	"github.com/coffer-ledger/coffer/rpc/server/access"
)

// Fields of the return form.
var (
	sockUnits = fmt.Sprintf("units_%x", "socks")
	shoeUnits = fmt.Sprintf("units_%x", "shoes")
)

// till is a checkout with the campaign AUTUMN and the wallet card-1.
type till struct {
	*world
	api *client.Client
	at  string
	// due is what each cart of hold leaves to pay.
	due map[cart]int64
}

type cart struct {
	order    string
	revision uint64
}

// newTill creates the paid order "basket", and the order "short", whose gift card was spent before its payment arrived.
func newTill(w *world, at string) *till {
	s, ctx := &till{w, w.client(at, "operator"), at, map[cart]int64{}}, context.Background()
	w.must(s.api.CreateBudget(ctx, &cofferv1.CreateBudgetRequest{Budget: "AUTUMN", Currency: "BRL", DisplayName: "Back to school"}))
	w.must(s.api.FundBudget(ctx, &cofferv1.FundBudgetRequest{Budget: "AUTUMN", AmountMinor: 10_000, Currency: "BRL", IdempotencyKey: "a"}))
	w.must(s.api.CreateWallet(ctx, &cofferv1.CreateWalletRequest{Wallet: "card-1", Currency: "BRL"}))
	w.must(s.api.Grant(ctx, &cofferv1.GrantRequest{Wallet: "card-1", AmountMinor: 5000, Currency: "BRL", IdempotencyKey: "sold"}))

	w.must(s.hold("short", 1, "ana@example.com", &cofferv1.CartBenefit{BenefitKey: "card", Wallet: "card-1", AmountMinor: 5000}))
	w.must(s.api.ReleaseOrder(ctx, &cofferv1.ReleaseOrderRequest{OrderId: "short"}))

	quote := func(socks, hat int64) *cofferv1.Quote {
		return &cofferv1.Quote{QuoteId: "q", Lines: []*cofferv1.QuoteLine{
			{LineId: "socks", Quantity: 2, AmountMinor: socks}, {LineId: "hat", Quantity: 1, AmountMinor: hat},
		}}
	}
	w.must(s.hold("basket", 1, "Ana@Example.com",
		&cofferv1.CartBenefit{BenefitKey: "card", Wallet: "card-1", AmountMinor: 5000, Quote: quote(2000, 3000)},
		&cofferv1.CartBenefit{BenefitKey: "coupon", Budget: "AUTUMN", AmountMinor: 1000, Quote: quote(400, 600)},
		discount("shipping", 500)))

	s.pay("basket", "pi_basket")
	s.pay("short", "pi_short")
	w.catchUp()
	return s
}

// openTill returns a till and a browser of its support staff.
func openTill(t *testing.T) (*till, *browser) {
	support, _ := access.ParseRole("support")
	marketing, _ := access.ParseRole("marketing")
	w := newWorld(t, access.Operator, access.Approver, support, marketing)
	s := newTill(w, serve(t, w.node(t)))
	return s, s.as(t, "support")
}

func (s *till) as(t *testing.T, role string) *browser {
	b := newBrowser(t, s.at)
	b.login(s.tokens[role], "zone")
	return b
}

func discount(key string, amount int64) *cofferv1.CartBenefit {
	return &cofferv1.CartBenefit{BenefitKey: key, Budget: "AUTUMN", AmountMinor: amount}
}

// hold holds two socks for 40.00 and a hat for 60.00.
func (s *till) hold(order string, revision uint64, email string, benefits ...*cofferv1.CartBenefit) (*cofferv1.Order, error) {
	held, err := s.api.HoldOrder(context.Background(), &cofferv1.HoldOrderRequest{
		OrderId: order, Revision: revision, Currency: "BRL", Ttl: durationpb.New(time.Hour), Benefits: benefits,
		Attributes: map[string]string{"email": email},
		Lines: []*cofferv1.PricedLine{
			{LineId: "socks", Quantity: 2, PriceMinor: new(int64(4000))}, {LineId: "hat", PriceMinor: new(int64(6000))},
		},
	})
	s.due[cart{order, revision}] = held.GetDueMinor()
	return held, err
}

// pay pays what the first revision of hold had due.
func (s *till) pay(order, payment string) { s.payTotal(order, payment, s.due[cart{order, 1}]) }

// addScarf holds a second revision that adds a scarf of 20.00.
func (s *till) addScarf(order string) {
	s.must(s.api.HoldOrder(context.Background(), &cofferv1.HoldOrderRequest{
		OrderId: order, Revision: 2, Currency: "BRL", Ttl: durationpb.New(time.Hour), Benefits: []*cofferv1.CartBenefit{discount("coupon", 200)},
		Lines: []*cofferv1.PricedLine{
			{LineId: "socks", Quantity: 2, PriceMinor: new(int64(4000))},
			{LineId: "hat", PriceMinor: new(int64(6000))},
			{LineId: "scarf", PriceMinor: new(int64(2000))},
		},
	}))
}

// reverse reports that all of a payment has gone back.
func (s *till) reverse(order, payment string) {
	s.must(s.api.ReversePayment(context.Background(), &cofferv1.ReversePaymentRequest{
		OrderId: order, ReversalId: "re_1", PaymentId: payment, Wallets: cofferv1.ReversalWallets_REVERSAL_WALLETS_RETURN,
	}))
}

// payTotal pays an amount for the first revision.
func (s *till) payTotal(order, payment string, amount int64) {
	commit := &cofferv1.CommitOrderRequest{OrderId: order, Revision: 1, PaymentId: payment, AmountMinor: &amount, Paid: true}
	s.must(s.api.CommitOrder(context.Background(), commit))
}

func (s *till) wantRefunded(budget string, want int64) {
	s.Helper()
	if got := s.Totals(storetest.Budget(budget)).Reversed; got != want {
		s.Errorf("%s got back %d, want %d", budget, got, want)
	}
}

// omits checks that the page contains none of the given strings.
func (p *page) omits(t *testing.T, words ...string) {
	t.Helper()
	for _, w := range words {
		if strings.Contains(html.UnescapeString(p.body), w) {
			t.Errorf("%s says %q:\n%s", p.url, w, p.body)
		}
	}
}

// edit presses the Edit button of a preview.
func (b *browser) edit(p *page) *page {
	b.Helper()
	_, rest, _ := strings.Cut(p.body, `formaction="`)
	action, _, _ := strings.Cut(rest, `"`)

	values := []string{"edit", "1"}
	for _, in := range filled.FindAllStringSubmatch(asked.FindString(p.body), -1) {
		values = append(values, in[1], html.UnescapeString(in[2]))
	}
	return b.send(html.UnescapeString(action), values...)
}

func TestOrderSaysWhetherToShip(t *testing.T) {
	t.Parallel()
	s, b := openTill(t)
	b.open("order?id=short").has(t, "Do not ship.", `50.00 BRL of "card" could not be spent.`, ">underpaid<", "pi_short")

	p := b.open("order?id=basket")
	p.has(t, ">paid<", "pi_basket", `href="return?id=basket"`)
	p.omits(t, "Do not ship")

	s.pay("basket", "pi_again")
	b.open("order?id=basket").has(t, "Do not ship.", "pi_again", "35.00 BRL too much")

	s.must(s.hold("edited", 1, "bo@example.com", discount("coupon", 100)))
	p = b.open("order?id=edited")
	p.has(t, ">not paid<")
	p.omits(t, "return?id=")

	s.pay("edited", "pi_edited")
	s.addScarf("edited")
	b.open("order?id=edited").has(t, "Ship only revision 1.")
}

func TestBannerAwaitsThePaidRevision(t *testing.T) {
	t.Parallel()
	s, b := openTill(t)
	s.must(s.hold("early", 1, "bo@example.com", discount("coupon", 100)))
	s.must(s.api.CommitOrder(t.Context(), &cofferv1.CommitOrderRequest{OrderId: "early", Revision: 2, PaymentId: "pi_early", AmountMinor: new(int64(9800)), Paid: true}))
	b.open("order?id=early").has(t, "Do not ship.", "is for revision 2, which has not arrived yet", ">needs review<")

	s.must(s.hold("early", 2, "bo@example.com", discount("coupon", 200)))
	p := b.open("order?id=early")
	p.has(t, ">paid<")
	p.omits(t, "Do not ship")
}

func TestBannerGoesWithItsCause(t *testing.T) {
	t.Parallel()
	s, b := openTill(t)
	s.must(s.api.Grant(t.Context(), &cofferv1.GrantRequest{Wallet: "card-1", AmountMinor: 5000, Currency: "BRL", IdempotencyKey: "more"}))
	operator := s.as(t, "operator")
	operator.perform("order?id=short", "repair-case")
	p := b.open("order?id=short")
	p.has(t, ">paid<")
	p.omits(t, "Do not ship")

	s, b = openTill(t)
	s.reverse("short", "pi_short")
	b.open("order?id=short").omits(t, "Do not ship", ">paid<")
}

func TestArchivedOrderSaysSo(t *testing.T) {
	t.Parallel()
	w := newWorld(t)
	w.Store = w.OpenPeer(w.Engine, store.Options{Archive: &storetest.Files{}})
	s := newTill(w, serve(t, w.node(t)))
	s.must(s.hold("old", 1, "bo@example.com", discount("coupon", 100)))
	s.pay("old", "pi_old")
	s.catchUp()
	s.Clock.Advance(400 * 24 * time.Hour)
	s.ArchiveBudget("AUTUMN", 24*time.Hour)

	b := newBrowser(t, s.at)
	p := b.open("search?q=old")
	p.has(t, ">paid<", "This order is archived", "pi_old")
	p.omits(t, "return?id=")
	b.open("search?q=pi_other").has(t, "Archived orders are found only by")
}

func TestOrderRefundWaitsForApproval(t *testing.T) {
	t.Parallel()
	s, b := openTill(t)
	policy := approval.Policy{Tenant: tenant, Rules: []approval.Rule{{Op: ledger.OpReverse, Above: 100}}}
	s.must(s.Approvals.SetPolicy(t.Context(), policy, ledger.Caller{Person: "ana"}))

	p := b.send("show?view=return", "id", "basket", sockUnits, "1", "reason", "torn")
	p.has(t, "This will wait for 1 approval.", "10.00 BRL")
	request := b.fill(p).url.Query().Get("id")
	s.wantRefunded("card-1", 0)

	approver := s.as(t, "approver")
	approver.fill(approver.open("approve?seen=1&id="+request)).has(t, "You approved the request.")
	s.wantRefunded("card-1", 1000)
}

func TestReasonStaysOutOfURLs(t *testing.T) {
	t.Parallel()
	_, b := openTill(t)
	preview := b.send("show?view=return", "id", "basket", sockUnits, "1", "reason", "zq9x")
	form := b.edit(preview)
	form.has(t, `name="reason" value="zq9x" type="text"`, ">Preview<")

	for _, p := range []*page{preview, form} {
		for _, to := range append(p.links(t), p.url.String()) {
			if strings.Contains(to, "zq9x") {
				t.Errorf("the reason is in %s", to)
			}
		}
	}
}

func TestSearchFindsPaymentsAndCampaigns(t *testing.T) {
	t.Parallel()
	s, b := openTill(t)
	s.pay("basket", "pi_again")
	s.must(s.api.StartPayment(t.Context(), &cofferv1.StartPaymentRequest{
		PaymentId: "pi_open", OrderId: "plain", AmountMinor: 100, Currency: "BRL", Channel: "acme",
	}))

	for query, want := range map[string]string{
		"pi_basket": "/order?id=basket", "pi_again": "/order?id=basket", "pi_short": "/order?id=short", "pi_open": "/payment?id=pi_open",
		"AUTUMN": "/budget?id=AUTUMN", "autumn": "/budget?id=AUTUMN", "back to School": "/budget?id=AUTUMN", "SCHOOL": "/budget?id=AUTUMN",
	} {
		if got := b.send("search", "q", query).url.RequestURI(); got != want {
			t.Errorf("%s leads to %s, want %s", query, got, want)
		}
	}

	s.key(s.at, &cofferv1.CreateKeyRequest{Name: "restricted", Roles: []string{"support"}, Budgets: []string{"OTHER"}})
	s.as(t, "restricted").send("search", "q", "school").has(t, "Nothing matches")
	for _, role := range []string{"marketing", "restricted"} {
		for _, query := range []string{"pi_open", "pi_short", "ANA@example.com"} {
			s.as(t, role).open("search?q="+url.QueryEscape(query)).omits(t, "order?id=", "payment?id=", "<h2>History")
		}
	}
}

func TestSearchFindsAnAddressInAnyCase(t *testing.T) {
	t.Parallel()
	s, b := openTill(t)
	_, err := s.hold("refused", 1, "ana@EXAMPLE.com", discount("coupon", 9_900))
	wantReason(t, ledger.InsufficientBudget, err)
	_, err = s.hold("badcode", 1, "ana@EXAMPLE.com", &cofferv1.CartBenefit{BenefitKey: "c", Code: "NOPE", CodeType: cofferv1.CodeType_CODE_TYPE_COUPON, AmountMinor: 1})
	wantReason(t, ledger.CodeRefused, err)
	s.must(s.hold("other", 1, "bo@example.com", discount("coupon", 100)))
	s.catchUp()

	for _, query := range []string{"ana@example.com", "ANA@example.COM", "email=Ana@example.com"} {
		p := b.send("search", "q", query)
		p.has(t, "order?id=basket", "order?id=short", "order?id=refused", "order?id=badcode")
		p.omits(t, "order?id=other")
	}
}

func TestErasureReachesTheAddressOfARefusedOrder(t *testing.T) {
	t.Parallel()
	for attribute, value := range map[string]string{"customer": "c-1", "email": "zq9x@example.com"} {
		w := newWorld(t)
		b := newBrowser(t, serve(t, w.node(t)))
		_, err := w.client(b.at, "").HoldOrder(t.Context(), &cofferv1.HoldOrderRequest{
			OrderId: "o-1", Revision: 1, TotalMinor: new(int64(5000)), Currency: "BRL", Ttl: durationpb.New(time.Hour),
			Attributes: map[string]string{"customer": "c-1", "email": "Zq9x@example.com"},
			Benefits:   []*cofferv1.CartBenefit{{BenefitKey: "coupon", Code: "NOPE", CodeType: cofferv1.CodeType_CODE_TYPE_COUPON, AmountMinor: 500}},
		})
		wantReason(t, ledger.CodeRefused, err)
		w.catchUp()
		b.send("search", "q", "zq9x@example.com").has(t, "No funds were held for this order.")

		records, err := w.client(b.at, "").ExportCustomer(t.Context(), &cofferv1.ExportCustomerRequest{Customer: value, Attribute: attribute})
		if !strings.Contains(fmt.Sprint(records), "Zq9x@example.com") {
			t.Errorf("the export by %s lacks the address: %v, %v", attribute, records, err)
		}

		w.must(w.client(b.at, "").EraseCustomer(t.Context(), &cofferv1.EraseCustomerRequest{
			ErasureId: "T-1", Customer: value, Attribute: attribute,
		}))
		w.Clock.Advance(time.Minute)
		w.must(w.Privacy.Advance(t.Context()))
		b.send("search", "q", "zq9x@example.com").has(t, "No orders match.")
	}
}

func TestRefundedOrderIsNotToBeShipped(t *testing.T) {
	t.Parallel()
	s, b := openTill(t)
	s.must(s.hold("edited", 1, "bo@example.com", discount("coupon", 100)))
	s.pay("edited", "pi_edited")
	s.addScarf("edited")

	p := b.fill(b.open("return?id=edited"), "extent", "Everything, with shipping", "reason", "cancelled")
	p.has(t, ">refund due<")
	p.omits(t, "Ship only")
}

func TestSearchFindsAnAddressWithAnEqualsSign(t *testing.T) {
	t.Parallel()
	s, b := openTill(t)
	s.must(s.hold("tagged", 1, "bo+shop=1@example.com", discount("coupon", 100)))
	s.catchUp()

	for _, query := range []string{"Bo+shop=1@example.com", "email=bo+shop=1@example.com"} {
		b.send("search", "q", query).has(t, "<span data-copy>tagged</span>")
	}
}
