package blackbox

import (
	"testing"
	"time"

	"google.golang.org/protobuf/proto"
	"google.golang.org/protobuf/types/known/durationpb"
	"google.golang.org/protobuf/types/known/timestamppb"

	"github.com/coffer-ledger/coffer/ledger"
	"github.com/coffer-ledger/coffer/ledger/money"
	cofferv1 "github.com/coffer-ledger/coffer/proto/gen/coffer/v1"
)

func voiding(grant string, keepSpent bool) *cofferv1.VoidGrantRequest {
	return &cofferv1.VoidGrantRequest{Wallet: "acme", IdempotencyKey: "void " + grant, Grant: grant, KeepSpent: keepSpent}
}

func holdJob(job string, amount int64) *cofferv1.HoldRequest {
	return &cofferv1.HoldRequest{JobId: job, Wallet: "acme", AmountMinor: amount, Currency: "CREDIT", Ttl: durationpb.New(time.Hour)}
}

func TestWithdrawnFreeGrantLeavesPaidCredits(t *testing.T) {
	t.Parallel()
	onEngine(t, func(w *world) {
		ctx := w.Context()
		w.createWallet(&cofferv1.WalletPolicy{RefundGrace: durationpb.New(time.Hour)})
		w.give("free", 100, 720*time.Hour, 0)
		w.give("paid", 50, 0, 0)
		w.ok(w.client.Charge(ctx, charge("j", 30)))
		w.refused(lastError(w.client.VoidGrant(ctx, voiding("paid", true))), ledger.GrantIllegalState)
		w.refused(lastError(w.client.VoidGrant(ctx, voiding("unknown", true))), ledger.GrantNotFound)
		w.succeeds(w.client.VoidGrant(ctx, voiding("free", true)))
		w.has(50, "")
		w.ok(w.client.Refund(ctx, &cofferv1.RefundRequest{JobId: "j"}))
		w.has(50, "")
		w.audit()
		w.expire(time.Second)
		w.ok(w.client.ReclaimCharge(ctx, &cofferv1.CreditServiceReclaimRequest{JobId: "j"}))
		w.has(50, "")
	})
}

func TestVoidedGrantLeavesVisibleDebt(t *testing.T) {
	t.Parallel()
	for _, life := range []time.Duration{0, time.Hour} { // in the general balance, and as a separate grant
		onEngine(t, func(w *world) {
			ctx := w.Context()
			w.createWallet(nil)
			w.give("bought", 100, life, 0)
			w.ok(w.client.Charge(ctx, charge("j", 30)))
			request := voiding("bought", false)
			preview, err := w.client.Preview(ctx, &cofferv1.PreviewRequest{Of: &cofferv1.PreviewRequest_VoidGrant{VoidGrant: request}})
			if err != nil || preview.GetAfter().GetBalances().GetAvailableMinor() != -30 {
				t.Errorf("preview: %v, %v", preview, err)
			}
			for i := range 2 {
				res, err := w.client.VoidGrant(ctx, request)
				if err != nil || res.GetWallet().GetDebtMinor() != 30 || res.GetRemovedMinor() != 100 || res.GetReplayed() != (i == 1) {
					t.Fatalf("void %d: %v, %v", i, res, err)
				}
			}
			request.IdempotencyKey = "again"
			w.refused(lastError(w.client.VoidGrant(ctx, request)), ledger.GrantIllegalState)
			w.refused(lastError(w.client.Charge(ctx, charge("k", 1))), ledger.InsufficientBudget)
			w.give("second try", 40, 0, 0)
			w.ok(w.client.Refund(ctx, &cofferv1.RefundRequest{JobId: "j"}))
			w.has(40, "")
			if r, err := w.store.Auditor().VerifyBucket(ctx, ledger.BucketID{Budget: ledger.ParseBudget("default", "acme")}, 0); err != nil || r.Problem != "" {
				t.Errorf("verification: %q, %v", r.Problem, err)
			}
		})
	}
}

func TestVoidCollectsOnlyWhatWasSpent(t *testing.T) {
	t.Parallel()
	onEngine(t, func(w *world) {
		ctx := w.Context()
		w.createWallet(nil)
		w.give("bought", 100, time.Hour, 0)
		w.ok(w.client.Charge(ctx, charge("j", 30)))
		w.succeeds(w.client.DefundBudget(ctx, &cofferv1.DefundBudgetRequest{Budget: "acme", IdempotencyKey: "payout", AmountMinor: 20, Currency: "CREDIT"}))
		w.give("other", 25, 2*time.Hour, 0)
		w.give("gpu", 10, 2*time.Hour, 0, "gpu")
		w.succeeds(w.client.VoidGrant(ctx, voiding("bought", false)))
		w.has(5, "other 0, gpu 10")
		w.expire(3 * time.Hour)
		w.has(-5, "")
	})
}

