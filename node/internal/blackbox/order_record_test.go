package blackbox

import (
	"bytes"
	"context"
	"fmt"
	"strings"
	"testing"
	"time"

	"google.golang.org/protobuf/types/known/durationpb"

	"github.com/coffer-ledger/coffer/internal/long"
	"github.com/coffer-ledger/coffer/ledger"
	"github.com/coffer-ledger/coffer/ledger/store/schema"
	"github.com/coffer-ledger/coffer/ledger/store/storetest"
	cofferv1 "github.com/coffer-ledger/coffer/proto/gen/coffer/v1"
	"github.com/coffer-ledger/coffer/rpc/client"
)

// orderDesk sells shoes for 60 and socks for 40, through the API of a mall.
type orderDesk struct{ financeDesk }

func newOrderDesk(t *testing.T, base *storetest.Store) orderDesk {
	m := newMall(t, base, 2)
	return orderDesk{financeDesk{m, newWorld(t, m.Store).client.ForTenant("t1")}}
}

// shoeCart returns the next revision of an order: a cart with a discount of 10 from each of the campaigns.
func shoeCart(ctx context.Context, c *client.Client, id string, attributes map[string]string, campaigns ...string) *cofferv1.HoldOrderRequest {
	cart := &cofferv1.HoldOrderRequest{
		OrderId: id, Revision: nextRevision(ctx, c, id), Currency: "BRL", Attributes: attributes, Ttl: durationpb.New(time.Hour),
		Lines: []*cofferv1.PricedLine{{LineId: "shoes", Quantity: 1, PriceMinor: new(int64(60))}, {LineId: "socks", Quantity: 1, PriceMinor: new(int64(40))}},
	}
	for i, campaign := range campaigns {
		cart.Benefits = append(cart.Benefits, &cofferv1.CartBenefit{BenefitKey: fmt.Sprint("b-", i), Budget: campaign, AmountMinor: 10})
	}
	return cart
}

func paymentOf(o *cofferv1.Order) *cofferv1.CommitOrderRequest {
	return &cofferv1.CommitOrderRequest{
		OrderId: o.GetOrderId(), Revision: o.GetRevision(), Paid: true, AmountMinor: o.DueMinor,
		PaymentId: fmt.Sprint("pay-", o.GetOrderId(), "-", o.GetRevision()),
	}
}

func (d orderDesk) hold(id, customer string, campaigns ...string) *cofferv1.Order {
	d.t.Helper()
	o, err := d.api.HoldOrder(d.t.Context(), shoeCart(d.t.Context(), d.api, id, map[string]string{"customer": customer}, campaigns...))
	d.check(err)
	d.Clock.Advance(time.Second)
	return o
}

func (d orderDesk) pay(o *cofferv1.Order) {
	d.t.Helper()
	d.check(lastError(d.api.CommitOrder(d.t.Context(), paymentOf(o))))
	d.Clock.Advance(time.Second)
}

func (d orderDesk) refund(req *cofferv1.RefundOrderRequest) *cofferv1.Order {
	d.t.Helper()
	o, err := d.api.RefundOrder(d.t.Context(), req)
	d.check(err)
	d.Clock.Advance(time.Second)
	return o
}

func (d orderDesk) returnSocks(id string) *cofferv1.Order {
	d.t.Helper()
	return d.refund(&cofferv1.RefundOrderRequest{OrderId: id, RefundId: "return-" + id, Lines: []*cofferv1.RefundLine{{LineId: "socks", Quantity: 1}}})
}

// listed returns all pages of the list, each order as ID, customer, total, discounts and debt.
func (d orderDesk) listed(req *cofferv1.ListOrdersRequest) string {
	d.t.Helper()
	var rows []string
	for req.PageSize = 2; ; {
		page, err := d.api.ListOrders(d.t.Context(), req)
		d.check(err)
		for _, o := range page.GetOrders() {
			rows = append(rows, fmt.Sprint(o.GetOrderId(), " ", o.GetCustomer(), " ", o.GetTotalMinor(), o.GetDiscountsMinor(), o.GetOwedMinor()))
		}

		req.PageToken = page.GetNextPageToken()
		if req.GetPageToken() == "" {
			return strings.Join(rows, ", ")
		}
	}
}

func (d orderDesk) found(id string) []string {
	d.t.Helper()
	res, err := d.api.FindReservations(d.t.Context(), &cofferv1.FindReservationsRequest{Id: id})
	d.check(err)
	return res.GetOrderIds()
}

