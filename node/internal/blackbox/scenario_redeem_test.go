package blackbox

import (
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/coffer-ledger/coffer/ledger"
	"github.com/coffer-ledger/coffer/ledger/store/schema"
	"github.com/coffer-ledger/coffer/ledger/store/storetest"
	cofferv1 "github.com/coffer-ledger/coffer/proto/gen/coffer/v1"
)

// secretCode is the unique code of these tests.
const secretCode = "SP-7K2M-9QXD"

// offerCode creates a code and returns its ID.
func (w *world) offerCode(req *cofferv1.CreateCodeRequest) string {
	w.Helper()
	res, err := w.client.CreateCode(w.Context(), req)
	if err != nil {
		w.Fatal(err)
	}
	return res.GetCoupon().GetCodeId()
}

// singleUse creates secretCode with one use.
func (w *world) singleUse(budget string) string {
	w.Helper()
	return w.offerCode(&cofferv1.CreateCodeRequest{Budget: budget, Code: secretCode, Kind: cofferv1.CodeKind_CODE_KIND_UNIQUE})
}

// withCode returns a reserve of 1.00 that names a coupon and no budget.
func withCode(code, order string, attributes ...string) *cofferv1.ReserveRequest {
	r := reserveFor("", order, 100, attributes...)
	r.Code, r.CodeType = code, cofferv1.CodeType_CODE_TYPE_COUPON
	return r
}

func (w *world) redeem(code, order string, attributes ...string) error {
	return lastError(w.client.Reserve(w.Context(), withCode(code, order, attributes...)))
}

func (w *world) mustRedeem(code, order string, attributes ...string) *cofferv1.Outcome {
	w.Helper()
	return w.ok(w.client.Reserve(w.Context(), withCode(code, order, attributes...)))
}

func (w *world) checkCode(code, customer string) *cofferv1.CheckCodeResponse {
	w.Helper()
	res, err := w.client.CheckCode(w.Context(), &cofferv1.CheckCodeRequest{Code: code, Attributes: map[string]string{"customer": customer}})
	if err != nil {
		w.Fatal(err)
	}
	return res
}

func (w *world) previewCode(code, customer string) *cofferv1.PreviewResponse {
	w.Helper()
	command := &cofferv1.Command{Command: &cofferv1.Command_Reserve{Reserve: withCode(code, "preview", "customer", customer)}}
	res, err := w.client.Preview(w.Context(), &cofferv1.PreviewRequest{Of: &cofferv1.PreviewRequest_Command{Command: command}})
	if err != nil {
		w.Fatal(err)
	}
	return res
}

func (w *world) expectUses(id string, want int64) {
	w.Helper()
	res, err := w.client.GetCode(w.Context(), &cofferv1.GetCodeRequest{CodeId: id})
	if got := res.GetCoupon().GetUsed(); err != nil || got != want {
		w.Errorf("the code has %d uses, want %d (%v)", got, want, err)
	}
}

func (w *world) expectStory(order string, parts ...string) {
	w.Helper()
	res, err := w.client.ExplainOrder(w.Context(), order, "")
	if err != nil {
		w.Fatal(err)
	}
	for _, part := range parts {
		if !slices.ContainsFunc(res.GetTimeline(), func(e *cofferv1.TimelineEvent) bool { return strings.Contains(e.GetText(), part) }) {
			w.Errorf("the timeline of %s lacks %q: %v", order, part, res.GetTimeline())
		}
	}
}

