package blackbox

import (
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"google.golang.org/protobuf/types/known/timestamppb"

	"github.com/coffer-ledger/coffer/ledger"
	cofferv1 "github.com/coffer-ledger/coffer/proto/gen/coffer/v1"
)

func instant(s string) time.Time {
	t, err := time.Parse(time.RFC3339, s)
	if err != nil {
		panic(err)
	}
	return t
}

// goTo advances the clock to the given time, without running a scanner.
func (w *world) goTo(at string) { w.store.Clock.Advance(instant(at).Sub(w.store.Now())) }

func monthly(key string, amount, rollover int64, anchor, zone string) *cofferv1.SetPlanRequest {
	return &cofferv1.SetPlanRequest{
		Wallet: "acme", IdempotencyKey: key, Plan: "pro", AmountMinor: amount, Currency: "CREDIT", Period: cofferv1.PlanPeriod_PLAN_PERIOD_MONTH,
		AnchorTime: timestamppb.New(instant(anchor)), TimeZone: zone, RolloverCapMinor: &rollover,
	}
}

// succeeds fails the test if a call returned an error.
func (w *world) succeeds(_ any, err error) {
	w.Helper()
	if err != nil {
		w.Fatal(err)
	}
}

// statementIs checks all rows of wallet acme's statement, which it reads in small pages.
func (w *world) statementIs(req *cofferv1.StatementRequest, want ...string) {
	w.Helper()
	var got []string
	for req.Wallet, req.PageSize = "acme", 2; ; {
		page, err := w.client.Statement(w.Context(), req)
		if err != nil {
			w.Fatal(err)
		}
		for _, r := range page.GetRows() {
			got = append(got, fmt.Sprintf("%s %s%s %d = %d", r.GetType().String()[len("ENTRY_TYPE_"):], r.GetJobId(), r.GetCause(), r.GetAmountMinor(), r.GetBalanceMinor()))
		}
		if req.PageToken = page.GetNextPageToken(); req.PageToken == "" {
			got = append(got, fmt.Sprint("closing ", page.GetClosingBalanceMinor()))
			break
		}
	}
	if !slices.Equal(got, want) {
		w.Errorf("the statement is\n%q, want\n%q", got, want)
	}
}

func TestMonthlyPlanRenewsOnItsAnchorDay(t *testing.T) {
	t.Parallel()
	onEngine(t, func(w *world) {
		w.goTo("2031-01-10T00:00:00Z")
		w.createWallet(nil)
		request := monthly("subscribe", 1000, 300, "2030-11-03T00:00:00+09:00", "Asia/Seoul")
		w.succeeds(w.client.SetPlan(w.Context(), request))
		w.ok(w.client.Charge(w.Context(), charge("january", 600)))
		w.goTo("2031-02-02T23:59:59+09:00")
		w.has(400, "pro/2031-01-10 400")
		w.goTo("2031-02-03T00:00:00+09:00")
		w.has(1300, "pro/2031-02-03 1300")
		w.audit()
		w.ok(w.client.Charge(w.Context(), charge("february", 1300))) // no scanner has run
		if again, err := w.client.SetPlan(w.Context(), request); err != nil || !again.GetReplayed() || len(again.GetWallet().GetPlans()) != 1 {
			t.Errorf("a repeated SetPlan returned %v, %v", again, err)
		}
		w.goTo("2031-03-03T00:00:00+09:00")
		w.expire(ledger.RenewalSpread)
		w.statementIs(&cofferv1.StatementRequest{ByJob: true},
			"ISSUE pro/2031-01-10 1000 = 1000", "CHARGE january -600 = 400", "BREAKAGE pro/2031-01-10 -100 = 300", "ISSUE pro/2031-02-03 1000 = 1300",
			"CHARGE february -1300 = 0", "ISSUE pro/2031-03-03 1000 = 1000", "closing 1000")
		if s := w.expiry.Status(w.Context()); s.OldestOverdue != 0 || s.Deferred != 0 {
			t.Errorf("%+v", s)
		}
	})
}

// A wallet that misses three boundaries ends up like one that the scanner visits at each. The first grant repays debt.
func TestPlanCatchesUpAfterAnOutage(t *testing.T) {
	t.Parallel()
	for _, scanned := range []bool{true, false} {
		onEngine(t, func(w *world) {
			w.goTo("2031-01-01T00:00:00Z")
			w.createWallet(&cofferv1.WalletPolicy{OverdraftMinor: 50})
			w.succeeds(w.client.SetPlan(w.Context(), monthly("subscribe", 100, 120, "2031-01-31T00:00:00Z", "")))
			w.ok(w.client.Charge(w.Context(), charge("early", 30)))
			w.has(-30, "")
			for _, day := range []string{"01-31", "02-28", "03-31", "04-30"} {
				if w.goTo("2031-" + day + "T00:00:00Z"); scanned {
					w.expire(ledger.RenewalSpread)
				}
			}
			w.has(220, "pro/2031-04-30 220")
			w.dropExpiryIndex()
			w.succeeds(nil, w.store.Auditor().RebuildExpiry(w.Context(), func(_, _ uint64) {}))
			w.expire(ledger.RenewalSpread)
			w.statementIs(&cofferv1.StatementRequest{ByJob: true},
				"CHARGE early -30 = -30", "ISSUE pro/2031-01-31 30 = 0", "ISSUE pro/2031-01-31 70 = 70", "ISSUE pro/2031-02-28 100 = 170",
				"BREAKAGE pro/2031-02-28 -50 = 120", "ISSUE pro/2031-03-31 100 = 220", "BREAKAGE pro/2031-03-31 -100 = 120", "ISSUE pro/2031-04-30 100 = 220", "closing 220")
		})
	}
}

