package console_test

import (
	"html"
	"strings"
	"testing"

	cofferv1 "github.com/coffer-ledger/coffer/proto/gen/coffer/v1"
)

// sellPacks sells the wallet "w" two packs of 10.00 without an expiry. The second is named after Ana's street.
func (d desk) sellPacks() {
	d.must(d.api.CreateWallet(d.b.Context(), &cofferv1.CreateWalletRequest{Wallet: "w", Currency: "BRL"}))
	for _, name := range []string{"<b>first", anasStreet} {
		d.must(d.api.Grant(d.b.Context(), &cofferv1.GrantRequest{
			Wallet: "w", AmountMinor: 1000, Currency: "BRL", IdempotencyKey: name, PriceMinor: new(int64(800)), PriceCurrency: "BRL",
		}))
	}
}

func TestTakeBackAPackWithoutExpiry(t *testing.T) {
	t.Parallel()
	d := newDesk(t)
	d.sellPacks()

	links := takeBackLink.FindAllStringSubmatch(d.b.open("wallet?id=w").body, -1)
	if len(links) != 2 {
		t.Fatalf("the page has %d links to take back, want 2", len(links))
	}
	if strings.Contains(links[1][1], marker) {
		t.Errorf("the pack's name is in %s", links[1][1])
	}

	form := d.b.open(html.UnescapeString(links[1][1]))
	form.has(t, "of the grant "+anasStreet)
	preview := d.b.preview(form, "amount", "10", "reason", "refunded")
	for range 2 {
		d.b.fill(preview)
	}

	packs := d.wallet("w").GetPacks()
	if len(packs) != 1 || packs[0].GetGrant() != "<b>first" {
		t.Fatalf("the packs are %v, want only the first", packs)
	}
	if left := packs[0].GetLeftMinor(); left != 1000 {
		t.Errorf("the first pack has %d left, want 1000", left)
	}
}