// A refund follows the grant's new expiry, although the charge's receipt has the old one.
func TestGrantGetsAnotherExpiry(t *testing.T) {
	t.Parallel()
	onEngine(t, func(w *world) {
		ctx := w.Context()
		update := func(key string, in time.Duration) error {
			return lastError(w.client.UpdateGrant(ctx, &cofferv1.UpdateGrantRequest{Wallet: "acme", IdempotencyKey: key, Grant: "trial", ExpireTime: timestamppb.New(w.store.Now().Add(in))}))
		}
		w.createWallet(nil)
		w.give("trial", 100, time.Hour, 0)
		w.ok(w.client.Charge(ctx, charge("j", 30)))
		w.refused(update("past", -time.Hour), ledger.InvalidArgument)
		w.succeeds(nil, update("extend", 10*time.Hour))
		w.expire(2 * time.Hour)
		w.ok(w.client.Refund(ctx, &cofferv1.RefundRequest{JobId: "j"}))
		w.has(100, "trial 100")
		w.audit()
		w.ok(w.client.Charge(ctx, charge("k", 30)))
		w.succeeds(nil, update("shorten", time.Hour))
		w.expire(2 * time.Hour)
		w.ok(w.client.Refund(ctx, &cofferv1.RefundRequest{JobId: "k"}))
		w.has(0, "")
		w.refused(update("too late", time.Hour), ledger.GrantNotFound)
	})
}

func TestUnitWithDecimals(t *testing.T) {
	t.Parallel()
	onEngine(t, func(w *world) {
		const unit = "USD/6"
		ctx := w.Context()
		for _, bad := range []string{"USD/10", "USD/", "US/6", "USD/x", "USD/6/6"} {
			w.refused(lastError(w.client.CreateWallet(ctx, &cofferv1.CreateWalletRequest{Wallet: "acme", Currency: bad})), ledger.InvalidArgument)
		}
		granted, _ := money.Parse("amount", "5.00", unit)
		cost, _ := money.Parse("amount", "0.000768", unit)
		w.succeeds(w.client.CreateWallet(ctx, &cofferv1.CreateWalletRequest{Wallet: "acme", Currency: unit}))
		w.succeeds(w.client.Grant(ctx, &cofferv1.GrantRequest{Wallet: "acme", IdempotencyKey: "top-up", AmountMinor: granted, Currency: unit}))
		w.ok(w.client.Charge(ctx, &cofferv1.ChargeRequest{JobId: "j", Wallet: "acme", AmountMinor: new(cost), Currency: unit}))
		w.refused(lastError(w.client.Charge(ctx, &cofferv1.ChargeRequest{JobId: "k", Wallet: "acme", AmountMinor: new(int64(1)), Currency: "USD"})), ledger.CurrencyMismatch)
		got, err := w.client.GetWallet(ctx, &cofferv1.GetWalletRequest{Wallet: "acme"})
		if left := money.Major(got.GetWallet().GetBalanceMinor(), got.GetWallet().GetCurrency()); err != nil || left != "4.999232" {
			t.Errorf("%s is left, %v", left, err)
		}
	})
}

func TestStatementHasOneLinePerJob(t *testing.T) {
	t.Parallel()
	onEngine(t, func(w *world) {
		ctx := w.Context()
		w.createWallet(nil)
		w.give("top-up", 500, 0, 0)
		w.ok(w.client.Hold(ctx, holdJob("metered", 100)))
		w.ok(w.client.Settle(ctx, &cofferv1.SettleRequest{JobId: "metered", AmountMinor: new(int64(42))}))
		w.ok(w.client.Charge(ctx, charge("late", 30)))
		w.ok(w.client.Hold(ctx, holdJob("cached", 100)))
		w.ok(w.client.Settle(ctx, &cofferv1.SettleRequest{JobId: "cached", AmountMinor: new(int64)}))
		w.refused(lastError(w.client.Refund(ctx, &cofferv1.RefundRequest{JobId: "cached"})), ledger.JobDelivered)
		w.ok(w.client.Refund(ctx, &cofferv1.RefundRequest{JobId: "late"}))
		w.ok(w.client.Hold(ctx, holdJob("running", 100)))
		w.ok(w.client.ReclaimCharge(ctx, &cofferv1.CreditServiceReclaimRequest{JobId: "late"}))
		w.statementIs(&cofferv1.StatementRequest{ByJob: true},
			"FUND top-up 500 = 500", "CHARGE metered -42 = 458", "CHARGE late -30 = 428", "CHARGE cached 0 = 428", "closing 428")

		w.expire(2 * time.Hour)
		from := timestamppb.New(w.store.Now())
		w.ok(w.client.Settle(ctx, &cofferv1.SettleRequest{JobId: "running", AmountMinor: new(int64)})) // after the hold expired
		w.ok(w.client.Refund(ctx, &cofferv1.RefundRequest{JobId: "metered", RefundId: "goodwill", AmountMinor: 2}))
		w.statementIs(&cofferv1.StatementRequest{ByJob: true, FromTime: from}, "REFUND metered 2 = 430", "closing 430")
	})
}

