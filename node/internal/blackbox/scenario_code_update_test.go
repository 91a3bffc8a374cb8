package blackbox

import (
	"errors"
	"fmt"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"google.golang.org/protobuf/types/known/timestamppb"

	"github.com/coffer-ledger/coffer/ledger"
	"github.com/coffer-ledger/coffer/ledger/store"
	cofferv1 "github.com/coffer-ledger/coffer/proto/gen/coffer/v1"
	"github.com/coffer-ledger/coffer/rpc/client"
)

func (w *world) updateCode(req *cofferv1.UpdateCodeRequest) *cofferv1.UpdateCodeResponse {
	w.Helper()
	return answered(w.client.UpdateCode(w.Context(), req))(w)
}

// expectCheck requires the reason for which a customer is refused a code, or "".
func (w *world) expectCheck(code, customer string, want ledger.CodeReason) {
	w.Helper()
	if res := w.checkCode(code, customer); res.GetRejection().GetCodeReason() != string(want) || res.GetValid() != (want == "") {
		w.Errorf("%s for %s gives %v, want %q", code, customer, res, want)
	}
}

// finishCodeWork runs batches and the order index until they are idle.
func (w *world) finishCodeWork() {
	w.Helper()
	for busy := true; busy; {
		n, batchErr := w.store.Coupons.Advance(w.Context(), "default", 1)
		_, more, err := w.store.Lists.Follow(w.Context())
		if err := errors.Join(batchErr, err); err != nil {
			w.Fatal(err)
		}
		busy = more || n > 0
	}
}

func TestCodeChangesAndKeepsItsCounts(t *testing.T) {
	t.Parallel()
	onCarts(t, func(w *world) {
		end := w.store.Now().Add(time.Minute)
		create := &cofferv1.CreateCodeRequest{Budget: w.budget("B", 4, 1000, nil), Code: "HI", Terms: &cofferv1.CodeTerms{
			Uses: new(int64(1)), UsesPerCustomer: 1, Fold: true, EndTime: timestamppb.New(end), Payload: "p",
		}}
		id := w.offerCode(create)
		w.mustRedeem("HI", "o", "customer", "ida")
		w.expectCheck("HI", "max", ledger.CodeUsedUp)
		w.updateCode(&cofferv1.UpdateCodeRequest{Code: "HI", Uses: new(int64(10))})
		w.expectCheck("HI", "IDA", ledger.CodeCustomerLimit)
		extra := &cofferv1.LimitException{Attributes: map[string]string{"customer": "Ida"}, Max: new(int64(2))}
		w.updateCode(&cofferv1.UpdateCodeRequest{Code: "HI", Paused: new(true), Exceptions: []*cofferv1.LimitException{extra}})
		w.expectCheck("HI", "IDA", ledger.CodePaused)
		w.ok(w.client.Commit(w.Context(), commit("o")))
		w.updateCode(&cofferv1.UpdateCodeRequest{Code: "HI", Paused: new(false)})
		w.store.Clock.Advance(time.Hour)
		if n, err := w.store.Coupons.Expire(w.Context(), "default", 9); n != 1 {
			w.Errorf("%d codes expired: %v", n, err)
		}
		w.updateCode(&cofferv1.UpdateCodeRequest{Code: "HI", EndTime: timestamppb.New(end.Add(time.Hour))})
		if res := w.checkCode("HI", "IDA"); res.GetUsesLeft() != 9 || res.GetPayload() != "p" || w.offerCode(create) != id {
			w.Errorf("the revived code is %v", res)
		}
	})
}

