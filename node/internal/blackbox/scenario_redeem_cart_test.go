package blackbox

import (
	"context"
	"fmt"
	"testing"
	"time"

	"google.golang.org/protobuf/types/known/durationpb"

	"github.com/coffer-ledger/coffer/ledger"
	"github.com/coffer-ledger/coffer/ledger/store/storetest"
	cofferv1 "github.com/coffer-ledger/coffer/proto/gen/coffer/v1"
	"github.com/coffer-ledger/coffer/rpc/client"
)

// onCarts runs a scenario on a node that completes carts with several transactions.
func onCarts(t *testing.T, scenario func(w *world)) {
	w := newWorld(t, storetest.New(t))
	scenario(w)
	w.audit()
}

// cartWithCodes returns a revision of order o for the customer c.
func cartWithCodes(revision uint64, benefits ...*cofferv1.CartBenefit) *cofferv1.HoldOrderRequest {
	return &cofferv1.HoldOrderRequest{
		OrderId: "o", Revision: revision, Currency: "BRL", Ttl: durationpb.New(15 * time.Minute), Attributes: map[string]string{"customer": "c"},
		Benefits: benefits, TotalMinor: totalWith(benefits...),
	}
}

// nextRevision returns the first revision that an order has not used.
func nextRevision(ctx context.Context, c *client.Client, order string) uint64 {
	known, _ := c.GetOrder(ctx, &cofferv1.GetOrderRequest{OrderId: order}) // nil before the first hold
	return known.GetLastRevision() + 1
}

func codeBenefit(key, code string, amount int64) *cofferv1.CartBenefit {
	return &cofferv1.CartBenefit{BenefitKey: key, Code: code, CodeType: cofferv1.CodeType_CODE_TYPE_COUPON, AmountMinor: amount}
}

func cardBenefit(key, code string, amount int64) *cofferv1.CartBenefit {
	return &cofferv1.CartBenefit{BenefitKey: key, Code: code, CodeType: cofferv1.CodeType_CODE_TYPE_GIFT_CARD, AmountMinor: amount}
}

func TestCartRedeemsCodes(t *testing.T) {
	t.Parallel()
	for _, buckets := range []uint32{1, 8} {
		onCarts(t, func(w *world) {
			unique := w.singleUse(w.budget("SPRING", buckets, 10_000, nil))
			shared := w.offerCode(&cofferv1.CreateCodeRequest{Budget: "SPRING", Code: "SAVE20", Terms: &cofferv1.CodeTerms{Uses: new(int64(1)), UsesPerCustomer: 1}})
			other := w.offerCode(&cofferv1.CreateCodeRequest{Budget: w.budget("AUTUMN", 1, 10_000, nil), Code: "SHIP"})
			revision := uint64(0)
			hold := func(want ledger.Code, uses [3]int64, benefits ...*cofferv1.CartBenefit) {
				w.Helper()
				revision++
				for range 2 { // the second call is a retry
					w.refused(lastError(w.client.HoldOrder(w.Context(), cartWithCodes(revision, benefits...))), want)
				}
				for i, id := range []string{unique, shared, other} {
					w.expectUses(id, uses[i])
				}
			}
			hold("", [3]int64{1, 0, 0}, codeBenefit("a", secretCode, 100))
			hold("", [3]int64{1, 0, 1}, codeBenefit("a", "sp7k2m9qxd", 300), codeBenefit("b", "ship", 50))
			hold(ledger.CodeRefused, [3]int64{1, 0, 1}, codeBenefit("a", secretCode, 300), codeBenefit("twice", secretCode, 300), codeBenefit("c", "SAVE20", 10))
			hold(ledger.CodeRefused, [3]int64{1, 0, 1}, codeBenefit("a", "TYPO", 300))
			w.expect("SPRING", 10_000, 9700, 300, 0, 0)
			hold("", [3]int64{1, 0, 0}, codeBenefit("moved", secretCode, 200))
			hold("", [3]int64{0, 1, 0}, codeBenefit("moved", "SAVE20", 200))
			hold("", [3]int64{0, 1, 0}, codeBenefit("again", "SAVE20", 200))
			w.refused(w.redeem("SAVE20", "rival", "customer", "d"), ledger.CodeRefused)
			hold("", [3]int64{0, 0, 0})
			w.mustRedeem("SAVE20", "rival 2", "customer", "d")
			hold(ledger.CodeRefused, [3]int64{0, 1, 0}, codeBenefit("again", "SAVE20", 200))
			hold("", [3]int64{1, 1, 0}, codeBenefit("a", secretCode, 100))
			if _, err := w.commitDue("o", "p"); err != nil {
				w.Fatal(err)
			}
			for _, code := range []string{"SHIP", "TYPO"} {
				hold(ledger.IllegalState, [3]int64{1, 1, 0}, codeBenefit("a", code, 100))
			}
			w.expect("SPRING", 10_000, 9800, 100, 100, 0)
		})
	}
}