// tablesWith returns the table of each row that has the text in its key.
func (d orderDesk) tablesWith(text string) (tables string) {
	for _, row := range d.Rows(schema.Key(d.Keys.Prefix).All()) {
		if key := d.Keys.Relative(row.Key); bytes.Contains(key, []byte(text)) {
			tables += string(key[1])
		}
	}
	return tables
}

func TestPaidOrdersAreListed(t *testing.T) {
	t.Parallel()
	d := newOrderDesk(t, storetest.New(t))
	d.pay(d.hold("plain", "ann"))
	d.pay(d.hold("coupon", "ann", "spring"))
	d.hold("unpaid", "ann")
	noon := d.Now().Format(time.RFC3339)

	d.hold("passed-on", "ann")
	d.pay(d.hold("passed-on", "bob", "spring"))
	d.hold("dropped", "bob", "spring")
	d.pay(d.hold("dropped", "ann"))
	d.returnSocks("coupon")
	d.check(lastError(d.api.HoldOrder(t.Context(), shoeCart(t.Context(), d.api, "plain", map[string]string{"store": "rio"})))) // an edit keeps the customer
	d.follow()

	const earlier, later = "coupon ann 60 6 36, plain ann 100 0 0", "dropped ann 100 0 0, passed-on bob 100 10 0"
	d.expect("all", d.listed(&cofferv1.ListOrdersRequest{}), later+", "+earlier)
	d.expect("the earlier", d.listed(&cofferv1.ListOrdersRequest{PeriodEnd: noon}), earlier)
	d.expect("the later", d.listed(&cofferv1.ListOrdersRequest{PeriodStart: noon}), later)

	for _, index := range []string{"with the index", "without it"} {
		d.expect("Ann's, "+index, d.listed(&cofferv1.ListOrdersRequest{Customer: "ann"}), "dropped ann 100 0 0, "+earlier)
		d.expect("her earlier, "+index, d.listed(&cofferv1.ListOrdersRequest{Customer: "ann", PeriodEnd: noon}), earlier)
		d.expect("Bob's, "+index, d.listed(&cofferv1.ListOrdersRequest{Customer: "bob"}), "passed-on bob 100 10 0")
		d.check(d.Lists.Drop(t.Context()))
	}
	d.Audit()
}

// In format 7, Ann has paid the orders coupon, plain and busy, has returned the socks of plain, and has left the cart
// abandoned. An hour later the store got format 9. She has paid new and returned the socks of busy, before any leader
// had listed the earlier orders.
func TestMigrationListsEarlierOrders(t *testing.T) {
	t.Parallel()
	d := newOrderDesk(t, openSaved(t, "format9-unlisted-orders"))

	d.expect("the orders", d.listed(&cofferv1.ListOrdersRequest{}), "new ann 100 0 0, busy ann 60 6 36, plain  60 0 40, coupon ann 100 10 0")
	d.expect("the order of an earlier return", d.found("return-plain"), "[plain]")
	d.Audit()

	d.archiveAfter(pastRetention)
	d.expect("the rows of the archived order", d.tablesWith("\x02coupon\x00"), "Rm")
	d.expect("the rows of the earlier cart", d.tablesWith("abandoned"), "o")
}

func TestOrderThatDroppedItsCouponStaysPaid(t *testing.T) {
	t.Parallel()
	d := newOrderDesk(t, storetest.New(t))
	for _, id := range []string{"dropped", "slow", "abandoned"} {
		d.hold(id, "ann", "spring")
		d.hold(id, "ann")
	}
	d.pay(d.hold("dropped", "ann"))
	d.pay(d.hold("coupon", "ann", "spring"))

	d.age(pastRetention)
	slow := d.hold("slow", "ann")
	d.archiveAfter(0)
	d.expect("the archived benefits", d.scanner.Status().Orders, 2)
	d.expect("the rows of the abandoned cart", d.tablesWith("abandoned"), "R")

	d.pay(slow)
	d.expect("the debt of a return", d.returnSocks("dropped").GetOwedMinor(), 40)
	d.expect("the orders", d.listed(&cofferv1.ListOrdersRequest{}), "slow ann 100 0 0, dropped ann 60 0 40")

	const withCoupon = "coupon,SHIP,BRL,2,100,0,100,10,0,90,0,0,0\n"
	d.expectRows("", cofferv1.ExportDataset_EXPORT_DATASET_SALES, withCoupon)
	all, err := d.rowsOf("", &cofferv1.ExportRequest{Dataset: cofferv1.ExportDataset_EXPORT_DATASET_SALES, AllOrders: true})
	d.check(err)
	d.expect("all sales", all, "slow,SHIP,BRL,2,100,0,100,0,0,100,0,0,0\ndropped,SHIP,BRL,2,100,40,60,0,0,100,0,40,0\n"+withCoupon)
	d.Audit()
}

