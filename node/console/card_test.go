package console_test

import (
	"regexp"
	"strings"
	"testing"

	"github.com/coffer-ledger/coffer/ledger/store/schema"
	cofferv1 "github.com/coffer-ledger/coffer/proto/gen/coffer/v1"
)

func TestCardsPageAddsUp(t *testing.T) {
	t.Parallel()
	d, ctx := newDesk(t, schema.MaxFormat), t.Context()
	card, err := d.api.SellGiftCard(ctx, &cofferv1.SellGiftCardRequest{
		Wallet: "card", IdempotencyKey: "order-77", AmountMinor: 10000, Currency: "BRL", PriceMinor: new(int64(8000)),
	})
	d.must(card, err)
	d.must(d.api.Charge(ctx, &cofferv1.ChargeRequest{JobId: "j", Wallet: "card", AmountMinor: 6000, Currency: "BRL"}))
	d.must(d.api.Refund(ctx, &cofferv1.RefundRequest{JobId: "j", RefundId: "r", AmountMinor: 3000}))
	d.must(d.api.VoidGrant(ctx, &cofferv1.VoidGrantRequest{Wallet: "card", Grant: "order-77", IdempotencyKey: "v", AmountMinor: 500}))

	markup := regexp.MustCompile(`(\s|<[^>]*>)+`)
	const account = "Face value at a price of 80.00 BRL 100.00 − Spent, before refunds 60.00 + Refunded 30.00 − Expired 0.00 − Voided or transferred 5.00 Left 65.00"
	for _, path := range []string{"code?id=" + card.GetCodeId(), "wallet?id=card", "search?q=order-77"} {
		if text := markup.ReplaceAllString(d.b.open(path).body, " "); !strings.Contains(text, account) {
			t.Errorf("%s does not show the card's account: %s", path, text)
		}
	}
}
