package blackbox

import (
	"fmt"
	"testing"
	"time"

	"github.com/coffer-ledger/coffer/ledger"
	"github.com/coffer-ledger/coffer/ledger/store/storetest"
	cofferv1 "github.com/coffer-ledger/coffer/proto/gen/coffer/v1"
)

// subscribeInJanuary gives wallet acme a plan of 100 a month, all of which can roll over.
func (w *world) subscribeInJanuary() {
	w.Helper()
	w.goTo("2031-01-31T23:55:00Z")
	w.createWallet(nil)
	w.succeeds(w.client.SetPlan(w.Context(), monthly("subscribe", 100, 100, "2031-01-01T00:00:00Z", "")))
}

func TestVoidedRenewalLeavesTheRollover(t *testing.T) {
	t.Parallel()
	w := newWorld(t, storetest.New(t))
	w.subscribeInJanuary()
	w.goTo("2031-02-01T00:00:00Z")
	w.ok(w.client.Charge(w.Context(), charge("j", 100)))
	request := voiding("pro/2031-02-01", false)
	w.succeeds(w.client.VoidGrant(w.Context(), request))
	w.has(0, "")
	request.IdempotencyKey = "again"
	w.refused(lastError(w.client.VoidGrant(w.Context(), request)), ledger.GrantIllegalState)
	w.audit()
}

func TestAbandonedCartRollsOver(t *testing.T) {
	t.Parallel()
	onCarts(t, func(w *world) {
		hold := func(revision uint64, amount int64) {
			cart := cartWithCodes(revision, &cofferv1.CartBenefit{BenefitKey: "credits", Wallet: "acme", AmountMinor: amount})
			cart.Currency = "CREDIT"
			w.succeeds(w.client.HoldOrder(w.Context(), cart))
		}
		w.subscribeInJanuary()
		hold(1, 60)
		w.goTo("2031-02-01T00:00:00Z")
		w.has(140, "pro/2031-02-01 140")
		hold(2, 45)
		w.has(155, "pro/2031-02-01 155")
		w.audit()
		w.expire(time.Hour)
		w.has(200, "pro/2031-02-01 200")
	})
}

func TestRefundAfterAVoidedRenewal(t *testing.T) {
	t.Parallel()
	// January's 40 roll over. They repay the 30 that were spent of February's grant, unless those are kept.
	for keepSpent, left := range map[bool]int64{false: 10, true: 40} {
		onEngine(t, func(w *world) {
			ctx := w.Context()
			w.subscribeInJanuary()
			w.ok(w.client.Charge(ctx, charge("january", 40)))
			w.goTo("2031-02-01T00:00:00Z")
			w.ok(w.client.Charge(ctx, charge("february", 90)))
			w.succeeds(w.client.VoidGrant(ctx, voiding("pro/2031-02-01", keepSpent)))
			w.ok(w.client.Refund(ctx, &cofferv1.RefundRequest{JobId: "january"}))
			w.has(left, fmt.Sprint("pro/2031-02-01 ", left))
			w.audit()
			w.expire(time.Hour)
			w.ok(w.client.Refund(ctx, &cofferv1.RefundRequest{JobId: "february"}))
			w.goTo("2031-03-01T00:00:00Z")
			w.has(200, "pro/2031-03-01 200")
		})
	}
}

// showsUsage checks what a usage page shows of wallet acme.
func (w *world) showsUsage(left, total int64) {
	w.Helper()
	got, err := w.client.GetWallet(w.Context(), &cofferv1.GetWalletRequest{Wallet: "acme"})
	if err != nil {
		w.Fatal(err)
	}

	if got.GetWallet().GetExpiringMinor() != left || got.GetWallet().GetExpiringTotalMinor() != total {
		w.Errorf("the wallet has %d of %d, want %d of %d", got.GetWallet().GetExpiringMinor(), got.GetWallet().GetExpiringTotalMinor(), left, total)
	}
}

func TestUsagePageCountsSpentGrants(t *testing.T) {
	t.Parallel()
	w := newWorld(t, storetest.New(t))
	w.createWallet(nil)
	w.give("month", 1000, time.Hour, 0)
	w.give("upgrade", 300, 2*time.Hour, 0)
	w.succeeds(w.client.Grant(w.Context(), &cofferv1.GrantRequest{Wallet: "acme", IdempotencyKey: "pack", AmountMinor: 5000, Currency: "CREDIT"}))

	w.ok(w.client.Charge(w.Context(), charge("j", 1100)))
	w.showsUsage(200, 1300)

	w.ok(w.client.Refund(w.Context(), &cofferv1.RefundRequest{JobId: "j", RefundId: "r", AmountMinor: 50}))
	w.showsUsage(250, 1300)

	part := voiding("upgrade", false)
	part.AmountMinor = new(int64(100))
	w.succeeds(w.client.VoidGrant(w.Context(), part))
	w.showsUsage(150, 1200)

	w.store.Clock.Advance(time.Hour)
	w.showsUsage(150, 200)
}

func TestUsagePageCountsOnlyWhatRolledOver(t *testing.T) {
	t.Parallel()
	w := newWorld(t, storetest.New(t))
	w.subscribeInJanuary()
	w.ok(w.client.Charge(w.Context(), charge("january", 60)))
	w.showsUsage(40, 100)

	w.goTo("2031-02-01T00:00:00Z")
	w.showsUsage(140, 140)
	w.ok(w.client.Charge(w.Context(), charge("february", 90)))
	w.showsUsage(50, 140)
}
