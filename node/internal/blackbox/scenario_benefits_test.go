package blackbox

import (
	"context"
	"fmt"
	"net/http"
	"strings"
	"testing"
	"time"

	"google.golang.org/protobuf/types/known/durationpb"
	"google.golang.org/protobuf/types/known/timestamppb"

	"github.com/coffer-ledger/coffer/ledger"
	"github.com/coffer-ledger/coffer/ledger/store/storetest"
	cofferv1 "github.com/coffer-ledger/coffer/proto/gen/coffer/v1"
	"github.com/coffer-ledger/coffer/rpc/client"
)

var firstCustomer = map[string]string{"customer": "c1"}

func oncePerCustomer() *cofferv1.Limit {
	return &cofferv1.Limit{Limit: "once", By: []string{"customer"}, Max: new(int64(1))}
}

func upTo(r *cofferv1.ReserveRequest) *cofferv1.ReserveRequest {
	r.UpTo = true
	return r
}

func zeroCost(budget, order string) *cofferv1.ReserveRequest {
	r := reserveFor(budget, order, 0, "customer", "c1")
	r.ZeroCost = true
	return r
}

func fromWallet(wallet, order string, amount int64) *cofferv1.ReserveRequest {
	r := reserve("", order, amount)
	r.Wallet = wallet
	return r
}

func increaseBy(order, id string, amount int64) *cofferv1.CommitRequest {
	return &cofferv1.CommitRequest{OrderId: order, BenefitKey: "coupon:A", PaymentId: id, AmountMinor: new(amount), Increase: true}
}

// issueCard creates a wallet with a balance in BRL.
func (w *world) issueCard(name string, amount int64, p *cofferv1.WalletPolicy) string {
	w.Helper()
	if _, err := w.client.CreateWallet(context.Background(), &cofferv1.CreateWalletRequest{Wallet: name, Currency: "BRL", Policy: p}); err != nil {
		w.Fatal(err)
	}
	return w.fund(name, amount)
}

// moves checks the amount that a command moved.
func (w *world) moves(want int64) func(*cofferv1.Outcome, error) {
	return func(o *cofferv1.Outcome, err error) {
		w.Helper()
		if got := w.ok(o, err).GetAmountMinor(); got != want {
			w.Errorf("order %s moved %d, want %d", o.GetOrderId(), got, want)
		}
	}
}

// explains checks that an order's timeline contains each text.
func (w *world) explains(order string, texts ...string) {
	w.Helper()
	res, err := w.client.ExplainOrder(context.Background(), order, "")
	if err != nil {
		w.Fatal(err)
	}
	for _, text := range texts {
		if !strings.Contains(res.String(), text) {
			w.Errorf("the timeline lacks %q: %v", text, res)
		}
	}
}

func (w *world) usesLeft(want int64) {
	w.Helper()
	if got := w.left("once", firstCustomer); got != want {
		w.Errorf("%d uses left, want %d", got, want)
	}
}

