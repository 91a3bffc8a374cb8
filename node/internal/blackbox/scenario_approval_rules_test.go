package blackbox

import (
	"context"
	"strings"
	"sync"
	"testing"

	"github.com/coffer-ledger/coffer/ledger"
	"github.com/coffer-ledger/coffer/ledger/store/limits"
	"github.com/coffer-ledger/coffer/ledger/store/storetest"
	cofferv1 "github.com/coffer-ledger/coffer/proto/gen/coffer/v1"
	"github.com/coffer-ledger/coffer/rpc/client"
)

// Raising a limit or redirecting a payment channel is an indirect way to spend a budget, so rules can require
// approval for both. They are enforced where the change is written.
func TestScenarioLimitsAndChannelsNeedApproval(t *testing.T) {
	t.Parallel()
	inOffice(t, func(o *office) {
		ctx, ana, ben := context.Background(), o.as("ana"), o.as("ben")
		waits := func(_ any, err error) *cofferv1.Approval {
			t.Helper()
			return o.request(o.refused(err, ledger.ApprovalRequired).GetApprovalId())
		}
		done := func(who string, r *cofferv1.Approval) {
			t.Helper()
			if res, err := o.approve(who, r); err != nil || res.GetApproval().GetState() != cofferv1.ApprovalState_APPROVAL_STATE_DONE {
				t.Errorf("%s approves: %v, %v", who, res, err)
			}
		}
		done("ben", waits(ana.SetApprovalPolicy(ctx, &cofferv1.ApprovalPolicy{Rules: rulesFor("LIMIT", "CHANNEL")})))

		once := &cofferv1.Limit{Limit: "once", By: []string{"customer"}, Max: new(int64(1))}
		r := waits(ana.CreateLimit(ctx, once))
		if _, err := ana.GetLimit(ctx, "once"); client.ReasonOf(err) != ledger.LimitNotFound || !strings.Contains(r.String(), `field:"max"`) {
			t.Errorf("%v before %v", err, r)
		}
		_, err := o.approve("ana-phone", r)
		o.refused(err, ledger.PermissionDenied)
		done("ben", r)
		done("carla", r) // a late approver is told that it is done
		if res, err := ana.CreateLimit(ctx, once); err != nil || !res.GetReplayed() || res.GetLimit().GetMax() != 1 {
			t.Errorf("%v, %v", res, err)
		}

		// A second change to the same limit must wait until the first has ended, and its author cannot approve it either.
		five, three := int64(5), int64(3)
		old := waits(ana.UpdateLimit(ctx, &cofferv1.UpdateLimitRequest{Limit: "once", Max: &five}))
		_, err = o.store.Limits.Update(ctx, "default", "once", limits.Change{Max: &three}, ledger.Caller{Person: "ben"})
		storetest.WantCode(t, ledger.ApprovalIllegalState, err)

		if _, err := ana.Reject(ctx, old.GetApprovalId(), old.GetVersion(), "three are enough"); err != nil {
			t.Fatal(err)
		}
		_, err = o.store.Limits.Update(ctx, "default", "once", limits.Change{Max: &three}, ledger.Caller{Person: "ben"})
		r = o.request(storetest.WantCode(t, ledger.ApprovalRequired, err).Approval)
		if r.GetApprovalId() != old.GetApprovalId() || r.GetVersion() != old.GetVersion()+1 {
			t.Errorf("%v after %v", r, old)
		}
		_, err = o.approve("ben", r)
		o.refused(err, ledger.PermissionDenied)
		done("carla", r)
		if l, err := ana.GetLimit(ctx, "once"); err != nil || l.GetLimit().GetMax() != 3 || l.GetLimit().GetVersion() != 2 {
			t.Errorf("%v, %v", l, err)
		}
		r = waits(nil, ana.DeleteLimit(ctx, "once"))
		var wg sync.WaitGroup
		for range 4 { // the second caller finds no limit, and is told that it is done
			wg.Go(func() { done("ben", r) })
			wg.Go(func() { done("carla", r) })
		}
		wg.Wait()
		if _, err := ana.GetLimit(ctx, "once"); client.ReasonOf(err) != ledger.LimitNotFound {
			t.Errorf("after its removal: %v", err)
		}

		const secret = "whsec_MDEyMzQ1Njc4OTAxMjM0NTY3ODkwMTIzNDU2Nzg5MDE="
		r = waits(ben.SetChannel(ctx, &cofferv1.Channel{Channel: "acme", Url: "https://shop.example.com/acme", KeyId: "k", Secret: secret}))
		if text := r.String(); strings.Contains(text, secret) || !strings.Contains(text, "https://shop.example.com/***") {
			t.Errorf("people are shown %s", text)
		}
		done("ana", r)
		if c, err := ana.GetChannel(ctx, "acme"); err != nil || c.GetConfig().GetUrl() != "https://shop.example.com/***" {
			t.Errorf("%v, %v", c, err)
		}
		if v, err := o.store.Due.Channel(ctx, "default", "acme"); err != nil || v.Channel.URL != "https://shop.example.com/acme" {
			t.Errorf("stored %+v, %v", v, err)
		}
		done("carla", waits(nil, ana.DeleteChannel(ctx, "acme")))
	})
}

