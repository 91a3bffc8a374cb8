package console_test

import (
	"fmt"
	"os"
	"strconv"
	"strings"
	"testing"

	"golang.org/x/sync/errgroup"

	"github.com/coffer-ledger/coffer/internal/long"
	"github.com/coffer-ledger/coffer/ledger/kv/kvtest"
	"github.com/coffer-ledger/coffer/ledger/store"
	cofferv1 "github.com/coffer-ledger/coffer/proto/gen/coffer/v1"
)

// repeat makes n calls, enough of them at once to fill the client's batches.
func (d desk) repeat(n int, call func(i int) error) {
	d.Helper()
	var g errgroup.Group
	g.SetLimit(64)
	for i := range n {
		g.Go(func() error { return call(i) })
	}
	d.must(nil, g.Wait())
}

func walletPageCosts(t *testing.T, others int) map[string]pageCost {
	w := newWorld(t)
	counter := kvtest.Counting(w.Engine)
	d := deskOf(t, w.OpenPeer(counter, store.Options{}))

	d.sellPacks()
	d.giveGoodwill("c-1", "sorry")
	d.must(d.api.VoidGrant(t.Context(), &cofferv1.VoidGrantRequest{Wallet: "w", Grant: anasStreet, IdempotencyKey: "v"}))
	d.must(d.api.EraseCustomer(t.Context(), &cofferv1.EraseCustomerRequest{ErasureId: "T-1", Customer: "c-2"}))
	d.must(d.api.CreateBudget(t.Context(), &cofferv1.CreateBudgetRequest{Budget: "SPRING", Currency: "BRL"}))
	d.must(d.api.CreateCode(t.Context(), &cofferv1.CreateCodeRequest{Budget: "SPRING", Code: "SAVE20"}))
	card, code := d.sellCard(&cofferv1.SellGiftCardRequest{Code: printedCard})
	d.repeat(others, func(i int) error {
		_, err := d.api.CreateWallet(t.Context(), &cofferv1.CreateWalletRequest{Wallet: fmt.Sprint("other-", i), Currency: "BRL"})
		return err
	})
	d.catchUp()

	pages := map[string]string{
		"wallet?id=w": "Take back…", "undo-void?id=w": "Taken back as a whole", "customer": "T-1",
		"download?list=totals&id=w&total_by=model": "attribute", "customer?id=c-1": "Can spend", "orders": "by campaign or wallet",

		"": "SPRING", "budgets": "SPRING", "budget?id=SPRING": "SAVE20", "codes?id=SPRING": "SAVE20", "download?list=budgets": "SPRING",
		"cards": "…K7PA", "wallet?id=" + card: "Spendable", "code?id=" + code: "…K7PA",
	}
	if others >= 1000 { // fewer do not fill what a list reads ahead
		pages["wallets"], pages["goodwill?id=c-1"] = "…K7PA", "In use:"
	}

	costs := map[string]pageCost{}
	for path, text := range pages {
		d.b.open(path).has(t, text) // this also fills what a node remembers

		before := counter.Counts()
		d.b.open(path)
		used := counter.Counts().Sub(before)
		costs[strings.NewReplacer(card, "CARD", code, "CODE").Replace(path)] = pageCost{used.Reads(), used.RowsRead}
	}
	return costs
}

// COFFER_TEST_WALLETS compares that number of wallets with 1,000.
func TestPagesDoNotReadOtherWallets(t *testing.T) {
	t.Parallel()
	few, many := 10, 300
	if size := os.Getenv("COFFER_TEST_WALLETS"); size != "" {
		n, err := strconv.Atoi(size)
		if err != nil {
			t.Fatal(err)
		}
		few, many = 1000, n
	}

	small, large := walletPageCosts(t, few), walletPageCosts(t, many)
	for path, want := range small {
		if got := large[path]; got != want {
			t.Errorf("/%s costs %+v with %d wallets, and %+v with %d", path, want, few, got, many)
		}
	}
	t.Logf("with %d wallets, the pages cost %+v", many, large)
}

func TestDownloadAddsUpMoreChargesThanThePage(t *testing.T) {
	long.Test(t)
	t.Parallel()
	d := newDesk(t)
	d.must(d.api.CreateWallet(t.Context(), &cofferv1.CreateWalletRequest{Wallet: "team", Currency: "CREDIT"}))
	d.must(d.api.Grant(t.Context(), &cofferv1.GrantRequest{Wallet: "team", AmountMinor: 50_000, Currency: "CREDIT", IdempotencyKey: "g"}))
	d.repeat(24_000, func(i int) error {
		_, err := d.api.Charge(t.Context(), &cofferv1.ChargeRequest{
			JobId: fmt.Sprint("j-", i), Wallet: "team", AmountMinor: new(int64(2)), Currency: "CREDIT", Attributes: map[string]string{"member": "ann"},
		})
		return err
	})

	d.b.open("wallet?id=team&total_by=member&where=member%3Dann").has(t, "or download the totals")
	d.b.open("download?list=totals&id=team&total_by=member&where=member%3Dann").has(t, "team,member,ann,member=ann,24000,CREDIT,48000,")
}