func TestEverySpellingUsesUpTheCode(t *testing.T) {
	t.Parallel()
	onEngine(t, func(w *world) {
		id := w.singleUse(w.budget("SPRING", 4, 1000, nil))
		spellings := []string{secretCode, secretCode + " ", "\tsp7k2m9qxd", "sp 7k2m\u20139qxd", "\uff33\uff30-7K2M-9QXD\u200b"}
		for i, spelling := range spellings {
			order := fmt.Sprint("o", i)
			if o := w.mustRedeem(spelling, order); o.GetBudget() != "SPRING" {
				w.Errorf("%q reserved %v", spelling, o)
			}
			for j, other := range spellings {
				w.refused(w.redeem(other, fmt.Sprint(order, "-", j)), ledger.CodeRefused)
			}
			retry := withCode(spellings[(i+1)%len(spellings)], order)
			if retry.Budget = "SPRING"; !w.ok(w.client.Reserve(w.Context(), retry)).GetReplayed() {
				w.Errorf("a retry in another spelling is not a replay")
			}
			w.expectUses(id, 1)
			w.expect("SPRING", 1000, 900, 100, 0, 0)
			w.ok(w.client.Release(w.Context(), &cofferv1.ReleaseRequest{OrderId: order, BenefitKey: "coupon:A"}))
		}
		for _, bad := range []string{" - ", strings.Repeat("X", 65), "A\x00B"} {
			w.refused(w.redeem(bad, "bad"), ledger.InvalidArgument)
		}
		w.refused(w.redeem("", "bad"), ledger.InvalidArgument)
		w.expectUses(id, 0)
	})
}

func TestCodeReturnsWithItsMoney(t *testing.T) {
	t.Parallel()
	for name, tc := range map[string]struct {
		script string
		uses   int64
	}{
		"release":           {"release", 0},
		"expiry":            {"expire", 0},
		"failed payment":    {"start p; fail p", 0},
		"cancelled order":   {"fact order_cancelled", 0},
		"payment":           {"start p; succeed p", 1},
		"partial refund":    {"start p; succeed p; return coupon:A=40", 1},
		"full refund":       {"start p; succeed p; return", 0},
		"refund undone":     {"start p; succeed p; return; undo-return", 1},
		"paid after expiry": {"expire; commit p", 1},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			onEngine(t, func(w *world) {
				id := w.singleUse(w.budget("SPRING", 1, 1000, &cofferv1.BudgetPolicy{LateCommit: cofferv1.LateCommit_LATE_COMMIT_RECLAIM}))
				w.holdCart("", 1, codeBenefit("coupon:A", secretCode, 100))
				w.checkout("SPRING", tc.script)
				w.expectUses(id, tc.uses)
				if err := w.redeem(secretCode, "next"); tc.uses == 1 {
					w.refused(err, ledger.CodeRefused)
					w.expectStory("next", "code …9QXD has no uses left")
				} else {
					w.ok(nil, err)
					w.expectStory("o", "with code …9QXD", "the use of code …9QXD is restored")
				}
			})
		})
	}
}

func TestLatePaymentCannotUseACodeTwice(t *testing.T) {
	t.Parallel()
	onEngine(t, func(w *world) {
		id := w.singleUse(w.budget("SPRING", 1, 1000, &cofferv1.BudgetPolicy{LateCommit: cofferv1.LateCommit_LATE_COMMIT_RECLAIM}))
		w.mustRedeem(secretCode, "o")
		w.expire(16 * time.Minute)
		w.mustRedeem(secretCode, "other")
		d := w.refused(lastError(w.client.Commit(w.Context(), commit("o"))), ledger.LimitReachedCode)
		if got := d.GetLimits()[0].GetLimit(); got != "code …9QXD" {
			w.Errorf("the limit is %q", got)
		}
		w.expire(16 * time.Minute)
		if _, err := w.client.RevokeCode(w.Context(), &cofferv1.RevokeCodeRequest{CodeId: id}); err != nil {
			w.Fatal(err)
		}
		w.refused(lastError(w.client.Commit(w.Context(), commit("o"))), ledger.LimitReachedCode)
		w.expect("SPRING", 1000, 1000, 0, 0, 0)
	})
}