func TestUpToTakesTheLastCentOfAllBuckets(t *testing.T) {
	t.Parallel()
	onEngine(t, func(w *world) {
		ctx := context.Background()
		b := w.budget("spring", 8, 10_01, nil)
		w.moves(3_00)(w.client.Reserve(ctx, upTo(reserve(b, "o1", 3_00))))
		rest := upTo(reserve(b, "o2", 20_00))
		rest.Quote = &cofferv1.Quote{Lines: []*cofferv1.QuoteLine{{LineId: "a", Quantity: 1, AmountMinor: 15_00}, {LineId: "b", Quantity: 1, AmountMinor: 5_00}}}
		preview, err := w.client.Preview(ctx, &cofferv1.PreviewRequest{Of: &cofferv1.PreviewRequest_Command{Command: &cofferv1.Command{Command: &cofferv1.Command_Reserve{Reserve: rest}}}})
		w.moves(7_01)(preview.GetResult().GetOutcome(), err)
		w.moves(7_01)(w.client.Reserve(ctx, rest))
		w.refused(lastError(w.client.Reserve(ctx, upTo(reserve(b, "o3", 1_00)))), ledger.InsufficientBudget)
		w.audit()

		w.ok(w.client.Release(ctx, &cofferv1.ReleaseRequest{OrderId: "o1", BenefitKey: "coupon:A"}))
		w.moves(7_01)(w.client.Reserve(ctx, rest)) // a retry does not take the funds that came back
		rest.UpTo = false
		if d := w.refused(lastError(w.client.Reserve(ctx, rest)), ledger.IdempotencyConflict); fmt.Sprint(d.GetDifferingFields()) != "[up_to]" {
			t.Errorf("differing fields: %v", d.GetDifferingFields())
		}
		w.moves(7_01)(w.client.Commit(ctx, commit("o2")))
		w.moves(1_75)(w.client.Reverse(ctx, &cofferv1.ReverseRequest{OrderId: "o2", BenefitKey: "coupon:A", RefundId: "r", Lines: []*cofferv1.RefundLine{{LineId: "b", Quantity: 1}}}))
		w.expect(b, 10_01, 4_75, 0, 7_01, 1_75)
		w.explains("o2", "reserved 7.01 BRL (up to 20.00 BRL)")
	})
}

func TestUpToStopsAtLimits(t *testing.T) {
	t.Parallel()
	onEngine(t, func(w *world) {
		ctx := context.Background()
		b := w.limited("spring", 4,
			&cofferv1.Limit{Limit: "each", By: []string{"customer"}, Max: new(int64(10_00)), Currency: "BRL"},
			&cofferv1.Limit{Limit: "total", Max: new(int64(95_50)), Currency: "BRL"})
		outs, errs := together(20, func(i int) (*cofferv1.Outcome, error) {
			return w.client.Reserve(ctx, upTo(reserveFor(b, fmt.Sprint("o", i), 12_00, "customer", fmt.Sprint("c", i))))
		})
		got := map[string]int{}
		for i := range outs {
			got[fmt.Sprint(outs[i].GetAmountMinor(), " ", client.ReasonOf(errs[i]))]++
		}
		if want := "map[0 LIMIT_REACHED:10 1000 :9 550 :1]"; fmt.Sprint(got) != want || w.left("total", nil) != 0 {
			t.Errorf("got %v and %d left, want %s and none", got, w.left("total", nil), want)
		}
	})
}

func TestZeroCostBenefitCountsAUse(t *testing.T) {
	t.Parallel()
	onEngine(t, func(w *world) {
		ctx := context.Background()
		b := w.limited("shipping", 2, oncePerCustomer())
		w.moves(0)(w.client.Reserve(ctx, zeroCost(b, "o1")))
		w.refused(lastError(w.client.Reserve(ctx, zeroCost(b, "o2"))), ledger.LimitReachedCode)
		w.expire(time.Hour)
		w.usesLeft(1)
		w.moves(0)(w.client.Reserve(ctx, zeroCost(b, "o3")))
		late := &cofferv1.ReclaimRequest{OrderId: "o1", BenefitKey: "coupon:A"}
		w.refused(lastError(w.client.Reclaim(ctx, late)), ledger.LimitReachedCode)
		w.moves(0)(w.client.Commit(ctx, commit("o3")))
		w.usesLeft(0)
		w.audit()

		w.moves(0)(w.client.Reverse(ctx, &cofferv1.ReverseRequest{OrderId: "o3", BenefitKey: "coupon:A", RefundId: "r", ZeroCost: true}))
		w.usesLeft(1)
		w.moves(0)(w.client.Reclaim(ctx, late))
		w.refused(lastError(w.client.Reinstate(ctx, &cofferv1.ReinstateRequest{OrderId: "o3", BenefitKey: "coupon:A", RefundId: "r"})), ledger.LimitReachedCode)
		w.usesLeft(0)
		w.expect(b, 1<<40, 1<<40, 0, 0, 0)
		w.explains("o3", "reserved a zero-cost use", "refunded the zero-cost use")
	})
}