func TestReusedCodeLeavesOldOrdersAlone(t *testing.T) {
	t.Parallel()
	onCarts(t, func(w *world) {
		terms := &cofferv1.CodeTerms{UsesPerCustomer: 1}
		old := w.offerCode(&cofferv1.CreateCodeRequest{Budget: w.budget("OLD", 4, 1000, nil), Code: "BF", Terms: terms})
		w.mustRedeem("BF", "early", "customer", "d")
		answered(w.client.HoldOrder(w.Context(), cartWithCodes(1, codeBenefit("a", "BF", 100))))(w)
		for _, budget := range []string{"NEXT", "LAST"} {
			again := &cofferv1.CreateCodeRequest{Budget: w.budget(budget, 4, 1000, nil), Code: "BF", Terms: terms}
			w.refused(lastError(w.client.CreateCode(w.Context(), again)), ledger.CodeExists)
			answered(w.client.RevokeCode(w.Context(), &cofferv1.RevokeCodeRequest{Code: "BF"}))(w)
			id := w.offerCode(again)
			if cart := cartWithCodes(1, codeBenefit("a", "BF", 100)); budget == "NEXT" { // routing still guesses the old budget
				cart.OrderId = budget
				answered(w.client.HoldOrder(w.Context(), cart))(w)
			} else {
				w.mustRedeem("BF", budget, "customer", "c")
			}
			w.expectUses(id, 1)
			w.expect(budget, 1000, 900, 100, 0, 0)
		}
		if o := w.mustRedeem("BF", "early", "customer", "d"); !o.GetReplayed() || o.GetBudget() != "OLD" {
			w.Errorf("the retry gives %v", o)
		}
		answered(w.client.HoldOrder(w.Context(), cartWithCodes(2, codeBenefit("a", "BF", 40))))(w)
		w.expect("OLD", 1000, 860, 140, 0, 0)
		w.finishCodeWork()
		if res := answered(w.client.ListReservations(w.Context(), &cofferv1.ListReservationsRequest{CodeId: old}))(w); len(res.GetReservations()) != 2 {
			w.Errorf("the old code has the orders %v", res)
		}
	})
}

func TestCodeBatchPausesAndCounts(t *testing.T) {
	t.Parallel()
	onCarts(t, func(w *world) {
		ctx := w.Context()
		answered(w.client.GenerateCodes(ctx, &cofferv1.GenerateCodesRequest{Budget: w.budget("B", 2, 9000, nil), BatchId: "b", Count: 120, Claimable: true}))(w)
		w.finishCodeWork()
		all := answered(w.client.ListCodes(ctx, &cofferv1.ListCodesRequest{Budget: "B"}))(w).GetCoupons()
		for i, c := range all[:31] {
			w.mustRedeem(c.GetCode(), fmt.Sprint("o", i))
		}
		claim := &cofferv1.ClaimCodeRequest{Budget: "B", Customer: "c", IdempotencyKey: "k"}
		update := func(paused, noClaims bool, want ledger.CodeReason) error {
			answered(w.client.UpdateCodeBatch(ctx, &cofferv1.UpdateCodeBatchRequest{BatchId: "b", Paused: &paused, NoClaims: &noClaims}))(w)
			w.finishCodeWork()
			w.expectCheck(all[99].GetCode(), "c", want)
			return lastError(w.client.ClaimCode(ctx, claim))
		}
		w.refused(update(true, false, ledger.CodePaused), ledger.OutOfStock)
		w.refused(update(false, true, ""), ledger.OutOfStock)
		w.ok(w.client.Release(ctx, &cofferv1.ReleaseRequest{OrderId: "o0", BenefitKey: "coupon:A"}))
		w.ok(nil, update(false, false, ""))
		for range 2 { // the second time from a rebuilt index
			sum := answered(w.client.GetCodeRedemptions(ctx, &cofferv1.GetCodeRedemptionsRequest{Budget: "B"}))(w)
			batch := answered(w.client.GetCodeBatch(ctx, &cofferv1.GetCodeBatchRequest{BatchId: "b"}))(w).GetBatch()
			if sum.GetRedemptions() != 30 || sum.GetIncomplete() || batch.GetRedeemed() != 30 {
				w.Errorf("want 30 redemptions: %v, %v", sum, batch)
			}
			w.ok(nil, w.store.Lists.Drop(ctx))
			w.finishCodeWork()
		}
	})
}

