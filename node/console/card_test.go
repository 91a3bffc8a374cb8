package console_test

import (
	"cmp"
	"fmt"
	"os"
	"strconv"
	"strings"
	"testing"
	"time"

	"golang.org/x/sync/errgroup"
	"google.golang.org/protobuf/types/known/timestamppb"

	"github.com/coffer-ledger/coffer/internal/long"
	"github.com/coffer-ledger/coffer/ledger/kv/kvtest"
	"github.com/coffer-ledger/coffer/ledger/store"
	"github.com/coffer-ledger/coffer/ledger/store/storetest"
	cofferv1 "github.com/coffer-ledger/coffer/proto/gen/coffer/v1"
)

const printedCard = "GIFT-3C5V-8W2Z-K7PA"

// sellCard sells a card of 50.00.
func (d desk) sellCard(m *cofferv1.SellGiftCardRequest) (wallet, codeID string) {
	d.Helper()
	m.IdempotencyKey, m.AmountMinor, m.Currency = "sale-"+m.GetCode()[len(m.GetCode())-4:], 5000, "BRL"
	sold, err := d.api.SellGiftCard(d.b.Context(), m)
	d.must(nil, err)
	return sold.GetWallet().GetWallet(), sold.GetCodeId()
}

func TestCardsPageAddsUp(t *testing.T) {
	t.Parallel()
	d, ctx := newDesk(t), t.Context()
	card, err := d.api.SellGiftCard(ctx, &cofferv1.SellGiftCardRequest{
		Wallet: "card", IdempotencyKey: "order-77", AmountMinor: 10000, Currency: "BRL", PriceMinor: new(int64(8000)),
	})
	d.must(card, err)
	d.must(d.api.Charge(ctx, &cofferv1.ChargeRequest{JobId: "j", Wallet: "card", AmountMinor: new(int64(6000)), Currency: "BRL"}))
	d.must(d.api.Refund(ctx, &cofferv1.RefundRequest{JobId: "j", RefundId: "r", AmountMinor: 3000}))
	d.must(d.api.VoidGrant(ctx, &cofferv1.VoidGrantRequest{Wallet: "card", Grant: "order-77", IdempotencyKey: "v", AmountMinor: new(int64(500))}))

	const account = "Face value at a price of 80.00 BRL 100.00 − Spent, before refunds 60.00 + Refunded 30.00 − Expired 0.00 − Voided or transferred 5.00 Left 65.00"
	for _, path := range []string{"code?id=" + card.GetCodeId(), "wallet?id=card", "search?q=order-77"} {
		if text := markup.ReplaceAllString(d.b.open(path).body, " "); !strings.Contains(text, account) {
			t.Errorf("%s does not show the card's account: %s", path, text)
		}
	}
}

func TestCardsStatementKeepsItsPast(t *testing.T) {
	t.Parallel()
	s, _ := openTill(t)
	s.sellWithCodes()
	s.Clock.Advance(48 * time.Hour)

	b := s.as(t, "support")
	b.perform("order?id=coded", "return", sockUnits, "2")

	p := s.as(t, "operator").open("wallet?id=gift-1")
	p.part(`class="statement"`, "</table>").text().has(t, "coded -50.00 0.00", "refund coded +20.00 20.00")
	p.omits(t, "model", "console-", `class="button main"`, "net of")

	b.open("wallet?id=card-1").has(t, "Each charge is net of its later refunds")
	b.open("cards").omits(t, "<th>Customer")
}

