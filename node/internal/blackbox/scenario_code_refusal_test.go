package blackbox

import (
	"strings"
	"testing"
	"time"

	"github.com/coffer-ledger/coffer/ledger"
	calllog "github.com/coffer-ledger/coffer/ledger/store/calls"
	"github.com/coffer-ledger/coffer/ledger/store/schema"
	cofferv1 "github.com/coffer-ledger/coffer/proto/gen/coffer/v1"
	"github.com/coffer-ledger/coffer/rpc/server"
	"github.com/coffer-ledger/coffer/rpc/server/access"
)

func TestLateCommitNamesARevokedCode(t *testing.T) {
	t.Parallel()
	onCarts(t, func(w *world) {
		id := w.singleUse(w.budget("SPRING", 1, 1000, &cofferv1.BudgetPolicy{LateCommit: cofferv1.LateCommit_LATE_COMMIT_RECLAIM}))
		w.refused(lastError(w.client.HoldOrder(w.Context(), cartWithCodes(1, codeBenefit("coupon:A", secretCode, 100)))), "")
		w.expire(16 * time.Minute)
		w.mustRedeem(secretCode, "alone")
		w.expire(16 * time.Minute)
		w.refused(lastError(w.client.RevokeCode(w.Context(), &cofferv1.RevokeCodeRequest{CodeId: id})), "")
		for _, err := range []error{
			lastError(w.commitDue("o", "p")),
			lastError(w.client.Commit(w.Context(), commit("alone"))),
		} {
			d := w.refused(err, ledger.LimitReachedCode)
			if !strings.Contains(d.GetMessage(), "was revoked") || strings.Contains(d.GetNext(), "once") || len(d.GetLimits()) != 0 {
				w.Errorf("the rejection is %v", d)
			}
		}
	})
}

func TestExplainShowsAPendingFact(t *testing.T) {
	t.Parallel()
	onEngine(t, func(w *world) {
		w.holdMugs(w.budget("SPRING", 1, 1000, nil), "o", 100)
		w.checkout("SPRING", "start p; fact order_cancelled")
		w.expectStory("o", "(ORDER_CANCELLED) is pending", `the holds stay until payment "p" fails`)
	})
}

func TestServiceRoleIsNotToldWhyACodeWasRefused(t *testing.T) {
	t.Parallel()
	o, ctx := openOffice(t), t.Context()
	o.world = newWorld(t, o.store, func(d *server.Deps) {
		d.Tokens = func() *access.Set { return o.known }
	})
	o.client = o.as("ops")
	o.singleUse(o.budget("SPRING", 1, 1000, nil))
	o.mustRedeem(secretCode, "first")
	o.refused(o.redeem(secretCode, "o"), ledger.CodeRefused)
	o.refused(lastError(o.client.HoldOrder(ctx, cartWithCodes(1, codeBenefit("a", secretCode, 100), codeBenefit("b", "TYPO", 100)))), ledger.CodeRefused)
	now := o.store.Now()
	call := schema.Calls{
		CallKey: schema.CallKey{OrderKey: ledger.OrderKey{Tenant: "default", Order: "o", Benefit: "c"}, Attempt: 1, Op: ledger.OpReserve, Reason: ledger.CodeRefused},
		Count:   1, First: now, Last: now, Detail: "code OLD has expired",
	}
	o.ok(nil, o.store.Calls.Add(ctx, []schema.Calls{call}))
	key := schema.RefusalKey{Budget: ledger.BudgetID{Tenant: "default"}, Reason: ledger.CodeRefused, Cause: "EXPIRED", Customer: "c", Order: "o", Benefit: "c"}
	o.ok(nil, o.store.Calls.AddRefusals(ctx, []calllog.Refusal{{RefusalKey: key, Calls: call}}))

	for who, want := range map[string]bool{"ops": true, "shop": false} {
		story, err := o.as(who).ExplainOrder(ctx, "o", "")
		if err != nil || len(story.GetTimeline()) != 4 {
			t.Fatalf("%s gets %v (%v)", who, story, err)
		}
		for _, reason := range []string{"has no uses left", "does not exist", "has expired"} {
			if strings.Contains(story.String(), reason) != want {
				t.Errorf("%s sees %q: %t, in %v", who, reason, !want, story)
			}
		}
		list, err := o.as(who).ListRefusals(ctx, &cofferv1.ListRefusalsRequest{Customer: "c"})
		if err != nil || (len(list.GetRefusals()) == 1) != want {
			t.Errorf("%s lists %v (%v)", who, list, err)
		}
	}
}