func TestZeroCostBenefitFollowsPayments(t *testing.T) {
	t.Parallel()
	for _, row := range []struct {
		script string
		late   cofferv1.LateCommit
		left   int64
		cases  string
	}{
		{script: "start p; expire; succeed p; expire; reconcile"},
		{script: "start p; fail p; reconcile", left: 1},
		{script: "start p; fail p; start q; succeed q; reconcile", late: lateReclaim},
		{script: "fact payment_succeeded p; fact order_cancelled; return; reconcile", left: 1},
		{script: "fact order_cancelled; reconcile", late: lateReclaim, left: 1},
		{script: "expire; fact payment_succeeded p", late: lateReclaim},
	} {
		onEngine(t, func(w *world) {
			ctx := context.Background()
			b := w.limited("shipping", 1, oncePerCustomer())
			if _, err := w.client.UpdateBudget(ctx, &cofferv1.UpdateBudgetRequest{Budget: b, IdempotencyKey: "k", Policy: &cofferv1.BudgetPolicy{LateCommit: max(row.late, cofferv1.LateCommit_LATE_COMMIT_REJECT)}}); err != nil {
				w.Fatal(err)
			}
			cart := cartWithCodes(1, &cofferv1.CartBenefit{BenefitKey: "coupon:A", Budget: b, ZeroCost: true})
			cart.Attributes = firstCustomer
			w.succeeds(w.client.HoldOrder(ctx, cart))
			w.checkout(b, row.script)
			if left, cases := w.left("once", firstCustomer), w.stakes(); left != row.left || cases != row.cases {
				t.Errorf("%s: %d uses left and cases %q, want %d and %q", row.script, left, cases, row.left, row.cases)
			}
		})
	}
}

func TestLateZeroCostCommitOpensACase(t *testing.T) {
	t.Parallel()
	onEngine(t, func(w *world) {
		ctx := context.Background()
		b := w.budget("shipping", 1, 1, &cofferv1.BudgetPolicy{LateCommit: lateCase})
		w.ok(w.client.Reserve(ctx, zeroCost(b, "o")))
		w.expire(time.Hour)
		w.refused(lastError(w.client.Commit(ctx, commit("o"))), ledger.LateCommitCase)
		open, err := w.client.ListCases(ctx, &cofferv1.ListCasesRequest{State: cofferv1.CaseState_CASE_STATE_OPEN})
		if err != nil || len(open.GetCases()) != 1 {
			t.Fatalf("cases: %v, %v", open, err)
		}
		c, err := w.client.GetCase(ctx, open.GetCases()[0].GetCaseId())
		if err != nil {
			t.Fatal(err)
		}
		w.moves(0)(w.client.Reclaim(ctx, c.GetRepair().GetReclaim()))
		if cases := w.stakes(); cases != "" {
			t.Errorf("open after the repair: %s", cases)
		}
	})
}

