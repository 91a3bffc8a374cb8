package blackbox

import (
	"context"
	"fmt"
	"strings"
	"testing"
	"time"

	"google.golang.org/protobuf/types/known/durationpb"

	"github.com/coffer-ledger/coffer/ledger"
	cofferv1 "github.com/coffer-ledger/coffer/proto/gen/coffer/v1"
)

// createWallet creates wallet acme.
func (w *world) createWallet(p *cofferv1.WalletPolicy) {
	w.Helper()
	if _, err := w.client.CreateWallet(context.Background(), &cofferv1.CreateWalletRequest{Wallet: "acme", Currency: "CREDIT", Policy: p}); err != nil {
		w.Fatal(err)
	}
}

// give grants credits to wallet acme.
func (w *world) give(key string, amount int64, life time.Duration, priority uint32, kinds ...string) *cofferv1.Wallet {
	w.Helper()
	res, err := w.client.Grant(context.Background(), &cofferv1.GrantRequest{
		Wallet: "acme", AmountMinor: amount, Currency: "CREDIT", IdempotencyKey: key, ExpiresIn: durationpb.New(life), Priority: priority, Kinds: kinds,
	})
	if err != nil {
		w.Fatal(err)
	}
	return res.GetWallet()
}

func charge(job string, amount int64) *cofferv1.ChargeRequest {
	return &cofferv1.ChargeRequest{JobId: job, Wallet: "acme", AmountMinor: new(amount), Currency: "CREDIT"}
}

// has checks wallet acme's balance and the remainders of its grants.
func (w *world) has(balance int64, grants string) {
	w.Helper()
	got, err := w.client.GetWallet(context.Background(), &cofferv1.GetWalletRequest{Wallet: "acme"})
	if err != nil {
		w.Fatal(err)
	}
	var left []string
	for _, g := range got.GetWallet().GetGrants() {
		left = append(left, fmt.Sprint(g.GetGrant(), " ", g.GetLeftMinor()))
	}
	if s := strings.Join(left, ", "); got.GetWallet().GetBalanceMinor() != balance || s != grants {
		w.Errorf("the wallet has %d, grants %q; want %d, %q", got.GetWallet().GetBalanceMinor(), s, balance, grants)
	}
}

// S18: expired credits cannot be spent, whether or not a scanner runs, and their expiry is booked once.
func TestExpiredGrantWithoutAScanner(t *testing.T) {
	onEngine(t, func(w *world) {
		w.createWallet(nil)
		w.give("plan", 1000, time.Hour, 0)
		w.store.Clock.Advance(time.Hour + time.Second)
		w.has(0, "")
		if got := w.balances("acme"); got.GetAvailableMinor() != 0 {
			t.Errorf("%v", got)
		}
		_, err := w.client.Charge(context.Background(), charge("j", 1))
		if d := w.refused(err, ledger.InsufficientBudget); d.GetAvailableMinor() != 0 {
			t.Errorf("%v", d)
		}
		if n := w.entries("acme")[cofferv1.EntryType_ENTRY_TYPE_BREAKAGE]; n != 1 {
			t.Errorf("the charge has booked %d BREAKAGE, want 1", n)
		}
		for range 3 {
			w.expire(time.Second)
		}
		page, err := w.client.ListEntries(context.Background(), &cofferv1.ListEntriesRequest{Budget: "acme"})
		if err != nil {
			t.Fatal(err)
		}
		last := page.GetEntries()[len(page.GetEntries())-1]
		if n := w.entries("acme")[cofferv1.EntryType_ENTRY_TYPE_BREAKAGE]; n != 1 || last.GetDelta().GetAvailableMinor() != -1000 || last.GetCause() != "plan" {
			t.Errorf("%d BREAKAGE, the last entry is %v", n, last)
		}
		if s := w.expiry.Status(context.Background()); s.OldestOverdue != 0 || s.Deferred != 0 {
			t.Errorf("%+v", s)
		}
	})
}

// After a charge, a refund and a late success, the net cost is unchanged and is drawn from the same grant.
func TestGrantsThroughTheStoryOfAJob(t *testing.T) {
	onEngine(t, func(w *world) {
		ctx := context.Background()
		w.createWallet(&cofferv1.WalletPolicy{DebtCapMinor: new(int64(100)), RefundGrace: durationpb.New(24 * time.Hour)})
		w.give("topup", 50, 0, 0)
		w.give("bought", 100, 720*time.Hour, 10)
		if got := w.give("gift", 30, time.Hour, 5, "gpu"); got.GetBalanceMinor() != 180 || got.GetSpendableMinor() != 150 {
			t.Errorf("%v", got)
		}
		first := charge("j", 70)
		first.Attributes = map[string]string{"kind": "gpu"}
		w.ok(w.client.Charge(ctx, first))
		w.has(110, "gift 0, bought 60")
		w.ok(w.client.Refund(ctx, &cofferv1.RefundRequest{JobId: "j"}))
		w.has(180, "gift 30, bought 100")
		w.ok(w.client.ReclaimCharge(ctx, &cofferv1.CreditServiceReclaimRequest{JobId: "j"}))
		w.has(110, "gift 0, bought 60")

		w.ok(w.client.Charge(ctx, charge("k", 110)))
		w.has(0, "gift 0, bought 0")
		w.ok(w.client.Refund(ctx, &cofferv1.RefundRequest{JobId: "k"}))
		w.ok(w.client.Charge(ctx, charge("other", 100)))
		w.ok(w.client.ReclaimCharge(ctx, &cofferv1.CreditServiceReclaimRequest{JobId: "k"})) // into debt
		w.has(-100, "gift 0, bought 0")
		w.expire(2 * time.Hour)
		if got := w.give("paid", 130, time.Hour, 0); got.GetBalanceMinor() != 30 || got.GetDebtMinor() != 0 {
			t.Errorf("%v", got)
		}
		w.has(30, "paid 30, bought 0")

		job, err := w.client.GetJob(ctx, "j")
		if err != nil {
			t.Fatal(err)
		}
		shares := job.GetAttempts()[0].GetReceipts()[0].GetGrants()
		if len(shares) != 2 || shares[0].GetGrant() != "gift" || shares[0].GetAmountMinor() != -30 || shares[1].GetAmountMinor() != -40 {
			t.Errorf("paid by %v", shares)
		}
		if text := job.GetTimeline()[0].GetText(); text != "charged 70 CREDIT to wallet acme: 30 CREDIT of grant gift, 40 CREDIT of grant bought" {
			t.Errorf("%q", text)
		}
	})
}

