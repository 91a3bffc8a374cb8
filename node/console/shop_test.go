package console_test

import (
	"context"
	"testing"
	"time"

	"google.golang.org/protobuf/types/known/durationpb"

	"github.com/coffer-ledger/coffer/ledger"
	cofferv1 "github.com/coffer-ledger/coffer/proto/gen/coffer/v1"
	"github.com/coffer-ledger/coffer/rpc/client"
)

// client returns an API client with the token of a role, if authentication is on.
func (w *world) client(at, role string) *client.Client {
	var options []client.Option
	if w.set != nil {
		options = append(options, client.WithToken(w.tokens[role]), client.WithPlainToken())
	}
	c := client.New(at, options...)
	w.Cleanup(func() { c.Close() })
	return c
}

// catchUp does the background work that pages depend on: it writes the call log and the order index.
func (w *world) catchUp() {
	w.Helper()
	w.record.Flush(context.Background())
	for more := true; more; {
		var err error
		if _, more, err = w.Lists.Follow(context.Background()); err != nil {
			w.Fatal(err)
		}
	}
}

// redeem reserves and commits a discount of 20 BRL with a code.
func redeem(ctx context.Context, c *client.Client, order, customer, code string) error {
	_, err := c.Reserve(ctx, &cofferv1.ReserveRequest{
		OrderId: order, BenefitKey: "coupon", Code: code, AmountMinor: 2000, Currency: "BRL", Ttl: durationpb.New(time.Hour), Attributes: map[string]string{"customer": customer},
		CodeType: cofferv1.CodeType_CODE_TYPE_COUPON,
	})
	if err == nil {
		_, err = c.Commit(ctx, &cofferv1.CommitRequest{OrderId: order, BenefitKey: "coupon"})
	}
	return err
}

// wantReason checks that err is a rejection with the given reason, or nil if the reason is empty.
func wantReason(t *testing.T, want ledger.Code, err error) {
	t.Helper()
	if client.ReasonOf(err) != want || want == "" && err != nil {
		t.Fatalf("got %v, want %q", err, want)
	}
}

// populateCodes adds the code HELLO to WELCOME, and gives customer c-17 a personal code, a wallet and refused orders.
func (w *world) populateCodes(c *client.Client) {
	w.Helper()
	ctx := context.Background()
	for _, m := range []*cofferv1.CreateCodeRequest{
		{Budget: "WELCOME", Code: "HELLO", Terms: &cofferv1.CodeTerms{Payload: `{"percent": 20}`}},
		{Budget: "WELCOME", Customer: "c-17", IdempotencyKey: "apology"},
	} {
		res, err := c.CreateCode(ctx, m)
		if err != nil {
			w.Fatal(err)
		}
		w.codeID = res.GetCoupon().GetCodeId()
	}
	if _, err := c.CreateWallet(ctx, &cofferv1.CreateWalletRequest{Wallet: "c-17", Currency: "BRL"}); err != nil {
		w.Fatal(err)
	}
	for order, code := range map[string]string{"o-7": "HELLO", "o-8": "HELO"} {
		if err := redeem(ctx, c, order, "c-17", code); err == nil {
			w.Fatalf("code %s was accepted", code)
		}
	}
}

// couponCart returns a cart of 100.00 with a discount from SPRING.
func couponCart(order string, discount int64) *cofferv1.HoldOrderRequest {
	return &cofferv1.HoldOrderRequest{
		OrderId: order, Revision: 1, TotalMinor: new(int64(10_000)), Currency: "BRL", Ttl: durationpb.New(time.Hour),
		Benefits: []*cofferv1.CartBenefit{{BenefitKey: "coupon", Budget: "SPRING", AmountMinor: discount}},
	}
}