func TestPlanChangesAndEnds(t *testing.T) {
	t.Parallel()
	onEngine(t, func(w *world) {
		const anchor = "2031-01-01T00:00:00Z"
		ctx := w.Context()
		w.goTo(anchor)
		w.createWallet(nil)
		w.succeeds(w.client.SetPlan(ctx, monthly("subscribe", 100, 0, anchor, "")))
		w.succeeds(w.client.SetPlan(ctx, monthly("upgrade", 200, 0, anchor, "")))
		w.has(100, "pro/2031-01-01 100")
		w.goTo("2031-02-10T00:00:00Z")
		w.ok(w.client.Charge(ctx, charge("j", 20)))
		now := monthly("upgrade now", 500, 50, anchor, "")
		now.Immediate = true
		w.succeeds(w.client.SetPlan(ctx, now))
		w.ok(w.client.Refund(ctx, &cofferv1.RefundRequest{JobId: "j"})) // to a period that has ended
		w.has(550, "pro/2031-02-10 550")

		w.ok(w.client.Charge(ctx, charge("k", 40)))
		w.succeeds(w.client.VoidGrant(ctx, voiding("pro/2031-02-10", false)))
		w.has(10, "pro/2031-02-10 10") // the rest of the 50 that rolled over
		w.goTo("2031-03-01T00:00:00Z")
		w.succeeds(w.client.EndPlan(ctx, &cofferv1.EndPlanRequest{Wallet: "acme", IdempotencyKey: "cancel", Plan: "pro"}))
		w.has(510, "pro/2031-03-01 510")
		w.audit()
		w.goTo("2031-04-01T00:00:00Z")
		w.has(0, "")
		w.expire(ledger.RenewalSpread)
		_, err := w.client.EndPlan(ctx, &cofferv1.EndPlanRequest{Wallet: "acme", IdempotencyKey: "cancel again", Plan: "pro"})
		w.refused(err, ledger.GrantNotFound)

		w.succeeds(w.client.SetPlan(ctx, monthly("return", 100, 100, anchor, "")))
		w.succeeds(w.client.CloseBudget(ctx, &cofferv1.CloseBudgetRequest{Budget: "acme", IdempotencyKey: "close"}))
		w.audit()
		w.goTo("2031-05-01T00:00:00Z")
		w.has(0, "")
	})
}

func TestInvalidPlansChangeNothing(t *testing.T) {
	t.Parallel()
	onEngine(t, func(w *world) {
		w.goTo("2031-01-01T00:00:00Z")
		w.createWallet(nil)
		for field, change := range map[string]func(*cofferv1.SetPlanRequest){
			"anchor_time":           func(r *cofferv1.SetPlanRequest) { r.AnchorTime = timestamppb.New(instant("2999-01-01T00:00:00Z")) },
			"time_zone":             func(r *cofferv1.SetPlanRequest) { r.TimeZone = "Asia/Nowhere" },
			"time_zone of the host": func(r *cofferv1.SetPlanRequest) { r.TimeZone = "Local" },
			"period":                func(r *cofferv1.SetPlanRequest) { r.Period = 0 },
			"end_time":              func(r *cofferv1.SetPlanRequest) { r.EndTime = timestamppb.New(instant("2030-12-01T00:00:00Z")) },
			"amount_minor":          func(r *cofferv1.SetPlanRequest) { r.AmountMinor = ledger.MaxSum + 1 },
		} {
			request := monthly("subscribe", 100, 0, "2030-01-01T00:00:00Z", "")
			change(request)
			if d := w.refused(lastError(w.client.SetPlan(w.Context(), request)), ledger.InvalidArgument); d.GetField() != strings.Fields(field)[0] {
				t.Errorf("%s: %v", field, d)
			}
		}
		if got := w.entries("acme"); len(got) != 1 {
			t.Errorf("the wallet has entries %v", got)
		}
	})
}

func TestGrantWithAbsoluteTimes(t *testing.T) {
	t.Parallel()
	onEngine(t, func(w *world) {
		ctx := w.Context()
		w.goTo("2031-01-01T00:00:00Z")
		w.createWallet(nil)
		grant := func(key, starts, expires string) error {
			return lastError(w.client.Grant(ctx, &cofferv1.GrantRequest{
				Wallet: "acme", IdempotencyKey: key, AmountMinor: 100, Currency: "CREDIT", StartTime: timestamppb.New(instant(starts)), ExpireTime: timestamppb.New(instant(expires)),
			}))
		}
		w.refused(grant("past", "2030-01-01T00:00:00Z", "2030-02-01T00:00:00Z"), ledger.InvalidArgument)
		w.succeeds(nil, grant("winter", "2030-12-01T00:00:00Z", "2031-02-01T00:00:00Z"))
		w.succeeds(nil, grant("spring", "2031-03-01T00:00:00Z", "2031-06-01T00:00:00Z"))
		w.succeeds(nil, grant("cancelled", "2031-03-01T00:00:00Z", "2031-06-01T00:00:00Z"))
		w.succeeds(w.client.VoidGrant(ctx, voiding("cancelled", false)))
		w.has(100, "winter 100")
		w.audit()
		w.goTo("2031-03-01T00:00:00Z")
		w.ok(w.client.Charge(ctx, charge("j", 30)))
		w.has(70, "spring 70")
		w.audit()
		w.goTo("2031-06-01T00:00:00Z")
		w.expire(time.Second)
		w.has(0, "")
		w.succeeds(w.client.VoidGrant(ctx, voiding("spring", false))) // the 70 that expired are not taken again
		w.has(-30, "")
	})
}
