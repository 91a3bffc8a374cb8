package console_test

import (
	"net/http"
	"regexp"
	"slices"
	"testing"
	"time"

	"google.golang.org/protobuf/types/known/durationpb"

	"github.com/coffer-ledger/coffer/ledger"
	"github.com/coffer-ledger/coffer/ledger/store/coupons"
	"github.com/coffer-ledger/coffer/ledger/store/db"
	"github.com/coffer-ledger/coffer/ledger/store/storetest"
	cofferv1 "github.com/coffer-ledger/coffer/proto/gen/coffer/v1"
)

func (p *page) history() *page { return p.part("<h2>History</h2>", "</section>").text() }

func (p *page) receipt() *page { return p.part(`id="receipt"`, "</section>").text() }

func TestHistoryHasCollectionsDatesAndWriteOffs(t *testing.T) {
	t.Parallel()
	s := openInvoiceTill(t)
	s.sellOnCredit()
	b := s.as(t, "operator")

	s.Clock.Advance(time.Hour)
	collected := s.Now().UTC().Format(time.TimeOnly)
	b.perform(invoicePage, "collect", "payment", "<i>r-1", "amount", "50")
	s.Clock.Advance(time.Hour)
	b.perform(invoicePage, "collect-by", "until", "2026-03-15")

	s.missDate()
	b = s.as(t, "operator")
	p := b.perform(b.overdueCase(), "write-off", "reason", "bankrupt")
	wantNoMarkup(t, p)

	p.part("<h2>History</h2>", "</section>").part(collected, "<li>").has(t, "A payment of 50.00 BRL was recorded as <i>r-1.", "by operator")
	p.part("The date to collect was moved from", "<li>").has(t, "14 Mar", "15 Mar", "by operator")
	p.history().has(t, "40.00 BRL were written off. by operator")
	p.receipt().has(t, "a 60.00", "b 40.00", "Written off -40.00", "Total to pay 50.00")
}

func TestMistakenCollectionIsUndone(t *testing.T) {
	t.Parallel()
	s := openInvoiceTill(t)
	s.sellOnCredit()
	s.collect("<i>r-1", 9000)

	const form = "undo-collection?id=invoice&payment=%3Ci%3Er-1"
	support := s.as(t, "support")
	support.open(invoicePage).omits(t, "undo-collection")
	if status := support.open(form).status; status != http.StatusForbidden {
		t.Errorf("support opens the form with status %d", status)
	}

	b := s.as(t, "operator")
	b.open(invoicePage).has(t, "undo-collection?")
	preview := b.preview(b.open(form), "reason", "wrong <i>order")
	preview.has(t, changeRow("To collect", "0.00", "90.00"))
	wantNoMarkup(t, preview)

	for range 2 {
		p := b.fill(preview)
		p.has(t, "The collection is undone.", shipAndWait)
		p.unfolded().omits(t, "underpaid", "Refunded", "went back", "undo-collection?")
		p.part("<h2>History</h2>", "</section>").has(t, "The collection <i>r-1 of 90.00 BRL was undone.", "by operator", "wrong <i>order")
		wantNoMarkup(t, p)
	}

	b.open(form).has(t, "This is undone already.")
	b.preview(b.open("collect?id=invoice"), "payment", "<i>r-1", "amount", "90").has(t, "Enter a new payment ID.")
	b.perform(invoicePage, "collect", "payment", "r-2", "amount", "90").has(t, ">paid<", "Paid</dt><dd>90.00")
	s.Audit()
}