func TestSpentReservationGrows(t *testing.T) {
	t.Parallel()
	onEngine(t, func(w *world) {
		ctx := context.Background()
		b := w.limited("spring", 4, oncePerCustomer(), &cofferv1.Limit{Limit: "cap", By: []string{"customer"}, Max: new(int64(15_00)), Currency: "BRL"})
		w.ok(w.client.Reserve(ctx, reserveFor(b, "o", 10_00, "customer", "c1")))
		w.refused(lastError(w.client.Commit(ctx, increaseBy("o", "edit", 2_00))), ledger.IllegalState)
		w.ok(w.client.Commit(ctx, commit("o")))
		for range 2 {
			w.moves(2_00)(w.client.Commit(ctx, increaseBy("o", "edit", 2_00)))
		}
		w.refused(lastError(w.client.Commit(ctx, increaseBy("o", "too much", 3_01))), ledger.LimitReachedCode)
		w.expect(b, 1<<40, 1<<40-12_00, 0, 12_00, 0)
		w.usesLeft(0)
		if cases, refunds := w.stakes(), w.entries(b)[cofferv1.EntryType_ENTRY_TYPE_REVERSE]; cases != "" || refunds != 0 {
			t.Errorf("cases %q and %d refunds, want none", cases, refunds)
		}
		w.explains("o", "increased by 2.00 BRL")

		requoted := increaseBy("o", "socks", 1_00)
		requoted.Quote = &cofferv1.Quote{Lines: []*cofferv1.QuoteLine{{LineId: "shoes", Quantity: 1, AmountMinor: 12_00}, {LineId: "socks", Quantity: 1, AmountMinor: 1_00}}}
		w.moves(1_00)(w.client.Commit(ctx, requoted))
		w.moves(1_00)(w.client.Reverse(ctx, &cofferv1.ReverseRequest{OrderId: "o", BenefitKey: "coupon:A", RefundId: "r", Lines: []*cofferv1.RefundLine{{LineId: "socks", Quantity: 1}}}))
		w.moves(50)(w.client.Commit(ctx, increaseBy("o", "after a refund", 50)))
		if _, err := w.client.FreezeBudget(ctx, &cofferv1.FreezeBudgetRequest{Budget: b, IdempotencyKey: "freeze"}); err != nil {
			t.Fatal(err)
		}
		w.refused(lastError(w.client.Commit(ctx, increaseBy("o", "frozen", 1))), ledger.BudgetFrozenCode)
		w.moves(12_50)(w.client.Reverse(ctx, refund("o", "all", 12_50)))
		w.usesLeft(1)
	})
}

func TestTwoGiftCardsPayOneOrder(t *testing.T) {
	t.Parallel()
	onEngine(t, func(w *world) {
		ctx, due := context.Background(), int64(70_00)
		for _, card := range []string{"card-1", "card-2"} {
			r := upTo(fromWallet(w.issueCard(card, 50_00, &cofferv1.WalletPolicy{OverdraftMinor: 5_00}), "o", due))
			r.BenefitKey = card
			due -= w.ok(w.client.Reserve(ctx, r)).GetAmountMinor()
		}
		w.succeeds(w.client.CommitOrder(ctx, &cofferv1.CommitOrderRequest{OrderId: "o"}))
		w.expect("card-1", 50_00, 0, 0, 50_00, 0)
		w.expect("card-2", 50_00, 30_00, 0, 20_00, 0)
		w.refused(lastError(w.client.Reserve(ctx, upTo(fromWallet("card-1", "empty", 1_00)))), ledger.InsufficientBudget)
		w.moves(10_00)(w.client.Reverse(ctx, &cofferv1.ReverseRequest{OrderId: "o", BenefitKey: "card-2", RefundId: "r-2", AmountMinor: 10_00}))
		w.expect("card-2", 50_00, 40_00, 0, 20_00, 10_00)
		if _, err := w.client.CloseBudget(ctx, &cofferv1.CloseBudgetRequest{Budget: "card-1", IdempotencyKey: "close"}); err != nil {
			t.Fatal(err)
		}
		w.moves(5_00)(w.client.Reverse(ctx, &cofferv1.ReverseRequest{OrderId: "o", BenefitKey: "card-1", RefundId: "r", AmountMinor: 5_00}))
		w.expect("card-1", 50_00, 5_00, 0, 50_00, 5_00)
		if cases := w.stakes(); due != 0 || cases != "" {
			t.Errorf("%d due and cases %q, want none", due, cases)
		}
	})
}

