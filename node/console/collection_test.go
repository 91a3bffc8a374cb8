package console_test

import (
	"context"
	"html"
	"net/http"
	"regexp"
	"strings"
	"testing"
	"time"

	"github.com/chromedp/chromedp"
	"google.golang.org/protobuf/types/known/durationpb"
	"google.golang.org/protobuf/types/known/timestamppb"

	cofferv1 "github.com/coffer-ledger/coffer/proto/gen/coffer/v1"
	"github.com/coffer-ledger/coffer/rpc/server/access"
)

const (
	invoicePage = "order?id=invoice"
	shipAndWait = "Ship, and collect 90.00 BRL by 14 March."
)

// holdInvoice holds a of 60.00 and b of 40.00 with a coupon of 10.00. A later revision adds c of 20.00.
func (s *till) holdInvoice(revision uint64) {
	lines := []*cofferv1.PricedLine{{LineId: "a", PriceMinor: new(int64(6000))}, {LineId: "b", PriceMinor: new(int64(4000))}}
	if revision > 1 {
		lines = append(lines, &cofferv1.PricedLine{LineId: "c", PriceMinor: new(int64(2000))})
	}

	s.must(s.api.HoldOrder(context.Background(), &cofferv1.HoldOrderRequest{
		OrderId: "invoice", Revision: revision, Currency: "BRL", Ttl: durationpb.New(time.Hour),
		Attributes: map[string]string{"customer": "c-90"}, Lines: lines, Benefits: []*cofferv1.CartBenefit{discount("coupon", 1000)},
	}))
}

// sellOnCredit leaves 90.00 to collect by the end of 14 March.
func (s *till) sellOnCredit() {
	s.holdInvoice(1)
	s.must(s.api.CommitOrder(context.Background(), &cofferv1.CommitOrderRequest{
		OrderId: "invoice", Revision: 1, AmountMinor: new(int64), CollectByTime: timestamppb.New(time.Date(2026, 3, 14, 23, 59, 59, 0, time.UTC)),
	}))
	s.catchUp()
}

func (s *till) collect(payment string, amount int64) {
	s.must(s.api.CommitOrder(context.Background(), &cofferv1.CommitOrderRequest{
		OrderId: "invoice", Revision: 1, Paid: true, PaymentId: payment, AmountMinor: &amount,
	}))
}

// missDate lets 20 days pass.
func (s *till) missDate() {
	s.Clock.Advance(20 * 24 * time.Hour)
	s.must(nil, s.facts.Settle(context.Background(), tenant, "invoice"))
}

func openInvoiceTill(t *testing.T) *till {
	w := newWorld(t, access.Operator, access.Support, access.Finance)
	return newTill(w, serve(t, w.node(t)))
}

var overdueCaseLink = regexp.MustCompile(`href="(case\?id=COLLECTION_OVERDUE[^"]*)"`)

func (b *browser) overdueCase() string {
	b.Helper()
	link := overdueCaseLink.FindStringSubmatch(b.open(invoicePage).body)
	if link == nil {
		b.Fatal("the order links to no overdue case")
	}
	return html.UnescapeString(link[1])
}

func TestOrderThatAwaitsMoneyIsNotCalledPaid(t *testing.T) {
	t.Parallel()
	s := openInvoiceTill(t)
	s.sellOnCredit()
	s.Clock.Advance(80 * time.Hour)

	for _, role := range []string{"support", "finance"} {
		b := s.as(t, role)

		p := b.open(invoicePage)
		p.has(t, shipAndWait, ">to collect<", "To collect</dt><dd>90.00", "The order was placed, with its money to be collected later.")
		p.omits(t, "Do not ship", "nothing is left to do", ">paid<", "customer paid", "<dt>Due", "<h2>Payments", "is pending", `href="collect`)

		b.open("to-collect").has(t, invoicePage, "90.00 BRL", "customer?id=c-90", `"By">14 March<`, `"Age">3 days`)
		b.open("owing").omits(t, invoicePage)
		for _, list := range []string{"orders?customer=c-90", "customer?id=c-90"} {
			row := b.open(list).part(`href="`+invoicePage, "</tbody>")
			row.has(t, `>to collect</span> <span class="dim">90.00<`)
			row.omits(t, "paid", "Paid")
		}

		for _, form := range []string{"collect?id=invoice", "collect-by?id=invoice", "write-off?id=any"} {
			if status := b.open(form).status; status != http.StatusForbidden {
				t.Errorf("%s opens %s with status %d", role, form, status)
			}
		}
	}

	operator := s.as(t, "operator")
	operator.open("cases?order=invoice").omits(t, "case?id=")
	operator.open("").part(`id="review"`, "</section>").omits(t, "overdue", "collect")

	// The end of the day in UTC is not the end of the user's day.
	operator.fill(operator.open("zone"), "zone", "America/Sao_Paulo")
	operator.open(invoicePage).has(t, "by 14 March, 20:59.")

	s.holdInvoice(2)
	operator.open(invoicePage).has(t, "Ship only revision 1, and collect 90.00 BRL", "Due</dt><dd>110.00")
}