func TestCodeLimitsAndMoneyAreTakenTogether(t *testing.T) {
	t.Parallel()
	onEngine(t, func(w *world) {
		if _, err := w.client.CreateLimit(w.Context(), &cofferv1.Limit{Limit: "per-address", By: []string{"address"}, Max: new(int64(1))}); err != nil {
			w.Fatal(err)
		}
		if _, err := w.client.CreateBudget(w.Context(), &cofferv1.CreateBudgetRequest{Budget: "SPRING", Currency: "BRL", Buckets: 8, Limits: []string{"per-address"}}); err != nil {
			w.Fatal(err)
		}
		id := w.offerCode(&cofferv1.CreateCodeRequest{Budget: w.fund("SPRING", 5000), Code: "SAVE20", Terms: &cofferv1.CodeTerms{Uses: new(int64(20)), UsesPerCustomer: 1}})
		w.mustRedeem("save20", "first", "customer", "c", "address", "a")
		w.refused(w.redeem("save20", "same address", "customer", "d", "address", "a"), ledger.LimitReachedCode)
		w.refused(w.redeem("save20", "same customer", "customer", "c", "address", "b"), ledger.CodeRefused)
		large := withCode("save20", "large", "customer", "d", "address", "b")
		large.AmountMinor = 5000
		w.refused(lastError(w.client.Reserve(w.Context(), large)), ledger.InsufficientBudget)
		w.expectUses(id, 1)
		if left := w.left("per-address", map[string]string{"address": "b"}); left != 1 {
			w.Errorf("refused orders left %d of the limit", left)
		}
		_, errs := together(60, func(i int) (*cofferv1.Outcome, error) {
			return nil, w.redeem("SAVE20", fmt.Sprint("o", i), "customer", fmt.Sprint("c", i/2), "address", fmt.Sprint("a", i))
		})
		for _, err := range slices.DeleteFunc(errs, func(err error) bool { return err == nil }) {
			w.refused(err, ledger.CodeRefused)
		}
		w.expectUses(id, 20)
		w.expect("SPRING", 5000, 3000, 2000, 0, 0)
	})
}

func TestThousandOrdersWithOneCodeOnTwoNodes(t *testing.T) {
	t.Parallel()
	nodes := twoNodes(t)
	w := nodes[0]
	id := w.singleUse(w.budget("SPRING", 8, 1_000_000, nil))
	race := func(round string) (winner string) {
		outcomes, errs := together(1000, func(i int) (*cofferv1.Outcome, error) {
			return nodes[i%2].client.Reserve(t.Context(), withCode(secretCode, fmt.Sprint(round, i), "customer", fmt.Sprint("c", i)))
		})
		for i, err := range errs {
			if err == nil && winner == "" {
				winner = outcomes[i].GetOrderId()
			} else {
				w.refused(err, ledger.CodeRefused)
			}
		}
		w.expectUses(id, 1)
		w.expect("SPRING", 1_000_000, 999_900, 100, 0, 0)
		return winner
	}
	first := race("a")
	w.store.Clock.Advance(time.Second)
	w.ok(w.client.Release(t.Context(), &cofferv1.ReleaseRequest{OrderId: first, BenefitKey: "coupon:A"}))
	w.expectUses(id, 0)
	w.ok(w.client.Commit(t.Context(), commit(race("b"))))
	w.audit()
}

func TestRefundReachesTheGiftCardOnce(t *testing.T) {
	t.Parallel()
	onEngine(t, func(w *world) {
		if _, err := w.client.CreateWallet(w.Context(), &cofferv1.CreateWalletRequest{Wallet: "card", Currency: "BRL"}); err != nil {
			w.Fatal(err)
		}
		if _, err := w.client.Grant(w.Context(), &cofferv1.GrantRequest{Wallet: "card", AmountMinor: 5000, Currency: "BRL", IdempotencyKey: "sold"}); err != nil {
			w.Fatal(err)
		}
		w.offerCode(&cofferv1.CreateCodeRequest{Budget: "card", Code: secretCode})
		expectBalance := func(want, held int64) {
			w.Helper()
			if check := w.checkCode(secretCode, "c"); !check.GetValid() || check.GetBalanceMinor() != want || check.GetHeldMinor() != held {
				w.Errorf("the card's check is %v, want a balance of %d and %d held", check, want, held)
			}
		}
		expectBalance(5000, 0)
		small, rest := withCode(secretCode, "small"), withCode(secretCode, "o")
		small.CodeType, rest.CodeType = cofferv1.CodeType_CODE_TYPE_GIFT_CARD, cofferv1.CodeType_CODE_TYPE_GIFT_CARD
		w.ok(w.client.Reserve(w.Context(), small))
		rest.AmountMinor, rest.UpTo = 10000, true
		if got := w.ok(w.client.Reserve(w.Context(), rest)).GetAmountMinor(); got != 4900 {
			w.Errorf("the card paid %d", got)
		}
		w.ok(w.client.Commit(w.Context(), commit("o")))
		expectBalance(0, 100)
		for range 2 {
			w.ok(w.client.Reverse(w.Context(), refund("o", "r", 2000)))
		}
		expectBalance(2000, 100)
		w.expect("card", 5000, 2000, 100, 4900, 2000)
	})
}

