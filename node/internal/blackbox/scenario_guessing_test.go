package blackbox

import (
	"fmt"
	"slices"
	"testing"
	"time"

	"google.golang.org/protobuf/proto"
	"google.golang.org/protobuf/types/known/timestamppb"

	"github.com/coffer-ledger/coffer/ledger"
	"github.com/coffer-ledger/coffer/ledger/store"
	"github.com/coffer-ledger/coffer/ledger/store/storetest"
	cofferv1 "github.com/coffer-ledger/coffer/proto/gen/coffer/v1"
	"github.com/coffer-ledger/coffer/rpc/client"
)

func TestRefusalsLookAlike(t *testing.T) {
	t.Parallel()
	onEngine(t, func(w *world) {
		b, now := w.budget("SPRING", 1, 1000, nil), w.store.Now()
		for code, terms := range map[string]*cofferv1.CodeTerms{
			"USED_UP": {Uses: new(int64(1))}, "CUSTOMER_LIMIT": {UsesPerCustomer: 1}, "REVOKED": nil,
			"EXPIRED": {EndTime: timestamppb.New(now.Add(time.Second))}, "NOT_STARTED": {StartTime: timestamppb.New(now.Add(time.Hour))},
		} {
			w.offerCode(&cofferv1.CreateCodeRequest{Budget: b, Code: code, Terms: terms})
		}
		w.offerCode(&cofferv1.CreateCodeRequest{Budget: b, Code: "OTHER_HOLDER", Customer: "someone else"})
		if _, err := w.client.RevokeCode(w.Context(), &cofferv1.RevokeCodeRequest{Code: "REVOKED"}); err != nil {
			w.Fatal(err)
		}
		w.mustRedeem("USED_UP", "u", "customer", "c")
		w.mustRedeem("CUSTOMER_LIMIT", "l", "customer", "c")
		w.store.Clock.Advance(time.Second)
		want := w.refused(w.redeem("UNKNOWN", "o", "customer", "c"), ledger.CodeRefused)
		wantPreview := w.previewCode("UNKNOWN", "c")
		for _, code := range []string{"UNKNOWN", "USED_UP", "CUSTOMER_LIMIT", "REVOKED", "EXPIRED", "NOT_STARTED", "OTHER_HOLDER"} {
			for _, currency := range []string{"USD", "BRL"} { // a currency mismatch would reveal the code's budget
				req := withCode(code, "o-"+code, "customer", "c")
				req.Currency = currency
				if got := w.refused(lastError(w.client.Reserve(w.Context(), req)), ledger.CodeRefused); !proto.Equal(got, want) || got.GetCodeReason() != "" {
					w.Errorf("%s is refused with %v, and an unknown code with %v", code, got, want)
				}
			}
			if got := w.previewCode(code, "c"); !proto.Equal(got, wantPreview) {
				w.Errorf("the preview of %s is %v, and that of an unknown code %v", code, got, wantPreview)
			}
			if got := w.checkCode(code, "c"); got.GetValid() || got.GetBudget() != "" || got.GetRejection().GetCodeReason() != code {
				w.Errorf("the check of %s is %v", code, got)
			}
			d := w.refused(w.redeem(code, "u", "customer", "c", "retry", "differs"), ledger.IdempotencyConflict)
			if slices.Contains(d.GetDifferingFields(), "budget") {
				w.Errorf("a conflict reveals the budget of %s: %v", code, d)
			}
		}
		elsewhere := withCode("CUSTOMER_LIMIT", "elsewhere", "customer", "d")
		elsewhere.Budget = w.budget("AUTUMN", 1, 1000, nil)
		w.refused(lastError(w.client.Reserve(w.Context(), elsewhere)), ledger.CodeRefused)
		stranger := client.New(w.url, client.WithTenant("another"))
		defer stranger.Close()
		w.refused(lastError(stranger.Reserve(w.Context(), withCode("CUSTOMER_LIMIT", "o", "customer", "d"))), ledger.CodeRefused)
		w.expect(b, 1000, 800, 200, 0, 0)

		// A used code can become free, so its refusal is final. A typo leaves the attempt unused.
		w.ok(w.client.Release(w.Context(), &cofferv1.ReleaseRequest{OrderId: "u", BenefitKey: "coupon:A"}))
		w.refused(w.redeem("USED_UP", "o-USED_UP", "customer", "c"), ledger.CodeRefused)
		w.mustRedeem("USED_UP", "o-UNKNOWN", "customer", "c")
	})
}

