package console_test

import (
	"context"
	"testing"

	cofferv1 "github.com/coffer-ledger/coffer/proto/gen/coffer/v1"
)

func TestReturnOfAGiftCardNamesTheCard(t *testing.T) {
	t.Parallel()
	s, ctx := openInvoiceTill(t), context.Background()

	lines := []*cofferv1.PricedLine{{LineId: "gift", Quantity: 2, PriceMinor: new(int64(6000)), GiftCard: true}}
	s.must(s.api.HoldOrder(ctx, &cofferv1.HoldOrderRequest{OrderId: "present", Revision: 1, Currency: "BRL", Lines: lines}))
	s.must(s.api.CommitOrder(ctx, &cofferv1.CommitOrderRequest{OrderId: "present", Revision: 1, Paid: true, PaymentId: "p", AmountMinor: new(int64(6000))}))
	s.must(s.api.SellGiftCard(ctx, &cofferv1.SellGiftCardRequest{Wallet: "sold", IdempotencyKey: "sale", AmountMinor: 3000, Currency: "BRL"}))

	const page, oneUnit = "return?id=present", "units_67696674"
	b := s.as(t, "support")
	b.preview(b.open(page), oneUnit, "1", "reason", "unwanted").has(t, "must name the gift cards")
	b.fill(b.open(page), oneUnit, "1", "cards", "sold", "reason", "unwanted").has(t, "The return was recorded.")

	override := []string{oneUnit, "1", "card_rule", "Accept the return even if they are spent", "reason", "a good customer"}
	b.fill(b.open(page), override...).has(t, "The return was recorded.")
}

func TestSaleOfAGiftCardNamesItsOrder(t *testing.T) {
	t.Parallel()
	s, ctx := openInvoiceTill(t), context.Background()

	lines := []*cofferv1.PricedLine{{LineId: "gift", Quantity: 1, PriceMinor: new(int64(6000)), GiftCard: true}}
	s.must(s.api.HoldOrder(ctx, &cofferv1.HoldOrderRequest{OrderId: "present", Revision: 1, Currency: "BRL", Lines: lines}))

	b := s.as(t, "operator")
	sell := func() *page {
		preview := b.preview(b.open("sell-card"), "amount", "60.00", "currency", "BRL", "order", "present", "reason", "bought")
		return b.fill(preview, "code", printedCard)
	}
	sell().has(t, "does not have the verdict SHIP")

	s.must(s.api.CommitOrder(ctx, &cofferv1.CommitOrderRequest{OrderId: "present", Revision: 1, Paid: true, PaymentId: "p", AmountMinor: new(int64(6000))}))
	sell()
	s.must(s.api.ReversePayment(ctx, &cofferv1.ReversePaymentRequest{
		OrderId: "present", ReversalId: "dispute", PaymentId: "p", Wallets: cofferv1.ReversalWallets_REVERSAL_WALLETS_KEEP,
	}))

	card, err := s.api.GetCode(ctx, &cofferv1.GetCodeRequest{Code: printedCard})
	if got := card.GetCoupon().GetAvailability(); err != nil || got != cofferv1.Availability_AVAILABILITY_FROZEN {
		t.Errorf("the card is %v, want it frozen: %v", got, err)
	}
}