func TestAbandonedCartIsDeleted(t *testing.T) {
	t.Parallel()
	d, ctx := newOrderDesk(t, storetest.New(t)), t.Context()
	d.Must(storetest.Create("empty", 1, ledger.Policy{}))
	for i := range 70 {
		d.hold(fmt.Sprint("gone-", i), "ann")
	}
	d.check(lastError(d.api.ReleaseOrder(ctx, &cofferv1.ReleaseOrderRequest{OrderId: "gone-1"})))
	_, err := d.api.HoldOrder(ctx, shoeCart(ctx, d.api, "gone-refused", nil, "empty"))
	d.expect("the hold of an empty campaign", rpcDetail(err).GetReason(), "INSUFFICIENT_BUDGET")
	d.hold("gone-refused", "ann")

	d.pay(d.hold("paid", "ann"))
	d.hold("renewed", "ann")
	d.hold("refunded-early", "ann")
	d.refund(&cofferv1.RefundOrderRequest{OrderId: "refunded-early", RefundId: "r", PaymentId: "p", PaymentAmountMinor: new(int64(100))})

	d.archiveAfter(pastRetention / 2)
	d.expect("a cart within its retention", d.found("gone-0"), "[gone-0]")
	renewed := d.hold("renewed", "ann")

	d.archiveAfter(pastRetention / 2)
	d.expect("the rows of the abandoned carts", d.tablesWith("gone-"), "")
	d.expect("the cart with a refund", d.found("refunded-early"), "[refunded-early]")

	d.pay(renewed)
	d.expect("the orders", d.listed(&cofferv1.ListOrdersRequest{}), "renewed ann 100 0 0, paid ann 100 0 0")
	d.expect("the listed carts", len(d.Rows(schema.OrdersIdle.Prefix(&d.DB().Keys).All())), 0)
	d.Audit()
}

func TestHistoryKeepsEachRefundAndItsUndo(t *testing.T) {
	t.Parallel()
	d, ctx := newOrderDesk(t, storetest.New(t)), t.Context()
	payment := paymentOf(d.hold("o", "ann"))
	payment.Channel = "cards"
	d.check(lastError(d.api.CommitOrder(ctx, payment)))
	paid := d.Now()
	d.Clock.Advance(time.Second)

	_, err := d.api.RefundOrder(ctx, &cofferv1.RefundOrderRequest{OrderId: "o", RefundId: "sorry", GoodwillMinor: 900, Reason: "a typo"})
	d.expect("too much goodwill", rpcDetail(err).GetField(), "goodwill_minor")
	d.refund(&cofferv1.RefundOrderRequest{OrderId: "o", RefundId: "sorry", GoodwillMinor: 9, Reason: "late\nparcel"})
	d.refund(&cofferv1.RefundOrderRequest{OrderId: "o", RefundId: "sorry", GoodwillMinor: 9, Reason: "a repeat"})
	d.refund(&cofferv1.RefundOrderRequest{OrderId: "o", RefundId: "sorry", Undo: true, Reason: "wrong order"})
	d.returnSocks("o")
	d.refund(&cofferv1.RefundOrderRequest{OrderId: "o", RefundId: "re_1", PaymentId: "pay-o-1", PaymentAmountMinor: new(int64(30))})
	d.openWallets(0, 1)
	d.check(lastError(d.api.Grant(ctx, &cofferv1.GrantRequest{Wallet: walletNumber(0), IdempotencyKey: "g", AmountMinor: 10, Currency: "BRL", OrderId: "o"})))
	d.Clock.Advance(time.Second)
	d.check(lastError(d.api.Execute(ctx, []*cofferv1.Command{{Command: &cofferv1.Command_ReversePayment{ReversePayment: &cofferv1.ReversePaymentRequest{
		OrderId: "o", ReversalId: "dp_1", PaymentId: "pay-o-1", Wallets: cofferv1.ReversalWallets_REVERSAL_WALLETS_KEEP, Reason: "fraud",
	}}}})))

	explained, err := d.api.ExplainOrder(ctx, "o", "")
	d.check(err)
	var told strings.Builder
	for _, e := range explained.GetHistory() {
		fmt.Fprintf(&told, "\n%v %s (%s)", e.GetTime().AsTime().Sub(paid), e.GetText(), e.GetReason())
	}
	d.expect("the history", told.String(), `
0s The customer paid. ()
1s Goodwill of 0.09 BRL was recorded. (late parcel)
3s Goodwill of 0.09 BRL was undone. (wrong order)
4s A return of 1 × socks for 0.40 BRL was recorded. ()
5s A payout of 0.30 BRL on payment pay-o-1 was recorded. ()
8s Store credit of 0.10 BRL was given. ()
9s A reversal on payment pay-o-1 was recorded. (fraud)`)

	for _, id := range []string{"o", "pay-o-1", "sorry", "return-o", "re_1", "dp_1"} {
		d.expect("the orders of "+id, d.found(id), "[o]")
	}
	d.expect("the orders of another ID", d.found("re_"), "[]")
}

