package blackbox

import (
	"slices"
	"time"

	"google.golang.org/protobuf/types/known/durationpb"
	"google.golang.org/protobuf/types/known/timestamppb"

	"github.com/coffer-ledger/coffer/ledger"
	"github.com/coffer-ledger/coffer/ledger/report"
	"github.com/coffer-ledger/coffer/ledger/store/reports"
	"github.com/coffer-ledger/coffer/ledger/store/storetest"
	cofferv1 "github.com/coffer-ledger/coffer/proto/gen/coffer/v1"
)

// The part of the story that needs format 8: carts that Coffer has priced, the records of orders, a campaign's sales,
// and credits that start later, have ended or are forfeited.

const checkoutCode = "TENOFF"

// checkoutOrder is held by HoldCart, for a customer of the order's name.
type checkoutOrder struct{ itemizedOrder }

// checkoutHistories are like pricedHistories. Shoes cost 60 and socks 40, and checkoutCode gives 10 %.
var checkoutHistories = []struct {
	name          string
	before, after func(checkoutOrder)
	final         string
}{
	{
		name:   "checkout-held",
		before: func(o checkoutOrder) { o.wantRevision(1, o.cart(checkoutCode)) },
		after: func(o checkoutOrder) {
			o.wantRevision(1, o.cart(checkoutCode))

			withoutRevision := &cofferv1.CommitOrderRequest{OrderId: o.id, PaymentId: o.paymentID("p-1"), Paid: true}
			o.refused(lastError(o.client.CommitOrder(o.Context(), withoutRevision)), ledger.InvalidArgument)
			o.payRevision(1, 90)
		},
		final: "SHIP, total 100, due 0",
	},
	{
		// A second tab has dropped the socks, and the first tab is paid.
		name: "checkout-changed",
		before: func(o checkoutOrder) {
			o.wantRevision(1, o.cart(checkoutCode))

			shoes := o.cart(checkoutCode)
			shoes.Lines = shoes.GetLines()[:1]
			o.wantRevision(2, shoes)
		},
		after: func(o checkoutOrder) { o.payRevision(1, 90) },
		final: "SHIP, total 100, due 0",
	},
	{
		name: "checkout-paid",
		before: func(o checkoutOrder) {
			o.wantRevision(1, o.cart(checkoutCode))
			o.payRevision(1, 90)
			o.refund(&cofferv1.RefundOrderRequest{RefundId: "stained", GoodwillMinor: 6, GoodwillLineId: "socks", Reason: "a stain"})
		},
		after: func(o checkoutOrder) {
			o.refused(lastError(o.client.HoldCart(o.Context(), o.cart(checkoutCode))), ledger.OrderPaid)
			o.wantReason("stained", "a stain")

			// The socks were paid with 36, of which the goodwill has returned 6.
			o.owes(6)
			o.returnSocks(0)
			o.owes(36)
			o.payOut(36)
		},
		final: "SHIP, total 60, due 0",
	},
	{
		name: "checkout-plain",
		before: func(o checkoutOrder) {
			o.wantRevision(1, o.cart())
			o.payRevision(1, 100)
		},
		after: checkoutOrder.wantListedForCustomer,
		final: "SHIP, total 100, due 0",
	},
}

func (w release) checkoutOf(id string) checkoutOrder {
	return checkoutOrder{itemizedOrder{pricedOrder{w, id}}}
}

func (w release) storyOfCheckouts() {
	w.budget("CHECKOUT", 1, 1000, nil)
	w.offerCode(&cofferv1.CreateCodeRequest{Budget: "CHECKOUT", Code: checkoutCode, Terms: &cofferv1.CodeTerms{Payload: `{"percent":10}`}})

	for _, h := range checkoutHistories {
		h.before(w.checkoutOf(h.name))
	}

	abandoned := w.checkoutOf("checkout-abandoned")
	abandoned.wantRevision(1, abandoned.cart())
}

func (w release) finishCheckouts() {
	for _, h := range checkoutHistories {
		o := w.checkoutOf(h.name)
		h.after(o)
		o.shows(h.final)
	}

	// Three orders have spent 10 each, and one has returned the socks.
	w.wantAvailable("CHECKOUT", 1000-3*10+4)

	w.must(w.store.Archiver().DeleteCarts(w.Context(), w.store.Now()))
	_, err := w.client.GetOrder(w.Context(), &cofferv1.GetOrderRequest{OrderId: "checkout-abandoned"})
	w.refused(err, ledger.ReservationNotFound)
}

// wantCheckoutSales checks that the campaign counts the orders from before and after the store was saved.
func (w release) wantCheckoutSales() {
	w.followLedger()

	march, _ := report.ParsePeriod("2026-03", "", "", w.store.Now())
	q := reports.SalesQuery{Tenant: "t1", Campaign: storetest.Budget("CHECKOUT"), Days: []report.Period{march}}
	sales, err := w.store.Reports().UseIndex(w.store.Lists).CampaignSales(w.Context(), q)
	w.must(nil, err)
	if sales == nil {
		w.Fatal("the sums give no sales")
	}

	want := []reports.Sold{{Campaign: "CHECKOUT", Currency: "BRL", Orders: 3, Sales: 300, Cost: 26}}
	if !slices.Equal(sales.Totals, want) {
		w.Errorf("the campaign has sold %+v, want %+v", sales.Totals, want)
	}
}

// followLedger brings the lists and the sums up to date.
func (w release) followLedger() {
	for more := true; more; {
		var err error
		_, more, err = w.store.Lists.Follow(w.Context())
		w.must(nil, err)
	}
}