func TestOnlyTheCodeIDIsRecorded(t *testing.T) {
	t.Parallel()
	onEngine(t, func(w *world) {
		id := w.singleUse(w.budget("SPRING", 1, 1000, nil))
		if events := w.previewCode(secretCode, "c").GetEvents(); len(events) != 1 || events[0].GetEntry().GetCodeId() != id {
			w.Errorf("the previewed events are %v", events)
		}
		w.holdCart("", 1, codeBenefit("coupon:A", secretCode, 100))
		w.checkout("SPRING", "start p; succeed p; return")
		res, err := w.client.ExplainOrder(w.Context(), "o", "")
		if err != nil || res.GetReservations()[0].GetCodeId() != id {
			w.Fatalf("%v, %v", res, err)
		}
		entries := 0
		for _, e := range res.GetTimeline() {
			if e.GetEntry().GetCodeId() == id {
				entries++
			}
		}
		if entries != 3 || strings.Contains(res.String(), "7K2M") {
			w.Errorf("%d entries name the code in %v", entries, res)
		}
		rows := 0
		for _, row := range w.store.Rows(schema.Key(w.store.Keys.Prefix).All()) {
			if strings.Contains(string(row.Key)+string(row.Value), "7K2M") {
				rows++
			}
		}
		if rows != 1 {
			w.Errorf("%d rows contain the code's text, want only its own", rows)
		}
	})
}

func TestArchivedOrderKeepsItsCode(t *testing.T) {
	t.Parallel()
	w := newYears(t)
	id := w.singleUse(w.budget("SPRING", 1, 1000, keepAnHour))
	w.mustRedeem(secretCode, "o")
	w.ok(w.client.Commit(w.Context(), commit("o")))
	w.ok(nil, w.archiveAll())
	w.refused(w.redeem(secretCode, "o"), ledger.Gone)
	w.refused(w.redeem(secretCode, "next"), ledger.CodeRefused)
	w.expectUses(id, 1)
	w.expectStory("o", "with code …9QXD")
	w.audit()
}

func TestRegionsShareTheUsesOfACode(t *testing.T) {
	t.Parallel()
	all := openRegions(t, 100_000, "eu", "us")
	eu, us := all[0], all[1]
	for l, uses := range map[*testRegion]int64{eu: 10, us: 0} {
		l.offerCode(&cofferv1.CreateCodeRequest{Budget: "SPRING", Code: "SAVE20", Terms: &cofferv1.CodeTerms{Uses: &uses}})
	}
	redeemed := map[string]int{}
	for round := range 4 {
		passes(eu, us)
		for _, l := range []*testRegion{us, eu} {
			for l.redeem("save20", fmt.Sprint(round, "-", redeemed[l.name]), "home", l.name) == nil {
				redeemed[l.name]++
			}
		}
	}
	if redeemed["eu"]+redeemed["us"] != 10 || redeemed["us"] == 0 {
		t.Errorf("the regions redeemed %v of 10 uses", redeemed)
	}
	eu.singleUse("SPRING")
	if d := us.refused(us.redeem(secretCode, "abroad", "home", "eu"), ledger.WrongRegion); d.GetAddress() != eu.url {
		t.Errorf("a unique code in another region: %v", d)
	}
	eu.mustRedeem(secretCode, "abroad", "home", "eu")
	eu.audit()
	us.audit()
}

func TestAuditRecountsTheUsesOfACode(t *testing.T) {
	t.Parallel()
	w := newWorld(t, storetest.New(t))
	id := w.singleUse(w.budget("SPRING", 1, 1000, nil))
	w.mustRedeem(secretCode, "o")
	w.store.Drop(w.store.Keys.Count("default", new(ledger.CodeUse(id, false)), ""))
	report, err := w.client.Audit(t.Context(), nil)
	if want := "code " + id + " of tenant default has counted 0"; err != nil || report.GetOk() || !strings.Contains(report.String(), want) {
		t.Errorf("the audit does not say %q: %v, %v", want, report, err)
	}
}