func TestReceiptKeepsItsPrices(t *testing.T) {
	t.Parallel()
	s, b := openTill(t)

	// A sock costs 20.00, less 2.00 of the coupon, plus a tax of 1.44.
	s.must(s.api.HoldOrder(t.Context(), &cofferv1.HoldOrderRequest{
		OrderId: "taxed", Revision: 1, Currency: "BRL", Ttl: durationpb.New(time.Hour), Benefits: []*cofferv1.CartBenefit{discount("coupon", 400)},
		Lines: []*cofferv1.PricedLine{{LineId: "socks", Quantity: 2, PriceMinor: new(int64(4288)), TaxMinor: 288}},
	}))
	s.payTotal("taxed", "pi", 3888)

	p := b.fill(b.open("return?id=taxed"), sockUnits, "1", "reason", "torn")
	p.receipt().has(t, "1 × socks 20.00", "the customer's share was 19.44")
	p.history().has(t, "A return of 1 × socks for 19.44 BRL was recorded.")
	p.unfolded().omits(t, "21.44")

	p = b.fill(b.open("return?id=taxed"), "goodwill", "5", "reason", "late")
	p.receipt().has(t, "1 × socks 20.00", "Subtotal before tax 20.00", "Tax 1.44", "Goodwill -5.00", "Total to pay 14.44")

	p = b.fill(b.open("return?id=taxed"), sockUnits, "1", "reason", "torn too")
	p.receipt().has(t, "share was 14.44", "Goodwill -5.00", "Already counted in returns or edits 5.00", "Total to pay 0.00")
}

func TestCardHistorySaysWhoDidWhat(t *testing.T) {
	t.Parallel()
	s := openInvoiceTill(t)
	sold, err := s.api.SellGiftCard(t.Context(), &cofferv1.SellGiftCardRequest{Wallet: "gift", IdempotencyKey: "sale", AmountMinor: 3000, Currency: "BRL"})
	s.must(nil, err)
	id, operator, support := sold.GetCodeId(), s.as(t, "operator"), s.as(t, "support")

	support.fill(support.open("pause-code?id=" + id))
	operator.fill(operator.open("resume-code?id=" + id))
	replacement := operator.fill(operator.open("replace-card?id=gift"), "reason", "stolen")
	operator.open("code?id="+id).history().has(t,
		"It was paused. by support", "It was resumed. by operator", "It was replaced by a new code. by operator")

	revoked := operator.fill(operator.open("revoke-code?id="+replacement.url.Query().Get("id")), "reason", "stolen again")
	revoked.history().has(t, "It was issued to replace an earlier code. by operator", "It was revoked. by operator")
	s.Audit()
}

func TestCodeHistoryHasTheChangesOfItsBatch(t *testing.T) {
	t.Parallel()
	o := newTimedOffice(t)
	o.launch("SALE", 100_00, "", "")
	for _, batch := range []string{"flyers", "other"} {
		o.do("operator", `CouponService/GenerateCodes {"budget":"SALE","batch_id":"`+batch+`","count":2}`)
	}

	codeOf := func(batch string) string {
		(&planter{world: o.world}).runBatches()
		codes, _, err := o.Coupons.List(t.Context(), storetest.Budget("SALE"), batch, func(*coupons.View) bool { return true }, db.Page{})
		o.must(nil, err)
		return codes[0].ID
	}
	id := codeOf("flyers")

	o.do("marketing", `CouponService/UpdateCodeBatch {"batch_id":"flyers","paused":true}`)
	o.do("operator", `CouponService/UpdateCodeBatch {"batch_id":"flyers","paused":false}`)
	o.Clock.Advance(time.Minute)
	o.do("operator", `CouponService/UpdateCode {"code_id":"`+id+`","paused":true}`)
	o.Clock.Advance(time.Minute)
	o.do("operator", `CouponService/UpdateCodeBatch {"batch_id":"flyers","no_claims":false}`, `CouponService/CancelCodeBatch {"batch_id":"flyers"}`)

	b := o.browserOf(t, "operator")
	got := regexp.MustCompile(`Its? [a-zA-Z ]+\. by [a-z]+`).FindAllString(b.open("code?id="+id).history().body, -1)
	want := []string{
		"Its batch was paused. by marketing", "Its batch was resumed. by operator", "It was paused. by operator",
		"Its batch was changed. by operator", "Its batch was cancelled. by operator",
	}
	if !slices.Equal(got, want) {
		t.Errorf("the history is %q, want %q", got, want)
	}

	b.open("code?id="+codeOf("other")).lacks(t, "Its batch")
	o.Audit()
}