func TestRefusedSwapKeepsARevokedCode(t *testing.T) {
	t.Parallel()
	onCarts(t, func(w *world) {
		id := w.offerCode(&cofferv1.CreateCodeRequest{Budget: w.budget("SPRING", 1, 1000, nil), Code: "SAVE20"})
		w.refused(lastError(w.client.HoldOrder(w.Context(), cartWithCodes(1, codeBenefit("a", "SAVE20", 100)))), "")
		w.refused(lastError(w.client.RevokeCode(w.Context(), &cofferv1.RevokeCodeRequest{CodeId: id})), "")
		w.refused(lastError(w.client.HoldOrder(w.Context(), cartWithCodes(2, codeBenefit("a", "TYPO", 100)))), ledger.CodeRefused)
		w.expectUses(id, 1)
		w.expect("SPRING", 1000, 900, 100, 0, 0)
	})
}

func TestEachCodeOfAPreviewedCartIsAGuess(t *testing.T) {
	t.Parallel()
	onCarts(t, func(w *world) {
		w.singleUse(w.budget("SPRING", 1, 1000, nil))
		cart := cartWithCodes(1)
		for i := range 10 {
			cart.Benefits = append(cart.Benefits, codeBenefit(fmt.Sprint("b", i), fmt.Sprint("WRONG-", i), 100))
		}
		cart.Benefits = append(cart.Benefits, codeBenefit("right", secretCode, 100))
		command := &cofferv1.Command{Command: &cofferv1.Command_HoldOrder{HoldOrder: cart}}
		res, err := w.client.Preview(w.Context(), &cofferv1.PreviewRequest{Of: &cofferv1.PreviewRequest_Command{Command: command}})
		if refused := res.GetResult().GetError().GetDetail().GetBenefits(); err != nil || len(refused) != 11 || refused[10].GetDetail().GetReason() != string(ledger.TooManyGuesses) {
			w.Errorf("%v, %v", res, err)
		}
		w.refused(w.redeem(secretCode, "next", "customer", "c"), ledger.TooManyGuesses)
	})
}

// A code implies its budget, so a retry may name that budget or omit it, but must not name another.
func TestRetryWithACodeAndAnotherBudgetConflicts(t *testing.T) {
	t.Parallel()
	onCarts(t, func(w *world) {
		w.offerCode(&cofferv1.CreateCodeRequest{Budget: w.budget("SPRING", 4, 10_000, nil), Code: "SAVE20"})
		w.budget("AUTUMN", 1, 10_000, nil)
		for _, try := range []struct {
			budget string
			want   ledger.Code
		}{{"SPRING", ""}, {"", ""}, {"AUTUMN", ledger.IdempotencyConflict}, {"NONE", ledger.IdempotencyConflict}, {"SPRING", ""}} {
			reserve, benefit := withCode("SAVE20", "single", "customer", "d"), codeBenefit("a", "SAVE20", 100)
			reserve.Budget, benefit.Budget = try.budget, try.budget
			_, reserveErr := w.client.Reserve(w.Context(), reserve)
			_, holdErr := w.client.HoldOrder(w.Context(), cartWithCodes(1, benefit))
			if client.ReasonOf(reserveErr) != try.want || client.ReasonOf(holdErr) != try.want {
				w.Errorf("with the budget %q, Reserve returns %v and HoldOrder %v, want %q", try.budget, reserveErr, holdErr, try.want)
			}
		}
		w.expect("SPRING", 10_000, 9800, 200, 0, 0)
		w.expect("AUTUMN", 10_000, 10_000, 0, 0, 0)
	})
}