func TestOrderRefundsReturnToTheGrantThatPaid(t *testing.T) {
	t.Parallel()
	onEngine(t, func(w *world) {
		ctx := context.Background()
		w.createWallet(&cofferv1.WalletPolicy{DebtCapMinor: new(int64(1000))})
		w.give("promo", 30, time.Hour, 1)
		w.give("bought", 100, 0, 2)
		pay := func(order string, amount int64) *cofferv1.ReserveRequest {
			r := fromWallet("acme", order, amount)
			r.Currency = "CREDIT"
			return r
		}
		w.ok(w.client.Reserve(ctx, pay("o", 50)))
		w.ok(w.client.Commit(ctx, commit("o")))
		w.ok(w.client.Reverse(ctx, refund("o", "r1", 15)))
		w.has(95, "promo 0, bought 95")
		w.ok(w.client.Reverse(ctx, refund("o", "r2", 15)))
		w.has(110, "promo 10, bought 100")
		w.explains("o", "10 CREDIT to grant promo")

		w.expire(2 * time.Hour) // the credits that lapsed pay for the undone refund
		w.ok(w.client.Reinstate(ctx, &cofferv1.ReinstateRequest{OrderId: "o", BenefitKey: "coupon:A", RefundId: "r2"}))
		w.has(95, "bought 95")

		w.ok(w.client.Reserve(ctx, pay("late", 90)))
		w.expire(time.Hour)
		w.ok(w.client.Charge(ctx, charge("j", 50)))
		w.refused(lastError(w.client.Reclaim(ctx, &cofferv1.ReclaimRequest{OrderId: "late", BenefitKey: "coupon:A"})), ledger.InsufficientBudget)
		w.has(45, "bought 45")
	})
}

func TestSagaStepsTakeBenefitOptions(t *testing.T) {
	t.Parallel()
	onEngine(t, func(w *world) {
		w.issueCard("card", 50, nil)
		w.limited("shipping", 1, oncePerCustomer())
		const steps = `
			{"name":"card","command":"reserve","with":{"benefit_key":"card","wallet":"card","amount_minor":70,"up_to":true,"currency":"BRL","ttl":"15m"}},
			{"name":"ship","command":"reserve","with":{"benefit_key":"ship","budget":"shipping","zero_cost":true,"currency":"BRL","ttl":"15m","attributes":{"customer":"c1"}}},
			{"name":"spend","command":"commit","with":{"benefit_key":"ship"}},
			{"name":"work",URL}`
		url := w.service(answersTry("fails", http.StatusConflict))
		w.begin("fails", url, steps)
		w.becomes("fails", is(compensated))
		w.expect("card", 50, 50, 0, 0, 0)
		w.usesLeft(1)
		w.begin("works", url, steps)
		w.becomes("works", is(cofferv1.SagaState_SAGA_STATE_COMPLETED))
		w.expect("card", 50, 0, 50, 0, 0)
		w.usesLeft(0)
	})
}

func TestFoldingLimit(t *testing.T) {
	t.Parallel()
	onEngine(t, func(w *world) {
		ctx := context.Background()
		vip := []*cofferv1.LimitException{{Attributes: map[string]string{"id": "VIP "}, Max: new(int64(2))}}
		folding := w.limited("folding", 2, &cofferv1.Limit{Limit: "folded", By: []string{"id"}, Max: new(int64(1)), Fold: true, Exceptions: vip})
		exact := w.limited("exact", 2, &cofferv1.Limit{Limit: "exact", By: []string{"id"}, Max: new(int64(1))})
		accepted := func(budget string, values []string) (n int) {
			for i, v := range values {
				if _, err := w.client.Reserve(ctx, reserveFor(budget, fmt.Sprintf("%s%.9s%d", budget, values[0], i), 1, "id", v)); err == nil {
					n++
				} else {
					w.refused(err, ledger.LimitReachedCode)
				}
			}
			return n
		}
		long := strings.Repeat("\ufdfa", 40) // each expands to 18 characters
		for _, row := range []struct {
			values []string
			want   int
		}{
			{[]string{"freeSTUFF", "FREESTUFF ", "freestuff", "\u00a0ＦＲＥＥstuff", "free\u200bstuff"}, 1},
			{[]string{"Jos\u00e9 Stra\u00dfe", "JOSE\u0301 STRASSE"}, 1},
			{[]string{"a" + long, "A" + long}, 1},
			{[]string{"vip", "Vip", "VIP"}, 2},
		} {
			if folded, plain := accepted(folding, row.values), accepted(exact, row.values); folded != row.want || plain != len(row.values) {
				t.Errorf("%q: %d accepted with folding and %d without, want %d and all", row.values, folded, plain, row.want)
			}
		}
		addresses := []string{"Ann@Example.com", "ann@example.com"}
		if folded, plain := accepted(folding, addresses), accepted(exact, addresses); folded != 1 || plain != 1 {
			t.Errorf("%d addresses accepted with folding and %d without, want 1 each", folded, plain)
		}
		w.ok(w.client.Release(ctx, &cofferv1.ReleaseRequest{OrderId: "foldingfreeSTUFF0", BenefitKey: "coupon:A"}))
		if _, err := w.client.UpdateLimit(ctx, &cofferv1.UpdateLimitRequest{Limit: "folded", Exceptions: []*cofferv1.LimitException{{Attributes: map[string]string{"id": "vIP"}, Max: new(int64(5))}}}); err != nil {
			t.Fatal(err)
		}
		if code, vip := w.left("folded", map[string]string{"id": "FreeStuff"}), w.left("folded", map[string]string{"id": "VIP"}); code != 1 || vip != 3 {
			t.Errorf("%d and %d left, want 1 and 3", code, vip)
		}
	})
}