// A partial refund is final: a failure returns only the rest, and a late success takes only that back.
func TestPartialRefundOfAJob(t *testing.T) {
	t.Parallel()
	onEngine(t, func(w *world) {
		ctx := w.Context()
		refund := func(id string, amount int64) error {
			return lastError(w.client.Refund(ctx, &cofferv1.RefundRequest{JobId: "j", RefundId: id, AmountMinor: amount}))
		}
		w.createWallet(nil)
		w.give("bought", 100, time.Hour, 0)
		w.ok(w.client.Charge(ctx, charge("j", 30)))
		w.refused(refund("", 10), ledger.InvalidArgument)
		w.refused(refund("r-1", 0), ledger.InvalidArgument)
		w.succeeds(nil, refund("r-1", 10))
		w.succeeds(nil, refund("r-1", 10))
		w.refused(refund("r-1", 11), ledger.IdempotencyConflict)
		w.refused(refund("r-2", 21), ledger.RefundExceedsCommit)
		w.has(80, "bought 80")
		w.succeeds(nil, refund("", 0))
		w.has(100, "bought 100")
		w.ok(w.client.ReclaimCharge(ctx, &cofferv1.CreditServiceReclaimRequest{JobId: "j"}))
		w.has(80, "bought 80")
		if job, err := w.client.GetJob(ctx, "j"); err != nil || job.GetAttempts()[0].GetState() != cofferv1.JobState_JOB_STATE_DELIVERED {
			t.Errorf("%v, %v", job, err)
		}
		w.succeeds(nil, refund("r-2", 20))
		w.has(100, "bought 100")

		w.ok(w.client.Charge(ctx, charge("k", 30)))
		w.ok(w.client.Refund(ctx, &cofferv1.RefundRequest{JobId: "k", RefundId: "r-1", AmountMinor: 30}))
		w.ok(w.client.ReclaimCharge(ctx, &cofferv1.CreditServiceReclaimRequest{JobId: "k"}))
		w.has(100, "bought 100")
	})
}

func TestWalletUpdate(t *testing.T) {
	t.Parallel()
	onEngine(t, func(w *world) {
		ctx := w.Context()
		overdraft := func(key string, amount int64) {
			res, err := w.client.UpdateWallet(ctx, &cofferv1.UpdateWalletRequest{Wallet: "acme", IdempotencyKey: key, OverdraftMinor: proto.Int64(amount)})
			if p := res.GetWallet().GetPolicy(); err != nil || p.GetOverdraftMinor() != amount || p.GetRefundGrace().AsDuration() != time.Hour {
				t.Fatalf("%v, %v", res, err)
			}
		}
		w.createWallet(&cofferv1.WalletPolicy{RefundGrace: durationpb.New(time.Hour)})
		overdraft("trust", 50)
		w.ok(w.client.Charge(ctx, charge("j", 40)))
		overdraft("distrust", 0)
		w.refused(lastError(w.client.Charge(ctx, charge("k", 1))), ledger.InsufficientBudget)
		w.give("part", 10, 0, 0)
		w.has(-30, "")
		w.refused(lastError(w.client.UpdateWallet(ctx, &cofferv1.UpdateWalletRequest{Wallet: "acme", IdempotencyKey: "nothing"})), ledger.InvalidArgument)
	})
}

// Plans and voids cannot bypass the rules for funding and defunding, and an approved request runs with its terms.
func TestCreditChangesNeedApproval(t *testing.T) {
	t.Parallel()
	inOffice(t, func(o *office) {
		ctx, ana := t.Context(), o.as("ana")
		approved := func(_ any, err error) {
			t.Helper()
			o.succeeds(o.approve("ben", o.request(o.refused(err, ledger.ApprovalRequired).GetApprovalId())))
		}
		o.succeeds(ana.CreateWallet(ctx, &cofferv1.CreateWalletRequest{Wallet: "acme", Currency: "CREDIT"}))
		o.succeeds(ana.Grant(ctx, &cofferv1.GrantRequest{Wallet: "acme", IdempotencyKey: "bought", AmountMinor: 70, Currency: "CREDIT", Priority: 1}))
		approved(ana.SetApprovalPolicy(ctx, &cofferv1.ApprovalPolicy{Rules: rulesFor("FUND", "DEFUND", "UPDATE")}))
		approved(ana.SetPlan(ctx, monthly("subscribe", 100, 5, "2020-01-03T00:00:00+09:00", "Asia/Seoul")))
		approved(ana.UpdateGrant(ctx, &cofferv1.UpdateGrantRequest{Wallet: "acme", IdempotencyKey: "extend", Grant: "bought", NeverExpires: true}))
		approved(ana.VoidGrant(ctx, voiding("bought", true)))
		approved(ana.UpdateWallet(ctx, &cofferv1.UpdateWalletRequest{Wallet: "acme", IdempotencyKey: "trust", OverdraftMinor: proto.Int64(9)}))
		got, err := ana.GetWallet(ctx, &cofferv1.GetWalletRequest{Wallet: "acme"})
		if err != nil || got.GetWallet().GetSpendableMinor() != 109 || got.GetWallet().GetPlans()[0].GetTimeZone() != "Asia/Seoul" || got.GetWallet().GetPlans()[0].GetRolloverCapMinor() != 5 {
			t.Errorf("%v, %v", got, err)
		}
	})
}