func TestLoweredCodeAdmitsNoOrderBeyondItsMaximum(t *testing.T) {
	t.Parallel()
	onCarts(t, func(w *world) {
		nodes := []*world{w, newWorld(t, w.store.OpenPeer(w.store.Engine, store.Options{}))}
		terms := &cofferv1.CodeTerms{Uses: new(int64(900))}
		id := w.offerCode(&cofferv1.CreateCodeRequest{Budget: w.budget("B", 4, 100_000, nil), Code: "RACE", Terms: terms})
		var accepted atomic.Int64
		var wg sync.WaitGroup
		underWay := make(chan struct{})
		signal := sync.OnceFunc(func() { close(underWay) })
		for shopper := range 20 {
			wg.Go(func() {
				for i := range 50 {
					if err := nodes[shopper%2].redeem("RACE", fmt.Sprint(shopper, "-", i)); err == nil {
						accepted.Add(1)
					} else if client.ReasonOf(err) != ledger.CodeRefused {
						t.Error(err)
					}
					if i == 4 {
						signal()
					}
				}
			})
		}
		<-underWay
		usedThen := w.updateCode(&cofferv1.UpdateCodeRequest{CodeId: id, Uses: new(int64(300))}).GetCoupon().GetUsed()
		wg.Wait()
		if got := accepted.Load(); got != max(300, usedThen) {
			t.Errorf("%d orders were accepted; %d when the maximum fell to 300", got, usedThen)
		}
		w.expectUses(id, accepted.Load())
	})
}

func TestCodeChangesInEveryRegion(t *testing.T) {
	t.Parallel()
	eu, us := divided(t)
	for _, l := range []*testRegion{eu, us} {
		l.offerCode(&cofferv1.CreateCodeRequest{Budget: "SPRING", Code: "HI"})
	}
	us.mustRedeem("HI", "o", "home", "us")
	for _, total := range []int64{10, 40, 6} {
		eu.confirmedBy(eu.updateCode(&cofferv1.UpdateCodeRequest{Code: "HI", Uses: &total, Payload: new("p")}).GetRegions(), "us", "")
		for range 4 {
			passes(eu, us)
		}
		here := answered(eu.client.GetCode(t.Context(), &cofferv1.GetCodeRequest{Code: "HI"}))(eu.world).GetCoupon().GetTerms()
		there := answered(us.client.GetCode(t.Context(), &cofferv1.GetCodeRequest{Code: "HI"}))(us.world).GetCoupon().GetTerms()
		if here.GetUses()+there.GetUses() != total || there.GetPayload() != "p" {
			t.Errorf("want %d uses in total: %v and %v", total, here, there)
		}
	}
	cutOff(true, eu, us)
	eu.confirmedBy(eu.updateCode(&cofferv1.UpdateCodeRequest{Code: "HI", Paused: new(true)}).GetRegions(), "", "us")
	cutOff(false, eu, us)
	us.poll()
	us.expectCheck("HI", "c", ledger.CodePaused)
	us.audit()
}

func TestCheckCodeOffersOnlyWhatAPausedCardHolds(t *testing.T) {
	t.Parallel()
	onCarts(t, func(w *world) {
		ctx := w.Context()
		answered(w.client.CreateWallet(ctx, &cofferv1.CreateWalletRequest{Wallet: "w", Currency: "BRL"}))(w)
		answered(w.client.Grant(ctx, &cofferv1.GrantRequest{Wallet: "w", AmountMinor: 500, Currency: "BRL", IdempotencyKey: "g"}))(w)
		w.offerCode(&cofferv1.CreateCodeRequest{Budget: "w", Code: secretCode})
		answered(w.client.HoldOrder(ctx, cartWithCodes(1, cardBenefit("a", secretCode, 100))))(w)
		for _, want := range []int64{500, 100} {
			req := &cofferv1.CheckCodeRequest{Code: secretCode, OrderId: "o", Attributes: map[string]string{"customer": "c"}}
			if res := answered(w.client.CheckCode(ctx, req))(w); res.GetBalanceMinor() != want {
				w.Errorf("want a balance of %d: %v", want, res)
			}
			w.updateCode(&cofferv1.UpdateCodeRequest{Code: secretCode, Paused: new(true)})
		}

		// A revoked card does not even keep its hold.
		answered(w.client.RevokeCode(ctx, &cofferv1.RevokeCodeRequest{Code: secretCode}))(w)
		req := &cofferv1.CheckCodeRequest{Code: secretCode, OrderId: "o", Attributes: map[string]string{"customer": "c"}}
		if res := answered(w.client.CheckCode(ctx, req))(w); res.GetRejection().GetCodeReason() != "REVOKED" {
			w.Errorf("want a refusal: %v", res)
		}
	})
}
