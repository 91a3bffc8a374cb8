package blackbox

import (
	"fmt"
	"testing"
	"time"

	"google.golang.org/protobuf/types/known/timestamppb"

	"github.com/coffer-ledger/coffer/ledger"
	cofferv1 "github.com/coffer-ledger/coffer/proto/gen/coffer/v1"
)

// holdCart sends a revision of order o, and requires the given rejection, or none.
func (w *world) holdCart(want ledger.Code, revision uint64, benefits ...*cofferv1.CartBenefit) *cofferv1.Order {
	w.Helper()
	order, err := w.client.HoldOrder(w.Context(), cartWithCodes(revision, benefits...))
	w.refused(err, want)
	return order
}

func cardUpTo(card string, amount int64) *cofferv1.CartBenefit {
	return &cofferv1.CartBenefit{BenefitKey: card, Wallet: card, AmountMinor: amount, UpTo: true}
}

func TestCartIsPaidWithTwoGiftCards(t *testing.T) {
	t.Parallel()
	onCarts(t, func(w *world) {
		const total = 70_00
		first := cardUpTo(w.issueCard("card-1", 50_00, nil), total)
		rest := total - w.holdCart("", 1, first).GetBenefits()[0].GetHeldMinor()
		w.holdCart("", 2, first, cardUpTo(w.issueCard("card-2", 50_00, nil), rest))
		w.succeeds(w.commitDue("o", "p"))
		w.expect("card-1", 50_00, 0, 0, 50_00, 0)
		w.expect("card-2", 50_00, 30_00, 0, 20_00, 0)
		w.succeeds(w.client.RefundOrder(w.Context(), &cofferv1.RefundOrderRequest{OrderId: "o", RefundId: "r", AmountsMinor: map[string]int64{"card-2": 10_00}}))
		w.expect("card-1", 50_00, 0, 0, 50_00, 0)
		w.expect("card-2", 50_00, 40_00, 0, 20_00, 10_00)
	})
}

func TestDecreaseWithNewAttributesKeepsACode(t *testing.T) {
	t.Parallel()
	onCarts(t, func(w *world) {
		ctx := w.Context()
		capped := w.limited("SPRING", 1, &cofferv1.Limit{Limit: "cap", By: []string{"customer"}, Max: new(int64(100)), Currency: "BRL"})
		id := w.offerCode(&cofferv1.CreateCodeRequest{Budget: capped, Code: "SAVE20", Terms: &cofferv1.CodeTerms{Uses: new(int64(1)), UsesPerCustomer: 1}})
		w.holdCart("", 1, codeBenefit("a", "SAVE20", 100))
		w.succeeds(w.client.RevokeCode(ctx, &cofferv1.RevokeCodeRequest{CodeId: id}))
		w.succeeds(w.client.UpdateLimit(ctx, &cofferv1.UpdateLimitRequest{Limit: "cap", Max: new(int64(10))}))
		revise := func(revision uint64, amount int64, attributes map[string]string) error {
			cart := cartWithCodes(revision, codeBenefit("a", "SAVE20", amount))
			cart.Attributes = attributes
			return lastError(w.client.HoldOrder(ctx, cart))
		}
		w.refused(revise(2, 101, map[string]string{"customer": "c", "shipping": "post"}), ledger.CodeRefused)
		w.refused(revise(3, 80, map[string]string{"customer": "other"}), ledger.LimitReachedCode)
		w.refused(revise(4, 80, nil), ledger.CodeRefused) // the code counts by customer
		w.refused(revise(5, 80, map[string]string{"customer": "c", "shipping": "post"}), "")
		w.expectUses(id, 1)
		w.expect(capped, 1<<40, 1<<40-80, 80, 0, 0)
	})
}

func TestBadCartsAndAnchorsChangeNothing(t *testing.T) {
	t.Parallel()
	onCarts(t, func(w *world) {
		ctx, b := w.Context(), w.budget("spring", 1, 100, nil)
		var many []*cofferv1.CartBenefit
		for i := range 17 {
			many = append(many, &cofferv1.CartBenefit{BenefitKey: fmt.Sprint("b", i), Budget: b, AmountMinor: 1})
		}
		w.holdCart("", 1, many[0])
		w.holdCart(ledger.InvalidArgument, 2, many[1], many[1])
		w.holdCart(ledger.InvalidArgument, 2, many...)
		w.holdCart(ledger.IdempotencyConflict, 1, many[:2]...)
		w.expect(b, 100, 99, 1, 0, 0)

		w.createWallet(nil)
		for _, anchor := range []*timestamppb.Timestamp{{Seconds: 1 << 40}, timestamppb.New(time.Date(2999, 1, 1, 0, 0, 0, 0, time.UTC))} {
			plan, limit := monthly("subscribe", 100, 0, "2030-01-01T00:00:00Z", ""), oncePerCustomer()
			plan.AnchorTime, limit.Per, limit.AnchorTime = anchor, cofferv1.LimitPeriod_LIMIT_PERIOD_MONTH, anchor
			w.refused(lastError(w.client.SetPlan(ctx, plan)), ledger.InvalidArgument)
			w.refused(lastError(w.client.CreateLimit(ctx, limit)), ledger.InvalidArgument)
		}
		w.has(0, "")
		w.succeeds(w.client.CreateLimit(ctx, oncePerCustomer())) // the name is still free
	})
}
