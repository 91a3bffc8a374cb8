package console_test

import (
	"net/http"
	"strings"
	"testing"

	cofferv1 "github.com/coffer-ledger/coffer/proto/gen/coffer/v1"
)

func TestSavingTheZoneKeepsTheTenant(t *testing.T) {
	t.Parallel()
	b := newDesk(t).b

	for from, want := range map[string]string{
		"?tenant=shop":               "/?tenant=shop",
		"cards?suffix=A&tenant=shop": "/cards?suffix=A&tenant=shop",
		"search":                     "/search?tenant=shop",
	} {
		r, err := http.NewRequestWithContext(t.Context(), http.MethodGet, b.at+"/zone?tenant=shop", nil)
		if err != nil {
			t.Fatal(err)
		}
		r.Header.Set("Referer", b.at+"/"+from)

		if got := b.fill(b.answer(b.Do(r)), "zone", "Asia/Seoul").url.RequestURI(); got != want {
			t.Errorf("from %s, saving leads to %s, want %s", from, got, want)
		}
	}
}

// A browser can go back to a page only if it has a URL of its own.
func TestSearchResultsHaveAURLUnlessTheQueryIsSecret(t *testing.T) {
	t.Parallel()
	d := newDesk(t)
	d.sellCard(&cofferv1.SellGiftCardRequest{Code: printedCard})
	d.must(d.api.SellGiftCard(t.Context(), &cofferv1.SellGiftCardRequest{
		Code: "GIFT-9D4X-6R3T-K7PA", IdempotencyKey: "second", AmountMinor: 700, Currency: "BRL",
	}))
	d.must(d.api.CreateWallet(t.Context(), &cofferv1.CreateWalletRequest{Wallet: printedCard, Currency: "BRL"}))

	for q, want := range map[string]string{"K7PA": "/search?q=K7PA", printedCard: "/search", "mistyped": "/search"} {
		if got := d.b.send("search", "q", q).url.RequestURI(); got != want {
			t.Errorf("the results for %s are at %s, want %s", q, got, want)
		}
	}
	d.b.open("search?q=K7PA").has(t, "with 50.00 BRL", "with 7.00 BRL")
}

func TestSearchFindsACustomerWithOnlyGoodwill(t *testing.T) {
	t.Parallel()
	s, support := openTill(t)
	support.fill(support.open("goodwill?id=c-404"), "amount", "10", "currency", "BRL", "reason", "sorry").has(t, "was given")

	found := support.send("search", "q", "c-404")
	if got := found.url.RequestURI(); got != "/customer?id=c-404" {
		t.Errorf("the search leads to %s, want the customer", got)
	}
	found.has(t, "Goodwill credit", "10.00")

	s.as(t, "marketing").send("search", "q", "c-404").has(t, "Nothing matches")
	support.send("search", "q", strings.Repeat("c", 200)).omits(t, "Goodwill credit")
}
