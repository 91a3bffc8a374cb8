package blackbox

import (
	"slices"
	"time"

	"google.golang.org/protobuf/types/known/durationpb"

	cofferv1 "github.com/coffer-ledger/coffer/proto/gen/coffer/v1"
)

// The part of the story that needs format 7: priced lines, returns, payouts, a statement's rows, and priced credits.

// itemizedOrder has shoes for 60, socks for 40 and a coupon of 10, which leaves 54 and 36 to pay.
type itemizedOrder struct{ pricedOrder }

// itemizedHistories are like pricedHistories, but each begins with a paid order.
var itemizedHistories = []struct {
	name          string
	before, after func(itemizedOrder)
	// savedDebt and finalDebt are what the order owes its customer after each.
	savedDebt, finalDebt int64
	final                string
}{
	{
		name:      "lines-paid",
		before:    func(itemizedOrder) {},
		after:     func(o itemizedOrder) { o.returnSocks(0) },
		finalDebt: 36,
		final:     "SHIP, total 60, due 0",
	},
	{
		name:      "lines-returned",
		before:    func(o itemizedOrder) { o.returnSocks(5) },
		savedDebt: 31,
		after: func(o itemizedOrder) {
			o.wantReplay(o.returnSocks(5))
			o.payOut(31)
		},
		final: "SHIP, total 65, due 0",
	},
	{
		name: "lines-paid-out",
		before: func(o itemizedOrder) {
			o.returnSocks(0)
			o.payOut(36)
		},
		after:     func(o itemizedOrder) { o.refund(&cofferv1.RefundOrderRequest{RefundId: "payout", Undo: true}) },
		finalDebt: 36,
		final:     "SHIP, total 60, due 0",
	},
	{
		name: "lines-goodwill",
		before: func(o itemizedOrder) {
			o.refund(&cofferv1.RefundOrderRequest{RefundId: "sorry", GoodwillMinor: 10})
			o.must(o.client.Grant(o.Context(), &cofferv1.GrantRequest{
				Wallet: "store-credit", IdempotencyKey: "sorry", AmountMinor: 6, Currency: "BRL", OrderId: o.id,
			}))
		},
		savedDebt: 4,
		after:     func(o itemizedOrder) { o.payOut(4) },
		final:     "SHIP, total 90, due 0",
	},
	{
		name:   "lines-booked",
		before: func(o itemizedOrder) { o.bookCharge("ch-1") },
		after: func(o itemizedOrder) {
			o.bookCharge("ch-1")
			o.shows("SHIP, total 100, due 0")
			o.bookCharge("ch-2")
		},
		final: "OVERPAID, total 100, due 0, case OVERPAID",
	},
}

func (w release) storyOfLines() {
	w.budget("LINES", 1, 1000, nil)
	w.must(w.client.SetChannel(w.Context(), &cofferv1.Channel{Channel: "cards", Statements: true}))
	w.must(w.client.CreateWallet(w.Context(), &cofferv1.CreateWalletRequest{Wallet: "store-credit", Currency: "BRL"}))

	for _, h := range itemizedHistories {
		o := itemizedOrder{pricedOrder{w, h.name}}
		o.buy()
		h.before(o)
		o.owes(h.savedDebt)
	}
}

// wantListed checks that the list has the story's orders with their debts.
func (w release) wantListed() {
	page, err := w.client.ListOrders(w.Context(), &cofferv1.ListOrdersRequest{})
	w.must(nil, err)
	for _, h := range itemizedHistories {
		listed := func(o *cofferv1.PaidOrder) bool { return o.GetOrderId() == h.name && o.GetOwedMinor() == h.savedDebt }
		if !slices.ContainsFunc(page.GetOrders(), listed) {
			w.Errorf("order %s is not listed with a debt of %d", h.name, h.savedDebt)
		}
	}
}

func (w release) finishLines() {
	w.wantListed()

	owing, err := w.client.ListOwingOrders(w.Context(), &cofferv1.ListOwingOrdersRequest{})
	w.must(nil, err)
	if got := len(owing.GetOrders()); got != 2 {
		w.Errorf("%d orders owe money, want 2", got)
	}

	for _, h := range itemizedHistories {
		o := itemizedOrder{pricedOrder{w, h.name}}
		o.owes(h.savedDebt)
		h.after(o)
		o.owes(h.finalDebt)
		o.shows(h.final)
	}

	// All five orders are paid, and three have returned the socks.
	w.wantAvailable("LINES", 1000-5*10+3*4)
	w.wantAvailable("store-credit", 6)
}