func TestGiftCardHasOneName(t *testing.T) {
	t.Parallel()
	d, ctx := newDesk(t), t.Context()
	wallet, codeID := d.sellCard(&cofferv1.SellGiftCardRequest{Code: printedCard, Customer: "c-1"})
	d.must(d.api.HoldCart(ctx, &cofferv1.HoldCartRequest{
		OrderId: "o", Customer: "c-1", Currency: "BRL", Codes: []string{printedCard},
		Lines: []*cofferv1.CartLine{{LineId: "socks", Quantity: 2, PriceMinor: new(int64(4000))}},
	}))
	d.must(d.api.CommitOrder(ctx, &cofferv1.CommitOrderRequest{OrderId: "o", Revision: 1, AmountMinor: new(int64)}))
	d.catchUp()

	wantName := func(suffix string) {
		t.Helper()

		// The order keeps the name of the code that has paid it.
		ofOrder := []*page{d.b.preview(d.b.open("return?id=o"), sockUnits, "1", "reason", "torn"), d.b.open("order?id=o"), d.b.open("orders?with=customer%3Dc-1")}
		for _, p := range ofOrder {
			p.unfolded().text().has(t, "ift card …K7PA")
			p.unfolded().text().omits(t, wallet)
		}

		var pages []*page
		for _, path := range []string{"wallets", "cards", "customer?id=c-1"} {
			pages = append(pages, d.b.open(path))
		}
		for _, path := range []string{"wallet", "grant", "merge-wallet", "move-credits", "extend-card", "replace-card"} {
			pages = append(pages, d.b.open(path+"?id="+wallet))
		}

		for _, p := range pages {
			p.unfolded().text().has(t, "ift card …"+suffix)
			p.unfolded().text().omits(t, wallet)
		}
	}

	wantName("K7PA")
	d.b.open("code?id="+codeID).unfolded().text().omits(t, wallet)
	d.b.open("wallet?id="+wallet).has(t, "customer?id=c-1")

	d.must(d.api.ReplaceGiftCard(ctx, &cofferv1.ReplaceGiftCardRequest{Wallet: wallet, IdempotencyKey: "r", Code: "GIFT-7H2M-4Q9X-B6TD", Reason: "lost"}))
	wantName("B6TD")
	d.b.open("code?id="+codeID).text().has(t, "replaced", "that of gift card …B6TD")
}

func TestListOfGiftCards(t *testing.T) {
	t.Parallel()
	d, ctx := newDesk(t), t.Context()
	d.b.open("cards").has(t, "There are no gift cards yet.")

	end := timestamppb.New(time.Date(2026, 12, 31, 12, 0, 0, 0, time.UTC))
	d.sellCard(&cofferv1.SellGiftCardRequest{Code: "GIFT-3C5V-8W2Z-AAAA", ExpireTime: end, Customer: "<i>ana</i>"})
	spent, _ := d.sellCard(&cofferv1.SellGiftCardRequest{Code: "GIFT-3C5V-8W2Z-BBBB"})
	d.must(d.api.Charge(ctx, &cofferv1.ChargeRequest{JobId: "j", Wallet: spent, AmountMinor: new(int64(5000)), Currency: "BRL"}))
	lost, _ := d.sellCard(&cofferv1.SellGiftCardRequest{Code: "GIFT-3C5V-8W2Z-CCCC"})
	d.must(d.api.ReplaceGiftCard(ctx, &cofferv1.ReplaceGiftCardRequest{Wallet: lost, IdempotencyKey: "r", Code: "GIFT-3C5V-8W2Z-DDDD", Reason: "lost"}))
	d.b.fill(d.b.open("freeze-wallet?id="+lost), "reason", "stolen")
	d.sellCard(&cofferv1.SellGiftCardRequest{Code: "GIFT-3C5V-8W2Z-EEEE", ExpireTime: timestamppb.New(d.Now().Add(time.Hour))})
	d.Clock.Advance(2 * time.Hour)

	list := d.b.open("cards")
	list.text().has(t, "…AAAA active 50.00 BRL 31 Dec 2026, 12:00 <i>ana</i>", "…BBBB used up 0.00 BRL never", "…CCCC replaced – –",
		"…DDDD frozen 50.00 BRL never", "…EEEE expired 0.00 BRL")
	list.omits(t, "8W2Z")
	if strings.Contains(list.body+d.b.open("wallets").body, "<i>") {
		t.Error("a customer's ID has become markup")
	}

	found := d.b.send("show?view=cards", "suffix", "bbbb")
	found.has(t, "…BBBB")
	found.omits(t, "…AAAA")
}