func (o checkoutOrder) cart(codes ...string) *cofferv1.HoldCartRequest {
	return &cofferv1.HoldCartRequest{
		OrderId: o.id, Customer: o.id, Currency: "BRL", Codes: codes, Ttl: durationpb.New(time.Hour),
		Lines: []*cofferv1.CartLine{{LineId: "shoes", PriceMinor: new(int64(60))}, {LineId: "socks", PriceMinor: new(int64(40))}},
	}
}

// wantRevision holds a cart, and checks the revision that it gets.
func (o checkoutOrder) wantRevision(want uint64, cart *cofferv1.HoldCartRequest) {
	o.Helper()
	res, err := o.client.HoldCart(o.Context(), cart)
	o.must(nil, err)

	if got := res.GetRevision(); got != want {
		o.Errorf("order %s has revision %d, want %d", o.id, got, want)
	}
}

func (o checkoutOrder) payRevision(revision uint64, amount int64) {
	o.Helper()
	o.must(o.client.CommitOrder(o.Context(), &cofferv1.CommitOrderRequest{
		OrderId: o.id, Revision: revision, PaymentId: o.paymentID("p-1"), Paid: true, AmountMinor: &amount,
	}))
}

func (o checkoutOrder) wantReason(refund, want string) {
	o.Helper()
	res, err := o.client.ExplainOrder(o.Context(), o.id, "")
	o.must(nil, err)

	hasReason := func(e *cofferv1.OrderHistoryEvent) bool { return e.GetRefundId() == refund && e.GetReason() == want }
	if !slices.ContainsFunc(res.GetHistory(), hasReason) {
		o.Errorf("refund %s lacks the reason %q in %v", refund, want, res.GetHistory())
	}
}

func (o checkoutOrder) wantListedForCustomer() {
	o.Helper()
	res, err := o.client.ListOrders(o.Context(), &cofferv1.ListOrdersRequest{Customer: o.id})
	o.must(nil, err)

	if got := res.GetOrders(); len(got) != 1 || got[0].GetOrderId() != o.id {
		o.Errorf("customer %s has the orders %v, want only the one of that name", o.id, got)
	}
}

// shortPackEnds is the end of March 1, when the first pack of storyOfPacks ends. The story expires it two days later.
var shortPackEnds = storetest.Start.Add(12 * time.Hour)

// storyOfPacks sells three packs of 100 credits in EUR. One ends unused, 25 credits of the second are forfeited, and
// the third starts next year.
func (w release) storyOfPacks() {
	w.sellPack(&cofferv1.GrantRequest{Wallet: "pack-ended", PriceMinor: new(int64(300)), ExpireTime: timestamppb.New(shortPackEnds)})
	w.sellPack(&cofferv1.GrantRequest{Wallet: "pack-forfeited", PriceMinor: new(int64(2000))})
	w.sellPack(&cofferv1.GrantRequest{Wallet: "pack-later", PriceMinor: new(int64(7000)), StartTime: timestamppb.New(storetest.Start.AddDate(1, 0, 0))})

	w.must(w.client.DefundBudget(w.Context(), &cofferv1.DefundBudgetRequest{
		Budget: "pack-forfeited", AmountMinor: 25, Currency: "CREDIT", IdempotencyKey: "misuse", Forfeit: true,
	}))
}

func (w release) sellPack(pack *cofferv1.GrantRequest) {
	w.Helper()
	w.must(w.client.CreateWallet(w.Context(), &cofferv1.CreateWalletRequest{Wallet: pack.GetWallet(), Currency: "CREDIT"}))

	pack.IdempotencyKey = pack.GetWallet()
	pack.AmountMinor, pack.Currency = 100, "CREDIT"
	pack.PriceCurrency = "EUR"
	w.must(w.client.Grant(w.Context(), pack))
}

func (w release) finishPacks() {
	w.must(w.client.VoidGrant(w.Context(), &cofferv1.VoidGrantRequest{Wallet: "pack-later", IdempotencyKey: "cancelled", Grant: "pack-later"}))
}

func (w release) wantPackRevenue() {
	w.followLedger()

	if got := w.euroRevenue("2026-03-01").GetEndedMinor(); got != 300 {
		w.Errorf("%d ended with the short pack, want 300", got)
	}

	row := w.euroRevenue(w.store.Now().Add(-2 * time.Second).Format(time.RFC3339))
	if got, want := row.GetSoldMinor(), int64(300+2000+7000); got != want {
		w.Errorf("the packs were sold for %d, want %d", got, want)
	}
	if got, want := row.GetBreakageMinor(), int64(300+2000/4); got != want {
		w.Errorf("the packs' breakage is %d, want %d", got, want)
	}
	if got := row.GetTakenBackMinor(); got != 7000 {
		w.Errorf("the void has taken back %d, want 7000", got)
	}
}

// euroRevenue returns the revenue in EUR from the story's start until end.
func (w release) euroRevenue(end string) *cofferv1.RevenueRow {
	w.Helper()
	scope := &cofferv1.ReportScope{PeriodStart: "2026-03", PeriodEnd: end}
	res, err := w.client.GetReport(w.Context(), &cofferv1.GetReportRequest{Scope: scope, Revenue: true})
	w.must(nil, err)

	i := slices.IndexFunc(res.GetRevenue(), func(r *cofferv1.RevenueRow) bool { return r.GetCurrency() == "EUR" })
	if i < 0 {
		w.Fatalf("no revenue in EUR among %v", res.GetRevenue())
	}
	return res.GetRevenue()[i]
}
