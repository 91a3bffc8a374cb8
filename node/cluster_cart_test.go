package node

import (
	"fmt"
	"testing"

	"golang.org/x/sync/errgroup"

	cofferv1 "github.com/coffer-ledger/coffer/proto/gen/coffer/v1"
)

// Shoppers hold, change and pay their carts at once, and each call reaches another node.
func TestCartsAcrossNodes(t *testing.T) {
	t.Parallel()
	const shoppers = 12

	w, ctx := startTrio(t, nil), t.Context()
	c := w.nodes[0].client
	fund(t, c, 4)
	_, err := c.CreateCode(ctx, &cofferv1.CreateCodeRequest{Budget: "B", Code: "SAVE", Terms: &cofferv1.CodeTerms{Payload: `{"percent":10}`}})
	if err != nil {
		t.Fatal(err)
	}

	var shopping errgroup.Group
	for i := range shoppers {
		shopping.Go(func() error { return w.buyWithCodeAndCredit(i) })
	}
	if err := shopping.Wait(); err != nil {
		t.Fatal(err)
	}

	budget, err := c.GetBudget(ctx, "B")
	if got := budget.GetBudget().GetBalances().GetCommittedMinor(); got != shoppers*200 {
		t.Errorf("the campaign has spent %d, %v; want %d", got, err, shoppers*200)
	}

	report, err := c.Audit(ctx, func(*cofferv1.AuditProgress) {})
	if !report.GetOk() {
		t.Errorf("the audit reports %v, %v", report, err)
	}
}

// buyWithCodeAndCredit pays for goods of 2,000 with a discount of 200, store credit of 300 and a payment of 1,500.
func (w *trio) buyWithCodeAndCredit(shopper int) error {
	ctx, name := w.Context(), fmt.Sprint("shopper-", shopper)
	_, err := w.nodes[0].client.CreateWallet(ctx, &cofferv1.CreateWalletRequest{Wallet: name, Currency: "BRL"})
	if err != nil {
		return err
	}
	_, err = w.nodes[0].client.Grant(ctx, &cofferv1.GrantRequest{Wallet: name, Currency: "BRL", AmountMinor: 300, IdempotencyKey: name})
	if err != nil {
		return err
	}

	var cart *cofferv1.HoldCartResponse
	for call, price := range []int64{1000, 2000} {
		cart, err = w.nodes[(shopper+call)%3].client.HoldCart(ctx, &cofferv1.HoldCartRequest{
			OrderId: name, Currency: "BRL", Customer: name, UseWallet: true, Codes: []string{"SAVE"},
			Lines: []*cofferv1.CartLine{{LineId: "shoes", PriceMinor: new(price)}},
		})
		if err != nil {
			return err
		}
	}
	if due := cart.GetDueMinor(); due != 1500 {
		return fmt.Errorf("%s has %d due, want 1500", name, due)
	}

	payment := &cofferv1.CommitOrderRequest{OrderId: name, Revision: cart.GetRevision(), PaymentId: name, AmountMinor: new(int64(1500)), Paid: true}
	_, err = w.nodes[(shopper+2)%3].client.CommitOrder(ctx, payment)
	return err
}
