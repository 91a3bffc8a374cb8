package blackbox

import (
	"fmt"
	"slices"
	"testing"
	"time"

	"google.golang.org/protobuf/types/known/durationpb"

	"github.com/coffer-ledger/coffer/ledger"
	cofferv1 "github.com/coffer-ledger/coffer/proto/gen/coffer/v1"
)

// playCredits runs steps on charge j, which costs 400, and its wallet.
func (w *world) playCredits(steps ...string) {
	w.Helper()
	ctx := w.Context()
	for _, step := range steps {
		switch step {
		case "charge":
			w.ok(w.client.Charge(ctx, charge("j", 400)))
		case "other job":
			w.ok(w.client.Charge(ctx, charge("other", 900)))
		case "refund":
			w.ok(w.client.Refund(ctx, &cofferv1.RefundRequest{JobId: "j"}))
		case "reclaim":
			w.ok(w.client.ReclaimCharge(ctx, &cofferv1.CreditServiceReclaimRequest{JobId: "j"}))
		case "hold":
			w.ok(w.client.Hold(ctx, &cofferv1.HoldRequest{JobId: "j", Wallet: "acme", AmountMinor: 400, Currency: "CREDIT", Ttl: durationpb.New(90 * time.Minute)}))
		case "settle 100":
			w.ok(w.client.Settle(ctx, &cofferv1.SettleRequest{JobId: "j", AmountMinor: new(int64(100)), Partial: true, OperationId: "a"}))
		case "settle 200":
			w.ok(w.client.Settle(ctx, &cofferv1.SettleRequest{JobId: "j", AmountMinor: new(int64(200)), OperationId: "b"}))
		case "time":
			w.store.Clock.Advance(2 * time.Hour)
		case "scan":
			w.expire(2 * time.Hour)
		default:
			w.Fatalf("unknown step %q", step)
		}
	}
}

// walletIs checks the balances of wallet acme.
func (w *world) walletIs(balance, spent, debt int64) {
	w.Helper()
	got, err := w.client.GetWallet(w.Context(), &cofferv1.GetWalletRequest{Wallet: "acme"})
	if err != nil || got.GetWallet().GetBalanceMinor() != balance || got.GetWallet().GetSpentMinor() != spent || got.GetWallet().GetDebtMinor() != debt {
		w.Errorf("wallet %v, %v; want balance %d, spent %d, debt %d", got, err, balance, spent, debt)
	}
}

// The wallet has 500 of its own and a grant of 1,000 that expires.
func TestJobIsPaidOnceWhenItsGrantExpires(t *testing.T) {
	t.Parallel()
	for name, tc := range map[string]struct {
		steps          []string
		grace          time.Duration
		balance, spent int64
	}{
		"before the refund":           {[]string{"charge", "scan", "refund", "scan", "reclaim"}, 0, 500, 400},
		"before the refund, unbooked": {[]string{"charge", "time", "refund", "reclaim"}, 0, 500, 400},
		"after the refund":            {[]string{"charge", "refund", "scan", "reclaim"}, 0, 500, 400},
		"after the refund, unbooked":  {[]string{"charge", "refund", "time", "reclaim"}, 0, 500, 400},
		"after the grace period":      {[]string{"charge", "scan", "refund", "scan", "reclaim"}, time.Hour, 500, 400},
		"another job spent 300 of it": {[]string{"charge", "refund", "other job", "scan", "reclaim"}, 0, 200, 1300},
		"spent in the grace period":   {[]string{"charge", "scan", "refund", "other job", "scan", "reclaim"}, time.Hour, -400, 1300},
		"hold, reclaimed":             {[]string{"hold", "scan", "scan", "reclaim"}, 0, 500, 400},
		"hold, settled late in parts": {[]string{"hold", "scan", "scan", "settle 100", "settle 200"}, 0, 500, 300},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			onEngine(t, func(w *world) {
				w.createWallet(&cofferv1.WalletPolicy{DebtCapMinor: new(int64(400)), RefundGrace: durationpb.New(tc.grace), LateSettle: cofferv1.LateCommit_LATE_COMMIT_RECLAIM})
				w.give("bought", 500, 0, 0)
				w.give("plan", 1000, time.Hour, 0)
				w.playCredits(tc.steps...)
				w.walletIs(tc.balance, tc.spent, max(0, -tc.balance))
				w.playCredits("scan", "reclaim")
				w.walletIs(tc.balance, tc.spent, max(0, -tc.balance))
			})
		})
	}
}

