package blackbox

import (
	"slices"
	"time"

	"google.golang.org/protobuf/proto"
	"google.golang.org/protobuf/types/known/durationpb"
	"google.golang.org/protobuf/types/known/timestamppb"

	cofferv1 "github.com/coffer-ledger/coffer/proto/gen/coffer/v1"
)

// The part of the story that needs format 9: the discounts of campaigns, taxes, a gift card that is bought, cash on
// delivery, and the tokens of model calls.

const booksCode = "BOOKS20"

var storyUsage = &cofferv1.ModelUsage{Model: "large", InputTokens: 1200, OutputTokens: 310, CacheReadTokens: 50}

// promotionCart has a novel for 100 and a lamp for 200 with 10 % of tax.
func promotionCart(id string, codes ...string) *cofferv1.HoldCartRequest {
	return &cofferv1.HoldCartRequest{
		OrderId: id, Customer: id, Currency: "BRL", Codes: codes, Automatic: new(true), Ttl: durationpb.New(time.Hour),
		Lines: []*cofferv1.CartLine{
			{LineId: "novel", PriceMinor: new(int64(100)), Tags: []string{"books"}},
			{LineId: "lamp", PriceMinor: new(int64(200)), TaxPercent: 10, Tags: []string{"home"}},
		},
	}
}

// A promotionCart with booksCode gets 20 off the novel and 30 off the lamp, whose tax is then 17.
const promotionDue = 80 + 170 + 17

func (w release) storyOfPromotions() {
	books := &cofferv1.Discount{Percent: 20, Only: []string{"books"}, Combines: true}
	w.launch("BOOKS", books)
	w.offerCode(&cofferv1.CreateCodeRequest{Budget: "BOOKS", Code: booksCode})

	home := &cofferv1.Discount{AmountMinor: 30, Only: []string{"home"}, Combines: true, Automatic: true}
	w.launch("HOME", home)

	w.holdPromotion("promotion-held")

	w.holdPromotion("promotion-delivery")
	w.must(w.client.CommitOrder(w.Context(), &cofferv1.CommitOrderRequest{
		OrderId: "promotion-delivery", Revision: 1, AmountMinor: new(int64(0)),
		CollectByTime: timestamppb.New(w.store.Now().AddDate(0, 0, 7)),
	}))

	present := w.checkoutOf("promotion-present")
	cart := present.cart()
	cart.Lines = []*cofferv1.CartLine{{LineId: "card", PriceMinor: new(int64(500)), GiftCard: true}}
	present.wantRevision(1, cart)
	present.payRevision(1, 500)
}

func (w release) launch(campaign string, discount *cofferv1.Discount) {
	w.Helper()
	w.must(w.client.CreateBudget(w.Context(), &cofferv1.CreateBudgetRequest{Budget: campaign, Currency: "BRL", Buckets: 1, Discount: discount}))
	w.fund(campaign, 1000)
}

func (w release) holdPromotion(id string) {
	w.Helper()
	res, err := w.client.HoldCart(w.Context(), promotionCart(id, booksCode))
	w.must(nil, err)

	if got := res.GetDueMinor(); got != promotionDue {
		w.Errorf("order %s has %d due, want %d", id, got, promotionDue)
	}
}

func (w release) finishPromotions() {
	held := w.checkoutOf("promotion-held")
	held.payRevision(1, promotionDue)
	held.shows("SHIP, total 317, due 0")

	w.wantToCollect("promotion-delivery")
	delivery := w.checkoutOf("promotion-delivery")
	delivery.payRevision(1, promotionDue)
	delivery.shows("SHIP, total 317, due 0")
	w.wantToCollect()

	w.checkoutOf("promotion-present").shows("SHIP, total 500, due 0")

	// The saved campaigns also price a new cart.
	w.holdPromotion("promotion-new")
	w.wantAvailable("BOOKS", 1000-3*20)
	w.wantAvailable("HOME", 1000-3*30)
}

func (w release) wantToCollect(want ...string) {
	w.Helper()
	res, err := w.client.ListOrdersToCollect(w.Context(), &cofferv1.ListOrdersToCollectRequest{})
	w.must(nil, err)

	var got []string
	for _, order := range res.GetOrders() {
		got = append(got, order.GetOrderId())
	}
	if !slices.Equal(got, want) {
		w.Errorf("the orders to collect are %q, want %q", got, want)
	}
}

// storyOfModelCalls leaves one call settled for 120 of 1,000 credits, and one on hold.
func (w release) storyOfModelCalls() {
	ctx := w.Context()
	w.must(w.client.CreateWallet(ctx, &cofferv1.CreateWalletRequest{Wallet: "metered", Currency: "CREDIT"}))
	w.must(w.client.Grant(ctx, &cofferv1.GrantRequest{Wallet: "metered", IdempotencyKey: "metered", AmountMinor: 1000, Currency: "CREDIT"}))

	for _, id := range []string{"call-settled", "call-held"} {
		w.ok(w.client.Hold(ctx, &cofferv1.HoldRequest{JobId: id, Wallet: "metered", AmountMinor: 200, Currency: "CREDIT", Ttl: durationpb.New(time.Hour)}))
	}
	w.ok(w.client.Settle(ctx, &cofferv1.SettleRequest{JobId: "call-settled", AmountMinor: new(int64(120)), Usage: storyUsage}))
}

func (w release) finishModelCalls() {
	w.ok(w.client.Settle(w.Context(), &cofferv1.SettleRequest{JobId: "call-held", AmountMinor: new(int64(80)), Usage: storyUsage}))
	w.wantAvailable("metered", 1000-120-80)

	w.store.Clock.Advance(2 * time.Second)
	statement, err := w.client.Statement(w.Context(), &cofferv1.StatementRequest{Wallet: "metered", ByJob: true})
	w.must(nil, err)

	withTokens := 0
	for _, row := range statement.GetRows() {
		if proto.Equal(row.GetUsage(), storyUsage) {
			withTokens++
		}
	}
	if withTokens != 2 {
		w.Errorf("%d rows of the statement have their tokens, want 2: %v", withTokens, statement.GetRows())
	}
}
