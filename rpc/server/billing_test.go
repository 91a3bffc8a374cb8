package server

import (
	"errors"
	"testing"
	"time"

	"google.golang.org/protobuf/types/known/durationpb"

	"github.com/coffer-ledger/coffer/ledger"
	"github.com/coffer-ledger/coffer/ledger/store/schema"
	cofferv1 "github.com/coffer-ledger/coffer/proto/gen/coffer/v1"
	"github.com/coffer-ledger/coffer/rpc/client"
)

func wantReason(t *testing.T, what string, err error, want ledger.Code) {
	t.Helper()
	if got := client.ReasonOf(err); got != want {
		t.Errorf("%s: the reason is %q (%v), want %q", what, got, err, want)
	}
}

func TestBillingFeaturesWaitForTheRaise(t *testing.T) {
	t.Parallel()
	w, st := withWork(t, schema.Format9)
	ctx, c := t.Context(), w.client(t)

	grant := func(m *cofferv1.GrantRequest) error {
		m.Wallet, m.AmountMinor, m.Currency = "w", 1, "BRL"
		return onlyError(c.Grant(ctx, m))
	}
	send := func() map[string]error {
		return map[string]error{
			"replaces": grant(&cofferv1.GrantRequest{IdempotencyKey: "renewal", Replaces: []string{"pack"}}),
			"overage":  grant(&cofferv1.GrantRequest{IdempotencyKey: "overage", Overage: true, PriceMinor: new(int64(1))}),
			"total":    onlyError(c.VoidGrant(ctx, &cofferv1.VoidGrantRequest{Wallet: "w", IdempotencyKey: "total", Grant: "pack", TotalMinor: new(int64(1))})),
			"forgive":  onlyError(c.VoidGrant(ctx, &cofferv1.VoidGrantRequest{Wallet: "w", IdempotencyKey: "forgive", Grant: "pack", Forgive: true})),
			"alerts": onlyError(c.UpdateWallet(ctx, &cofferv1.UpdateWalletRequest{
				Wallet: "w", IdempotencyKey: "alerts", MoreAlerts: &cofferv1.WalletAlerts{BelowMinor: []int64{5}},
			})),
		}
	}

	for name, err := range send() {
		wantReason(t, name+" before the raise", err, ledger.UpgradeRequired)
	}
	st.RaiseFormat()
	for name, err := range send() {
		wantReason(t, name+" after the raise", err, "")
	}
}

func TestAWalletShowsTheSettingsThatApply(t *testing.T) {
	t.Parallel()
	w, st := withWork(t, schema.Format9)
	ctx, c := t.Context(), w.client(t)
	if _, err := c.CreateWallet(ctx, &cofferv1.CreateWalletRequest{Wallet: "plain", Currency: "CREDIT"}); err != nil {
		t.Fatal(err)
	}

	wantPolicy := func(when string, isBounded bool) {
		res, err := c.GetWallet(ctx, &cofferv1.GetWalletRequest{Wallet: "plain"})
		if err != nil {
			t.Fatal(err)
		}

		p := res.GetWallet().GetPolicy()
		for bound, isShown := range map[string]bool{
			"debt_cap_minor": p.DebtCapMinor != nil, "over_commit": p.GetOverCommit() != nil, "settle_into_debt": !p.GetSettleIntoDebt(),
		} {
			if isShown != isBounded {
				t.Errorf("%s, %s shows a bound: %t, want %t", when, bound, isShown, isBounded)
			}
		}
	}

	wantPolicy("before the raise", true)

	// A node learns of the raise from its next heartbeat, or from a check such as this.
	st.RaiseFormat()
	if err := st.Cluster.Require(ctx, schema.Format10, "the test"); err != nil {
		t.Fatal(err)
	}
	wantPolicy("after the raise", false)
}

// A 0 that was stated before the raise counts as left out, and its request stays a repeat. A cap of 1 keeps the refusal.
func TestFinishedWorkIsBilledFromTheRaise(t *testing.T) {
	t.Parallel()
	w, st := withWork(t, schema.Format9)
	ctx, c := t.Context(), w.client(t)

	prepare := func(wallet string, debtCap int64) error {
		policy := &cofferv1.WalletPolicy{DebtCapMinor: &debtCap, OverCommit: &cofferv1.OverCommit{}, SettleIntoDebt: new(false)}
		return errors.Join(
			onlyError(c.CreateWallet(ctx, &cofferv1.CreateWalletRequest{Wallet: wallet, Currency: "CREDIT", Policy: policy})),
			onlyError(c.UpdateWallet(ctx, &cofferv1.UpdateWalletRequest{
				Wallet: wallet, IdempotencyKey: wallet + " update", DebtCapMinor: &debtCap, MoreAlerts: &cofferv1.WalletAlerts{},
			})),
			onlyError(c.Grant(ctx, &cofferv1.GrantRequest{Wallet: wallet, IdempotencyKey: wallet, AmountMinor: 10, Currency: "CREDIT"})),
			onlyError(c.Hold(ctx, &cofferv1.HoldRequest{JobId: wallet, Wallet: wallet, AmountMinor: 10, Currency: "CREDIT", Ttl: durationpb.New(time.Hour)})),
		)
	}
	settle := func(job string) error {
		return onlyError(c.Settle(ctx, &cofferv1.SettleRequest{JobId: job, AmountMinor: new(int64(15))}))
	}

	wantReason(t, "the first requests", errors.Join(prepare("zero", 0), prepare("one", 1)), "")
	wantReason(t, "a settlement before the raise", settle("zero"), ledger.OverCommitRefused)

	st.RaiseFormat()
	wantReason(t, "the repeated requests", errors.Join(prepare("zero", 0), prepare("one", 1)), "")
	wantReason(t, "a settlement under a cap of 0", settle("zero"), "")
	wantReason(t, "a settlement under a cap of 1", settle("one"), ledger.DebtCapReached)
	st.Audit()
}

func TestVoidRejectsContradictions(t *testing.T) {
	t.Parallel()
	w, _ := withWork(t, schema.Format10)
	some := new(int64(5))

	for name, m := range map[string]*cofferv1.VoidGrantRequest{
		"a total of 0":           {TotalMinor: new(int64(0))},
		"a total and an amount":  {TotalMinor: some, AmountMinor: some},
		"a total and keep_spent": {TotalMinor: some, KeepSpent: true},
		"forgive and keep_spent": {Forgive: true, KeepSpent: true},
		"forgive and into_debt":  {Forgive: true, IntoDebt: true, AmountMinor: some},
	} {
		m.Wallet, m.IdempotencyKey, m.Grant = "w", "void", "pack"
		wantReason(t, name, onlyError(w.client(t).VoidGrant(t.Context(), m)), ledger.InvalidArgument)
	}
}