// A propose-only token can request every repair but execute none, through any API and even without a matching rule.
func TestScenarioAssistantMendsNothingAlone(t *testing.T) {
	t.Parallel()
	inOffice(t, func(o *office) {
		ctx, assistant := context.Background(), o.as("assistant")
		o.ok(o.client.Reserve(ctx, reserve("spring", "held", 700)))
		o.paid("refunded", 500)
		o.ok(o.client.Reverse(ctx, refund("refunded", "r-1", 500)))
		o.pay("p-1", "paying")
		if _, err := o.client.CreateWallet(ctx, &cofferv1.CreateWalletRequest{Wallet: "acme", Currency: "BRL"}); err != nil {
			t.Fatal(err)
		}
		if _, err := o.client.Grant(ctx, &cofferv1.GrantRequest{Wallet: "acme", IdempotencyKey: "g", AmountMinor: 100, Currency: "BRL"}); err != nil {
			t.Fatal(err)
		}
		o.ok(o.client.Charge(ctx, &cofferv1.ChargeRequest{JobId: "j-1", Wallet: "acme", AmountMinor: new(int64(60)), Currency: "BRL"}))
		o.ok(o.client.Refund(ctx, &cofferv1.RefundRequest{JobId: "j-1"}))
		release := func(order string) error {
			_, err := assistant.Release(ctx, &cofferv1.ReleaseRequest{OrderId: order, BenefitKey: "coupon:A"})
			return err
		}
		_, commits := assistant.Commit(ctx, commit("held"))
		_, undoes := assistant.Reinstate(ctx, &cofferv1.ReinstateRequest{OrderId: "refunded", BenefitKey: "coupon:A", RefundId: "r-1"})
		_, reclaims := assistant.ReclaimCharge(ctx, &cofferv1.CreditServiceReclaimRequest{JobId: "j-1"})
		_, settles := assistant.SettlePayment(ctx, &cofferv1.SettlePaymentRequest{PaymentId: "p-1", Result: cofferv1.PaymentResult_PAYMENT_RESULT_SUCCEEDED, Reason: "so"})
		for call, err := range map[string]error{
			"commit": commits, "release": release("held"), "release of nothing yet": release("later"), "reinstate": undoes, "reclaim of a job": reclaims, "settle payment": settles,
		} {
			if client.ReasonOf(err) != ledger.ApprovalRequired {
				t.Errorf("%s: %v", call, err)
			}
		}
		res, err := assistant.Execute(ctx, []*cofferv1.Command{{Command: &cofferv1.Command_Reserve{Reserve: reserve("spring", "new", 5)}}})
		if err != nil || res[0].GetError().GetDetail().GetReason() != string(ledger.PermissionDenied) {
			t.Errorf("a reserve in a batch: %v, %v", res, err)
		}
		o.expect("spring", 100000, 99300, 700, 500, 500)
		if w, err := o.client.GetWallet(ctx, &cofferv1.GetWalletRequest{Wallet: "acme"}); err != nil || w.GetWallet().GetBalanceMinor() != 100 {
			t.Errorf("%v, %v", w, err)
		}
		o.ok(o.client.Reserve(ctx, reserve("spring", "later", 100))) // nobody has cancelled it
	})
}

// Approving a proposed partial commit leaves the rest reserved.
func TestScenarioProposedCommitOfAPart(t *testing.T) {
	t.Parallel()
	inOffice(t, func(o *office) {
		o.ok(o.client.Reserve(t.Context(), reserve("spring", "o-1", 700)))
		_, err := o.as("assistant").Commit(t.Context(), &cofferv1.CommitRequest{OrderId: "o-1", BenefitKey: "coupon:A", PaymentId: "p-1", AmountMinor: new(int64(300)), Partial: true})
		r := o.request(o.refused(err, ledger.ApprovalRequired).GetApprovalId())
		o.audit()
		if _, err := o.approve("carla", r); err != nil {
			t.Error(err)
		}
		o.expect("spring", 100000, 99300, 400, 300, 0)
	})
}

// rulesFor returns rules that require one approval.
func rulesFor(ops ...string) (rules []*cofferv1.ApprovalRule) {
	for _, op := range ops {
		rules = append(rules, &cofferv1.ApprovalRule{Operation: cofferv1.ApprovalOperation(cofferv1.ApprovalOperation_value["APPROVAL_OPERATION_"+op])})
	}
	return rules
}