// paidWork enqueues a task that is paid for by the charge with the given id.
func (w *world) paidWork(id string, attempts uint32) {
	w.Helper()
	res, err := w.client.Enqueue(context.Background(), "render", &cofferv1.NewJob{JobId: id, ChargeJobId: id, Policy: &cofferv1.JobPolicy{MaxAttempts: attempts}})
	if err != nil || res[0].GetError() != nil {
		w.Fatal(err, res)
	}
}

// lease leases the queue's next task.
func (w *world) lease() *cofferv1.QueueJob {
	w.Helper()
	got, err := w.client.Lease(context.Background(), &cofferv1.LeaseRequest{Queue: "render", Worker: "w", Lease: durationpb.New(time.Minute)})
	if err != nil || len(got) != 1 {
		w.Fatal(got, err)
	}
	return got[0]
}

// Work that fails with its worker is refunded, and work that succeeds later is charged.
func TestWorkAndItsCharge(t *testing.T) {
	onEngine(t, func(w *world) {
		ctx := context.Background()
		pass := func(d time.Duration) {
			t.Helper()
			w.store.Clock.Advance(d)
			for range 2 { // the first pass ends leases, the second applies the resulting facts
				if err := w.work.Pass(ctx); err != nil {
					t.Fatal(err)
				}
			}
		}
		w.createWallet(nil)
		w.give("g", 100, 0, 0)

		// The worker dies twice. The charge stands after the first failure and is refunded after the second.
		w.ok(w.client.Charge(ctx, charge("dies", 40)))
		w.paidWork("dies", 2)
		w.lease()
		pass(time.Minute)
		w.has(60, "")
		w.lease()
		pass(time.Minute)
		w.has(100, "")

		// An operator replays the task. It succeeds and is charged.
		if _, err := w.client.ReplayDeadLetter(ctx, "render", "dies"); err != nil {
			t.Fatal(err)
		}
		done := &cofferv1.CompleteRequest{Queue: "render", JobId: "dies", LeaseToken: w.lease().GetLeaseToken()}
		for range 3 {
			if _, err := w.client.Complete(ctx, done); err != nil {
				t.Fatal(err)
			}
			pass(0)
			w.has(60, "")
		}

		// The task succeeds, so a later failure report refunds nothing.
		w.ok(w.client.Charge(ctx, charge("works", 10)))
		w.paidWork("works", 1)
		if _, err := w.client.Complete(ctx, &cofferv1.CompleteRequest{Queue: "render", JobId: "works", LeaseToken: w.lease().GetLeaseToken()}); err != nil {
			t.Fatal(err)
		}
		pass(0)
		_, err := w.client.Refund(ctx, &cofferv1.RefundRequest{JobId: "works"})
		w.refused(err, ledger.JobDelivered)

		// A hold is released when the task fails permanently.
		w.ok(w.client.Hold(ctx, &cofferv1.HoldRequest{JobId: "held", Wallet: "acme", AmountMinor: 20, Currency: "CREDIT", Ttl: durationpb.New(time.Hour)}))
		w.paidWork("held", 5)
		if _, err := w.client.Fail(ctx, &cofferv1.FailRequest{Queue: "render", JobId: "held", LeaseToken: w.lease().GetLeaseToken(), Permanent: true}); err != nil {
			t.Fatal(err)
		}
		w.has(30, "")
		pass(0)
		w.has(50, "")

		if got := w.entries("acme"); got[cofferv1.EntryType_ENTRY_TYPE_REFUND] != 1 || got[cofferv1.EntryType_ENTRY_TYPE_RECLAIM] != 1 || got[cofferv1.EntryType_ENTRY_TYPE_RELEASE] != 1 {
			t.Errorf("%v", got)
		}
		// Clients may use the queues' fact source, but not their fact ids.
		res, err := w.client.SubmitFacts(ctx,
			&cofferv1.NewFact{Source: "$queue", EventId: "0123456789abcdef0123456789abcdef-dead", Kind: cofferv1.FactKind_FACT_KIND_JOB_FAILED, OrderId: "works"},
			&cofferv1.NewFact{Source: "$queue", EventId: "e", Kind: cofferv1.FactKind_FACT_KIND_JOB_SUCCEEDED, OrderId: "works"})
		if err != nil || res[0].GetError().GetField() != "facts[0].event_id" || res[1].GetError() != nil {
			t.Errorf("%v %v", res, err)
		}
	})
}
