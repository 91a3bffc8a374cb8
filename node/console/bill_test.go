package console_test

import (
	"context"
	"html"
	"net/url"
	"regexp"
	"strings"
	"testing"
	"time"

	"google.golang.org/protobuf/types/known/durationpb"
	"google.golang.org/protobuf/types/known/timestamppb"

	cofferv1 "github.com/coffer-ledger/coffer/proto/gen/coffer/v1"
)

const sofaPage = "order?id=sofa"

// holdSofa holds Ana's cart of 1,000.00.
func (s *till) holdSofa(order string) {
	s.must(s.api.HoldOrder(context.Background(), &cofferv1.HoldOrderRequest{
		OrderId: order, Revision: 1, Currency: "BRL", Attributes: anasAttributes(), Ttl: durationpb.New(time.Hour),
		Lines: []*cofferv1.PricedLine{{LineId: "sofa", PriceMinor: new(int64(100_000))}},
	}))
}

func (s *till) sellSofa() {
	s.holdSofa("sofa")
	s.payTotal("sofa", "pi_sofa", 100_000)
	s.catchUp()
}

// sellWithCodes sells the order "coded" of 100.00 for the code TEN, a gift card of 50.00 and a payment of 40.00.
func (s *till) sellWithCodes() (card string) {
	ctx := context.Background()
	s.must(s.api.CreateCode(ctx, &cofferv1.CreateCodeRequest{Budget: "AUTUMN", Code: "TEN", Terms: &cofferv1.CodeTerms{Payload: `{"percent":10}`}}))
	sold, err := s.api.SellGiftCard(ctx, &cofferv1.SellGiftCardRequest{Wallet: "gift-1", AmountMinor: 5000, Currency: "BRL", IdempotencyKey: "card"})
	s.must(nil, err)

	card = sold.GetCode()
	s.must(s.api.HoldCart(ctx, &cofferv1.HoldCartRequest{
		OrderId: "coded", Customer: "c-55", Currency: "BRL", Codes: []string{"TEN", card},
		Lines: []*cofferv1.CartLine{{LineId: "shoes", PriceMinor: new(int64(6000))}, {LineId: "socks", Quantity: 2, PriceMinor: new(int64(4000))}},
	}))
	s.must(s.api.CommitOrder(ctx, &cofferv1.CommitOrderRequest{
		OrderId: "coded", Revision: 1, PaymentId: "pi_coded", Paid: true, AmountMinor: new(int64(4000)),
	}))
	return card
}

// part returns what the page has between two texts.
func (p *page) part(from, to string) *page {
	part := *p
	_, part.body, _ = strings.Cut(html.UnescapeString(p.body), from)
	part.body, _, _ = strings.Cut(part.body, to)
	return &part
}

func (p *page) unfolded() *page { return p.part("<main", `<details class="technical"`) }

func subtotal(amount string) string { return `with any tax</span><td class="num">` + amount }

var markup = regexp.MustCompile(`(\s|<[^>]*>)+`)

// text returns the page without its markup.
func (p *page) text() *page {
	text := *p
	text.body = markup.ReplaceAllString(p.body, " ")
	return &text
}

func (p *page) isAt(t *testing.T, want string) {
	t.Helper()
	if got := p.url.RequestURI(); got != "/"+want {
		t.Errorf("the page is %s, want /%s", got, want)
	}
}

func TestOrderWithoutABenefitIsFound(t *testing.T) {
	t.Parallel()
	s, b := openTill(t)
	s.sellSofa()
	s.must(s.api.RefundOrder(t.Context(), &cofferv1.RefundOrderRequest{OrderId: "sofa", RefundId: "re_sofa", GoodwillMinor: 100}))

	for _, query := range []string{"sofa", "pi_sofa", "re_sofa"} {
		b.send("search", "q", query).isAt(t, sofaPage)
	}
	b.send("search", "q", anasMail).has(t, sofaPage, "customer?id="+ana)
	b.open(sofaPage).has(t, "customer?id="+ana)
	b.open("store-credit?order=sofa").has(t, `value="`+ana+`"`)

	s.holdSofa("unpaid")
	s.catchUp()
	b.send("search", "q", ana).has(t, sofaPage, "999.00", "order?id=unpaid")
	b.open("orders?with=email%3D"+anasMail).has(t, sofaPage, "order?id=unpaid")
}

