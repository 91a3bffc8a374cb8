package console_test

import (
	"fmt"
	"html"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"

	cofferv1 "github.com/coffer-ledger/coffer/proto/gen/coffer/v1"
)

// follow opens the first link that has a text.
func (b *browser) follow(p *page, text string) *page {
	b.Helper()
	link := regexp.MustCompile(`<a [^>]*?href="([^"#]*)[^>]*>` + regexp.QuoteMeta(text) + `</a>`).FindStringSubmatch(p.body)
	if link == nil {
		b.Fatalf("no link says %q:\n%s", text, p.body)
	}
	return b.open(html.UnescapeString(link[1]))
}

// wantRows requires the IDs of the campaigns or orders that a list links to, in their order.
func (p *page) wantRows(t *testing.T, kind string, want ...string) {
	t.Helper()
	var got []string
	for _, link := range regexp.MustCompile(`<a href="`+kind+`\?id=([^"&]*)"`).FindAllStringSubmatch(p.body, -1) {
		got = append(got, link[1])
	}
	if !slices.Equal(got, want) {
		t.Errorf("the list has %q, want %q", got, want)
	}
}

func (p *page) wantFile(t *testing.T, name string) {
	t.Helper()
	if got := p.header.Get("Content-Disposition"); got != "attachment; filename="+name {
		t.Errorf("the download is %q, want %s", got, name)
	}
}

func (d desk) addCampaign(id, name string) {
	d.Helper()
	d.Clock.Advance(time.Second)
	d.must(d.api.CreateBudget(d.b.Context(), &cofferv1.CreateBudgetRequest{
		Budget: id, DisplayName: name, Currency: "BRL", Discount: &cofferv1.Discount{Percent: 10},
	}))
	d.must(d.api.FundBudget(d.b.Context(), &cofferv1.FundBudgetRequest{Budget: id, Currency: "BRL", AmountMinor: 100_000, IdempotencyKey: id}))
}

// sellOne pays for goods of 100.00, of which a campaign pays 10.00 unless its ID is empty.
func (d desk) sellOne(order, campaign string) {
	d.Helper()
	cart := &cofferv1.HoldCartRequest{
		OrderId: order, Currency: "BRL", Customer: "ann", Lines: []*cofferv1.CartLine{{LineId: "l", PriceMinor: new(int64(10_000))}},
		Attributes: map[string]string{"email": "<b>ann@example.com"},
	}
	if campaign != "" {
		cart.Discounts = []*cofferv1.CartDiscount{{Campaign: campaign, AmountMinor: 1000}}
	}

	held, err := d.api.HoldCart(d.b.Context(), cart)
	d.must(nil, err)
	d.must(d.api.CommitOrder(d.b.Context(), &cofferv1.CommitOrderRequest{
		OrderId: order, Revision: held.GetRevision(), PaymentId: order, Paid: true, AmountMinor: new(held.GetDueMinor()),
	}))
	d.Clock.Advance(time.Minute)
}

func TestCampaignsAreFilteredAndSorted(t *testing.T) {
	d := newDesk(t)
	d.addCampaign("A", "Winter <b>coats")
	d.addCampaign("B", "Spring")
	d.addCampaign("C", "winter boots")
	d.sellOne("o-1", "B")
	d.must(d.api.CloseBudget(t.Context(), &cofferv1.CloseBudgetRequest{Budget: "C", IdempotencyKey: "close"}))
	d.catchUp()

	d.b.open("budgets?name=WINTER").wantRows(t, "budget", "A", "C")
	d.b.open("budgets?name=winter&state=closed").wantRows(t, "budget", "C")
	d.b.open("budgets?sort=newest").wantRows(t, "budget", "C", "B", "A")
	d.b.open("budgets?sort=spent").wantRows(t, "budget", "B", "A", "C")
	d.b.open("budgets?name=%22%3E%3Cb%3E").has(t, "No campaigns match")
	d.b.open("budgets?name=%3Cb%3E&state=%3Cb%3E").escapes(t, "<b>")
	d.b.open("budgets").escapes(t, "<b>")

	file := d.b.open("download?list=budgets&name=spring")
	file.wantFile(t, "campaigns-spring-2026-03-01.csv")
	if rows := parseCSV(t, file.body); len(rows) != 2 || !strings.HasSuffix(strings.Join(rows[1], ","), "10% off,1,100.00") {
		t.Errorf("the file has %q", rows)
	}
}

func TestSortedCampaignsFillSeveralPages(t *testing.T) {
	d := newDesk(t)
	for i := range 52 {
		d.addCampaign(fmt.Sprintf("C%02d", i), "")
	}

	d.b.follow(d.b.open("budgets?sort=newest"), "Next page").wantRows(t, "budget", "C01", "C00")
}