func TestLimitSkipsGuests(t *testing.T) {
	t.Parallel()
	onEngine(t, func(w *world) {
		ctx, once := context.Background(), oncePerCustomer()
		once.SkipMissing = true
		b := w.limited("spring", 2, once, &cofferv1.Limit{Limit: "total", Max: new(int64(3))})
		w.ok(w.client.Reserve(ctx, reserve(b, "guest-1", 5)))
		w.ok(w.client.Reserve(ctx, reserve(b, "guest-2", 5)))
		w.ok(w.client.Reserve(ctx, reserveFor(b, "o1", 5, "customer", "c1")))
		w.refused(lastError(w.client.Reserve(ctx, reserve(b, "guest-3", 5))), ledger.LimitReachedCode)
		w.usesLeft(0)
		w.refused(lastError(w.client.GetLimitUsage(ctx, &cofferv1.GetLimitUsageRequest{Limit: "once"})), ledger.InvalidArgument)
	})
}

func TestAnchoredLimitResetsOnItsDay(t *testing.T) {
	t.Parallel()
	for anchor, resets := range map[string][]string{"2026-01-03": {"2026-03-03", "2026-04-03"}, "2026-01-31": {"2026-03-31", "2026-04-30"}} {
		onEngine(t, func(w *world) {
			ctx, monthly := context.Background(), oncePerCustomer()
			inSeoul := func(date string) time.Time {
				at, err := time.Parse(time.RFC3339, date+"T00:00:00+09:00")
				if err != nil {
					w.Fatal(err)
				}
				return at
			}
			monthly.Per, monthly.TimeZone, monthly.AnchorTime = cofferv1.LimitPeriod_LIMIT_PERIOD_MONTH, "Asia/Seoul", timestamppb.New(inSeoul(anchor))
			b := w.limited("plan", 1, monthly)
			w.ok(w.client.Reserve(ctx, reserveFor(b, "first", 5, "customer", "c1")))
			for _, date := range resets {
				w.store.Clock.Advance(inSeoul(date).Add(-time.Millisecond).Sub(w.store.Clock.Now()))
				d := w.refused(lastError(w.client.Reserve(ctx, reserveFor(b, "before "+date, 5, "customer", "c1"))), ledger.LimitReachedCode)
				if renews := d.GetLimits()[0].GetRenewTime().AsTime(); !renews.Equal(inSeoul(date)) {
					t.Errorf("the limit renews at %s, want %s in Seoul", renews, date)
				}
				w.store.Clock.Advance(time.Millisecond)
				w.ok(w.client.Reserve(ctx, reserveFor(b, "on "+date, 5, "customer", "c1")))
			}
		})
	}
}