func TestErasureReachesTheReasonsOfAnOrder(t *testing.T) {
	t.Parallel()
	s, b := openTill(t)
	s.sellSofa()

	b.fill(b.open("return?id=sofa"), "goodwill", "30", "reason", anasStreet).has(t, "The goodwill was recorded.")
	b.fill(b.open("payout?id=sofa"), "payment", "pi_sofa", "amount", "10", "refund", "re_1", "reason", anasStreet).has(t, "The payout was recorded.")
	b.fill(b.open("store-credit?order=sofa"), "id", "card-1", "reason", anasStreet).has(t, "The store credit was given.")

	s.eraseAna()
	s.expectNoMarker()
	s.Audit()
}

func TestHistorySaysWhoGaveGoodwill(t *testing.T) {
	t.Parallel()
	s, b := openTill(t)
	s.sellSofa()
	s.Clock.Advance(time.Hour)
	given := s.Now().UTC().Format(time.TimeOnly)

	p := b.fill(b.open("return?id=sofa"), "goodwill", "900", "reason", "torn cover")
	p.unfolded().part(given, "<li>").has(t, "Goodwill of 900.00 BRL was recorded.", "by support", "torn cover")

	explained, err := s.api.ExplainOrder(t.Context(), "sofa", "")
	s.must(nil, err)
	s.Clock.Advance(time.Hour)
	s.must(s.api.RefundOrder(t.Context(), &cofferv1.RefundOrderRequest{
		OrderId: "sofa", RefundId: explained.GetHistory()[1].GetRefundId(), Undo: true, Reason: "wrong order",
	}))

	p = b.open(sofaPage).unfolded()
	p.part(given, "<li>").has(t, "Goodwill of 900.00 BRL was recorded.", "by support", "torn cover")
	p.part("was undone.", "</ol>").has(t, "by operator", "wrong order")
}

func TestHistorySaysWhoAskedForApprovedGoodwill(t *testing.T) {
	t.Parallel()
	s, b := openTill(t)
	s.sellSofa()
	s.key(s.at, &cofferv1.CreateKeyRequest{Name: "trainee", Roles: []string{"proposer"}})

	trainee := s.as(t, "trainee")
	trainee.fill(trainee.open("return?id=sofa"), "goodwill", "900", "reason", "torn cover")
	b.open(sofaPage).unfolded().has(t, waitingNotice, "Give goodwill on order sofa</a>, 900.00 BRL", "requested approval of goodwill", "approval?id=")

	request := b.open("approvals").part(`href="approval?id=`, `"`).body
	approver := s.as(t, "approver")
	approver.fill(approver.open("approve?seen=1&id="+request)).has(t, "You approved the request.")

	p := b.open(sofaPage).unfolded()
	p.part("Goodwill of 900.00 BRL was recorded.", "<li>").has(t, "trainee", "torn cover")
	p.has(t, "Approver approved")
	p.omits(t, waitingNotice)
}

func TestPricedOrderOffersOnlyReturn(t *testing.T) {
	t.Parallel()
	s, b := openTill(t)
	s.sellLined()
	b.open(linedPage).omits(t, "Refund…")

	p := b.send("show?view=refund", "id", "lined", "benefit", "coupon", "attempt", "1", "amount", "1", "reason", "torn")
	p.has(t, "changes only as a whole", ">Preview<")

	token := b.open("zone").field("form")
	b.send("refund?id=lined&benefit=coupon&attempt=1", "form", token, "amount", "1", "reason", "torn").has(t, "changes only as a whole")
	s.wantRefunded("AUTUMN", 0)
}

func TestReceiptSaysWhereTheRefundIs(t *testing.T) {
	t.Parallel()
	s, b := openTill(t)
	card := s.sellWithCodes()

	p := b.open("order?id=coded")
	p.omits(t, card, `id="refund"`)
	p.has(t, "6.00 BRL of code TEN")
	p.unfolded().has(t, "Code TEN", card[len(card)-4:], "The customer paid.")
	p.unfolded().omits(t, "Reserved", "ledger")

	p = b.perform("order?id=coded", "return", sockUnits, "2").part(`id="refund"`, "</section>")
	p.has(t, "16.00 BRL</b> is still owed", "20.00 BRL</b> went back to gift card")
	p.omits(t, "TEN")

	p = b.perform("order?id=coded", "payout", "payment", "pi_coded", "refund", "re_1").part(`id="refund"`, "</section>")
	p.has(t, "16.00 BRL</b> went back on payment pi_coded", "Nothing more is owed.")
}