func (o itemizedOrder) buy() {
	o.Helper()
	o.must(o.client.HoldOrder(o.Context(), &cofferv1.HoldOrderRequest{
		OrderId: o.id, Revision: 1, Currency: "BRL", Ttl: durationpb.New(time.Hour),
		Lines:    []*cofferv1.PricedLine{{LineId: "shoes", Quantity: 1, PriceMinor: new(int64(60))}, {LineId: "socks", Quantity: 1, PriceMinor: new(int64(40))}},
		Benefits: []*cofferv1.CartBenefit{{BenefitKey: "coupon", Budget: "LINES", AmountMinor: 10}},
	}))
	o.must(o.client.CommitOrder(o.Context(), &cofferv1.CommitOrderRequest{
		OrderId: o.id, Revision: 1, PaymentId: o.paymentID("p-1"), Paid: true, AmountMinor: new(int64(90)), Channel: "cards",
	}))
}

func (o itemizedOrder) refund(req *cofferv1.RefundOrderRequest) *cofferv1.Order {
	o.Helper()
	req.OrderId = o.id
	res, err := o.client.RefundOrder(o.Context(), req)
	o.must(nil, err)
	return res
}

func (o itemizedOrder) returnSocks(fee int64) *cofferv1.Order {
	o.Helper()
	return o.refund(&cofferv1.RefundOrderRequest{RefundId: "socks", Lines: []*cofferv1.RefundLine{{LineId: "socks", Quantity: 1}}, FeeMinor: fee})
}

func (o itemizedOrder) payOut(amount int64) {
	o.Helper()
	o.refund(&cofferv1.RefundOrderRequest{RefundId: "payout", PaymentId: o.paymentID("p-1"), PaymentAmountMinor: &amount})
}

// bookCharge imports a statement's row for the whole payment.
func (o itemizedOrder) bookCharge(reference string) {
	o.Helper()
	row := &cofferv1.StatementBooking{
		PaymentId: o.paymentID("p-1"), AmountMinor: 90, Currency: "BRL", ChannelReference: reference, Date: "2026-03-04", Occurrence: 1,
	}
	o.must(o.client.BookStatement(o.Context(), &cofferv1.BookStatementRequest{Channel: "cards", Bookings: []*cofferv1.StatementBooking{row}}))
}

func (o itemizedOrder) owes(want int64) {
	o.Helper()
	res, err := o.client.GetOrder(o.Context(), &cofferv1.GetOrderRequest{OrderId: o.id})
	o.must(nil, err)

	if got := res.GetOrder().GetOwedMinor(); got != want {
		o.Errorf("order %s owes %d, want %d", o.id, got, want)
	}
}

// storyOfPrices leaves a pack of 100 credits that was sold for 20.00 USD, of which 30 are spent.
func (w release) storyOfPrices() {
	w.must(w.client.CreateWallet(w.Context(), &cofferv1.CreateWalletRequest{Wallet: "priced", Currency: "CREDIT"}))
	w.must(w.client.Grant(w.Context(), &cofferv1.GrantRequest{
		Wallet: "priced", IdempotencyKey: "priced-pack", AmountMinor: 100, Currency: "CREDIT", PriceMinor: new(int64(2000)), PriceCurrency: "USD",
	}))
	w.usePricedPack("priced-1", 30)
}

func (w release) finishPrices() {
	w.usePricedPack("priced-2", 10)
	w.store.Clock.Advance(5 * time.Second)

	scope := &cofferv1.ReportScope{PeriodStart: "2026-03", PeriodEnd: w.store.Now().Add(-2 * time.Second).Format(time.RFC3339)}
	res, err := w.client.GetReport(w.Context(), &cofferv1.GetReportRequest{Scope: scope, Revenue: true})
	w.must(nil, err)

	i := slices.IndexFunc(res.GetRevenue(), func(r *cofferv1.RevenueRow) bool { return r.GetCurrency() == "USD" })
	if i < 0 {
		w.Fatalf("no revenue in USD among %v", res.GetRevenue())
	}
	if got := res.GetRevenue()[i].GetRevenueMinor(); got != 800 {
		w.Errorf("40 of the credits have earned %d, want 800", got)
	}
}

func (w release) usePricedPack(id string, amount int64) {
	w.Helper()
	use := charge(id, amount)
	use.Wallet = "priced"
	w.ok(w.client.Charge(w.Context(), use))
}
