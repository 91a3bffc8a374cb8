package blackbox

import (
	"context"
	"testing"
	"time"

	"github.com/coffer-ledger/coffer/ledger"
	"github.com/coffer-ledger/coffer/ledger/approval"
	"github.com/coffer-ledger/coffer/ledger/coupon"
	"github.com/coffer-ledger/coffer/ledger/store/internal/hooks"
	"github.com/coffer-ledger/coffer/ledger/store/schema"
	"github.com/coffer-ledger/coffer/ledger/store/storetest"
)

// The scanner reads an expired request. Before it goes on, the request is reopened and granted, and the format raised.
func TestRedemptionGrantedBeforeFormat6IsNotReturned(t *testing.T) {
	t.Parallel()
	w := importWorld{storetest.NewAtFormat(t, schema.Format5), t}
	w.Must(create("B", 1, ledger.Policy{}), onBudget(ledger.OpFund, "B", "f", 100), wallet("acme", ledger.Policy{}))

	_, _, err := w.Coupons.Create(t.Context(), coupon.Request{Budget: budgetID("B"), Kind: coupon.Shared, Text: "MEETUP", Terms: coupon.Terms{Uses: 10}})
	w.check(err)
	w.guard(approval.Rule{Above: 10})

	w.Approvals.OnEnd(func(ctx context.Context, due []approval.Request) error {
		reopened := storetest.WantCode(t, ledger.ApprovalRequired, w.redeemIntoAcme("MEETUP", "late", "c-1", 30))
		request, err := w.Approvals.Vote(ctx, "t1", reopened.Approval, &approval.Vote{Person: "bo", Roles: []string{"approver"}, Version: 2})
		w.check(err)
		w.Must(request.Command)

		w.RaiseFormat()
		return hooks.Of(w).ReturnRedemptions(ctx, due)
	})

	wantCode(t, ledger.ApprovalRequired, w.redeemIntoAcme("MEETUP", "late", "c-1", 30))
	w.Clock.Advance(4 * 24 * time.Hour)
	_, err = w.Approvals.Expire(t.Context(), "t1", 10)
	w.check(err)

	w.wantGrants("acme", "30 late=30")
	if got := w.Totals(budgetID("B")).Available; got != 70 {
		t.Errorf("the campaign has %d, want 70", got)
	}
}