// twoNodes returns two nodes on one store and one clock. They do not forward, so both write the same rows.
func twoNodes(t *testing.T) [2]*world {
	t.Helper()
	st := storetest.New(t)
	return [2]*world{newWorld(t, st), newWorld(t, st.OpenPeer(st.Engine, store.Options{Writer: "n2"}))}
}

func TestGuessersWaitOnEveryNode(t *testing.T) {
	t.Parallel()
	nodes := twoNodes(t)
	w := nodes[0]
	w.singleUse(w.budget("SPRING", 1, 1000, nil))
	ways := []func(w *world, code string, i int) *cofferv1.ErrorDetail{
		func(w *world, code string, i int) *cofferv1.ErrorDetail {
			return rpcDetail(w.redeem(code, fmt.Sprint("o", i), "customer", "guesser", "address", "203.0.113.7"))
		},
		func(w *world, code string, _ int) *cofferv1.ErrorDetail {
			return w.checkCode(code, "guesser").GetRejection()
		},
		func(w *world, code string, _ int) *cofferv1.ErrorDetail {
			return w.previewCode(code, "guesser").GetResult().GetError().GetDetail()
		},
	}
	for i := range 12 { // a retry is not another guess
		if d := ways[i%3](nodes[i%2], "WRONG", i); d.GetReason() != string(ledger.CodeRefused) {
			t.Fatalf("try %d of one code: %v", i, d)
		}
	}
	w.store.Clock.Advance(time.Minute)
	reasons := make([]string, 30)
	together(len(reasons), func(i int) (*cofferv1.Outcome, error) {
		reasons[i] = ways[i%3](nodes[i%2], fmt.Sprint("WRONG-", i), i).GetReason()
		return nil, nil
	})
	if slices.Sort(reasons); !slices.Equal(reasons, slices.Concat(slices.Repeat([]string{"CODE_REFUSED"}, 9), slices.Repeat([]string{"TOO_MANY_GUESSES"}, 21))) {
		t.Errorf("after one wrong code, 30 concurrent guesses got %v", reasons)
	}
	for i := range 6 {
		if d := ways[i%3](nodes[i%2], secretCode, i); d.GetReason() != string(ledger.TooManyGuesses) || d.GetRetryAfterMs() != 9*60_000 {
			t.Errorf("the right code, way %d: %v", i, d)
		}
	}
	if check := w.checkCode(secretCode, "bystander"); !check.GetValid() || check.GetUsesLeft() != 1 || check.GetBudget() != "SPRING" || check.GetCurrency() != "BRL" {
		t.Errorf("another customer's check is %v", check)
	}
	w.store.Clock.Advance(9 * time.Minute)
	w.mustRedeem(secretCode, "paid", "customer", "guesser")
	for i := range 10 { // changing the account does not help
		w.refused(nodes[i%2].redeem(fmt.Sprint("BAD-", i), "o", "customer", fmt.Sprint("c", i), "address", "203.0.113.8"), ledger.CodeRefused)
	}
	w.refused(w.redeem("BAD", "o", "customer", "new", "address", "203.0.113.8"), ledger.CodeRefused) // no wrong guess yet
	w.refused(w.redeem("BAD", "o", "customer", "new", "address", "203.0.113.8"), ledger.TooManyGuesses)
	w.refused(w.redeem("BAD", "o", "customer", "guesser"), ledger.CodeRefused)
	w.refused(w.redeem("WORSE", "o", "customer", "guesser"), ledger.TooManyGuesses)
	if !w.mustRedeem(secretCode, "paid", "customer", "guesser").GetReplayed() {
		t.Error("a retry of an accepted reserve is not a replay")
	}
	w.audit()
}
