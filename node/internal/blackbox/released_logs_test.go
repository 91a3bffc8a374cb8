package blackbox

import (
	"slices"
	"strings"
	"time"

	"google.golang.org/protobuf/types/known/timestamppb"

	"github.com/coffer-ledger/coffer/ledger"
	cofferv1 "github.com/coffer-ledger/coffer/proto/gen/coffer/v1"
)

// The part of the story that needs format 10: the logs of orders and codes, write-offs, returned and replaced cards, and
// tiers. Its credits are in released_renewals_test.go.

const (
	pausedCode   = "PAUSED10"
	lostCardCode = "GIFT-5HQW-2XNB-7RKD"
	newCardCode  = "GIFT-9TMC-4VJP-6ZAF"
)

// storyOfWriteOffs leaves an order of 100 whose collection was written off, and one whose shortfall of 10 was accepted.
func (w release) storyOfWriteOffs() {
	unpaid := w.checkoutOf("written-off")
	unpaid.wantRevision(1, unpaid.cart())
	w.must(w.client.CommitOrder(w.Context(), &cofferv1.CommitOrderRequest{
		OrderId: unpaid.id, Revision: 1, AmountMinor: new(int64(0)), CollectByTime: timestamppb.New(w.store.Now().Add(time.Second)),
	}))
	w.pass(2 * time.Second)
	unpaid.resolveCase("bankrupt")

	short := w.checkoutOf("accepted")
	short.wantRevision(1, short.cart())
	short.payRevision(1, 90)
	short.resolveCase("agreed")
}

func (w release) finishWriteOffs() {
	res, err := w.client.GetOrder(w.Context(), &cofferv1.GetOrderRequest{OrderId: "written-off"})
	w.must(nil, err)
	if o := res.GetOrder(); o.GetWrittenOffMinor() != 100 || o.GetToCollectMinor() != 0 {
		w.Errorf("the order is %v, want 100 written off and nothing to collect", o)
	}
	w.checkoutOf("written-off").wantInHistory("1.00 BRL were written off.")

	short := w.checkoutOf("accepted")
	short.shows("SHIP, total 90, due 0")
	short.wantInHistory("A shortfall of 0.10 BRL was accepted.")
}

// resolveCase resolves the fact of the order's only open case.
func (o checkoutOrder) resolveCase(reason string) {
	o.Helper()
	res, err := o.client.ListCases(o.Context(), &cofferv1.ListCasesRequest{OrderId: o.id, State: cofferv1.CaseState_CASE_STATE_OPEN})
	o.must(nil, err)
	if len(res.GetCases()) != 1 {
		o.Fatalf("order %s has the cases %v, want one", o.id, res.GetCases())
	}

	source, event, _ := strings.Cut(res.GetCases()[0].GetSubject(), "/")
	o.must(o.client.ResolveFact(o.Context(), source, event, reason))
}

func (o checkoutOrder) wantInHistory(text string) {
	o.Helper()
	res, err := o.client.ExplainOrder(o.Context(), o.id, "")
	o.must(nil, err)

	hasText := func(e *cofferv1.OrderHistoryEvent) bool { return strings.Contains(e.GetText(), text) }
	if !slices.ContainsFunc(res.GetHistory(), hasText) {
		o.Errorf("the history of order %s lacks %q: %v", o.id, text, res.GetHistory())
	}
}

// storyOfCards leaves a card of 500 that was bought, returned and paid out, and a card of 300 that has a new code.
func (w release) storyOfCards() {
	present := w.checkoutOf("card-returned")
	cart := present.cart()
	cart.Lines = []*cofferv1.CartLine{{LineId: "card", PriceMinor: new(int64(500)), GiftCard: true}}
	present.wantRevision(1, cart)
	present.payRevision(1, 500)
	w.sellCard("returned-card", "", 500)
	present.returnCard()

	w.sellCard("lost-card", lostCardCode, 300)
	w.must(w.client.ReplaceGiftCard(w.Context(), &cofferv1.ReplaceGiftCardRequest{
		Wallet: "lost-card", IdempotencyKey: "lost", Code: newCardCode, Reason: "lost",
	}))

	present.payOut(500)
}

func (w release) finishCards() {
	w.wantAvailable("returned-card", 0)
	present := w.checkoutOf("card-returned")
	present.wantReplay(present.returnCard())
	present.shows("REFUNDED, total 0, due 0")

	if w.checkCode(lostCardCode, "finder").GetValid() {
		w.Error("the lost code is valid")
	}
	if got := w.checkCode(newCardCode, "owner"); !got.GetValid() {
		w.Errorf("the new code is refused: %v", got)
	}
	w.wantAvailable("lost-card", 300)
}

func (w release) sellCard(wallet, code string, amount int64) {
	w.Helper()
	w.must(w.client.SellGiftCard(w.Context(), &cofferv1.SellGiftCardRequest{
		Wallet: wallet, IdempotencyKey: wallet, Code: code, AmountMinor: amount, Currency: "BRL",
	}))
}

func (o checkoutOrder) returnCard() *cofferv1.Order {
	o.Helper()
	return o.refund(&cofferv1.RefundOrderRequest{
		RefundId: "card", Lines: []*cofferv1.RefundLine{{LineId: "card", Quantity: 1}}, GiftCardWallets: []string{"returned-card"},
	})
}

// storyOfCodeLogs leaves a paused code of a campaign that gives 10 %, and 20 % from 100.
func (w release) storyOfCodeLogs() {
	w.launch("TIERS", &cofferv1.Discount{Percent: 10, Tiers: []*cofferv1.DiscountTier{{MinimumMinor: 100, Percent: 20}}})
	w.offerCode(&cofferv1.CreateCodeRequest{Budget: "TIERS", Code: pausedCode})
	w.updateCode(&cofferv1.UpdateCodeRequest{Code: pausedCode, Paused: new(true)})
}

func (w release) finishCodeLogs() {
	w.refused(w.redeem(pausedCode, "too-early", "customer", "too-early"), ledger.CodeRefused)
	w.updateCode(&cofferv1.UpdateCodeRequest{Code: pausedCode, Paused: new(false)})

	res, err := w.client.GetCode(w.Context(), &cofferv1.GetCodeRequest{Code: pausedCode, History: true})
	w.must(nil, err)
	var history []string
	for _, e := range res.GetHistory() {
		history = append(history, e.GetText())
	}
	if want := []string{"It was paused.", "It was resumed."}; !slices.Equal(history, want) {
		w.Errorf("the code's history is %q, want %q", history, want)
	}

	o := w.checkoutOf("tiered")
	o.wantRevision(1, o.cart(pausedCode))
	w.wantAvailable("TIERS", 1000-20)
}