func TestThiefLearnsNothingOfTheReplacement(t *testing.T) {
	t.Parallel()
	d, ctx := newDesk(t), t.Context()
	wallet, _ := d.sellCard(&cofferv1.SellGiftCardRequest{Code: printedCard})
	hold := func(order, customer, code string) error {
		_, err := d.api.HoldCart(ctx, &cofferv1.HoldCartRequest{
			OrderId: order, Customer: customer, Currency: "BRL", Codes: []string{code},
			Lines: []*cofferv1.CartLine{{LineId: "socks", PriceMinor: new(int64(1000))}},
		})
		return err
	}

	d.must(nil, hold("stolen", "thief", printedCard))
	d.must(d.api.CommitOrder(ctx, &cofferv1.CommitOrderRequest{OrderId: "stolen", Revision: 1, AmountMinor: new(int64)}))
	d.Clock.Advance(time.Minute)
	beforeReplacement := d.Now().UTC().Format(time.RFC3339)
	d.Clock.Advance(time.Minute)

	const replacement = "GIFT-7H2M-4Q9X-B6TD"
	d.must(d.api.ReplaceGiftCard(ctx, &cofferv1.ReplaceGiftCardRequest{Wallet: wallet, IdempotencyKey: "r", Code: replacement, Reason: "stolen"}))
	_ = hold("again", "thief", printedCard) // its code is refused
	d.must(nil, hold("own", "owner", replacement))
	d.Clock.Advance(time.Minute)
	d.catchUp()

	for _, path := range []string{"customer?id=thief", "order?id=stolen", "orders?with=customer%3Dthief"} {
		p := d.b.open(path)
		p.has(t, "ift card …K7PA")
		p.omits(t, "B6TD")
	}
	d.b.open("order?id=again").omits(t, "B6TD")
	d.b.open("customer?id=thief").part("<h2>Can spend", "</ul>").omits(t, "Gift card")
	d.b.open("customer?id=owner").part("<h2>Can spend", "</ul>").has(t, "Gift card …B6TD")

	for _, dataset := range []string{"balances", "statements", "spending", "revenue-details", "revenue-by-wallet"} {
		d.b.open("download?dataset="+dataset+"&to="+beforeReplacement).has(t, "Gift card …K7PA")
	}
	d.b.open("download?dataset=balances").has(t, "Gift card …B6TD")
}

func TestExportedCustomerIsNoFormula(t *testing.T) {
	t.Parallel()
	d := newDesk(t)
	d.sellCard(&cofferv1.SellGiftCardRequest{Code: printedCard, Customer: "=1+1"})
	d.Clock.Advance(time.Minute)

	file := d.b.open("download?dataset=balances")
	file.has(t, "Gift card …K7PA", "=1+1")
	file.omits(t, ",=1+1", `,"=1+1`)
}

// Both senders have read the order before either payout is recorded.
func TestSecondPayoutOfOneInstantIsRejected(t *testing.T) {
	t.Parallel()
	s, b := openTill(t)
	s.sellLined()
	s.returnSock()

	payOut := func(id string) error {
		_, err := s.api.RefundOrder(t.Context(), &cofferv1.RefundOrderRequest{
			OrderId: "lined", RefundId: id, PaymentId: "pi_9", PaymentAmountMinor: new(int64(400)), ExpectedOwedMinor: new(int64(800)),
		})
		return err
	}

	s.must(nil, payOut("re_1"))
	wantReason(t, ledger.IllegalState, payOut("re_2"))
	s.must(nil, payOut("re_1"))
	b.open(linedPage).has(t, "Owed</dt><dd>4.00")
}