func TestReceiptAddsUp(t *testing.T) {
	t.Parallel()
	s, b := openTill(t)
	card := s.sellWithCodes()
	name := "Gift card …" + card[len(card)-4:]

	p := b.open("order?id=coded").unfolded()
	p.part(`<dl class="figures`, "</dl>").text().has(t, "Paid 40.00 BRL and 50.00 by gift card or credit")
	p.text().has(t, "Ready to ship.",
		"1 × shoes 60.00 2 × socks 40.00 Subtotal with any tax 100.00 Code TEN from AUTUMN -10.00 "+name+" -50.00 Total to pay 40.00 Payment pi_coded 40.00")
	p.omits(t, "revision", "<dt>Total")

	// One sock of 20.00 returns 2.00 to the campaign and 10.00 to the card. Of the other 8.00, 3.00 are paid out.
	b.perform("order?id=coded", "return", sockUnits, "1")
	p = b.perform("order?id=coded", "payout", "payment", "pi_coded", "amount", "3", "refund", "re_1").unfolded()
	p.text().has(t, "1 × socks 20.00 1 × socks returned; the customer's share was 18.00 – Subtotal with any tax 80.00 Code TEN from AUTUMN after 2.00 went back -8.00 "+name+" after 10.00 went back -40.00",
		"Total to pay 32.00 Payment pi_coded partly returned 40.00 Refunded in money -3.00 Owed to the customer 5.00")
	p.has(t, `class="button main" href="payout?id=coded"`)
}

func TestReceiptShowsTax(t *testing.T) {
	t.Parallel()
	s, b := openTill(t)
	card := s.sellWithCodes()
	b.perform("order?id=coded", "return", sockUnits, "2") // the card has 20.00 again

	s.must(s.api.HoldCart(t.Context(), &cofferv1.HoldCartRequest{
		OrderId: "taxed", Currency: "BRL", Codes: []string{"TEN", card},
		Lines: []*cofferv1.CartLine{{LineId: "shoes", Quantity: 2, PriceMinor: new(int64(8000)), TaxPercent: 10}},
	}))
	s.must(s.api.CommitOrder(t.Context(), &cofferv1.CommitOrderRequest{
		OrderId: "taxed", Revision: 1, PaymentId: "pi_taxed", Paid: true, AmountMinor: new(int64(5920)),
	}))

	b.open("order?id=taxed").unfolded().text().has(t,
		"2 × shoes 80.00 Subtotal before tax 80.00 Code TEN from AUTUMN -8.00 Tax 7.20 Gift card", "-20.00 Total to pay 59.20")
	b.perform("order?id=taxed", "return", shoeUnits, "1").unfolded().text().has(t,
		"1 × shoes 40.00", "Subtotal before tax 40.00", "-4.00 Tax 3.60", "Total to pay 29.60")
}

func TestRefundIsDueUntilItIsPaidOut(t *testing.T) {
	t.Parallel()
	s, b := openTill(t)
	s.sellWithCodes()
	const path = "order?id=coded"

	want := func(state, figures string) {
		t.Helper()
		p := b.open(path).unfolded()
		p.part("<h1>", "</div>").has(t, ">"+state+"<")
		p.text().has(t, "Paid 40.00 BRL and 50.00 by gift card or credit "+figures)
		p.omits(t, "Ready to ship", "to pay out")
		b.open("orders").part(path, "<tr>").has(t, ">"+state+"<")
	}

	b.perform(path, "return", sockUnits, "2")
	want("refund due", "Refunded 20.00 BRL to gift card or credit Owed 16.00")
	b.perform(path, "payout", "payment", "pi_coded", "refund", "re_1")
	want("partly refunded", "Refunded 36.00 BRL of which 20.00 to gift card or credit Receipt")

	b.perform(path, "return", "extent", "Everything, with shipping")
	want("refund due", "Refunded 66.00 BRL of which 50.00 to gift card or credit Owed 24.00")
	b.perform(path, "payout", "payment", "pi_coded", "refund", "re_2")
	want("refunded", "Refunded 90.00 BRL of which 50.00 to gift card or credit Receipt")
}

func TestReceiptNamesWhatIsNoLine(t *testing.T) {
	t.Parallel()
	s := openInvoiceTill(t)
	s.sellOnCredit()
	b := s.as(t, "support")
	b.open(invoicePage).text().has(t, "Coupon from AUTUMN -10.00 Total to pay 90.00 To collect by 14 March 90.00")

	s.holdInvoice(2)
	b.open(invoicePage).text().has(t, "Ship only revision 1", "1 × b 40.00 Unpaid edit 20.00 Subtotal with any tax 120.00")
}

