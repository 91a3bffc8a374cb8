package server

import (
	"errors"
	"testing"
	"time"

	"google.golang.org/protobuf/types/known/durationpb"

	"github.com/coffer-ledger/coffer/ledger"
	cofferv1 "github.com/coffer-ledger/coffer/proto/gen/coffer/v1"
	"github.com/coffer-ledger/coffer/rpc/client"
)

func wantReason(t *testing.T, what string, err error, want ledger.Code) {
	t.Helper()
	if got := client.ReasonOf(err); got != want {
		t.Errorf("%s: the reason is %q (%v), want %q", what, got, err, want)
	}
}

func TestAWalletShowsTheSettingsThatApply(t *testing.T) {
	t.Parallel()
	w, _ := withWork(t)
	ctx, c := t.Context(), w.client(t)
	if _, err := c.CreateWallet(ctx, &cofferv1.CreateWalletRequest{Wallet: "plain", Currency: "CREDIT"}); err != nil {
		t.Fatal(err)
	}

	res, err := c.GetWallet(ctx, &cofferv1.GetWalletRequest{Wallet: "plain"})
	if err != nil {
		t.Fatal(err)
	}

	p := res.GetWallet().GetPolicy()
	for bound, isShown := range map[string]bool{
		"debt_cap_minor": p.DebtCapMinor != nil, "over_commit": p.GetOverCommit() != nil, "settle_into_debt": !p.GetSettleIntoDebt(),
	} {
		if isShown {
			t.Errorf("%s shows a bound that the wallet does not have", bound)
		}
	}
}

// Older receipts have a stated 0 as left out. Their requests stay repeats, and set no bound.
func TestStatedZeroRepeatsAnUnmarkedRequest(t *testing.T) {
	t.Parallel()
	w, st := withWork(t)
	ctx, c := t.Context(), w.client(t)

	prepare := func(policy *cofferv1.WalletPolicy, update *cofferv1.UpdateWalletRequest) error {
		update.Wallet, update.IdempotencyKey = "old", "update"
		return errors.Join(
			onlyError(c.CreateWallet(ctx, &cofferv1.CreateWalletRequest{Wallet: "old", Currency: "CREDIT", Policy: policy})),
			onlyError(c.UpdateWallet(ctx, update)),
			onlyError(c.Grant(ctx, &cofferv1.GrantRequest{Wallet: "old", IdempotencyKey: "grant", AmountMinor: 10, Currency: "CREDIT"})),
			onlyError(c.Hold(ctx, &cofferv1.HoldRequest{JobId: "call", Wallet: "old", AmountMinor: 10, Currency: "CREDIT", Ttl: durationpb.New(time.Hour)})),
		)
	}
	wantReason(t, "the first requests", prepare(nil, &cofferv1.UpdateWalletRequest{ClearDebtCap: true}), "")

	zero := new(int64(0))
	zeros := &cofferv1.WalletPolicy{DebtCapMinor: zero, OverCommit: &cofferv1.OverCommit{}, SettleIntoDebt: new(false)}
	wantReason(t, "the repeated requests", prepare(zeros, &cofferv1.UpdateWalletRequest{DebtCapMinor: zero, MoreAlerts: &cofferv1.WalletAlerts{}}), "")

	wantReason(t, "a settlement into debt", onlyError(c.Settle(ctx, &cofferv1.SettleRequest{JobId: "call", AmountMinor: new(int64(15))})), "")
	st.Audit()
}

func TestVoidRejectsContradictions(t *testing.T) {
	t.Parallel()
	w, _ := withWork(t)
	some := new(int64(5))

	for name, m := range map[string]*cofferv1.VoidGrantRequest{
		"a total of 0":             {TotalMinor: new(int64(0))},
		"a total and an amount":    {TotalMinor: some, AmountMinor: some},
		"a total and up_to":        {TotalMinor: some, UpTo: true, Forgive: true},
		"into_debt and keep_spent": {IntoDebt: true, KeepSpent: true, AmountMinor: some},
		"a total and keep_spent":   {TotalMinor: some, KeepSpent: true},
		"forgive and keep_spent":   {Forgive: true, KeepSpent: true},
		"forgive and into_debt":    {Forgive: true, IntoDebt: true, AmountMinor: some},
	} {
		m.Wallet, m.IdempotencyKey, m.Grant = "w", "void", "pack"
		wantReason(t, name, onlyError(w.client(t).VoidGrant(t.Context(), m)), ledger.InvalidArgument)
	}
}