func TestStatementShowsRestoredCredits(t *testing.T) {
	t.Parallel()
	onEngine(t, func(w *world) {
		w.createWallet(nil)
		w.give("plan", 1000, time.Hour, 0)
		w.playCredits("charge", "refund", "scan", "reclaim")
		res, err := w.client.Statement(w.Context(), &cofferv1.StatementRequest{Wallet: "acme"})
		if err != nil {
			w.Fatal(err)
		}
		var got []string
		for _, r := range res.GetRows() {
			got = append(got, fmt.Sprint(r.GetType(), r.GetAmountMinor()))
		}
		want := []string{
			"ENTRY_TYPE_FUND 1000", "ENTRY_TYPE_CHARGE -400", "ENTRY_TYPE_REFUND 400", "ENTRY_TYPE_BREAKAGE -1000", "ENTRY_TYPE_BREAKAGE 400", "ENTRY_TYPE_RECLAIM -400",
		}
		if !slices.Equal(got, want) {
			w.Errorf("statement %q, want %q", got, want)
		}
	})
}

// Format 2 has no list of lapsed credits and no positive BREAKAGE. Each wallet has got 500 for good and 1000 for an hour.
// A charge of 400 was refunded after that hour, and in one store it was then reclaimed.
func TestLapsedCreditsOfFormat2(t *testing.T) {
	t.Parallel()
	for name, tc := range map[string]struct {
		steps   []string
		balance int64
	}{
		"format2-reclaimed": {nil, 100},
		"format2-refunded":  {[]string{"reclaim"}, 500},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			w := newWorld(t, openSaved(t, name))
			w.playCredits(tc.steps...)
			w.walletIs(tc.balance, 400, 0)
			w.audit()
		})
	}
}

// A grant restricted to certain kinds of charges does not repay debt, so none of it is withheld.
func TestDebtIsCollectedOnce(t *testing.T) {
	t.Parallel()
	for _, grantFirst := range []bool{false, true} {
		onEngine(t, func(w *world) {
			ctx := w.Context()
			gpu := func(job string, amount int64) (*cofferv1.Outcome, error) {
				req := charge(job, amount)
				req.Attributes = map[string]string{"kind": "gpu"}
				return w.client.Charge(ctx, req)
			}
			w.createWallet(&cofferv1.WalletPolicy{DebtCapMinor: new(int64(30))})
			w.give("bought", 30, 0, 0)
			if grantFirst {
				w.give("gift", 100, time.Hour, 0, "gpu")
			}
			w.ok(w.client.Charge(ctx, charge("j", 30)))
			w.playCredits("refund")
			w.ok(w.client.Charge(ctx, charge("k", 30)))
			w.playCredits("reclaim")
			w.give("gift", 100, time.Hour, 0, "gpu")
			w.walletIs(70, 60, 30)

			_, err := gpu("too much", 101)
			if d := w.refused(err, ledger.InsufficientBudget); d.GetAvailableMinor() != 100 {
				w.Errorf("%v", d)
			}
			_, err = w.client.Charge(ctx, charge("no kind", 1))
			w.refused(err, ledger.InsufficientBudget)
			w.ok(gpu("render", 100))
			w.playCredits("scan")
			w.walletIs(-30, 160, 30)
			w.give("paid", 50, 0, 0)
			w.walletIs(20, 160, 0)
		})
	}
}