func TestRecordCollections(t *testing.T) {
	t.Parallel()
	s := openInvoiceTill(t)
	s.sellOnCredit()
	b := s.as(t, "operator")

	form := b.open("collect?id=invoice")
	form.has(t, `value="90.00"`)
	b.preview(form).has(t, "Enter a payment ID")
	b.preview(form, "payment", "r-1", "amount", "0").has(t, "The amount is 0")

	first := b.preview(form, "payment", "r-1", "amount", "50")
	first.has(t, changeRow("To collect", "90.00", "40.00"))
	first.omits(t, `role="note"`)
	for _, outcome := range []string{"The collection was recorded.", "already has this payment ID, so nothing was added."} {
		b.fill(first).has(t, outcome, "Ship, and collect 40.00 BRL by 14 March.")
	}

	b.preview(form, "payment", "r-1", "amount", "40").has(t, "do not add up", changeRow("To collect", "40.00", "40.00"))
	b.preview(form, "payment", "r-2", "amount", "45").has(t, "more than the 40.00 BRL to collect", "overpaid by 5.00 BRL")

	last := b.preview(form, "payment", "r-2", "amount", "40")
	for range 2 {
		p := b.fill(last)
		p.has(t, ">paid<", "nothing is left to do", "r-1", "r-2", "with its money to be collected later")
		p.omits(t, "<dt>To collect", `href="collect`, "without an ID")
	}
	b.open("to-collect").has(t, "No order has money to collect.")
}

func TestNoCollectionBuysAnUnpaidCart(t *testing.T) {
	t.Parallel()
	s := openInvoiceTill(t)
	s.holdInvoice(1)
	b := s.as(t, "operator")

	b.open(invoicePage).omits(t, `href="collect`)
	b.open("collect?id=invoice").has(t, "has nothing to collect")
	b.open("collect-by?id=invoice").has(t, "has nothing to collect")
}

func TestOverdueCollectionIsExtendedAndWrittenOff(t *testing.T) {
	t.Parallel()
	s := openInvoiceTill(t)
	s.sellOnCredit()
	s.collect("r-1", 8500)
	s.missDate()

	finance := s.as(t, "finance")
	p := finance.open(finance.overdueCase()).unfolded()
	p.has(t, "What an operator can do", "record the collection", "extend the date", "writes the amount off")
	p.omits(t, `class="button`, "coffer order commit", "commit what")

	b := s.as(t, "operator")
	p = b.open(invoicePage)
	p.has(t, "Ship, and collect 5.00 BRL by 14 March.", "That date has passed.", "Payment is overdue")
	p.omits(t, "Do not ship", "coffer order commit")
	b.open("to-collect").has(t, ">overdue<")
	b.open("orders?customer=c-90").has(t, ">overdue<")

	form := b.open("collect-by?id=invoice")
	for day, want := range map[string]string{
		"": "Enter the last day", "2026-03-13": "Enter a day after 14 March", "2026-03-14": "would leave the order as it is",
		"2026-03-15": "will be overdue", "2028-01-01": "is too late",
	} {
		b.preview(form, "until", day).has(t, want)
	}

	b.perform(b.overdueCase(), "collect-by", "until", "2026-03-31").has(t, "Ship, and collect 5.00 BRL by 31 March.")
	b.open("to-collect").omits(t, ">overdue<")
	b.open(invoicePage).omits(t, "Open case")

	s.missDate()
	b = s.as(t, "operator")
	b.perform(b.overdueCase(), "collect", "payment", "r-2", "amount", "2")

	writeOff := b.open(strings.Replace(b.overdueCase(), "case", "write-off", 1))
	writeOff.has(t, "Write off 3.00 BRL")
	for range 2 {
		p = b.fill(writeOff, "reason", "too small")
		p.has(t, "The amount was written off.", subtotal("100.00"), `Written off<td class="num">-3.00`, "3.00 BRL were written off.", ">written off<")
		p.omits(t, "<dt>To collect", "Open case")
	}

	s.catchUp()
	b.open("to-collect").omits(t, invoicePage)
	b.open("orders?customer=c-90").part("<tbody>", "</tbody>").omits(t, "to collect")
	b.open("orders?customer=c-90").part("<tbody>", "</tbody>").has(t, "written off")
}