func TestBadBenefitOptionsChangeNothing(t *testing.T) {
	t.Parallel()
	onEngine(t, func(w *world) {
		ctx, ttl := context.Background(), durationpb.New(time.Minute)
		b, card := w.budget("spring", 1, 100, nil), w.issueCard("card", 100, nil)
		for field, r := range map[string]*cofferv1.ReserveRequest{
			"amount_minor": {Budget: b},
			"zero_cost":    {Budget: b, ZeroCost: true, UpTo: true},
			"wallet":       {Budget: b, Wallet: card, AmountMinor: 1},
		} {
			r.OrderId, r.BenefitKey, r.Currency, r.Ttl = "o", "coupon:A", "BRL", ttl
			if d := w.refused(lastError(w.client.Reserve(ctx, r)), ledger.InvalidArgument); d.GetField() != field {
				t.Errorf("%v: the error names %s, want %s", r, d.GetField(), field)
			}
		}
		w.refused(lastError(w.client.Reserve(ctx, reserve(card, "o", 1))), ledger.BudgetKindMismatch)
		w.refused(lastError(w.client.Reserve(ctx, fromWallet(b, "o", 1))), ledger.BudgetKindMismatch)
		w.ok(w.client.Reserve(ctx, reserve(b, "o", 10)))
		w.ok(w.client.Commit(ctx, commit("o")))
		w.refused(lastError(w.client.Commit(ctx, increaseBy("o", "", 1))), ledger.InvalidArgument)
		w.refused(lastError(w.client.Commit(ctx, increaseBy("o", "e", 0))), ledger.InvalidArgument)
		w.refused(lastError(w.client.Commit(ctx, increaseBy("o", "e", 91))), ledger.InsufficientBudget)
		w.refused(lastError(w.client.Reverse(ctx, &cofferv1.ReverseRequest{OrderId: "o", BenefitKey: "coupon:A", RefundId: "r", ZeroCost: true})), ledger.InvalidArgument)
		for _, l := range []*cofferv1.Limit{{Fold: true}, {SkipMissing: true}, {AnchorTime: timestamppb.Now()}} {
			l.Limit = "bad"
			w.refused(lastError(w.client.CreateLimit(ctx, l)), ledger.InvalidArgument)
		}
		w.expect(b, 100, 90, 0, 10, 0)
		w.expect(card, 100, 100, 0, 0, 0)
	})
}

func TestZeroCostUseOutlivesAnUnpaidRaise(t *testing.T) {
	t.Parallel()
	ctx, st := context.Background(), storetest.New(t)
	w := newWorld(t, st)
	b := w.limited("shipping", 1, oncePerCustomer())
	hold := func(revision uint64, amount int64) {
		if _, err := w.client.HoldOrder(ctx, &cofferv1.HoldOrderRequest{
			OrderId: "o", Revision: revision, Currency: "BRL", Ttl: durationpb.New(time.Minute), Attributes: firstCustomer,
			TotalMinor: new(usualDue + amount),
			Benefits:   []*cofferv1.CartBenefit{{BenefitKey: "coupon:A", Budget: b, AmountMinor: amount, ZeroCost: amount == 0}},
		}); err != nil {
			t.Fatal(err)
		}
	}
	hold(1, 5_00)
	hold(2, 0)
	if _, err := w.commitDue("o", "p"); err != nil {
		t.Fatal(err)
	}
	hold(3, 2_00)
	w.expire(time.Hour)
	w.usesLeft(0)
	w.expect(b, 1<<40, 1<<40, 0, 0, 0)
	w.audit()
}

func TestZeroCostRefundAwaitsApproval(t *testing.T) {
	t.Parallel()
	ctx, o := context.Background(), openOffice(t)
	b := o.limited("shipping", 1, oncePerCustomer())
	o.sets(&cofferv1.ApprovalRule{Operation: cofferv1.ApprovalOperation_APPROVAL_OPERATION_REFUND})
	o.ok(o.client.Reserve(ctx, zeroCost(b, "o")))
	o.ok(o.client.Commit(ctx, commit("o")))
	request := o.waits("assistant", &cofferv1.ReverseRequest{OrderId: "o", BenefitKey: "coupon:A", RefundId: "r", ZeroCost: true})
	o.usesLeft(0)
	if _, err := o.approve("carla", request); err != nil {
		t.Fatal(err)
	}
	o.usesLeft(1)
	o.audit()
}