func TestRetentionDropsTheAttributesOfAnOrder(t *testing.T) {
	t.Parallel()
	d := newOrderDesk(t, storetest.New(t))
	for _, id := range []string{"first", "second"} { // the second sweep reads hints
		d.pay(d.hold(id, "ann"))
		d.age(48 * time.Hour)
		d.pay(d.hold(id+"-young", "bob"))
		d.sweep(d.Now().Add(-time.Hour))
	}
	d.expect("the orders", d.listed(&cofferv1.ListOrdersRequest{}), "second-young bob 100 0 0, second  100 0 0, first-young  100 0 0, first  100 0 0")
	d.expect("the rows of an old order", d.tablesWith("\x02first\x00"), "mno")
}

func TestErasureReachesOrdersWithoutABenefit(t *testing.T) {
	long.Test(t)
	t.Parallel()
	for _, indexed := range []bool{true, false} {
		t.Run(fmt.Sprint("indexed=", indexed), func(t *testing.T) {
			t.Parallel()
			w, ctx := newShopOfAna(t), t.Context()
			goodwill := func(id string) *cofferv1.RefundOrderRequest {
				return &cofferv1.RefundOrderRequest{OrderId: id, RefundId: "r", GoodwillMinor: 5, Reason: "lost at " + marker + " road"}
			}
			buy := func(id string, attributes map[string]string) {
				o, err := w.client.HoldOrder(ctx, shoeCart(ctx, w.client, id, attributes))
				w.must(nil, err)
				w.must(w.client.CommitOrder(ctx, paymentOf(o)))
				w.must(w.client.RefundOrder(ctx, goodwill(id)))
			}

			buy("plain", map[string]string{"customer": ana, "phone": "phone-" + marker, "till": "t-7"})
			w.must(w.client.HoldOrder(ctx, shoeCart(ctx, w.client, "open", anasAttributes())))
			w.must(w.client.HoldOrder(ctx, shoeCart(ctx, w.client, "logged-out", anasAttributes(), "SPRING")))
			buy("logged-out", map[string]string{"address": "mobile-" + marker})
			w.must(w.client.HoldOrder(ctx, shoeCart(ctx, w.client, "cys", map[string]string{"customer": "cy", "till": "t-7"})))

			w.followIndex()
			w.store.Clock.Advance(72 * time.Hour)
			w.store.ArchiveBudget("SPRING", time.Hour)
			w.indexAll()
			if !indexed {
				w.must(nil, w.store.Lists.Drop(ctx))
			}
			records, _ := w.exportOfAna()
			w.expectAll("the export", records, "order plain", "order open", "order logged-out", "reason", "attribute phone")

			w.eraseAna(false)
			e, _ := w.runErasure()
			w.expectAll("what remains", e.GetNotReached(), "other orders with the same device or till")

			w.must(w.client.RefundOrder(ctx, goodwill("plain")))
			if places := w.placesWith(marker); len(places) > 0 {
				t.Errorf("the marker is still in %q", places)
			}
			w.expectNoHashOf(map[string]string{"customer": ana, "phone": "phone-" + marker})
			w.audit()
		})
	}
}

func TestSizeOfAnOrderWithoutABenefit(t *testing.T) {
	t.Parallel()
	d := newOrderDesk(t, storetest.New(t))
	uuid := func(n int) string { return fmt.Sprintf("%036d", n) }

	o, err := d.api.HoldOrder(t.Context(), shoeCart(t.Context(), d.api, uuid(1), map[string]string{"customer": uuid(2), "address": "203.0.113.17"}))
	d.check(err)
	payment := paymentOf(o)
	payment.PaymentId = uuid(3)
	d.check(lastError(d.api.CommitOrder(t.Context(), payment)))

	size := 0
	for _, row := range d.Rows(schema.Key(d.Keys.Prefix).All()) {
		if key := d.Keys.Relative(row.Key); bytes.Contains(key, []byte(uuid(1))) {
			size += len(key) + len(row.Value)
		}
	}
	d.expect("its rows", d.tablesWith(uuid(1)), "GGGmno")
	d.expect("its bytes, in whole fifties", size/50*50, 600)
}