func TestOrdersAreFilteredSortedAndDownloaded(t *testing.T) {
	d := newDesk(t)
	d.addCampaign("A", "")
	d.sellOne("march", "A")
	d.Clock.Advance(31 * 24 * time.Hour)
	d.sellOne("plain", "")
	d.sellOne("april", "A")
	d.catchUp()

	all := d.b.open("orders")
	all.wantRows(t, "order", "april", "plain", "march")
	d.b.follow(all, "last month").wantRows(t, "order", "march")
	d.b.follow(all, "today").wantRows(t, "order", "april", "plain")
	d.b.open("orders?sort=oldest").wantRows(t, "order", "march", "plain", "april")
	d.b.open("orders?sort=oldest&customer=ann&only=campaigns").wantRows(t, "order", "march", "april")

	// A total leads to the rows that it counts.
	d.b.follow(d.b.open("").part("Orders today", "</div>"), "1").wantRows(t, "order", "april")
	d.b.follow(d.b.open("budget?id=A").part("<dt>Orders", "</div>"), "2").wantRows(t, "order", "april", "march")

	file := d.b.open("download?list=orders&from=2026-03-01&to=2026-03-31&customer=ann")
	file.wantFile(t, "orders-2026-03-01-to-2026-03-31.csv")
	if rows := parseCSV(t, file.body); len(rows) != 2 || !strings.HasPrefix(strings.Join(rows[1], ","), "march,ann,<b>ann@example.com,BRL,100.00,10.00,") {
		t.Errorf("the file has %q", rows)
	}

	customer := d.b.open("customer?id=ann")
	customer.escapes(t, "<b>")
	customer.part("<h2>About", "</section>").has(t, "<b>ann@example.com", ">april<")
}

func TestOrdersPageFromTheOldest(t *testing.T) {
	d := newDesk(t)
	for _, order := range []string{"c", "a", "b"} {
		d.sellOne(order, "")
	}
	d.catchUp()

	for _, customer := range []string{"", "ann"} {
		var got []string
		for req := (&cofferv1.ListOrdersRequest{Customer: customer, OldestFirst: true, PageSize: 2}); len(got) == 0 || req.GetPageToken() != ""; {
			res, err := d.api.ListOrders(t.Context(), req)
			d.must(nil, err)
			for _, o := range res.GetOrders() {
				got = append(got, o.GetOrderId())
			}
			req.PageToken = res.GetNextPageToken()
		}

		if want := []string{"c", "a", "b"}; !slices.Equal(got, want) {
			t.Errorf("the pages of %q have %q, want %q", customer, got, want)
		}
	}
}

func TestTotalsOfferTheWalletsAttributes(t *testing.T) {
	d := newDesk(t)
	d.chargeTeam(t, map[string]string{"member": "ann"}, map[string]string{"member": "bob", "project": "x"})

	wallet := d.b.open("wallet?id=w")
	wallet.has(t, ">by project<")
	wallet.omits(t, ">by model<")

	d.b.follow(d.b.follow(wallet, "by member"), "bob").wantRows(t, "order", "b")
	d.b.open("download?list=totals&id=w&total_by=member&from=2026-02-01").wantFile(t, "totals-w-by-member-2026-02-01-to-2026-03-01.csv")
}

func TestBatchHasANameAndADate(t *testing.T) {
	d := newDesk(t)
	d.addCampaign("A", "")
	d.b.fill(d.b.open("add-codes?id=A"), "codes", "2", "batch_name", "News <b>letter")
	d.b.fill(d.b.open("add-codes?id=A"), "codes", "3")
	for range 4 {
		d.must(d.Coupons.Advance(t.Context(), tenant, 100))
	}

	campaign := d.b.open("budget?id=A")
	campaign.escapes(t, "<b>letter")

	batches := campaign.part("<th>Batch", "</table>")
	batches.has(t, "News <b>letter", "Single-use codes", "1 Mar 2026")
	batches.text().omits(t, "console-")
	d.b.follow(batches.part("News", "</table>"), "Download").wantFile(t, "codes-A-News-b-letter-2026-03-01.csv")
}

var linkOfTotal = regexp.MustCompile(`<dd><a [^>]*>([^<]*)</a>`)

// figures returns the page without the links of its totals.
func (p *page) figures() *page {
	plain := *p
	plain.body = linkOfTotal.ReplaceAllString(p.body, "<dd>$1")
	return &plain
}

// escapes fails the test unless the page shows a user's markup, and shows it only as text.
func (p *page) escapes(t *testing.T, markup string) {
	t.Helper()
	p.has(t, markup)
	if strings.Contains(p.body, markup) {
		t.Errorf("%s has %s as markup:\n%s", p.url, markup, p.body)
	}
}