func TestRefusedParcelOwesNothing(t *testing.T) {
	t.Parallel()
	s := openInvoiceTill(t)
	s.sellOnCredit()
	b := s.as(t, "support")

	preview := b.preview(b.open("return?id=invoice"), "extent", "Everything, with shipping", "reason", "refused")
	preview.has(t, changeRow("Owed to the customer", "0.00", "0.00"), changeRow("To collect", "90.00", "0.00"))
	preview.omits(t, "until you refund", "Due from the customer")

	p := b.fill(preview)
	p.has(t, "Nothing more is owed.", ">returned<")
	b.open("orders?customer=c-90").part("<tbody>", "</tbody>").has(t, ">returned<")
	p.omits(t, "still owed", "went back on payment", "BRL in money", "Do not ship", "Ship, and collect")
}

func TestUnderpaidOrderGetsADate(t *testing.T) {
	t.Parallel()
	s := openInvoiceTill(t)
	s.holdInvoice(1)
	s.collect("cash", 0)
	b := s.as(t, "operator")

	p := b.open(invoicePage)
	p.has(t, ">underpaid<", "Collect later…")
	p.omits(t, "refund the order")

	preview := b.preview(b.open("collect-by?id=invoice"), "until", "2026-03-14")
	preview.has(t, changeRow("To collect", "0.00", "90.00"), "underpaid by 90.00 BRL", "<b>14 March")
	for range 2 {
		p = b.fill(preview)
		p.has(t, shipAndWait)
		p.omits(t, "Open case", "customer paid")
	}
}

func TestChargebackIsNotMoneyToCollect(t *testing.T) {
	t.Parallel()
	s := openInvoiceTill(t)
	s.sellOnCredit()
	s.collect("r-1", 9000)
	s.must(s.api.ReversePayment(t.Context(), &cofferv1.ReversePaymentRequest{
		OrderId: "invoice", PaymentId: "r-1", ReversalId: "back", Wallets: cofferv1.ReversalWallets_REVERSAL_WALLETS_KEEP,
	}))
	b := s.as(t, "operator")

	p := b.open(invoicePage)
	p.has(t, ">underpaid<", "90.00 BRL too little")
	p.omits(t, "refund the order", `href="collect-by`, "<dt>To collect")
	b.preview(b.open("collect-by?id=invoice"), "until", "2026-03-31").has(t, "has nothing to collect")

	// The customer pays again.
	p.has(t, `href="collect?`, "Nothing more is owed to the customer.")
	form := b.open("collect?id=invoice")
	form.has(t, `value="90.00"`)

	again := b.preview(form, "payment", "r-2", "amount", "90")
	again.omits(t, `role="note"`)
	b.fill(again).has(t, ">paid<")
}

// collectAnInvoice follows an invoice through an instalment, a missed date and a write-off.
func collectAnInvoice(t *testing.T, ctx context.Context) { //nolint:revive // t comes first in tests
	s := openInvoiceTill(t)
	s.sellOnCredit()
	u := &user{T: t, ctx: ctx, w: s.world, at: s.at}
	openInvoice := func() {
		do(t, ctx, chromedp.EmulateViewport(1280, 900), chromedp.Navigate(u.at+"/login"))
		u.login("operator")

		// The tabs share their cookies.
		u.leave(navigate(u.at + "/zone"))
		u.fill("Time zone", "UTC")
		u.click("Save")

		u.click("Orders")
		u.looksRight("orders-with-invoice")
		u.click("to collect")
		u.looksRight("to-collect")
		u.click("invoice")
	}

	openInvoice()
	u.sees(shipAndWait)
	u.looksRight("invoice")
	u.click("Record collection…")
	u.fill("Amount in BRL", "85", "Payment ID", "receipt-1")
	u.click("Preview")
	u.looksRight("collection")
	u.click("Record collection")
	u.click("Extend date…")
	u.fill("Last day to collect", "2026-03-16")
	u.click("Preview")
	u.click("Save date")
	u.sees("Ship, and collect 5.00 BRL by 16 March.")

	s.missDate()
	openInvoice()
	u.looksRight("overdue-invoice")
	u.click("Payment is overdue")
	u.looksRight("overdue-case")
	u.submit("Write off…", nil, "Write off 5.00 BRL")
	u.sees("The amount was written off.", "5.00 BRL were written off.", "85.00")
	s.Audit()
}