func TestCreditNeverLandsOnAnotherPersonsCard(t *testing.T) {
	t.Parallel()
	d, ctx := newDesk(t), t.Context()
	d.sellCard(&cofferv1.SellGiftCardRequest{Code: printedCard, Wallet: "17"})

	const refusal = "The wallet 17 is gift card …K7PA, which does not belong to this customer."
	byID := []string{"amount", "10", "currency", "BRL", "reason", "late", "naming", "The customer's ID"}
	form := d.b.open("goodwill?id=17")
	d.b.preview(form, byID...).has(t, refusal)
	d.b.send("goodwill", append(byID, "id", "17", "form", d.b.open("zone").field("form"))...).has(t, refusal)
	d.b.open("customer?id=17").omits(t, "<h2>Can spend")

	// Checkout finds a wallet with a random name.
	preview := d.b.preview(form, "amount", "10", "currency", "BRL", "reason", "late")
	preview.has(t, "and not to gift card …K7PA")
	d.b.fill(preview).has(t, "The goodwill credit was given.")

	cart, err := d.api.HoldCart(ctx, &cofferv1.HoldCartRequest{
		OrderId: "o", Customer: "17", Currency: "BRL", UseWallet: true, Lines: []*cofferv1.CartLine{{LineId: "socks", PriceMinor: new(int64(3000))}},
	})
	d.must(nil, err)
	if got := cart.GetDueMinor(); got != 2000 {
		t.Errorf("the cart of 30.00 has %d due, want 2000", got)
	}

	d.must(d.api.CommitOrder(ctx, &cofferv1.CommitOrderRequest{OrderId: "o", Revision: 1, PaymentId: "pi_1", Paid: true, AmountMinor: new(int64(2000))}))
	d.must(d.api.RefundOrder(ctx, &cofferv1.RefundOrderRequest{OrderId: "o", RefundId: "r", Everything: true}))
	d.b.fill(d.b.open("store-credit?order=o"), "reason", "asked").has(t, "The store credit was given.")

	if got := d.wallet("17").GetBalanceMinor(); got != 5000 {
		t.Errorf("the gift card has %d, want 5000", got)
	}
}

// COFFER_TEST_WALLETS sets the larger number of wallets.
func TestPageOfCardsCostsTheSameInALargeShop(t *testing.T) {
	long.Test(t)
	t.Parallel()
	base := storetest.New(t)
	counter := kvtest.Counting(base.Engine)
	w := &world{Store: base.OpenPeer(counter, store.Options{})}
	b := newBrowser(t, serve(t, w.node(t)))
	api := w.client(b.at, "")

	const few = 1000
	many, err := strconv.Atoi(cmp.Or(os.Getenv("COFFER_TEST_WALLETS"), "3000"))
	w.must(nil, err)

	sell := func(first, end int) {
		var g errgroup.Group
		g.SetLimit(4)
		for i := first; i < end; i++ {
			g.Go(func() error {
				_, err := api.SellGiftCard(t.Context(), &cofferv1.SellGiftCardRequest{IdempotencyKey: fmt.Sprint(i), AmountMinor: 100, Currency: "BRL"})
				return err
			})
		}
		w.must(nil, g.Wait())
	}
	reads := func(path string) int64 {
		b.open(path) // the menu reads more the first time
		before := counter.Counts()
		if rows := strings.Count(b.open(path).body, "Gift card …"); rows != 50 {
			t.Errorf("%s has %d cards, want 50", path, rows)
		}
		used := counter.Counts().Sub(before)
		return used.Reads() + used.RowsRead
	}

	sell(0, few)
	want := map[string]int64{"cards": reads("cards"), "wallets": reads("wallets")}

	sell(few, many)
	for path, want := range want {
		if got := reads(path); got != want {
			t.Errorf("%s takes %d reads with %d wallets, and %d with %d", path, got, many, want, few)
		}
	}
	t.Logf("the pages take %v reads with %d wallets", want, few)
}
