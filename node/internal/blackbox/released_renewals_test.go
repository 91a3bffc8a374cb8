package blackbox

import (
	"time"

	"google.golang.org/protobuf/types/known/durationpb"

	cofferv1 "github.com/coffer-ledger/coffer/proto/gen/coffer/v1"
)

// The credits of the story that need format 10: renewals, overage, forgiven voids, and grants that a campaign pays for.

// period returns the grant of a subscription's period: 100 credits for 10.00 GBP.
func period(wallet, key string) *cofferv1.GrantRequest {
	return &cofferv1.GrantRequest{
		Wallet: wallet, IdempotencyKey: key, AmountMinor: 100, Currency: "CREDIT",
		PriceMinor: new(int64(1000)), PriceCurrency: "GBP", ExpiresIn: durationpb.New(1000 * time.Hour),
	}
}

func renewal(key, replaces string) *cofferv1.GrantRequest {
	grant := period("renewed", key)
	grant.Replaces, grant.CarryUpToMinor = []string{replaces}, 50
	return grant
}

// overage bills a debt at 0.10 GBP for each credit.
func overage(key string) *cofferv1.GrantRequest {
	return &cofferv1.GrantRequest{
		Wallet: "overdrawn", IdempotencyKey: key, AmountMinor: 1000, Currency: "CREDIT",
		PriceMinor: new(int64(10000)), PriceCurrency: "GBP", Overage: true,
	}
}

func (w release) storyOfRenewals() {
	ctx := w.Context()
	for _, wallet := range []string{"renewed", "forgiven"} {
		w.must(w.client.CreateWallet(ctx, &cofferv1.CreateWalletRequest{Wallet: wallet, Currency: "CREDIT"}))
		w.must(w.client.Grant(ctx, period(wallet, wallet+"-1")))
		w.useCredits(wallet, wallet+"-use", 30)
	}
	w.must(w.client.Grant(ctx, renewal("renewed-2", "renewed-1")))
	w.must(w.client.VoidGrant(ctx, &cofferv1.VoidGrantRequest{
		Wallet: "forgiven", IdempotencyKey: "refund", Grant: "forgiven-1", TotalMinor: new(int64(100)), Forgive: true, CorrelationId: "re_1",
	}))

	policy := &cofferv1.WalletPolicy{OverdraftMinor: 1000, AlertBelowMinor: 50, MoreAlertsBelowMinor: []int64{20}}
	w.must(w.client.CreateWallet(ctx, &cofferv1.CreateWalletRequest{Wallet: "overdrawn", Currency: "CREDIT", Policy: policy}))
	w.useCredits("overdrawn", "overdrawn-1", 40)
	w.must(w.client.Grant(ctx, overage("overage-1")))
	w.useCredits("overdrawn", "overdrawn-2", 25)

	w.budget("REWARDS", 1, 1000, nil)
	w.must(w.client.CreateWallet(ctx, &cofferv1.CreateWalletRequest{Wallet: "rewarded", Currency: "BRL"}))
	w.must(w.client.Grant(ctx, reward))
}

var reward = &cofferv1.GrantRequest{Wallet: "rewarded", IdempotencyKey: "referral", AmountMinor: 15, Currency: "BRL", Campaign: "REWARDS"}

func (w release) finishRenewals() {
	ctx := w.Context()

	// Of the first period's 70 unspent credits, 50 have rolled over. The third period again keeps 50.
	w.wantAvailable("renewed", 100+50)
	w.useCredits("renewed", "renewed-later", 60)
	w.wantAvailable("renewed", 90)
	w.must(w.client.Grant(ctx, renewal("renewed-3", "renewed-2")))
	w.wantAvailable("renewed", 100+50)

	// The refund has forgiven the 30 spent credits, and then fails.
	w.wantAvailable("forgiven", 0)
	w.must(w.client.UndoVoid(ctx, &cofferv1.UndoVoidRequest{
		Wallet: "forgiven", IdempotencyKey: "refund-failed", Grant: "forgiven-1", AmountMinor: new(int64(100)), UpTo: true, Forgive: true,
	}))
	w.wantAvailable("forgiven", 70)

	// The first 40 are billed already.
	billed, err := w.client.Grant(ctx, overage("overage-2"))
	w.must(nil, err)
	if billed.GetOverageMinor() != 25 || billed.GetOveragePriceMinor() != 250 {
		w.Errorf("the overage is %v, want 25 credits for 250", billed)
	}

	w.must(w.client.Grant(ctx, reward)) // a duplicate
	w.wantAvailable("rewarded", 15)
	w.wantAvailable("REWARDS", 1000-15)
}

func (w release) useCredits(wallet, id string, amount int64) {
	w.Helper()
	use := charge(id, amount)
	use.Wallet = wallet
	w.ok(w.client.Charge(w.Context(), use))
}