func TestListsOfOrdersNameGuests(t *testing.T) {
	t.Parallel()
	s, b := openTill(t)
	const guest = "<i>bo</i>@example.com"
	for _, id := range []string{"owes", "unpaid"} {
		s.must(s.api.HoldOrder(t.Context(), &cofferv1.HoldOrderRequest{
			OrderId: id, Revision: 1, Currency: "BRL", Attributes: map[string]string{"email": guest},
			Lines: []*cofferv1.PricedLine{{LineId: "<i>sofa</i>", PriceMinor: new(int64(1000))}},
		}))
	}
	s.payTotal("owes", "pi_1", 1000)
	s.must(s.api.RefundOrder(t.Context(), &cofferv1.RefundOrderRequest{OrderId: "owes", RefundId: "r", GoodwillMinor: 100}))
	s.must(s.api.CommitOrder(t.Context(), &cofferv1.CommitOrderRequest{
		OrderId: "unpaid", Revision: 1, AmountMinor: new(int64), CollectByTime: timestamppb.New(s.Now().Add(time.Hour)),
	}))

	for _, path := range []string{"orders", "owing", "to-collect", "order?id=owes"} {
		p := b.open(path)
		p.has(t, guest)
		if strings.Contains(p.body, "<i>") {
			t.Errorf("%s has a user's text as markup", path)
		}
	}
}

func TestOrdersListsThePaidOrders(t *testing.T) {
	t.Parallel()
	s, _ := openTill(t)
	s.sellLined()
	s.returnSock()
	first := s.Now().Format(time.DateOnly)
	s.Clock.Advance(48 * time.Hour)
	s.sellSofa()
	b := s.as(t, "support")

	b.open("orders").part(linedPage, "<tr>").has(t, "c-55", "80.00", `"Discounts">8.00`, `"Owed">8.00`, ">refund due<")
	for query, want := range map[string][2]string{
		"customer=" + ana: {sofaPage, linedPage}, "to=" + first: {linedPage, sofaPage}, "budget=AUTUMN": {linedPage, sofaPage},
	} {
		p := b.open("orders?" + query)
		p.has(t, want[0])
		p.omits(t, want[1])
	}

	s.as(t, "operator").open("orders?to="+first).has(t, "export?dataset=all-sales&to="+first)
	b.open("orders?tab=benefits").has(t, "Only orders paid by AUTUMN")
	b.open("payments?state=succeeded").unfolded().has(t, "only the payments that your shop has registered", `href="orders`)
}

func TestWaitingRepairShowsItsCase(t *testing.T) {
	t.Parallel()
	s, _ := openTill(t)
	s.key(s.at, &cofferv1.CreateKeyRequest{Name: "finance", Roles: []string{"finance"}})
	finance, approver := s.as(t, "finance"), s.as(t, "approver")
	id := s.loseCommit()
	request := finance.fill(finance.open("repair-case?id=" + id)).url.Query().Get("id")

	for _, path := range []string{"approvals", "approval?id=" + request, "approve?seen=1&id=" + request} {
		p := approver.open(path)
		p.has(t, "Record that 95.00 BRL was paid", "a bank debit can still fail")
		p.omits(t, "Reclaim", "differs from")
	}
	finance.open(pricedPage).unfolded().has(t, "approval of a repair that records a payment<")
	approver.open("approvals").has(t, "case?id="+id, "moved by the repair")
	approver.open("approval?id="+request).has(t, "case?id="+id)
	finance.open("approval?id="+request).has(t, "requires the role <b>approver")

	withoutCase := s.as(t, "support").open("approval?id=" + request)
	withoutCase.has(t, "Record a payment for order priced")
	withoutCase.omits(t, "<dt>Amount")

	finance.fill(finance.open("repair-case?id="+id), "revision", "1")
	approver.open("approval?id="+request).has(t, "differs from")
}

// loseCommit books a payment of 95.00 for revision 2 of "priced", and returns the escaped ID of the case.
func (s *till) loseCommit() string {
	ctx := context.Background()
	s.holdPriced(1, 14000)
	s.holdPriced(2, 14500)

	row := &cofferv1.StatementBooking{PaymentId: "pi_1", OrderId: "priced", AmountMinor: 9500, Currency: "BRL", Date: s.Now().Format(time.DateOnly)}
	s.must(s.api.BookStatement(ctx, &cofferv1.BookStatementRequest{Channel: "bank", Bookings: []*cofferv1.StatementBooking{row}}))

	open, err := s.api.ListCases(ctx, &cofferv1.ListCasesRequest{OrderId: "priced"})
	s.must(nil, err)
	return url.QueryEscape(open.GetCases()[0].GetCaseId())
}

func TestCaseNamesItsOrder(t *testing.T) {
	t.Parallel()
	s, _ := openTill(t)
	s.holdPriced(1, 8000)
	s.payPriced("pi_1", 2000)
	b := s.as(t, "operator")

	list := b.open("cases?order=priced")
	for _, p := range []*page{list, b.open("case?id=" + list.part(`href="case?id=`, `"`).body)} {
		p.unfolded().has(t, `href="order?id=priced">Order priced`)
		p.unfolded().omits(t, "$")
	}
}
